import { inParallel } from '../../../util/async/inParallel';
import { toOutgoingConfiguration, type PlannedConfiguration } from '../plan/plan';
import { findPrerequisites, reservationDelta } from '../plan/sendingOrder';

/**
 * Applies up to `limit` items concurrently, except that an item that needs subjects or capacity released by an earlier item
 * waits for it.
 */
export async function applyInDependencyOrder(
  items: readonly PlannedConfiguration[],
  limit: number,
  applyItem: (item: PlannedConfiguration) => Promise<void>,
): Promise<void> {
  const sent = items.map(toOutgoingConfiguration);
  const prerequisites = await findPrerequisites(sent);
  const completions: Promise<void>[] = [];
  let capacityReleased: Promise<unknown> = Promise.resolve();
  // An item waits only for earlier items, which have already been started.
  await inParallel(items, limit, (item, index) => {
    const reservationChange = sent[index] === undefined ? 0n : reservationDelta(sent[index]);
    const prerequisiteCompletions: Promise<unknown>[] = (prerequisites[index] ?? []).flatMap(
      (other) => completions[other] ?? [],
    );
    const completion = Promise.all(
      reservationChange > 0n ? [...prerequisiteCompletions, capacityReleased] : prerequisiteCompletions,
    ).then(() => applyItem(item));
    if (reservationChange < 0n) capacityReleased = Promise.all([capacityReleased, completion]);
    return (completions[index] = completion);
  });
}
