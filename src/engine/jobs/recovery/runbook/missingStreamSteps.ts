import type { SavedStream, StreamRepair } from '../../../results/recoveryResults';
import { withFinalPeriod } from '../../../util/text/format';
import {
  buildRepairCommands,
  describeAvailable,
  describeBackupTimes,
  describeMismatchStep,
  describeResetCaveats,
  describeSalvagedSets,
  formatNamesOrCount,
  settleWhenHealthy,
  singularOrPlural,
  type RunbookState,
  type StepRule,
} from './step';

const isLost = ({ loss }: StreamRepair) => loss !== undefined;
const isOnlySalvaged = ({ reason, backup }: StreamRepair) => reason === 'onlyCopy' && backup?.safety === 'salvage';

/** Step that restores the streams that are lost: they no longer exist, and nothing shows that they were deleted. */
export const restoreMissingStreamsRule: StepRule = {
  kind: 'restoreAnew',
  phase: 'first',
  findAffected: (runbookState) => selectMissing(runbookState, isLost).map(({ name }) => name),
  getSettledState: settleWhenHealthy,
  describe: (names, runbookState) => {
    const lost = selectMissing(runbookState, isLost);
    const mismatchStep = describeMismatchStep(lost);
    if (mismatchStep !== undefined) return mismatchStep;
    const backups = lost.flatMap(({ repair }) => repair?.backup ?? []);
    const cautions = new Set(
      lost.flatMap(({ repair }) => repair?.cautions ?? []).map(({ text }) => ` ${withFinalPeriod(text)}`),
    );
    const alternative = `accept the loss if ${singularOrPlural(names, 'it was', 'they were')} deleted on purpose`;
    return {
      text:
        backups.length === 0
          ? `Look for another copy of ${formatNamesOrCount(names)}, or ${alternative}.`
          : `Restore ${formatNamesOrCount(names)}, or ${alternative}.`,
      why:
        `${singularOrPlural(names, 'The stream no longer exists', 'The streams no longer exist')} on the server.` +
        (backups.length === 0 ? '' : ` Backed up ${describeBackupTimes(backups)}.`) +
        [...cautions].join('') +
        describeResetCaveats(lost) +
        describeSalvagedSets(lost),
      commands: [...buildRepairCommands(lost), { id: 'acceptReset', targets: names.map((stream) => ({ stream })) }],
    };
  },
  describeDone: describeAvailable,
};

/** Step that offers the streams that no longer exist, and whose only copy was salvaged. */
export const restoreSalvagedStreamsRule: StepRule = {
  kind: 'restoreSalvaged',
  phase: 'first',
  findAffected: (runbookState) => selectMissing(runbookState, isOnlySalvaged).map(({ name }) => name),
  getSettledState: settleWhenHealthy,
  describe: (names, runbookState) => {
    const found = selectMissing(runbookState, isOnlySalvaged);
    return {
      text: `Restore the salvaged ${singularOrPlural(names, 'copy', 'copies')} of ${formatNamesOrCount(names)}, if you still need the messages.`,
      why: `The restore plan lists what the salvage could not recover.${describeSalvagedSets(found)}`,
      commands: buildRepairCommands(found),
    };
  },
  describeDone: describeAvailable,
};

function selectMissing(
  { report, streams, hasMetaQuorum }: RunbookState,
  test: (repair: StreamRepair) => boolean,
): SavedStream[] {
  if (!hasMetaQuorum) return [];
  return (report.onlyInBackups ?? []).filter(
    ({ name, repair }) => !streams.has(name) && repair !== undefined && test(repair),
  );
}
