import { adaptConsumer } from '../../../config/fields/consumerSettings';
import { withoutServerMetadata } from '../../../config/text/canonicalJson';
import { BackupError, messageOf, toBackupError } from '../../../errors';
import type { ConsumerSnapshot, StreamConfig } from '../../../model';
import { type JetStreamApi } from '../../../nats/api/jetstreamApi';
import { numberOf } from '../../../nats/api/replies';
import { neverAborted } from '../../../util/async/abort';
import { poll, retry } from '../../../util/async/retry';
import { withFinalPeriod } from '../../../util/text/format';
import { isMetaLeaderMissing } from '../../server/findAssignedStream';
import { describeScaleUpRisk, isRiskyScaleUp } from '../../server/interestAdvice';
import { retryRequest } from '../../server/retryRequest';
import { createPlacementRetry } from '../plan/probePlacement';
import type { PlannedUpload, RestoreRequest } from '../plan/restorePlan';
import { storageReportDelayMs } from '../plan/space/spaceProbe';
import { diffValues } from './diffValues';
import { describeUnreplicatedInterest, holdMessages } from './holdMessages';
import {
  countCurrentReplicas,
  groupPollIntervalMs,
  hasAllReplicas,
  isSettled,
  readGroups,
  replicaStallTimeoutMs,
  type Group,
} from './readGroups';
import type { Shortfall } from './withShortfall';

/**
 * Time without progress after which the server is left to replicate the consumers on its own. Server 2.15 restarts that work
 * with each update of a consumer, so a client that declares one after every rejected message delays it until the stream opens.
 */
const consumerMigrationTimeoutMs = 2000;
/**
 * The timeout that applies instead to a work queue or interest stream. Its new replicas count as current while they wait 10 seconds for its consumers
 * (`waitOnConsumerAssignments`), and catch up only afterward.
 */
const queueMigrationTimeoutMs = 20_000;
/** Maximum number of updates while a cluster elects its meta leader. */
const maxUpdateAttempts = 3;

/** Returns the time within which {@link replicateStream} usually ends: the server's timers, and a catch-up at 5 MB per second. */
export function estimateReplicationSeconds({ config, summary }: PlannedUpload): number {
  return ((config.retention ?? 'limits') === 'limits' ? 10 : 25) + Math.round(summary.bytes / 5e6);
}

/**
 * Gives a stream that was uploaded with one replica its other replicas, and waits for them and for those of its consumers.
 * Returns what is still missing from a stream that can be used.
 *
 * @throws BackupError if the stream is unavailable.
 */
export async function replicateStream(
  api: JetStreamApi,
  upload: PlannedUpload,
  replicas: number,
  swap: Pick<RestoreRequest, 'shrinkFences'>,
): Promise<Shortfall> {
  const { name } = upload.config;
  const shouldRetryPlacement = createPlacementRetry(api, swap);
  try {
    await retry(() => scaleUp(api, name, replicas), {
      delayMs: storageReportDelayMs,
      shouldRetry: (error, attempts) =>
        (attempts < maxUpdateAttempts && isMetaLeaderMissing(error)) || shouldRetryPlacement(toBackupError(error)),
    });
  } catch (error) {
    const { code, serverCode, message } = toBackupError(error);
    if (serverCode === undefined || code === 'streamNotFound') throw error;
    const advice = `Stream ${name} has only one replica. ${withFinalPeriod(message)} Remove that cause, then set num_replicas to ${replicas}.`;
    const hasInterestRetention = upload.config.retention === 'interest';
    const isRisky = isRiskyScaleUp({ hasInterestRetention, from: 1, to: replicas }, api.rules.version);
    return {
      differences: diffValues('configuration', 'num_replicas', replicas, 1),
      nextSteps: [isRisky ? `${advice} ${describeScaleUpRisk(name)}` : advice],
    };
  }
  let lagging = await awaitReplicas(api, upload, replicas);
  const shortfall: Shortfall = { differences: [], nextSteps: [] };
  const consumers = listConsumersWithOwnReplicas(
    upload,
    { ...upload.config, num_replicas: replicas },
    api.rules.version,
  );
  for (const { name: consumer, config } of consumers) {
    const own = numberOf(config['num_replicas']);
    try {
      const live = await api.findConsumer(name, consumer);
      if (live) await api.updateConsumer(name, { ...withoutServerMetadata(live.config), num_replicas: own });
    } catch (error) {
      shortfall.differences.push(...diffValues('configuration', `consumer ${consumer}: num_replicas`, own, 0));
      shortfall.nextSteps.push(
        `${withFinalPeriod(messageOf(error))} Set num_replicas of consumer ${consumer} of ${name} to ${own}.`,
      );
    }
  }
  if (consumers.length > 0 && lagging.length === 0) lagging = await awaitReplicas(api, upload, replicas);
  for (const group of lagging)
    shortfall.differences.push(
      ...diffValues('configuration', `${group.prefix}current replicas`, group.size, countCurrentReplicas(group)),
    );
  if (lagging.length > 0)
    shortfall.nextSteps.push(
      `The replicas of stream ${name} or its consumers have not caught up. Check their servers.`,
    );
  if (upload.config.retention === 'interest' && lagging.some(({ prefix }) => prefix !== ''))
    shortfall.nextSteps.push(describeUnreplicatedInterest(name));
  return shortfall;
}

/**
 * Fails an upload whose consumers differ from its archive, if another attempt follows.
 *
 * @throws BackupError `changedMeanwhile`
 */
export function rejectDisturbedUpload({ config, canRepeat }: PlannedUpload): void {
  if (canRepeat)
    throw new BackupError(
      'changedMeanwhile',
      `Stream ${config.name} or one of its consumers changed before it could be opened.`,
    );
}

async function scaleUp(api: JetStreamApi, stream: string, replicas: number): Promise<void> {
  const { config } = await api.streamInfo(stream);
  await api.updateStream({ ...withoutServerMetadata(config), num_replicas: replicas });
}

/** Returns the consumers whose own replica count was removed only for the upload. */
function listConsumersWithOwnReplicas(
  { summary, source }: PlannedUpload,
  stream: StreamConfig,
  version: string,
): ConsumerSnapshot[] {
  return [...summary.consumers, ...source.missingConsumers].filter(
    ({ config }) => numberOf({ ...config, ...adaptConsumer(config, stream, version) }['num_replicas']) > 1,
  );
}

/**
 * Waits until every online replica is current in two readings in a row, because a new replica counts as current until it
 * requests its catch-up. Returns the stream and the consumers that have stalled.
 */
async function awaitReplicas(api: JetStreamApi, upload: PlannedUpload, replicas: number): Promise<Group[]> {
  const { name: stream, retention = 'limits' } = upload.config;
  const migrationTimeoutMs = retention !== 'limits' ? queueMigrationTimeoutMs : consumerMigrationTimeoutMs;
  const seenStates = new Set<string>();
  let lastProgressTime = 0;
  let wasSettled = false;
  const isDone = (groups: Group[]) => {
    const state = JSON.stringify([
      groups[0]?.cluster?.replicas.map(({ lag }) => String(lag)),
      groups.map(hasAllReplicas),
    ]);
    if (!seenStates.has(state)) lastProgressTime = performance.now();
    seenStates.add(state);
    const isConfirmed = wasSettled && groups.every(isSettled);
    wasSettled = groups.every(isSettled);
    if (
      !api.rules.scalesDeclaredConsumers &&
      isLeftUnreplicated(groups) &&
      performance.now() - lastProgressTime > consumerMigrationTimeoutMs
    )
      rejectDisturbedUpload(upload);
    const timeoutMs = isMigratingConsumers(groups) ? migrationTimeoutMs : replicaStallTimeoutMs;
    return isConfirmed || performance.now() - lastProgressTime > timeoutMs;
  };
  const read = () =>
    retryRequest(api.connection, `Reading stream ${stream}`, neverAborted, () => readGroups(api, upload, replicas));
  const groups = await poll(read, { delayMs: groupPollIntervalMs, isDone });
  if (groups[0]?.cluster?.leader === undefined)
    throw new BackupError('timeout', `Stream ${stream} has no leader after it was given ${replicas} replicas.`);
  const hold = () =>
    holdMessages(api, { ...upload.config, num_replicas: replicas }).then(
      () => true,
      () => false,
    );
  const canOpen = isMigratingConsumers(groups) && (retention !== 'interest' || (await hold()));
  return canOpen ? [] : groups.filter((group) => !isSettled(group));
}

/** Returns whether the stream is replicated, but a consumer has been assigned to no other server. */
function isLeftUnreplicated([own, ...consumers]: readonly Group[]): boolean {
  return (
    own !== undefined &&
    hasAllReplicas(own) &&
    consumers.some(({ cluster, size }) => size > 1 && cluster?.replicas.length === 0)
  );
}

/** Returns whether the stream is replicated, and the server is still adding replicas to consumers that are available. */
function isMigratingConsumers([own, ...consumers]: readonly Group[]): boolean {
  if (own?.cluster?.change === undefined || !hasAllReplicas(own)) return false;
  return consumers.length > 0 && consumers.every(({ cluster }) => cluster?.leader !== undefined);
}
