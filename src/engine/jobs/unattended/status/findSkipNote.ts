import { contextFolderIn } from '../../../backupSet/layout/names';
import { readJobs, type JobRecord } from '../../../catalog/jobs/jobLog';
import { readLocation } from '../../../catalog/readLocation';
import { isStreamSelected, type StreamSelection } from '../../../util/streamSelection';

interface AccountPlace extends StreamSelection {
  location: string;
  context: string;
}

/**
 * Returns the reason why an account needs no backup, if the last run of a job has skipped it and it has never had a selected stream.
 *
 * @param maxAgeMs Age after which a run no longer shows that the account is unused. Default: none.
 * @throws BackupError `cancelled`, `fileAccess`, or an error of object storage
 */
export async function findSkipNote(
  place: AccountPlace,
  signal: AbortSignal,
  maxAgeMs = Infinity,
): Promise<string | undefined> {
  const jobs = await readAccountJobs(place);
  const runs = jobs.map(({ lastRun }) => lastRun);
  const skip = runs.find(({ isSkipped, ended }) => isSkipped && Date.now() - ended <= maxAgeMs);
  if (skip === undefined || runs.some(({ exitCode }) => exitCode !== 0)) return undefined;
  return (await mayHaveHadStreams(place, signal, jobs)) ? undefined : skip.summary;
}

/** Returns whether the backups or the job records of an account know a selected stream, or may do so. */
export async function mayHaveHadStreams(
  place: AccountPlace,
  signal: AbortSignal,
  knownJobs?: readonly JobRecord[],
): Promise<boolean> {
  const jobs = knownJobs ?? (await readAccountJobs(place));
  const { catalog, unreadableSets } = await readLocation(place.location, place.context, { signal });
  const known = [
    ...catalog.regularSets.flatMap(({ points }) => points.map(({ stream }) => stream)),
    ...jobs.flatMap(({ lastSet, lastRun }) => [...(lastSet?.streams ?? []), ...(lastRun.failedStreams ?? [])]),
  ];
  return unreadableSets.length > 0 || known.some((stream) => isStreamSelected(stream, place));
}

function readAccountJobs({ location, context }: AccountPlace): Promise<JobRecord[]> {
  return readJobs(contextFolderIn(location, context), context);
}
