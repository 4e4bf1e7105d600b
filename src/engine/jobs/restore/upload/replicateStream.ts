import { adaptConsumer } from '../../../config/fields/consumerSettings';
import { withoutServerMetadata } from '../../../config/text/canonicalJson';
import { BackupError, messageOf, toBackupError } from '../../../errors';
import type { ConsumerSnapshot, StreamConfig } from '../../../model';
import { type JetStreamApi } from '../../../nats/api/jetstreamApi';
import { numberOf } from '../../../nats/api/replies';
import { neverAborted } from '../../../util/async/abort';
import { retry } from '../../../util/async/retry';
import { withFinalPeriod } from '../../../util/text/format';
import { isMetaLeaderMissing } from '../../server/findAssignedStream';
import { describeScaleUpRisk, isRiskyScaleUp } from '../../server/interestAdvice';
import { retryRequest } from '../../server/retryRequest';
import { awaitSettled, uploadWait } from '../../steps/awaitSettled';
import { holdMessages } from '../../steps/holdMessages';
import { countCurrentReplicas, hasAllReplicas, type Group } from '../../steps/replicaWatch';
import { createPlacementRetry } from '../plan/probePlacement';
import { listNeededConsumers, type PlannedUpload, type RestoreRequest } from '../plan/restorePlan';
import { storageReportDelayMs } from '../plan/space/spaceProbe';
import { describeUnreplicatedInterest } from './awaitUploadedReplicas';
import { diffValues } from './diffValues';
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
  for (const group of lagging) {
    const what = `${group.consumer === undefined ? '' : `consumer ${group.consumer}: `}current replicas`;
    shortfall.differences.push(...diffValues('configuration', what, group.size, countCurrentReplicas(group)));
  }
  if (lagging.length > 0)
    shortfall.nextSteps.push(
      `The replicas of stream ${name} or its consumers have not caught up. Check their servers.`,
    );
  if (upload.config.retention === 'interest' && lagging.some(({ consumer }) => consumer !== undefined))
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

/** Waits for every online replica. Returns the stream and the consumers that have stalled. */
async function awaitReplicas(api: JetStreamApi, upload: PlannedUpload, replicas: number): Promise<Group[]> {
  const { name: stream, retention = 'limits' } = upload.config;
  const migrationTimeoutMs = retention !== 'limits' ? queueMigrationTimeoutMs : consumerMigrationTimeoutMs;
  const isDisturbed = (groups: readonly Group[]) =>
    upload.canRepeat === true && !api.rules.scalesDeclaredConsumers && isLeftUnreplicated(groups);
  const obstacle = await awaitSettled(api, stream, {
    ...uploadWait,
    isClosed: true,
    replicas,
    consumers: listNeededConsumers(upload).map(({ name }) => name),
    signal: neverAborted,
    read: (send) => retryRequest(api.connection, `Reading stream ${stream}`, neverAborted, send),
    stallTimeoutMs: (groups) => {
      if (isDisturbed(groups)) return consumerMigrationTimeoutMs;
      return isMigratingConsumers(groups) ? migrationTimeoutMs : uploadWait.stallTimeoutMs;
    },
  });
  if (obstacle === undefined) return [];
  const { groups } = obstacle;
  if (isDisturbed(groups)) rejectDisturbedUpload(upload);
  if (groups[0]?.cluster?.leader === undefined)
    throw new BackupError('timeout', `Stream ${stream} has no leader after it was given ${replicas} replicas.`);
  const hold = () =>
    holdMessages(api, { ...upload.config, num_replicas: replicas }).then(
      () => true,
      () => false,
    );
  const canOpen = isMigratingConsumers(groups) && (retention !== 'interest' || (await hold()));
  return canOpen ? [] : groups.filter((group) => !hasAllReplicas(group) || group.cluster?.change !== undefined);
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
