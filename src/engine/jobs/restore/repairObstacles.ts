import { BackupError, toBackupError } from '../../errors';
import { maxConcurrentApiRequests } from '../../nats/api/jetstreamApi';
import type { StreamRestoreResult } from '../../results/runResults';
import { inParallel } from '../../util/async/inParallel';
import { joinFirstNames } from '../../util/text/format';
import { listConsumersInUse } from '../server/clientRestart';
import { withApi, type ServerTarget } from '../server/withApi';
import { readsFromOrigin } from './plan/effects/restoredReaders';
import { uploadsOf, type PlannedStream } from './plan/restorePlan';

const maxListedStreams = 5;

/**
 * Decides whether a repair must leave its queues for the next run. If so, returns the function that creates the error of each.
 *
 * @param earlier The results of the groups before the queues.
 */
export async function findQueueObstacle(
  target: ServerTarget,
  planned: readonly PlannedStream[],
  earlier: readonly StreamRestoreResult[],
  signal: AbortSignal,
): Promise<((queue: string) => BackupError) | undefined> {
  const failed = earlier.filter(({ outcome }) => outcome === 'failed').map(({ restoredAs }) => restoredAs);
  if (failed.length === 0) return undefined;
  // A client whose stream has just been replaced may not have reconnected yet.
  const wereInUse = earlier.some(({ consumersInUse = [] }) => consumersInUse.length > 0);
  if (!(wereInUse || (await mayHaveConsumersInUse(target, planned, signal))) || signal.aborted) return undefined;
  const names = joinFirstNames(failed, maxListedStreams);
  return (queue) =>
    new BackupError(
      'postponed',
      `Stream ${queue} was left for the next repair, because running consumers could discard its messages without the data of ${names}. ` +
        `Repair ${names} first, or stop the consumers.`,
    );
}

/**
 * Returns an error for each of `streams` whose origin has failed in this repair. Its backup would put it ahead of that origin.
 * An origin that the plan rejected does not count, because the follower's backup may be the only usable copy.
 */
export function findPostponedFollowers(
  streams: readonly PlannedStream[],
  planned: readonly PlannedStream[],
  earlier: readonly StreamRestoreResult[],
): Map<string, BackupError> {
  const failed = new Set(
    earlier.flatMap(({ restoredAs, outcome, actual }) =>
      outcome === 'failed' && actual === undefined ? restoredAs : [],
    ),
  );
  const origins = uploadsOf(planned.filter(({ name }) => failed.has(name)));
  const errors = new Map<string, BackupError>();
  for (const { config } of uploadsOf(streams)) {
    const origin = origins.find((each) => readsFromOrigin(config, each))?.config.name;
    if (origin === undefined) continue;
    const text = `Stream ${config.name} was left for the next repair, because it would skip new messages of its origin. Repair ${origin} first, or select only ${config.name}.`;
    errors.set(config.name, new BackupError('postponed', text));
  }
  return errors;
}

/** Returns true also if the consumers cannot be read. */
async function mayHaveConsumersInUse(
  target: ServerTarget,
  planned: readonly PlannedStream[],
  signal: AbortSignal,
): Promise<boolean> {
  const found = await withApi(target, signal, (api) =>
    inParallel(planned, maxConcurrentApiRequests, async ({ name }) => {
      try {
        return listConsumersInUse(await api.listConsumers(name)).length > 0;
      } catch (error) {
        if (toBackupError(error).code === 'streamNotFound') return false;
        throw error;
      }
    }),
  ).catch(() => [true]);
  return found.includes(true);
}
