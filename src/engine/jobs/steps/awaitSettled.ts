import { BackupError, toBackupError } from '../../errors';
import type { ConsumerInfo, StreamInfo } from '../../model';
import { maxConcurrentApiRequests, type JetStreamApi } from '../../nats/api/jetstreamApi';
import { throwIfAborted } from '../../util/async/abort';
import { inParallel } from '../../util/async/inParallel';
import { poll } from '../../util/async/retry';
import { joinNames } from '../../util/text/format';
import { isOutage } from '../server/outages';
import { hasQuorum, listAbsentServers, ReplicaWatch, type Group, type WaitGoal } from './replicaWatch';
import { replicasOf } from './step';

export const pollIntervalMs = 250;
/** Timeout of a request that a new leader may drop. */
const contactTimeoutMs = 2000;
/** Time without progress after which a wait fails. nats-server 2.9.10 takes 30 seconds to start moving a stream. */
export const defaultStallTimeoutMs = 60_000;

/**
 * The options for a stream that must become usable although a server is down, such as an upload. A server retries a stalled
 * catch-up within their timeout.
 */
export const uploadWait = { excusesOffline: true, stallTimeoutMs: 45_000 };

export interface WaitOptions extends WaitGoal {
  signal: AbortSignal;
  /**
   * The consumers to wait for, unless they are missing or may not be read. Default: all in the listing, which waits 4 seconds
   * for a consumer that a client has tried to create during an upload.
   */
  consumers?: readonly string[];
  /** Runs each reading. An error from it ends the wait. Default: a timeout or a rejection only counts as a reading without progress. */
  read?: (send: () => Promise<string | undefined>) => Promise<string | undefined>;
  stallTimeoutMs?: number | ((groups: readonly Group[]) => number) | undefined;
}

/** The reason why a wait has failed. */
export interface Obstacle {
  text: string;
  /** See {@link ReplicaWatch.groups}. */
  groups: Group[];
}

/**
 * Waits for the replicas of a stream and its consumers, for as long as they make progress.
 *
 * @throws BackupError `cancelled`, or an error that another reading cannot cure.
 */
export async function awaitSettled(
  api: JetStreamApi,
  stream: string,
  options: WaitOptions,
): Promise<Obstacle | undefined> {
  const { signal, until, consumers, stallTimeoutMs = defaultStallTimeoutMs } = options;
  const what = `Waiting for the replicas of stream ${stream}`;
  const { read = (send) => readOrDescribeError(send, options.excusesOffline) } = options;
  const watch = new ReplicaWatch(options);
  const checkListing = createListingCheck(api, watch);
  const check = async () => {
    throwIfAborted(signal, what);
    const info = await api.streamInfo(stream);
    const obstacle = watch.checkStream(info);
    if (until === 'quorum' || info.cluster === undefined) return obstacle;
    // A listing takes seconds while a consumer has no leader.
    if (consumers === undefined) return obstacle ?? (await checkListing(info));
    const own = watch.groups[0]!;
    const other = watch.checkConsumers(
      hasQuorum(own) ? await readConsumerGroups(api, stream, consumers, own.size) : [],
    );
    return obstacle ?? other ?? (hasQuorum(own) ? undefined : 'The stream has no quorum.');
  };
  const isStalled = () =>
    watch.stalledMs > (typeof stallTimeoutMs === 'number' ? stallTimeoutMs : stallTimeoutMs(watch.groups));
  const text = await poll(() => read(check), {
    delayMs: pollIntervalMs,
    abort: { signal, what },
    isDone: (found) => found === undefined || isStalled(),
  });
  return text === undefined ? undefined : { text, groups: watch.groups };
}

/** Works like {@link awaitSettled}. @throws BackupError `timeout` for an obstacle, with what to do about it. */
export async function assertSettles(api: JetStreamApi, stream: string, options: WaitOptions): Promise<void> {
  const obstacle = await awaitSettled(api, stream, options);
  if (obstacle === undefined) return;
  const cluster = obstacle.groups[0]?.cluster;
  const absent = cluster ? listAbsentServers(cluster) : [];
  const text = [
    `The replicas of stream ${stream} have stopped making progress.`,
    obstacle.text,
    absent.length > 0 ? `Check these servers, and start them if they are down: ${joinNames(absent)}.` : [],
    cluster?.change !== undefined && api.rules.coordinatesReplicaChanges && !options.excusesOffline
      ? `To cancel the change instead, send an empty request to $JS.API.STREAM.CANCEL_MOVE.${stream} with the NATS CLI, and then apply the previous configuration.`
      : [],
  ];
  throw new BackupError('timeout', text.flat().join(' '));
}

/** Returns the text of a timeout or a rejection as the obstacle of a reading, and on request that of any outage. */
export async function readOrDescribeError(
  send: () => Promise<string | undefined>,
  excusesOutage = false,
): Promise<string | undefined> {
  try {
    return await send();
  } catch (thrown) {
    const error = toBackupError(thrown);
    if (error.code === 'timeout' || error.code === 'serverError' || (excusesOutage && isOutage(error)))
      return error.message;
    throw thrown;
  }
}

async function readConsumerGroups(
  api: JetStreamApi,
  stream: string,
  names: readonly string[],
  replicas: number,
): Promise<Group[]> {
  const groups = await inParallel(names, maxConcurrentApiRequests, async (consumer) => {
    try {
      const found = await api.findConsumer(stream, consumer);
      return found ? [{ consumer, cluster: found.cluster, size: found.config.num_replicas || replicas }] : [];
    } catch (error) {
      return toBackupError(error).code === 'permissionDenied' ? [] : [{ consumer, cluster: undefined, size: replicas }];
    }
  });
  return groups.flat();
}

/** Returns a function that checks the consumers in a new listing. */
function createListingCheck(api: JetStreamApi, watch: ReplicaWatch): (info: StreamInfo) => Promise<string | undefined> {
  let previous = new Set<string>();
  return async ({ config: stream }) => {
    const { consumers, missing } = await api.readConsumerListing(stream.name);
    // Readers can appear faster than they are replicated.
    const lasting = consumers.filter(({ name, config }) => config.durable_name || previous.has(name));
    previous = new Set(consumers.map(({ name }) => name));
    const obstacle = watch.checkConsumers(
      lasting.map(({ name: consumer, config, cluster }) => {
        // The number of replicas of an ephemeral consumer depends on the version and on earlier changes.
        const size = Math.min(config.num_replicas || (config.durable_name ? Infinity : 1), replicasOf(stream));
        return { consumer, cluster, size };
      }),
    );
    if (missing.length > 0) return `Consumer ${missing[0]} does not respond.`;
    return obstacle ?? (await contactLeaders(api, consumers));
  };
}

/**
 * Before 2.15, a listing shows the elected leader of a consumer up to a second before that server takes over and answers requests.
 *
 * @throws BackupError `timeout`
 */
async function contactLeaders(api: JetStreamApi, consumers: readonly ConsumerInfo[]): Promise<undefined> {
  if (api.rules.coordinatesReplicaChanges) return;
  const replicated = consumers.filter(({ config, cluster }) => config.durable_name && cluster?.replicas.length);
  await inParallel(replicated, maxConcurrentApiRequests, ({ stream, name }) =>
    api.findConsumer(stream, name, contactTimeoutMs),
  );
}
