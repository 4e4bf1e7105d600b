import type { Catalog } from '../../catalog/catalog';
import { listRegularPoints, type StreamHistory } from '../../catalog/judgement/streamHistory';
import { describeServerChange } from '../../catalog/queries/describeServerChange';
import type { DataRestorePoint } from '../../catalog/restorePoint';
import type { RepairAction, RepairCaution } from '../../results/recoveryResults';
import type { RepairChoice } from './selectRepairPoint';

export const copyStoreAdvice =
  "Copy the server's data directory before you restore: if the server skipped a stream at startup, its files may hold " +
  'newer messages, and a restore can overwrite them.';

/** Returns the facts that the user should know before an action uses the chosen restore point. */
export function listCautions(
  catalog: Catalog,
  history: StreamHistory,
  { point, base }: RepairChoice,
  { action, foreignSet }: { action: RepairAction; foreignSet: string | undefined },
): RepairCaution[] {
  if (point === undefined || base === undefined) return [];
  const createsStream = action === 'restore' || action === 'replaceEmpty';
  const serverChange = history.resets
    .map(({ before, after }) => describeServerChange(before?.set, after?.set.verdict?.deployment))
    .findLast((text) => text !== undefined);
  const texts: [RepairCaution['kind'], string | false | undefined][] = [
    ['copyStore', action === 'restore' && !point.sample.isInMemory && copyStoreAdvice],
    ['otherServer', serverChange ?? foreignSet],
    ['olderBackup', describeUnusableBackup(catalog, history, base, point)],
    ['noConsumers', createsStream && point.consumers === undefined && 'The backup was taken without consumers.'],
  ];
  return texts.flatMap(([kind, text]) => (text ? { kind, text } : []));
}

/** Describes the newest backup from before the loss that has further messages, but cannot be used. */
function describeUnusableBackup(
  catalog: Catalog,
  history: StreamHistory,
  base: DataRestorePoint,
  { sample: chosen }: DataRestorePoint,
): string | undefined {
  const lossTime = (history.resets.at(-1) ?? history.partialLosses.find(({ before }) => before === base))?.seenAt;
  const unusable = listRegularPoints(history)
    .filter(({ time }) => time > base.time && time < (lossTime ?? Infinity))
    .filter(
      ({ sample }) => sample.messages > 0 && !(Date.parse(sample.lastTime ?? '') <= Date.parse(chosen.lastTime ?? '')),
    )
    .findLast((point) => !point.isComplete || !catalog.isGood(point));
  return unusable && `An older backup is used, because a newer one is damaged or incomplete: ${unusable.set.directory}`;
}
