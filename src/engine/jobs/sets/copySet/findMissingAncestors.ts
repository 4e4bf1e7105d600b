import { detectSetChanges } from '../../../backupSet/check/detectSetChanges';
import type { Manifest } from '../../../backupSet/manifest/manifest';
import { readManifest } from '../../../backupSet/manifest/manifestFile';
import { AncestorFinder, listChainPoints } from '../../../backupSet/read/ancestorFinder';
import { toFileProblem } from '../../../storage/storedFiles';
import { assessSet } from '../../../catalog/setHealth';
import { VerificationLog } from '../../../catalog/logs/verificationLog';
import { BackupError } from '../../../errors';

/**
 * Returns the sets that must be copied before a set so that its increments can be restored from the target, oldest
 * first. Sets are copied as a whole, so this includes the sets that the other increments of those sets need.
 *
 * @param targetFolder The context's folder in the target location.
 * @throws BackupError `archiveMismatch` if a needed set is missing from the source or damaged in the target; an error of
 * the storage.
 */
export async function findMissingAncestors(set: string, manifest: Manifest, targetFolder: string): Promise<string[]> {
  const inSource = AncestorFinder.around(set);
  const inTarget = new AncestorFinder(targetFolder);
  const manifests = new Map([[set, manifest]]);
  for (const [current, { streams }] of manifests) {
    for (const entry of streams) {
      const ancestors = await inSource.findAncestors(entry).catch((error: unknown) => {
        if (current === set) throw error;
        // Another stream's broken chain in an older set does not prevent the copy.
        toFileProblem(error);
        return [];
      });
      for (const link of ancestors) if (!manifests.has(link.set)) manifests.set(link.set, await readManifest(link.set));
    }
  }
  manifests.delete(set);
  const missing: string[] = [];
  for (const [ancestor, each] of [...manifests].sort(([, a], [, b]) => a.started.localeCompare(b.started))) {
    const [point] = listChainPoints(ancestor, each).values();
    const existing = point && (await inTarget.findPoint(point.entry.name, point.reference));
    if (existing === undefined) missing.push(ancestor);
    else await assertUndamaged(existing.link.set);
  }
  return missing;
}

/** Reads no archive, so it finds only the damage that shows in the files' sizes and times, or that a verification recorded. */
async function assertUndamaged(copy: string): Promise<void> {
  const failures = await new VerificationLog().read(copy, 'failures');
  const [problem] = [...assessSet(copy, await detectSetChanges(copy), failures).damage.values()].flat();
  if (problem === undefined) return;
  const text = `The backup was not copied, because its increments need ${copy}, which is damaged. ${problem}`;
  throw new BackupError('archiveMismatch', `${text} Remove that folder, then copy again.`);
}
