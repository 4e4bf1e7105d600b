import { isUsersDurableConsumer } from '../../../../config/names/serverOwned';
import { joinFirstNames } from '../../../../util/text/format';
import type { PlanNote } from '../../../run/planNotes';
import type { PlannedUpload } from '../restorePlan';

/**
 * Returns a note about the durable consumers that continue at their ack floor, although they had passed it.
 *
 * @param rolledBack Names of the consumers that were saved there.
 */
export function describeRepeats(
  { config, summary, source }: PlannedUpload,
  rolledBack: readonly string[] = [],
): PlanNote[] {
  const { format, firstSeq } = summary;
  // The manifest has only the position of a consumer that the snapshot omitted.
  const omitted = source.missingConsumers.filter(({ position }) => position.ackPending + position.redelivered > 0);
  const saved = new Set([...rolledBack, ...omitted.map(({ name }) => name)]);
  const names = [...summary.consumers, ...source.missingConsumers].flatMap(({ name, config: consumer, position }) => {
    // A V2 restore ignores a state whose ack floor is before the first message (`ErrStoreOldUpdate`).
    const isRestarted =
      format === 'v2' && position.ackFloor.stream < firstSeq - 1n && position.delivered.stream >= firstSeq;
    // The only finished messages in a work queue are those that have reached `max_deliver`.
    const canRepeat = config.retention !== 'workqueue' || Number(consumer['max_deliver']) > 0;
    return (saved.has(name) || isRestarted) && canRepeat && isUsersDurableConsumer(consumer) ? name : [];
  });
  const text =
    'These consumers continue at their ack floor, so they can repeat later messages that were acknowledged or had reached ' +
    `max_deliver: ${joinFirstNames(names, 10)}.`;
  return names.length === 0 ? [] : [{ kind: 'atAckFloor', text }];
}
