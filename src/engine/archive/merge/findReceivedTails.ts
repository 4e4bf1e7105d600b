import { filterSubjectsOf } from '../../config/fields/consumerSettings';
import { indexByFilter } from '../messages/indexByFilter';
import { forEachMessage, sequenceOf } from '../messages/messageSource';
import type { InputConsumer } from './mergedConsumer';
import type { MergeLayout } from './mergeLayout';
import { pairMessages } from './pairMessages';

/**
 * Estimates how far each live consumer had received the messages that return from a mirror. A purge moves a consumer past
 * messages without delivering them, so it has missed at least as many as it has passed since the backup, less its
 * deliveries. Those are the last ones. The stream must have kept its sequences and its consumers.
 *
 * @returns The last sequence that a consumer seems to have received, by its name. Omits the consumers that received none.
 */
export async function findReceivedTails(
  { backup, live }: MergeLayout,
  consumers: Record<'backup' | 'live', readonly InputConsumer[]>,
): Promise<Map<string, number>> {
  const received = new Map<string, number>();
  const { tail } = backup;
  if (tail === undefined || consumers.live.length === 0) return received;
  const saved = new Map(consumers.backup.map(({ name, state }) => [name, state.delivered]));
  const tallies = consumers.live.map(({ name, config, state: { delivered } }) => {
    const before = saved.get(name) ?? { stream: 0n, consumer: 0n };
    const deliveries = Number(delivered.consumer - before.consumer);
    return { name, config, after: Number(before.stream), position: Number(delivered.stream), deliveries };
  });
  const findMatching = indexByFilter(tallies, ({ config }) => filterSubjectsOf(config));
  const first = tallies.reduce((lowest, { after }) => Math.min(lowest, after + 1), Infinity);
  // The deliveries that remain after this are those of the tail.
  for await (const pairs of pairMessages(backup.read(first, tail.after), live.read(first)))
    for (const [old, current] of pairs) {
      const message = (old ?? current)!;
      const seq = sequenceOf(message);
      for (const tally of findMatching(message)) if (seq > tally.after && seq <= tally.position) tally.deliveries--;
    }
  await forEachMessage(backup.read(tail.after + 1), (message) => {
    const seq = sequenceOf(message);
    for (const tally of findMatching(message))
      if (seq <= tally.position && (seq <= tally.after || tally.deliveries-- > 0)) received.set(tally.name, seq);
  });
  return received;
}
