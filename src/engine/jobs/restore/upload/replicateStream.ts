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
/** Maximum number of updates while a cluster elects its meta leader, or still counts the storage of the deleted stream. */
const maxUpdateAttempts = 3;

type Shortfall = Required<Pick<StreamRestoreResult, 'differences' | 'nextSteps'>>;

/** The Raft group of a stream or a consumer, and its configured size. */
interface Group {
  cluster: ClusterInfo | undefined;
  size: number;
}

/**
 * Gives a stream that was uploaded with one replica its other replicas, and waits for them and for those of its consumers.
 * Returns what is still missing from a stream that can be used.
 *
 * @throws BackupError if the stream or a consumer has no quorum.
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
  for (const server of lagging)
    shortfall.nextSteps.push(`The replica of stream ${name} on ${server} has not caught up. Check that server.`);
  return shortfall;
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
 * requests its catch-up. Returns the servers that have stalled.
 */
async function awaitReplicas(api: JetStreamApi, upload: PlannedUpload, replicas: number): Promise<string[]> {
  const { name: stream } = upload.config;
  const seenStates = new Set<string>();
  let deadline = Infinity;
  let wasSettled = false;
  const isDone = (groups: Group[]) => {
    const state = JSON.stringify([groups[0]?.cluster?.replicas.map(({ lag }) => String(lag)), groups.map(isSettled)]);
    if (!seenStates.has(state)) deadline = performance.now() + stallTimeoutMs;
    seenStates.add(state);
    const isConfirmed = wasSettled && groups.every(isSettled);
    wasSettled = groups.every(isSettled);
    return isConfirmed || performance.now() > deadline;
  };
  const read = () =>
    retryRequest(api.connection, `Reading stream ${stream}`, neverAborted, () => readGroups(api, upload, replicas));
  const groups = await poll(read, { delayMs: pollIntervalMs, isDone });
  if (groups.every(hasQuorum)) return [...new Set(groups.flatMap(listLagging))];
  throw new BackupError('timeout', `Stream ${stream} or one of its consumers did not get a quorum of replicas.`);
}

/**
 * Returns the group of the stream, followed by those of its durable consumers. A listing would wait 4 seconds for a consumer
 * that a client tried to create during the upload, which stays assigned without ever responding.
 */
async function readGroups(api: JetStreamApi, upload: PlannedUpload, replicas: number): Promise<Group[]> {
  const { name: stream } = upload.config;
  const own = { cluster: (await api.streamInfo(stream)).cluster, size: replicas };
  if (!hasQuorum(own)) return [own];
  const consumers = await inParallel(listDurableConsumers(upload), maxConcurrentApiRequests, async ({ name }) => {
    try {
      // The comparison reports a missing consumer.
      const found = await api.findConsumer(stream, name);
      return found ? [{ cluster: found.cluster, size: numberOf(found.config['num_replicas']) || replicas }] : [];
    } catch (error) {
      return toBackupError(error).code === 'permissionDenied' ? [] : [{ cluster: undefined, size: replicas }];
    }
  });
  return [own, ...consumers.flat()];
}

function hasQuorum({ cluster, size }: Group): boolean {
  return cluster?.leader !== undefined && 1 + cluster.replicas.filter(({ current }) => current).length > size / 2;
}

function isSettled(group: Group): boolean {
  const { replicas = [], change } = group.cluster ?? {};
  const isComplete = replicas.length + 1 >= group.size && change === undefined;
  return hasQuorum(group) && listLagging(group).length === 0 && (isComplete || replicas.some(({ offline }) => offline));
}

function listLagging({ cluster }: Group): string[] {
  return (cluster?.replicas ?? []).filter(({ current, offline }) => !current && !offline).map(({ name }) => name);
}
