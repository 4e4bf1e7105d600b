import { isCancelled, toBackupError } from '../../../errors';
import { maxConcurrentApiRequests } from '../../../nats/api/jetstreamApi';
import { groupYielding, mapYielding } from '../../../util/async/eventLoopYielder';
import { Semaphore } from '../../../util/async/semaphore';
import { ServerLock } from '../../server/serverLock';
import { toOutgoingConfiguration, type PlannedConfiguration } from '../plan/plan';
import { reservationDelta } from '../plan/sendingOrder';
import { indexReceivers } from '../plan/subjectHandover';
import { applyInDependencyOrder } from './applyInDependencyOrder';
import { StreamRun, type ApplyRun } from './streamRun';

/**
 * Runs the steps of all streams concurrently, so that no stream waits for the replicas of an unrelated one. Reports the
 * outcome of every item to `run`.
 *
 * @param items The items to send, in their order.
 */
export async function applyItems(
  items: readonly PlannedConfiguration[],
  options: Omit<ApplyRun, 'slots' | 'isDeclared'>,
): Promise<void> {
  const groups = await groupYielding(items, ({ change }) => change.stream);
  const run: ApplyRun = {
    ...options,
    slots: new Semaphore(maxConcurrentApiRequests),
    isDeclared: (stream) => groups.has(stream),
  };
  const runs = new Map(
    await mapYielding(groups, ([stream, own]) => [stream, new StreamRun(stream, own, run)] as const),
  );
  const streams = items.filter(({ change }) => change.kind === 'stream');
  const applyStreams = () => finishInOrder(streams, (stream) => runs.get(stream));
  // If the run is canceled while it waits for the lock, continue anyway. Each stream then reports that it was canceled.
  const streamsApplied = streams.some(({ change }) => change.action === 'create')
    ? new ServerLock(run.api, run.ctx)
        .runLocked('Creating streams', () => undefined, applyStreams)
        .catch((error: unknown) => (isCancelled(error) ? applyStreams() : Promise.reject(toBackupError(error))))
    : applyStreams();
  await Promise.all([streamsApplied, ...(await mapYielding(runs.values(), (each) => each.applyRest()))]);
}

/**
 * Sends the last request of each stream in its turn. A stream releases a subject only when its receiver is ready for its own last
 * request, so that no stream's steps lie between the two.
 */
async function finishInOrder(
  streams: readonly PlannedConfiguration[],
  runOf: (stream: string) => StreamRun | undefined,
): Promise<void> {
  const deltas = await mapYielding(streams, (item) => reservationDelta(toOutgoingConfiguration(item)));
  const releasesCapacity = deltas.some((delta) => delta < 0n);
  // The steps of the others may need that capacity, so they start only in their turn.
  const early = streams.filter((_, index) => !releasesCapacity || (deltas[index] ?? 0n) <= 0n);
  await mapYielding(early, ({ change }) => void runOf(change.stream)?.prepareStream());
  const findReceivers = await indexReceivers(early);
  await applyInDependencyOrder(streams, Infinity, async (item) => {
    await Promise.all(findReceivers(item).map(async ({ stream }) => await runOf(stream)?.prepareStream()));
    await runOf(item.change.stream)?.finishStream();
  });
}
