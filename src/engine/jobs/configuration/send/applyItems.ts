import { isCancelled, toBackupError } from '../../../errors';
import { maxConcurrentApiRequests } from '../../../nats/api/jetstreamApi';
import { groupYielding, mapYielding } from '../../../util/async/eventLoopYielder';
import { Semaphore } from '../../../util/async/semaphore';
import { ServerLock } from '../../server/serverLock';
import type { PlannedConfiguration } from '../plan/plan';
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
  const applyStreams = () =>
    applyInDependencyOrder(streams, Infinity, async ({ change }) => await runs.get(change.stream)?.applyStream());
  // If the run is canceled while it waits for the lock, continue anyway. Each stream then reports that it was canceled.
  const streamsApplied = streams.some(({ change }) => change.action === 'create')
    ? new ServerLock(run.api, run.ctx)
        .runExclusive('Creating streams', () => undefined, applyStreams)
        .catch((error: unknown) => (isCancelled(error) ? applyStreams() : Promise.reject(toBackupError(error))))
    : applyStreams();
  await Promise.all([streamsApplied, ...(await mapYielding(runs.values(), (each) => each.applyRest()))]);
}
