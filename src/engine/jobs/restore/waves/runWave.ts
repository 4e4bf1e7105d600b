import type { StreamListing } from '../../../model';
import type { JetStreamApi } from '../../../nats/api/jetstreamApi';
import type { Emit } from '../../../progress';
import type { StreamRestoreResult } from '../../../results/runResults';
import { throwIfAborted } from '../../../util/async/abort';
import { Semaphore } from '../../../util/async/semaphore';
import { findInterruptedUploads } from '../../journal/findOperations';
import { InFlightLimiter, maxSmallStreamBytes } from '../../run/inFlightLimiter';
import { withoutRepeatedOutages, type OperationContext, type Wave } from '../../run/operationContext';
import { omitStreamFromIdentity, type KnownServer } from '../../server/knownServer';
import { isOutage } from '../../server/outages';
import { ServerLock, type ServerLockHandle } from '../../server/serverLock';
import { withApi } from '../../server/withApi';
import { withConnectionReserve } from '../../server/withConnectionReserve';
import { createFailedResult, isChanged, type PlannedStream } from '../plan/restorePlan';
import type { ReplaceRequest } from '../replace/replaceStream';
import { maxInFlightBytes } from '../upload/restoreScheduler';
import { hasRoomForWave } from './hasRoomForWave';
import { maxWaveStreams, selectWave, type LiveBytesOf } from './selectWave';

type WaveTarget = ReplaceRequest & { server: KnownServer };

type Swap = (
  request: ReplaceRequest,
  planned: PlannedStream,
  server: KnownServer,
  ctx: OperationContext,
) => Promise<StreamRestoreResult>;

/** The swaps for which the server has room now. */
interface AdmittedSwaps {
  streams: PlannedStream[];
  listing: StreamListing;
  liveBytesOf: LiveBytesOf;
}

/**
 * Runs swaps concurrently, so that they wait together. Their transfers take turns, unless they are small. Each keeps its own
 * safety backup, record and fence, and is opened as soon as it has been checked. No further swap starts after an outage.
 *
 * @param pending The streams that have not started, in order. The first one is a swap.
 * @returns The results of the swaps that ran. Empty, without a change to any stream, if the first one must run alone.
 */
export async function runWave(
  request: ReplaceRequest,
  server: KnownServer,
  pending: readonly PlannedStream[],
  swap: Swap,
  ctx: OperationContext,
): Promise<StreamRestoreResult[]> {
  const target: WaveTarget = { ...request, server };
  const first = pending[0]?.name ?? '';
  return await withConnectionReserve(request.settings, ctx, async (shared, reserve) => {
    let lock: ServerLockHandle | undefined;
    const prepare = async () => {
      // Reserve first, because the requests of the swaps could otherwise take every free connection.
      await reserve(first);
      return await withApi(target, ctx.signal, async (api) => {
        lock = new ServerLock(api, ctx).createHandle(`The restore of stream ${first}`, () => undefined);
        await lock.acquire();
        return await admitSwaps(api, pending, ctx.emit);
      });
    };
    try {
      // A swap that runs alone waits for a server, or reports the error for its stream.
      const admitted = await prepare().catch(() => undefined);
      return admitted && lock ? await swapTogether(target, admitted, lock, swap, withoutRepeatedOutages(shared)) : [];
    } finally {
      await lock?.release();
    }
  });
}

async function admitSwaps(
  api: JetStreamApi,
  pending: readonly PlannedStream[],
  emit: Emit,
): Promise<AdmittedSwaps | undefined> {
  const listing = await api.listStreams();
  await api.detectLeaderVersions(listing.streams);
  // An overloaded 2.10.29 cluster rejected updates of fences during a wave, and reported an upload as empty.
  if (api.clustered && !api.rules.scalesDeclaredConsumers) return undefined;
  // A stream can grow, or stop responding, long after its plan.
  const liveBytes = new Map(listing.streams.map(({ config, state }) => [config.name, state.bytes]));
  const liveBytesOf: LiveBytesOf = ({ name }) =>
    listing.missing.includes(name) ? Infinity : (liveBytes.get(name) ?? 0);
  for (
    let streams = selectWave(pending, liveBytesOf);
    streams.length > 1;
    streams = streams.slice(0, Math.ceil(streams.length / 2))
  ) {
    // The plan has checked the space in its own order, so the streams that the wave passes must still fit afterward.
    const counted = pending.slice(0, pending.findLastIndex((each) => streams.includes(each)) + 1).filter(isChanged);
    if (await hasRoomForWave(api, counted, listing.streams, liveBytesOf, emit))
      return { streams, listing, liveBytesOf };
  }
  return undefined;
}

async function swapTogether(
  { server, ...request }: WaveTarget,
  { streams, listing, liveBytesOf }: AdmittedSwaps,
  lock: ServerLockHandle,
  swap: Swap,
  ctx: OperationContext,
): Promise<StreamRestoreResult[]> {
  const interruptedUploads = await findInterruptedUploads(request.safetyFolder, request.settings.context);
  const wave: Wave = {
    id: crypto.randomUUID(),
    serverQueue: new Semaphore(streams.length),
    fences: new Set(),
    listing,
    interruptedUploads,
  };
  const limiter = new InFlightLimiter({ streams: maxWaveStreams, bytes: maxInFlightBytes });
  const running = new Semaphore(streams.length);
  const bytesOf = (planned: PlannedStream) => Math.max(planned.upload?.summary.archiveBytes ?? 0, liveBytesOf(planned));
  let hasOutage = false;
  const run = async (planned: PlannedStream, index: number) => {
    const slot = limiter.createSlot(bytesOf(planned));
    let leave = await running.acquire();
    // A missing stream acquires its slot only for the upload.
    if (!planned.isClosed) await slot.acquire();
    if (hasOutage) {
      slot.release();
      leave();
      return [];
    }
    // A swap that prompts the user continues last and alone, so that no closed stream of any run waits for the answer.
    const confirmDamaged = async (stream: string, copy: string) => {
      if (request.confirmDamaged === undefined) return false;
      slot.release();
      leave();
      leave = await running.acquire(streams.length);
      throwIfAborted(ctx.signal, `Replacing stream ${stream}`);
      await lock.release();
      return await request.confirmDamaged(stream, copy).finally(() => lock.acquire());
    };
    // The other streams can get a new creation time at any moment.
    const others = streams.filter((each) => each !== planned).map(({ name }) => name);
    const known = omitStreamFromIdentity(server, ...others);
    // Each swap uses a connection while it waits, and the applications need theirs too.
    const prefersSharing = index >= maxWaveStreams;
    const result = await swap({ ...request, confirmDamaged, prefersSharing }, planned, known, {
      ...ctx,
      wave,
      slot,
    }).catch((thrown: unknown) => createFailedResult(planned, thrown));
    hasOutage ||= result.error !== undefined && isOutage(result.error);
    slot.release({ hasArrived: result.actual !== undefined });
    leave();
    return result;
  };
  // A large stream between small ones would keep them from sharing the network.
  const isLarge = (planned: PlannedStream) => Number(bytesOf(planned) > maxSmallStreamBytes);
  return (await Promise.all(streams.toSorted((a, b) => isLarge(a) - isLarge(b)).map(run))).flat();
}
