import type { SavedStream } from '../../../results/recoveryResults';
import { formatNamesOrCount, singularOrPlural, type RunbookState, type StepRule } from './step';
import { describeAvailable, describeBackupTimes } from './streamStepParts';

/** Step that restores the streams of an account that has lost all of them, such as one on a replacement server. */
export const restoreMissingStreamsRule: StepRule = {
  kind: 'restoreAnew',
  phase: 'first',
  findAffected: (runbookState) => findMissingStreams(runbookState).map(({ name }) => name),
  getSettledState: (name, { streams }) => (streams.has(name) ? 'done' : undefined),
  describe: (names, runbookState) => {
    const missing = findMissingStreams(runbookState);
    const times = describeBackupTimes(missing.map(({ lastVerifiedBackup }) => lastVerifiedBackup));
    const targets = missing.map(({ name, lastVerifiedBackup }) => ({
      stream: name,
      source: lastVerifiedBackup.directory,
    }));
    return {
      text: `Restore ${formatNamesOrCount(names)}, unless ${singularOrPlural(names, 'it was', 'they were')} deleted on purpose.`,
      why: `${singularOrPlural(names, 'The stream exists', 'The streams exist')} only in backups. Backed up ${times}.`,
      commands: [{ id: 'restoreStream', targets }],
    };
  },
  describeDone: describeAvailable,
};

/** Excludes the streams that are missing from an otherwise intact account, because most were deleted on purpose. */
function findMissingStreams({ report, streams, hasMetaQuorum }: RunbookState): SavedStream[] {
  if (!hasMetaQuorum) return [];
  return (report.onlyInBackups ?? []).filter(
    ({ name, lastVerifiedBackup }) =>
      !streams.has(name) && (streams.size === 0 || lastVerifiedBackup.reset !== undefined),
  );
}
