import { readdir } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { BackupError } from '../../errors';
import { isSetFolderName } from '../layout/layout';

/** Limits of the search, which only improves an error message. */
const limits = { depth: 10, folders: 500, entries: 50_000 };

/** The error for a source that has a server's own files instead of a backup. */
export class StoreDirectoryError extends BackupError {
  constructor(path: string) {
    super(
      'notABackup',
      `${path} contains stream files from the store directory of a server, which must be turned into a backup first. ` +
        'Salvage it, and copy it before you start a server on it, because a server can truncate damaged files.',
      { steps: [{ kind: 'salvage', source: path }] },
    );
  }
}

/** Returns whether a short search finds a stream's folder of a store in or below a local folder. */
export async function hasStoredStream(root: string): Promise<boolean> {
  const queue = [{ folder: root, depth: 0 }];
  for (let folders = 0, entries = 0; folders < limits.folders && entries < limits.entries; folders++) {
    const { folder, depth = 0 } = queue.shift() ?? {};
    if (folder === undefined) break;
    const found = await readdir(folder, { withFileTypes: true }).catch(() => []);
    entries += found.length;
    const names = found.map(({ name }) => name);
    if (isStoredStream(folder, names)) return true;
    if (depth === limits.depth) continue;
    for (const entry of found.slice(0, limits.entries)) {
      const { name } = entry;
      if (entry.isFile() || name === '.git' || name === 'node_modules' || isSetFolderName(name)) continue;
      const child = { folder: join(folder, name), depth: depth + 1 };
      // The names of a store go first, so that large folders next to it do not use up the limits.
      const isLikely = [name, basename(folder)].some((each) => /^(jetstream|streams|msgs)$/.test(each));
      if (isLikely) queue.unshift(child);
      else queue.push(child);
    }
  }
  return false;
}

function isStoredStream(folder: string, names: readonly string[]): boolean {
  if (basename(folder) === 'msgs') return names.some((name) => /^\d+\.blk$/.test(name));
  return names.includes('meta.inf') && (names.includes('msgs') || basename(dirname(folder)) === 'streams');
}
