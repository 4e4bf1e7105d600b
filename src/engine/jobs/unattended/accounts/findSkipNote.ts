import { contextFolderIn } from '../../../backupSet/layout/names';
import { listContextSets } from '../../../backupSet/read/listContextSets';
import { readJobs } from '../../../catalog/jobs/jobLog';

/**
 * Returns the reason why an account needs no backup, if it has no set and the last run of each job has skipped it.
 *
 * @param maxAgeMs Age after which a run no longer shows that the account is unused. Default: none.
 * @throws BackupError `fileAccess`, or an error of object storage
 */
export async function findSkipNote(
  location: string,
  context: string,
  maxAgeMs = Infinity,
): Promise<string | undefined> {
  const runs = (await readJobs(contextFolderIn(location, context), context)).map(({ lastRun }) => lastRun);
  const isUnused = runs.every(({ isSkipped }) => isSkipped) && runs.some(({ ended }) => Date.now() - ended <= maxAgeMs);
  return isUnused && (await listContextSets(location, context)).length === 0 ? runs[0]?.summary : undefined;
}
