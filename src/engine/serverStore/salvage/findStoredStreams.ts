import { readdir, realpath, stat } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { withFileErrors } from '../../disk/fileError';
import { messageOf } from '../../errors';
import { throwIfAborted } from '../../util/async/abort';
import { clusterFolder, streamsFolder } from '../findStore';

/** The folder of one stream, as a server wrote it. */
export interface StreamFolderLocation {
  /** Absolute path. */
  folder: string;
  /** The data directory and the account. Absent for a stream's folder outside a store. */
  store?: { path: string; account: string };
}

/** Folders that hold no streams. Raft logs look like streams. */
const skippedNames: ReadonlySet<string> = new Set([clusterFolder, 'lost+found', '.git', 'node_modules']);

/**
 * Finds the streams in and below a folder, at any depth. Follows symbolic links, and visits each folder once.
 *
 * @returns The streams in the order of their paths, a sentence for each folder that could not be searched, and whether
 * there are Raft logs.
 * @throws BackupError `fileAccess` if the root cannot be read; `cancelled`
 */
export async function findStoredStreams(
  root: string,
  signal?: AbortSignal,
): Promise<{ streams: StreamFolderLocation[]; problems: string[]; hasRaftLogs: boolean }> {
  const streams: StreamFolderLocation[] = [];
  const problems: string[] = [];
  const visited = new Set<string>();
  let hasRaftLogs = false;

  async function search(folder: string): Promise<void> {
    throwIfAborted(signal, 'The search for streams');
    const entries = await withFileErrors('list the folder', folder, async () => {
      const real = await realpath(folder);
      if (visited.has(real)) return [];
      visited.add(real);
      return await readdir(folder, { withFileTypes: true });
    });
    const names = new Set(entries.map(({ name }) => name));
    const isInAccount = basename(dirname(folder)) === streamsFolder;
    if (isInAccount ? ['msgs', 'meta.inf', 'obs'].some((name) => names.has(name)) : await isLoneStream(folder, names)) {
      const account = dirname(dirname(folder));
      streams.push({ folder, ...(isInAccount && { store: { path: dirname(account), account: basename(account) } }) });
      return;
    }
    const isAccountStreams = basename(folder) === streamsFolder;
    hasRaftLogs ||= !isAccountStreams && names.has(clusterFolder);
    for (const entry of entries.sort((a, b) => (a.name < b.name ? -1 : 1))) {
      // A server renames the folder of a stream that it deletes to a name with a leading dot.
      if (isAccountStreams ? entry.name.startsWith('.') : skippedNames.has(entry.name)) continue;
      const path = join(folder, entry.name);
      const target = entry.isSymbolicLink() ? await stat(path).catch(() => undefined) : entry;
      if (target === undefined && isAccountStreams) problems.push(`${path} is a link whose target is missing.`);
      if (target?.isDirectory() !== true) continue;
      await search(path).catch((error: unknown) => {
        throwIfAborted(signal, 'The search for streams');
        problems.push(`A folder was not searched for streams. ${messageOf(error)}`);
      });
    }
  }

  await search(root);
  return { streams, problems, hasRaftLogs };
}

async function isLoneStream(folder: string, names: ReadonlySet<string>): Promise<boolean> {
  if (!names.has('msgs')) return false;
  const files = await readdir(join(folder, 'msgs')).catch((): string[] => []);
  return names.has('meta.inf') || files.some((name) => /^\d+\.blk$/.test(name));
}
