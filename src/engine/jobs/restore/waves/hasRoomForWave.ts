import { tmpdir } from 'node:os';
import { readFreeDiskBytes } from '../../../disk/freeSpace';
import type { StreamConfig, StreamInfo } from '../../../model';
import type { JetStreamApi } from '../../../nats/api/jetstreamApi';
import type { Emit } from '../../../progress';
import { maxSmallStreamBytes } from '../../run/inFlightLimiter';
import { countFreeStreams } from '../../safety/swapObstacles';
import { findQuota } from '../checks/checkQuota';
import { reservedBytesOf } from '../checks/listUploadVariants';
import { findUploadMethod } from '../plan/chooseUploadMethod';
import { needsOwnOperation, type PlannedStream } from '../plan/restorePlan';
import { probeKeyOf, SpaceProbe, storageTypeOf } from '../plan/space/spaceProbe';
import { blockAllowanceBytes } from '../replace/replacementSpace';
import { configsOf, plannedLiveBytesOf, swapBytesOf, type LiveBytesOf } from './selectWave';

/** Number of streams that one swap can add to its account: the stream itself, its fence and a probe. */
const streamsPerSwap = 3;

/** Number of temporary archives that one swap can add: a rewritten one and its V1 copy, for its upload and for its rollback. */
const copiesPerSwap = 4;

/** The room that streams need while all of them are in progress. */
interface Demand {
  totals: Record<'file' | 'memory', number>;
  /** One configuration for each combination of storage type, replicas and placement. */
  configs: StreamConfig[];
  temporaryBytes: number;
  streamCount: number;
}

/**
 * Returns whether all swaps fit without the room that their deletions free. Otherwise one swap could take the room that another
 * needs for its upload or its rollback.
 *
 * @param streams The swaps, and the plain uploads that they pass, which run afterward and need only their own room.
 * @param existing The account's streams.
 */
export async function hasRoomForWave(
  api: JetStreamApi,
  streams: readonly PlannedStream[],
  existing: readonly StreamInfo[],
  liveBytesOf: LiveBytesOf,
  emit: Emit,
): Promise<boolean> {
  const { totals, configs, temporaryBytes } = sumDemand(api, streams, liveBytesOf);
  if ((await readFreeDiskBytes(tmpdir())) < temporaryBytes) return false;
  if (!(await hasRoomInAccount(api, streams, liveBytesOf))) return false;
  const probe = new SpaceProbe(api, emit);
  try {
    for (const config of configs) {
      // A standalone server compares a probe only with reservations, but an upload also with the stored messages.
      const storedBytes = api.clustered ? 0 : sumUnreservedBytes(existing, config);
      if ((await probe.test(config, totals[storageTypeOf(config)] + storedBytes)).kind !== 'fits') return false;
    }
    return true;
  } finally {
    await probe.settle();
  }
}

/** Returns whether the account's limits allow these streams to be in progress together, and therefore in any order. */
export async function hasRoomInAccount(
  api: JetStreamApi,
  streams: readonly PlannedStream[],
  liveBytesOf: LiveBytesOf = plannedLiveBytesOf,
): Promise<boolean> {
  const { totals, configs, streamCount } = sumDemand(api, streams, liveBytesOf);
  const account = await api.accountInfo();
  return configs.every((config) => {
    const quota = findQuota(config, { account, rules: api.rules, plannedBytes: { file: 0, memory: 0 } });
    if (quota === undefined || countFreeStreams(account, config) < streamCount) return false;
    return quota.limit < 0 || quota.used + totals[storageTypeOf(config)] * (config.num_replicas || 1) <= quota.limit;
  });
}

function sumDemand(api: JetStreamApi, streams: readonly PlannedStream[], liveBytesOf: LiveBytesOf): Demand {
  const totals = { file: 0, memory: 0 };
  const configs = new Map<string, StreamConfig>();
  let temporaryBytes = 0;
  let streamCount = 0;
  for (const planned of streams) {
    const { upload, variants = [], v1Variants = [], rollbackVariants = [] } = planned;
    const isSwap = needsOwnOperation(planned);
    const own = configsOf(planned);
    if (upload && findUploadMethod(upload)?.hasOneReplicaFirst) own.push({ ...upload.config, num_replicas: 1 });
    const swapBytes = swapBytesOf(planned, liveBytesOf);
    const peaks = [...variants, ...v1Variants, ...rollbackVariants].map((each) => each.peakBytes);
    // The original can grow until its pause, and the probes of a swap reserve storage in a cluster.
    const margin = 2 * Math.max(maxSmallStreamBytes, liveBytesOf(planned)) + (api.clustered ? blockAllowanceBytes : 0);
    const bytes = Math.max(swapBytes, ...peaks) + (isSwap ? margin : 0);
    for (const type of new Set(own.map(storageTypeOf))) totals[type] += bytes;
    for (const config of own) configs.set(probeKeyOf(config), config);
    temporaryBytes += isSwap ? copiesPerSwap * swapBytes : 0;
    streamCount += isSwap ? streamsPerSwap : 1;
  }
  return { totals, configs: [...configs.values()], temporaryBytes, streamCount };
}

/** Returns the size of the streams without `max_bytes` that have the storage type of `like`. */
function sumUnreservedBytes(streams: readonly StreamInfo[], like: StreamConfig): number {
  return streams
    .filter(({ config }) => storageTypeOf(config) === storageTypeOf(like) && reservedBytesOf(config) === 0)
    .reduce((sum, { state }) => sum + state.bytes, 0);
}
