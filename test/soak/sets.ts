import { createHash } from 'node:crypto';
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import { catalogFolderName } from '../../src/engine/backupSet/layout/layout';
import { findAbandonedSets } from '../support/disk/findAbandonedSets';
import { eventually } from '../support/eventually';
import type { Finding } from './finding';

const partialSetPattern = /\.partial-/;
/** Matches the name of a partial set or a read lock. */
const temporaryFolderPattern = /\.(partial|read)-/;

/** Returns the SHA-256 of every file under a folder, keyed by relative path. */
export function hashFiles(folder: string): Map<string, string> {
  const files = readdirSync(folder, { recursive: true, withFileTypes: true }).filter((entry) => entry.isFile());
  const paths = files.map((file) => join(file.parentPath, file.name)).sort();
  return new Map(paths.map((path) => [relative(folder, path), sha256(path)]));
}

/** Reports earlier backup sets that were changed or deleted. */
export function checkEarlierSets(earlier: ReadonlyMap<string, ReadonlyMap<string, string>>): Finding[] {
  return [...earlier].flatMap(([folder, before]) => {
    const now = existsSync(folder) ? hashFiles(folder) : new Map<string, string>();
    const changed = [...before].filter(([path, hash]) => now.get(path) !== hash).map(([path]) => path);
    const isUnchanged = changed.length === 0 && now.size === before.size;
    return isUnchanged
      ? []
      : [{ broken: 'lost set', text: `${folder} changed: ${changed.join(', ') || 'files were added'}` }];
  });
}

/**
 * Checks that every folder that is named like a finished set contains all files in its manifest, with matching hashes.
 */
export function checkFinishedSets(contextFolder: string): Finding[] {
  return listContextEntries(contextFolder)
    .filter((name) => !temporaryFolderPattern.test(name))
    .flatMap((name) => {
      const folder = join(contextFolder, name);
      const manifestPath = join(folder, 'manifest.json');
      if (!existsSync(manifestPath)) return [{ broken: 'lost set', text: `${folder} has no manifest` }];
      const { files } = JSON.parse(readFileSync(manifestPath, 'utf8')) as { files: { path: string; sha256: string }[] };
      const hashes = hashFiles(folder);
      const mismatchedPaths = files
        .filter(({ path, sha256 }) => hashes.get(join(path)) !== sha256)
        .map(({ path }) => path);
      return mismatchedPaths.length === 0
        ? []
        : [{ broken: 'lost set', text: `${folder} is damaged: ${mismatchedPaths.join(', ')}` }];
    });
}

/** Checks that a finished operation leaves no temporary folder. It polls because cleanup can lag after a disk stall. */
export async function checkNoTemporaryFolders(contextFolder: string): Promise<Finding[]> {
  try {
    await eventually(() => {
      const leftovers = listContextEntries(contextFolder).filter((name) => temporaryFolderPattern.test(name));
      if (leftovers.length > 0) throw new Error(leftovers.join(', '));
    });
    return [];
  } catch (error) {
    return [{ broken: 'left-over', text: `while its process is running: ${(error as Error).message}` }];
  }
}

/** Checks that every partial set is offered for removal after its process has exited. */
export async function checkAbandonedSetsOffered(backupFolder: string, contextFolder: string): Promise<Finding[]> {
  const offered = await findAbandonedSets(backupFolder);
  const leftovers = listContextEntries(contextFolder).filter((name) => partialSetPattern.test(name));
  const notOffered = leftovers.filter((name) => !offered.includes(join(contextFolder, name)));
  return notOffered.length === 0
    ? []
    : [{ broken: 'left-over', text: `not offered for removal: ${notOffered.join(', ')}` }];
}

/**
 * Lists the entries of a context's backup folder, except for the catalog. Returns an empty list if the folder is
 * missing.
 */
export function listContextEntries(folder: string): string[] {
  return existsSync(folder) ? readdirSync(folder).filter((name) => name !== catalogFolderName) : [];
}

function sha256(path: string): string {
  return createHash('sha256').update(readFileSync(path)).digest('hex');
}
