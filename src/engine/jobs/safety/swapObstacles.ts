/** The reasons why a step of the closed swap is impossible. Most are a clause that continues "because". No function changes anything. */
import { isSourcingConsumer } from '../../config/names/serverOwned';
import { subjectsOverlap } from '../../config/names/subjects';
import { tierNameOf } from '../../config/verdict/server/accountRules';
import { reservationOf } from '../../config/verdict/server/accountStreams';
import { isBackupError, toBackupError } from '../../errors';
import type { AccountInfo, AccountLimits, ConsumerConfig, JsonObject, StreamConfig, StreamListing } from '../../model';
import { isOutOfSpace, requestExpectingRejection } from '../../nats/api/apiRequest';
import { assertMayDelete, dryRunReservation, dryRunStream } from '../../nats/api/dryRun';
import type { JetStreamApi } from '../../nats/api/jetstreamApi';
import { orDenial } from '../../nats/api/orDenial';
import { generateUnusedName } from '../../nats/connection/readOnly';
import { retry } from '../../util/async/retry';
import { fenceNameOf } from '../../util/fenceName';
import { acceptsPublishes, canBlockPublishers, copiesMessages } from './intakeWarnings';

/** The streams with which a fence shares its account. */
interface FenceNeighbors {
  /** Whether the guarded stream needs a place in the account too. */
  isMissing: boolean;
  /** The existing streams. Default: they are listed if the account limits their storage. */
  listing?: StreamListing | undefined;
  /** The streams that may be restored before the fence is created. Default: none. */
  planned?: readonly StreamConfig[];
  /** Those of `planned` that are certain to be restored before it. Default: none. */
  earlier?: readonly StreamConfig[];
}

/** The facts that decide whether a stream can be uploaded with one replica. */
export interface SingleReplicaNeeds {
  /** Size of the messages. */
  storedBytes: number;
  /** Storage that other streams must leave unreserved. */
  peakBytes: number;
  /** Whether the deliver policy of a durable consumer selects a start at the end of the stream. */
  hasStartAtEnd: boolean;
}

/** Returns why a stream cannot be uploaded with a placeholder subject. The fence and the single replica depend on that. */
export async function findClosingObstacle(api: JetStreamApi, config: StreamConfig): Promise<string | undefined> {
  if (!api.rules.supportsClosedUpload)
    return `nats-server ${api.rules.version} opens a stream before it can be checked`;
  if (copiesMessages(config)) return 'a mirror or sourcing stream cannot be closed';
  if (!acceptsPublishes(config)) return 'the name of a sealed stream cannot be reserved';
  return (await canBlockPublishers(api, config)) ? undefined : 'the stream cannot be updated to close and open it';
}

/** Returns why the fence of a stream cannot be created, or would keep the stream itself from fitting. */
export async function findFenceObstacle(
  api: JetStreamApi,
  config: StreamConfig,
  neighbors: FenceNeighbors,
): Promise<string | undefined> {
  const name = fenceNameOf(config.name);
  const fence = 'the temporary stream that would reserve its name';
  if (config.subjects?.some((subject) => subjectsOverlap(subject, name))) return `its subjects leave none for ${fence}`;
  // A read-only context can show a plan, but never runs it.
  if (api.connection.settings.readOnly === true) return undefined;
  const denial = `this user may not manage ${fence}, which needs STREAM.INFO, CREATE, UPDATE and DELETE for any name`;
  const account = await orDenial(api.accountInfo());
  if (isBackupError(account)) return denial;
  const addedBytes =
    neighbors.isMissing && limitsOf(account, config).maxBytesRequired ? reservationOf(config).bytes : 0n;
  const probeDeletion = () => assertMayDelete(api, generateUnusedName()).then(() => true);
  const replies = await orDenial(
    Promise.all([
      dryRunReservation(api, { name, storage: config.storage ?? 'file', max_bytes: addedBytes + 1n }),
      // An existing stream must be deleted too, which would fail only after its publishers had been rejected.
      neighbors.isMissing ? orFalseWithoutReply(probeDeletion) : probeDeletion(),
      dryRunStream(api, { name }),
      api.findStream(generateUnusedName()),
    ]),
  );
  if (isBackupError(replies)) return denial;
  const [reservation, mayDelete] = replies;
  if (!mayDelete) return denial;
  if (
    (!reservation.valid && isOutOfSpace(reservation.code)) ||
    !(await hasByteForFence(api, account, config, neighbors))
  )
    return `there is no free storage for ${fence}`;
  return countFreeStreams(account, config) <= countMissingStreams(account, config, neighbors)
    ? `the account has no room for ${fence}`
    : undefined;
}

/**
 * Returns the result of a probe, or false if it gets no reply, as behind a leaf node that does not forward it. A timeout is retried once,
 * because a cluster does not reply during an election either.
 */
export async function orFalseWithoutReply(probe: () => Promise<boolean>): Promise<boolean> {
  try {
    return await retry(probe, {
      delayMs: 0,
      shouldRetry: (error, attempts) => attempts === 1 && toBackupError(error).code === 'timeout',
    });
  } catch (error) {
    const { code } = toBackupError(error);
    if (code === 'jetStreamNotEnabled' || code === 'timeout') return false;
    throw error;
  }
}

/** Returns the number of streams that the run adds to the guarded stream's tier before it removes the fence. */
function countMissingStreams(
  { tiers }: AccountInfo,
  config: StreamConfig,
  { isMissing, listing, earlier = [] }: FenceNeighbors,
): number {
  if (!isMissing) return 0;
  const known = new Set(listing?.streams.map((info) => info.config.name));
  const isInTier = ({ num_replicas }: StreamConfig) => !tiers || (num_replicas || 1) === (config.num_replicas || 1);
  return 1 + earlier.filter((other) => !known.has(other.name) && isInTier(other)).length;
}

/**
 * Returns whether the account has the unreserved byte that the creation of a fence needs. If the account requires `max_bytes`,
 * the fence keeps that byte, so it must also fit next to the restored stream.
 */
async function hasByteForFence(
  api: JetStreamApi,
  account: AccountInfo,
  config: StreamConfig,
  { listing, planned = [] }: FenceNeighbors,
): Promise<boolean> {
  const { maxMemory, maxStorage, maxBytesRequired } = limitsOf(account, config);
  const own = reservationOf(config);
  const limit = BigInt(own.inMemory ? maxMemory : maxStorage);
  if (limit < 0n) return true;
  const existing = await orDenial(listing ? Promise.resolve(listing) : api.listStreams());
  const streams = [
    ...(isBackupError(existing) ? [] : existing.streams.map((info) => info.config)),
    ...planned.filter(({ name }) => name !== config.name),
    ...(maxBytesRequired ? [config] : []),
    { ...config, name: fenceNameOf(config.name), max_bytes: 1 },
  ];
  // A stream and its replacement never exist together, so only the larger one counts.
  const reserved = new Map<string, bigint>();
  for (const stream of streams) {
    const { inMemory, replicas, bytes } = reservationOf(stream);
    if (inMemory !== own.inMemory || (account.tiers && replicas !== own.replicas)) continue;
    const counted = account.tiers ? bytes : bytes * replicas;
    if (counted > (reserved.get(stream.name) ?? 0n)) reserved.set(stream.name, counted);
  }
  return [...reserved.values()].reduce((sum, bytes) => sum + bytes, 0n) <= limit;
}

/** Returns why a replicated stream cannot be uploaded with one replica first. */
export async function findSingleReplicaObstacle(
  api: JetStreamApi,
  config: StreamConfig,
  needs: SingleReplicaNeeds,
): Promise<string | undefined> {
  if (needs.hasStartAtEnd && !api.rules.scaleUpKeepsPositions)
    return `nats-server ${api.rules.version} can reset a consumer that is declared during the restore, which then skips or repeats messages`;
  const account = await orDenial(api.accountInfo());
  if (isBackupError(account) || account.tiers === undefined || fitsSingleReplicaTier(account, config, needs))
    return undefined;
  return `the account has no room for it in tier ${tierNameOf(1)}, in which its consumers would be restored first`;
}

function fitsSingleReplicaTier(
  { tiers, tierUsage }: AccountInfo,
  config: StreamConfig,
  needs: SingleReplicaNeeds,
): boolean {
  const limits = tiers?.[tierNameOf(1)];
  const usage = tierUsage?.[tierNameOf(1)];
  if (limits === undefined || usage === undefined) return false;
  const { inMemory, bytes } = reservationOf(config);
  const { max, maxPerStream, used, reserved } = inMemory
    ? {
        max: limits.maxMemory,
        maxPerStream: limits.maxMemoryStreamBytes,
        used: usage.memory,
        reserved: usage.reservedMemory,
      }
    : {
        max: limits.maxStorage,
        maxPerStream: limits.maxStorageStreamBytes,
        used: usage.storage,
        reserved: usage.reservedStorage,
      };
  return (
    (max < 0 || Math.max(used + needs.storedBytes, reserved + needs.peakBytes) <= max) &&
    (maxPerStream <= 0 || bytes <= maxPerStream) &&
    (!limits.maxBytesRequired || bytes > 0n) &&
    (limits.maxStreams <= 0 || usage.streams < limits.maxStreams)
  );
}

/** Returns why the consumers of a replicated stream are not protected from a client that declares them. */
export async function findConsumerObstacle(
  api: JetStreamApi,
  config: StreamConfig,
  needs: SingleReplicaNeeds,
): Promise<string | undefined> {
  const obstacle = await findSingleReplicaObstacle(api, config, needs);
  if (obstacle !== undefined || api.rules.scalesDeclaredConsumers) return obstacle;
  return `nats-server ${api.rules.version} can reset a consumer that is declared during the restore, which then starts again and repeats deliveries`;
}

/** Returns what keeps an operation from adding a consumer of its own to these, as a noun phrase. */
export async function findHoldObstacle(
  api: JetStreamApi,
  config: StreamConfig,
  consumers: readonly ConsumerConfig[],
): Promise<string | undefined> {
  const { length: count } = consumers.filter((each) => !isSourcingConsumer(each));
  const isReached = (limit: unknown) => Number(limit) > 0 && count >= Number(limit);
  if (isReached(config.max_consumers)) return 'its max_consumers, which leaves no room for a temporary consumer,';
  const account = await orDenial(api.accountInfo());
  if (!isBackupError(account) && isReached(limitsOf(account, config).maxConsumers))
    return "the account's max_consumers, which leaves no room for a temporary consumer,";
  if (api.connection.settings.readOnly === true) return undefined;
  const { name } = config;
  const unused = generateUnusedName();
  const operation = `Checking the permission to manage the consumers of stream ${name}`;
  // A server rejects a create request that names two streams, and lists nothing at this offset.
  const probe = (tokens: string[], body: JsonObject = {}) =>
    requestExpectingRejection(api.connection, ['CONSUMER', ...tokens], operation, body);
  const isAllowed = await orFalseWithoutReply(async () => {
    const probes = [
      probe(['CREATE', name], { stream_name: unused }),
      probe(['LIST', name], { offset: 1e9 }),
      probe(['INFO', name, unused]),
      probe(['DELETE', name, unused]),
    ];
    return !isBackupError(await orDenial(Promise.all(probes)));
  });
  return isAllowed ? undefined : 'a missing permission for CONSUMER.CREATE, LIST, INFO or DELETE';
}

/** Returns whether the account is known to reject a stream like `config` without `max_bytes`. */
export async function isMaxBytesRequired(api: JetStreamApi, config: StreamConfig): Promise<boolean> {
  const account = await orDenial(api.accountInfo());
  return !isBackupError(account) && limitsOf(account, config).maxBytesRequired;
}

/** Returns how many more streams like `config` the account allows. */
export function countFreeStreams(account: AccountInfo, config: StreamConfig): number {
  const maxStreams = Number(limitsOf(account, config).maxStreams);
  const { streams } = account.tierUsage?.[tierNameOf(config.num_replicas || 1)] ?? account;
  return maxStreams > 0 ? maxStreams - streams : Infinity;
}

function limitsOf({ limits, tiers }: AccountInfo, config: StreamConfig): AccountLimits {
  return tiers?.[tierNameOf(config.num_replicas || 1)] ?? limits;
}
