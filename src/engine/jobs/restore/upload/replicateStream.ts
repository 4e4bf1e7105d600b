import { adaptConsumer } from '../../../config/fields/consumerSettings';
import { withoutServerMetadata } from '../../../config/text/canonicalJson';
import { BackupError, messageOf, toBackupError } from '../../../errors';
import type { ClusterInfo, ConsumerSnapshot, StreamConfig } from '../../../model';
import { maxConcurrentApiRequests, type JetStreamApi } from '../../../nats/api/jetstreamApi';
import { numberOf } from '../../../nats/api/replies';
import { isTooLargeToPlace } from '../../../nats/api/serverTexts';
import type { StreamRestoreResult } from '../../../results/runResults';
import { neverAborted } from '../../../util/async/abort';
import { inParallel } from '../../../util/async/inParallel';
import { poll, retry } from '../../../util/async/retry';
import { withFinalPeriod } from '../../../util/text/format';
import { isMetaLeaderMissing } from '../../server/findAssignedStream';
import { retryRequest } from '../../server/retryRequest';
import { listDurableConsumers } from '../plan/planClosedSwap';
import type { PlannedUpload } from '../plan/restorePlan';
import { storageReportDelayMs } from '../plan/space/spaceProbe';
import { diffValues } from './diffValues';

const pollIntervalMs = 250;
/** Time without progress after which a replica is no longer waited for. A server retries a stalled catch-up within it. */
const stallTimeoutMs = 45_000;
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
/** Maximum number of updates while a cluster elects its meta leader, or still counts the storage of the deleted stream. */
const maxUpdateAttempts = 3;

/** Name of the consumer of {@link holdMessages}. */
const holderName = '_JETSTREAM_BACKUP_HOLD';
/** Time after which the server deletes that consumer if this process has not. */
const holderLifetimeMs = 600_000;

export type Shortfall = Required<Pick<StreamRestoreResult, 'differences' | 'nextSteps'>>;

/** The Raft group of a stream or a consumer, and its configured size. */
interface Group {
  /** Text that names a consumer at the start of a difference. */
  prefix: string;
  cluster: ClusterInfo | undefined;
  size: number;
}

/**
 * Gives a stream that was uploaded with one replica its other replicas, and waits for them and for those of its consumers.
 * Returns what is still missing from a stream that can be used.
 *
 * @throws BackupError if the stream is unavailable.
 */
export async function replicateStream(api: JetStreamApi, upload: PlannedUpload, replicas: number): Promise<Shortfall> {
  const { name } = upload.config;
  try {
    await retry(() => scaleUp(api, name, replicas), {
      delayMs: storageReportDelayMs,
      shouldRetry: (error, attempts) =>
        attempts < maxUpdateAttempts && (isMetaLeaderMissing(error) || isTooLargeToPlace(toBackupError(error))),
    });
  } catch (error) {
    const { code, serverCode, message } = toBackupError(error);
    if (serverCode === undefined || code === 'streamNotFound') throw error;
    const advice = `Stream ${name} has only one replica. ${withFinalPeriod(message)} Remove that cause, then set num_replicas to ${replicas}.`;
    return { differences: diffValues('num_replicas', replicas, 1), nextSteps: [advice] };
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
      shortfall.differences.push(...diffValues(`consumer ${consumer}: num_replicas`, own, 0));
      shortfall.nextSteps.push(
        `${withFinalPeriod(messageOf(error))} Set num_replicas of consumer ${consumer} of ${name} to ${own}.`,
      );
    }
  }
  if (consumers.length > 0 && lagging.length === 0) lagging = await awaitReplicas(api, upload, replicas);
  for (const group of lagging)
    shortfall.differences.push(
      ...diffValues(`${group.prefix}current replicas`, group.size, countCurrentReplicas(group)),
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
      `A consumer of stream ${config.name} changed before the stream could be opened.`,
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
    const timeoutMs = isMigratingConsumers(groups) ? migrationTimeoutMs : stallTimeoutMs;
    return isConfirmed || performance.now() - lastProgressTime > timeoutMs;
  };
  const read = () =>
    retryRequest(api.connection, `Reading stream ${stream}`, neverAborted, () => readGroups(api, upload, replicas));
  const groups = await poll(read, { delayMs: pollIntervalMs, isDone });
  if (groups[0]?.cluster?.leader === undefined)
    throw new BackupError('timeout', `Stream ${stream} has no leader after it was given ${replicas} replicas.`);
  const canOpen =
    isMigratingConsumers(groups) && (retention !== 'interest' || (await holdMessages(api, stream, replicas)));
  return canOpen ? [] : groups.filter((group) => !isSettled(group));
}

/**
 * Makes every replica of an interest stream keep all messages, with an unused consumer. A replica otherwise discards new messages
 * until it has their consumer. Returns false if that fails, for example at `max_consumers`.
 */
async function holdMessages(api: JetStreamApi, stream: string, replicas: number): Promise<boolean> {
  try {
    await api.createConsumer(stream, {
      name: holderName,
      ack_policy: 'explicit',
      num_replicas: replicas,
      inactive_threshold: holderLifetimeMs * 1e6,
    });
    return await awaitGroups(async () => [
      { prefix: '', cluster: (await api.findConsumer(stream, holderName))?.cluster, size: replicas },
    ]);
  } catch {
    return false;
  }
}

/** Deletes the consumer of {@link holdMessages} from an open stream, if it has one, once its other consumers are replicated. */
export async function releaseHeldMessages(api: JetStreamApi, upload: PlannedUpload): Promise<Shortfall> {
  const { name, num_replicas: replicas = 1 } = upload.config;
  if ((await api.findConsumer(name, holderName)) !== undefined) {
    if (!(await awaitGroups(() => readGroups(api, upload, replicas))))
      return {
        differences: diffValues('replicas of its consumers', replicas, 'fewer'),
        nextSteps: [describeUnreplicatedInterest(name)],
      };
    await api.deleteConsumer(name, holderName);
  }
  return { differences: [], nextSteps: [] };
}

/** Returns whether all groups get their replicas in time. */
async function awaitGroups(read: () => Promise<Group[]>): Promise<boolean> {
  const deadline = performance.now() + stallTimeoutMs;
  const check = () =>
    read().then(
      (groups) => groups.every(hasAllReplicas),
      () => false,
    );
  return await poll(check, { delayMs: pollIntervalMs, isDone: (isReady) => isReady || performance.now() > deadline });
}

function describeUnreplicatedInterest(stream: string): string {
  return `A leader change of ${stream} can lose the messages that arrive before its consumers are replicated. Stop the clients that keep declaring them, and let them finish those messages before you restart a server.`;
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

/**
 * Returns the group of the stream, followed by those of its durable consumers. A listing would wait 4 seconds for a consumer
 * that a client tried to create during the upload, which stays assigned without ever responding.
 */
async function readGroups(api: JetStreamApi, upload: PlannedUpload, replicas: number): Promise<Group[]> {
  const { name: stream } = upload.config;
  const own = { prefix: '', cluster: (await api.streamInfo(stream)).cluster, size: replicas };
  if (!hasQuorum(own)) return [own];
  const consumers = await inParallel(listDurableConsumers(upload), maxConcurrentApiRequests, async ({ name }) => {
    const prefix = `consumer ${name}: `;
    try {
      // The comparison reports a missing consumer.
      const found = await api.findConsumer(stream, name);
      return found
        ? [{ prefix, cluster: found.cluster, size: numberOf(found.config['num_replicas']) || replicas }]
        : [];
    } catch (error) {
      return toBackupError(error).code === 'permissionDenied' ? [] : [{ prefix, cluster: undefined, size: replicas }];
    }
  });
  return [own, ...consumers.flat()];
}

function countCurrentReplicas({ cluster }: Group): number {
  return cluster?.leader === undefined ? 0 : 1 + cluster.replicas.filter(({ current }) => current).length;
}

function hasQuorum(group: Group): boolean {
  return countCurrentReplicas(group) > group.size / 2;
}

/** Returns whether every replica is current, except on the servers that are offline. */
function hasAllReplicas(group: Group): boolean {
  const offline = group.cluster?.replicas.filter((replica) => replica.offline && !replica.current) ?? [];
  return hasQuorum(group) && countCurrentReplicas(group) + offline.length >= group.size;
}

function isSettled(group: Group): boolean {
  return hasAllReplicas(group) && group.cluster?.change === undefined;
}
