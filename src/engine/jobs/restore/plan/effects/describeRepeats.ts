import type { SourceStream } from '../../../../backupSet/read/source';
import { isUsersDurableConsumer } from '../../../../config/names/serverOwned';
import { joinFirstNames } from '../../../../util/text/format';
import type { PlanNote } from '../../../run/planNotes';
import type { PlannedUpload } from '../restorePlan';

/** Returns the names of the consumers whose acknowledgments above the ack floor, or whose failed jobs, a backup lacks. */
export function listInexactConsumers({ config, manifestEntry, missingConsumers }: SourceStream): string[] {
  // The manifest has only the position of a consumer that the snapshot omitted, and a work queue does not use that.
  const omitted = missingConsumers.filter(({ position }) =>
    config?.retention === 'workqueue'
      ? position.delivered.consumer > 0n
      : position.ackPending + position.redelivered > 0,
  );
  return [...(manifestEntry?.rolledBackConsumers ?? []), ...omitted.map(({ name }) => name)];
}

/**
 * Returns a note about the durable consumers that can deliver finished messages again.
 *
 * @param inexact The result of {@link listInexactConsumers} for the backups from which the upload comes.
 */
export function describeRepeats({ config, summary, source }: PlannedUpload, inexact: readonly string[]): PlanNote[] {
  const { format, firstSeq, messages } = summary;
  if (messages === 0) return [];
  const saved = new Set(inexact);
  const names = [...summary.consumers, ...source.missingConsumers].flatMap(({ name, config: consumer, position }) => {
    // A V2 restore ignores a state whose ack floor is before the first message (`ErrStoreOldUpdate`).
    const isRestarted =
      format === 'v2' && position.ackFloor.stream < firstSeq - 1n && position.delivered.stream >= firstSeq;
    // The only finished messages in a work queue are those that have reached `max_deliver`.
    const canRepeat = config.retention !== 'workqueue' || Number(consumer['max_deliver']) > 0;
    return (saved.has(name) || isRestarted) && canRepeat && isUsersDurableConsumer(consumer) ? name : [];
  });
  const text =
    'These consumers continue at their ack floor or earlier, so they can repeat messages that were acknowledged or had reached ' +
    `max_deliver: ${joinFirstNames(names, 10)}.`;
  return names.length === 0 ? [] : [{ kind: 'atAckFloor', text }];
}
