import { basename } from 'node:path';
import { toFileProblem } from '../backupSet/layout/storedFiles';
import { readManifest } from '../backupSet/manifest/manifestFile';
import { AncestorFinder } from '../backupSet/read/ancestorFinder';
import type { SetHealth } from './setHealth';

/**
 * Explains which increments of a set cannot be restored because of the sets that they need, by stream name.
 *
 * @param healthOf Returns the known health of another set.
 * @throws BackupError An error of `readManifest`, or a failure of the store.
 */
export async function findChainProblems(
  set: string,
  healthOf: (set: string) => Promise<SetHealth>,
): Promise<Map<string, string>> {
  const finder = AncestorFinder.around(set);
  const problems = new Map<string, string>();
  for (const entry of (await readManifest(set)).streams) {
    const { name } = entry;
    try {
      for (const link of await finder.findAncestors(entry)) {
        if (!(await healthOf(link.set)).damage.has(name)) continue;
        problems.set(name, `The increment of stream ${name} needs the backup ${basename(link.set)}, which is damaged.`);
      }
    } catch (error) {
      problems.set(name, toFileProblem(error).message);
    }
  }
  return problems;
}
