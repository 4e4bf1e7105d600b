import type {
  AccountInfo,
  AccountLimits,
  ClusterInfo,
  ConsumerInfo,
  ConsumerPosition,
  Integer,
  JsonObject,
  JsonValue,
  ReplicaInfo,
  SequencePair,
  StreamConfig,
  StreamInfo,
  StreamState,
} from '../../model';
import { isObject } from '../../util/isObject';

/** Converts the server's JSON into engine types. A missing field gets its zero value, as in the server's Go code. */
export function toStreamInfo(reply: JsonObject): StreamInfo {
  const cluster = toClusterInfo(reply['cluster']);
  return {
    config: objectOf(reply['config']) as StreamConfig,
    state: toStreamState(objectOf(reply['state'])),
    created: textOf(reply['created']),
    ...(cluster === undefined ? {} : { cluster }),
  };
}

export function toStreamState(state: JsonObject): StreamState {
  return {
    messages: numberOf(state['messages']),
    bytes: numberOf(state['bytes']),
    firstSeq: bigintOf(state['first_seq']),
    firstTime: textOf(state['first_ts']),
    lastSeq: bigintOf(state['last_seq']),
    lastTime: textOf(state['last_ts']),
    consumerCount: numberOf(state['consumer_count']),
    numDeleted: numberOf(state['num_deleted']),
    ...(state['num_subjects'] !== undefined && { subjectCount: numberOf(state['num_subjects']) }),
  };
}

export function toConsumerInfo(reply: JsonObject): ConsumerInfo {
  const cluster = toClusterInfo(reply['cluster']);
  return {
    stream: textOf(reply['stream_name']),
    name: textOf(reply['name']),
    config: objectOf(reply['config']),
    created: textOf(reply['created']),
    position: toPosition(reply),
    ...(cluster === undefined ? {} : { cluster }),
    ...(isConsumerInUse(reply) && { isInUse: true }),
  };
}

/** Time after a delivery in which a consumer counts as in use. A worker has no pull request while it is processing. */
const recentDeliveryMs = 60_000;

function isConsumerInUse(reply: JsonObject): boolean {
  // Server 2.9 does not report its time.
  const now = Date.parse(textOf(reply['ts'])) || Date.now();
  const idleMs = now - Date.parse(textOf(objectOf(reply['delivered'])['last_active']));
  return numberOf(reply['num_waiting']) > 0 || reply['push_bound'] === true || idleMs < recentDeliveryMs;
}

export function toAccountInfo(reply: JsonObject): AccountInfo {
  const domain = textOf(reply['domain']);
  const tiers = Object.entries(objectOf(reply['tiers']));
  const mapTiers = <T>(read: (tier: JsonObject) => T) =>
    Object.fromEntries(tiers.map(([name, tier]) => [name, read(objectOf(tier))]));
  return {
    memory: numberOf(reply['memory']),
    storage: numberOf(reply['storage']),
    streams: numberOf(reply['streams']),
    consumers: numberOf(reply['consumers']),
    limits: toAccountLimits(objectOf(reply['limits'])),
    ...(tiers.length > 0 && {
      tiers: mapTiers((tier) => toAccountLimits(objectOf(tier['limits']))),
      tierUsage: mapTiers((tier) => ({
        memory: numberOf(tier['memory']),
        storage: numberOf(tier['storage']),
        streams: numberOf(tier['streams']),
        reservedMemory: numberOf(tier['reserved_memory']),
        reservedStorage: numberOf(tier['reserved_storage']),
      })),
    }),
    apiLevel: numberOf(objectOf(reply['api'])['level']),
    ...(domain === '' ? {} : { domain }),
  };
}

function toAccountLimits(limits: JsonObject): AccountLimits {
  return {
    maxMemory: integerOf(limits['max_memory']),
    maxStorage: integerOf(limits['max_storage']),
    maxStreams: integerOf(limits['max_streams']),
    maxConsumers: integerOf(limits['max_consumers']),
    maxAckPending: integerOf(limits['max_ack_pending']),
    maxMemoryStreamBytes: integerOf(limits['memory_max_stream_bytes']),
    maxStorageStreamBytes: integerOf(limits['storage_max_stream_bytes']),
    maxBytesRequired: limits['max_bytes_required'] === true,
  };
}

export function objectOf(value: JsonValue | undefined): JsonObject {
  return isObject(value) ? value : {};
}

export function listOf(value: JsonValue | undefined): JsonValue[] {
  return Array.isArray(value) ? value : [];
}

export function textOf(value: JsonValue | undefined): string {
  return typeof value === 'string' ? value : '';
}

export function numberOf(value: JsonValue | undefined): number {
  return Number(integerOf(value));
}

function integerOf(value: JsonValue | undefined): Integer {
  return typeof value === 'number' || typeof value === 'bigint' ? value : 0;
}

export function bigintOf(value: JsonValue | undefined): bigint {
  return BigInt(integerOf(value));
}

function toPosition(reply: JsonObject): ConsumerPosition {
  return {
    delivered: toSequencePair(objectOf(reply['delivered'])),
    ackFloor: toSequencePair(objectOf(reply['ack_floor'])),
    ackPending: numberOf(reply['num_ack_pending']),
    pending: numberOf(reply['num_pending']),
    redelivered: numberOf(reply['num_redelivered']),
  };
}

function toSequencePair(pair: JsonObject): SequencePair {
  return { consumer: bigintOf(pair['consumer_seq']), stream: bigintOf(pair['stream_seq']) };
}

/**
 * Converts the Raft group in a reply. Returns undefined for a standalone server, which sends no `cluster` up to 2.9,
 * and a `cluster` without a name in later versions.
 */
export function toClusterInfo(value: JsonValue | undefined): ClusterInfo | undefined {
  const cluster = objectOf(value);
  const name = textOf(cluster['name']);
  if (name === '') return undefined;
  const leader = textOf(cluster['leader']);
  const group = textOf(cluster['raft_group']);
  const replicas = listOf(cluster['replicas']).map((each) => toReplica(objectOf(each)));
  const status = textOf(objectOf(objectOf(cluster['desired'])['status'])['description']);
  // A change has no status until its leader has taken it up.
  const change = status || (isObject(cluster['desired']) ? 'a change of the replicas is starting' : '');
  const targets = listOf(objectOf(cluster['desired'])['replicas']).map((each) => textOf(objectOf(each)['name']));
  return {
    name,
    replicas,
    ...(leader && { leader }),
    ...(group && { group }),
    ...(change && { change }),
    ...(targets.length > 0 && { targets }),
  };
}

function toReplica(replica: JsonObject): ReplicaInfo {
  return {
    name: textOf(replica['name']),
    current: replica['current'] === true,
    offline: replica['offline'] === true,
    active: integerOf(replica['active']),
    lag: numberOf(replica['lag']),
  };
}
