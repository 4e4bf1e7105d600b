import { formatScope, type BackupScope } from '../../../catalog/backupScope';
import type { Catalog } from '../../../catalog/catalog';
import type { FailedRun } from '../../../catalog/jobs/failedRuns';
import type { JobRecord } from '../../../catalog/jobs/jobLog';
import { isStreamSelected, type StreamSelection } from '../../../util/streamSelection';
import { exitCodes } from '../../run/exitCodes';
import type { BackupStatus, OpenFailure } from './backupStatus';

/** A backup that can make up for an earlier failure. */
interface FinishedBackup {
  scope: BackupScope;
  finished: number;
  failures?: ReadonlyMap<string, unknown>;
}

/**
 * Returns the jobs and the failed runs whose streams no later run has backed up. The success of a job with other
 * streams or less content does not hide a failure.
 *
 * @param scheduled The last failure of a schedule in VS Code, which always backs up the whole account.
 * @param selection Streams of interest. The failures of other streams are ignored.
 */
export function findOpenJobs(
  catalog: Catalog,
  jobs: readonly JobRecord[],
  scheduled: FailedRun | undefined,
  selection: StreamSelection,
): Pick<BackupStatus, 'jobs' | 'failedRuns'> {
  const backups: FinishedBackup[] = [
    ...catalog.regularSets.filter(({ mayLackStreams }) => !mayLackStreams),
    // A prune may have deleted the set of a successful run.
    ...jobs.map(({ scope, lastSuccess }) => ({ scope, finished: lastSuccess <= catalog.input.now ? lastSuccess : 0 })),
  ];
  // A run that could not list the account may have missed streams that no backup knows. Each pattern, taken as a name,
  // stands for the unknown streams that it matches.
  const patterns = [selection, ...backups.map(({ scope }) => scope)].flatMap(({ streams = [], exclude = [] }) => [
    ...streams,
    ...exclude,
  ]);
  const allNames = [...new Set(['*', ...patterns, ...catalog.histories.keys()])];
  const isOpen = (scope: BackupScope, ended: number, names: readonly string[] = allNames) => {
    const later = backups.filter(({ scope: { data, consumers }, finished }) => {
      return finished > ended && (data || !scope.data) && (consumers || !scope.consumers);
    });
    const isBackedUp = (name: string) =>
      later.some((backup) => isStreamSelected(name, backup.scope) && backup.failures?.has(name) !== true);
    return names.some(
      (name) => isStreamSelected(name, scope) && isStreamSelected(name, selection) && !isBackedUp(name),
    );
  };
  const openJobs = jobs.filter(({ scope, lastRun }) => isOpen(scope, lastRun.ended, lastRun.failedStreams));
  const failedRuns = openJobs
    .filter(({ lastRun }) => lastRun.exitCode !== exitCodes.ok)
    .map(({ scope, lastRun: { ended, summary }, paths }): OpenFailure => {
      return { selection: formatScope(scope), ended: new Date(ended).toISOString(), problem: summary, paths };
    });
  // The record of a schedule does not contain its content, so require messages if any backup has them.
  const accountScope = { data: backups.some(({ scope }) => scope.data), consumers: true };
  if (scheduled !== undefined && isOpen(accountScope, scheduled.ended))
    failedRuns.push({ selection: '', ended: new Date(scheduled.ended).toISOString(), problem: scheduled.problem });
  return { jobs: openJobs, failedRuns };
}
