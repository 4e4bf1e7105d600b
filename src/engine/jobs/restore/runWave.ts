import type { StreamConfig, StreamListing } from '../../model';
import type { JetStreamApi } from '../../nats/api/jetstreamApi';
import type { StreamRestoreResult } from '../../results/runResults';
import { Semaphore } from '../../util/async/semaphore';
import { findInterruptedUploads } from '../journal/findOperations';
import { InFlightLimiter, maxSmallStreamBytes } from '../run/inFlightLimiter';
import type { OperationContext } from '../run/operationContext';
import type { SafetyBackupRequest } from '../safety/createSafetyBackup';
import { buildCopiedMessageWarnings } from '../safety/intakeWarnings';
import { storesAdvisories, storesApiTraffic } from '../safety/ownAdvisories';
import { countFreeStreams } from '../safety/swapObstacles';
import { omitStreamFromIdentity, type KnownServer } from '../server/knownServer';
import { ServerLock, type ServerLockHandle } from '../server/serverLock';
import { withApi } from '../server/withApi';
import { withConnectionReserve } from '../server/withConnectionReserve';
import { isSmallMerge } from './plan/merge/mergePlanning';
import { needsSingleReplica } from './plan/planClosedSwap';
import { listFreedSubjects } from './plan/repairOrder';
import { createFailedResult, type PlannedStream } from './plan/restorePlan';
import { probeKeyOf, SpaceProbe, storageTypeOf } from './plan/space/spaceProbe';
import { blockAllowanceBytes } from './replace/replacementSpace';

/** Limits for the streams of a wave, and for their bytes in flight. More streams would keep each one closed for longer. */
export const waveLimits = { streams: 16, bytes: 1024 * 1024 };

/** Number of streams that one swap can add to its account: the stream itself, its fence and a probe. */
const streamsPerSwap = 3;

/** Returns whether a swap is small, never prompts the user, and neither depends on another stream nor frees its subjects. */
export function canJoinWave(planned: PlannedStream): boolean {
  const { action, upload, merge, emptyOriginal, isRepair, keptBackups } = planned;
  if (upload === undefined || keptBackups || !(merge || (isRepair && (action === 'restore' || emptyOriginal))))
    return false;
  const { config, summary } = upload;
  return (
    Math.max(summary.bytes, summary.archiveBytes) <= maxSmallStreamBytes &&
    (merge === undefined || isSmallMerge(merge.source, merge.live.state.bytes)) &&
    buildCopiedMessageWarnings(config).length + listFreedSubjects(planned).length === 0 &&
    // The requests of the other swaps would change such a stream during its safety backup.
    !storesAdvisories(config) &&
    !storesApiTraffic(config)
  );
}

/**
 * Runs the swaps of a few small streams concurrently, so that they wait together. Each keeps its own safety backup, record and
 * fence, and is opened as soon as it has been checked.
 *
 * @returns Undefined, without a change to any stream, if the swaps must run one at a time.
 */
export async function runWave(
  target: SafetyBackupRequest & { server: KnownServer },
  streams: readonly PlannedStream[],
  swap: (planned: PlannedStream, server: KnownServer, ctx: OperationContext) => Promise<StreamRestoreResult>,
  ctx: OperationContext,
): Promise<StreamRestoreResult[] | undefined> {
  return await withConnectionReserve(target.settings, ctx, (shared, reserve) =>
    // Reserve first, because the requests of the swaps could otherwise take every free connection.
    reserve(streams[0]?.name ?? '').then(
      () => swapTogether(target, streams, swap, shared),
      () => undefined,
    ),
  );
}

async function swapTogether(...[target, streams, swap, ctx]: Parameters<typeof runWave>): ReturnType<typeof runWave> {
  const names = streams.map(({ name }) => name);
  let lock: ServerLockHandle | undefined;
  try {
    // A swap that runs alone waits for a server, or reports the error for its stream.
    const listing = await withApi(target, ctx.signal, async (api) => {
      lock = new ServerLock(api, ctx).createHandle(`The restore of stream ${names[0]}`, () => undefined);
      await lock.acquire();
      const current = await api.listStreams();
      await api.detectLeaderVersions(current.streams);
      // An overloaded 2.10.29 cluster rejected updates of fences during a wave, and reported an upload as empty.
      if (api.clustered && !api.rules.scalesDeclaredConsumers) return undefined;
      return areStillSmall(names, current) && (await hasRoomForAll(api, streams)) ? current : undefined;
    }).catch(() => undefined);
    if (listing === undefined) return undefined;
    const limiter = new InFlightLimiter(waveLimits);
    const interruptedUploads = await findInterruptedUploads(target.safetyFolder, target.settings.context);
    const wave = { serverQueue: new Semaphore(1), listing, interruptedUploads };
    const liveBytes = new Map(listing.streams.map(({ config, state }) => [config.name, state.bytes]));
    return await Promise.all(
      streams.map(async (planned) => {
        // The other streams can get a new creation time at any moment.
        const server = omitStreamFromIdentity(target.server, ...names.filter((name) => name !== planned.name));
        const bytes = Math.max(planned.upload?.summary.archiveBytes ?? 0, liveBytes.get(planned.name) ?? 0);
        const run = () => swap(planned, server, { ...ctx, wave });
        return await limiter
          .run(bytes, run, ({ actual }) => (actual ? bytes : 0))
          .catch((thrown: unknown) => createFailedResult(planned, thrown));
      }),
    );
  } finally {
    await lock?.release();
  }
}

/** A stream can grow, or stop responding, long after its plan. */
function areStillSmall(names: readonly string[], { streams, missing }: StreamListing): boolean {
  const large = streams.filter(({ state }) => state.bytes > maxSmallStreamBytes).map(({ config }) => config.name);
  return ![...large, ...missing].some((name) => names.includes(name));
}

/**
 * Returns whether all swaps fit without the room that their deletions free. Otherwise one swap could take the room that another
 * needs for its upload or its rollback.
 */
async function hasRoomForAll(api: JetStreamApi, streams: readonly PlannedStream[]): Promise<boolean> {
  const totals = { file: 0, memory: 0 };
  const configs = new Map<string, StreamConfig>();
  for (const { upload, knownConfig, exists, variants = [], rollbackVariants = [] } of streams) {
    if (upload === undefined) continue;
    const own = [
      upload.config,
      ...(exists && knownConfig ? [knownConfig] : []),
      ...(needsSingleReplica(upload) ? [{ ...upload.config, num_replicas: 1 }] : []),
    ];
    const peakBytes = Math.max(0, ...[...variants, ...rollbackVariants].map((each) => each.peakBytes));
    // The probes of a swap reserve storage in a cluster.
    const bytes = peakBytes + 2 * maxSmallStreamBytes + (api.clustered ? blockAllowanceBytes : 0);
    for (const type of new Set(own.map(storageTypeOf))) totals[type] += bytes;
    for (const config of own) configs.set(probeKeyOf(config), config);
  }
  const account = await api.accountInfo();
  const probe = new SpaceProbe(api);
  for (const config of configs.values()) {
    if (countFreeStreams(account, config) < streamsPerSwap * streams.length) return false;
    if ((await probe.test(config, totals[storageTypeOf(config)])).kind !== 'fits') return false;
  }
  await probe.settle();
  return true;
}
