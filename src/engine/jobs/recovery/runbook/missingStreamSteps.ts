import { restorableBackupOf } from '../../../catalog/queries/recoveryBackups';
import type { SavedStream } from '../../../results/recoveryResults';
import { formatNamesOrCount, singularOrPlural, type RunbookState, type StepRule } from './step';
import {
  describeAvailable,
  describeBackupTimes,
  describeResetCaveats,
  describeSalvagedSets,
  settleWhenHealthy,
} from './streamStepParts';

const copyStoreAdvice =
  "Copy the server's data directory before you restore: if the server skipped a stream at startup, its files may hold " +
  'newer messages, and a restore can overwrite them.';

/** Step that restores the streams that are lost: they no longer exist, and nothing shows that they were deleted. */
export const restoreMissingStreamsRule: StepRule = {
  kind: 'restoreAnew',
  phase: 'first',
  findAffected: (runbookState) => findLostStreams(runbookState).map(({ name }) => name),
  getSettledState: settleWhenHealthy,
  describe: (names, runbookState) => {
    const lost = findLostStreams(runbookState);
    const restorable = lost.flatMap(({ name, lastVerifiedBackup }) => {
      const backup = restorableBackupOf(lastVerifiedBackup);
      return backup === undefined ? [] : { name, backup };
    });
    const targets = restorable.map(({ name, backup }) => ({ stream: name, source: backup.directory }));
    const times = describeBackupTimes(restorable.map(({ backup }) => backup));
    const alternative = `accept the loss if ${singularOrPlural(names, 'it was', 'they were')} deleted on purpose`;
    return {
      text:
        targets.length === 0
          ? `Look for another copy of ${formatNamesOrCount(names)}, or ${alternative}.`
          : `Restore ${formatNamesOrCount(names)}, or ${alternative}.`,
      why:
        `${singularOrPlural(names, 'The stream no longer exists', 'The streams no longer exist')} on the server.` +
        (targets.length === 0 ? '' : ` Backed up ${times}. ${copyStoreAdvice}`) +
        describeResetCaveats(lost) +
        describeSalvagedSets(lost),
      commands: [
        ...(targets.length === 0 ? [] : [{ id: 'restoreStream' as const, targets }]),
        { id: 'acceptReset', targets: names.map((stream) => ({ stream })) },
      ],
    };
  },
  describeDone: describeAvailable,
};

/** Step that offers the streams that no longer exist, and whose only copy was salvaged. */
export const restoreSalvagedStreamsRule: StepRule = {
  kind: 'restoreSalvaged',
  phase: 'first',
  findAffected: (runbookState) => findSalvagedStreams(runbookState).map(({ name }) => name),
  getSettledState: settleWhenHealthy,
  describe: (names, runbookState) => {
    const found = findSalvagedStreams(runbookState);
    const targets = found.map(({ name, lastVerifiedBackup }) => ({
      stream: name,
      source: lastVerifiedBackup.directory,
    }));
    return {
      text: `Restore the salvaged ${singularOrPlural(names, 'copy', 'copies')} of ${formatNamesOrCount(names)}, if you still need the messages.`,
      why: `The restore plan lists what the salvage could not recover.${describeSalvagedSets(found)}`,
      commands: [{ id: 'restoreStream', targets }],
    };
  },
  describeDone: describeAvailable,
};

function findSalvagedStreams({ report, streams, hasMetaQuorum }: RunbookState): SavedStream[] {
  if (!hasMetaQuorum) return [];
  return (report.onlyInBackups ?? []).filter(
    ({ name, lastVerifiedBackup }) => !streams.has(name) && lastVerifiedBackup.safety === 'salvage',
  );
}

function findLostStreams({ report, streams, hasMetaQuorum }: RunbookState): SavedStream[] {
  if (!hasMetaQuorum) return [];
  return (report.onlyInBackups ?? []).filter(
    ({ name, lastVerifiedBackup }) => !streams.has(name) && lastVerifiedBackup.reset !== undefined,
  );
}
