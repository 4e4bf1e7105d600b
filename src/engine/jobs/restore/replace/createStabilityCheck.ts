import type { StreamInfo } from '../../../model';
import type { JetStreamApi } from '../../../nats/api/jetstreamApi';
import {
  isRecentlyActiveReplica,
  mayBeRestoreLeftover,
  offlineDetectionTimeoutMs,
} from '../../../nats/cluster/replicaHealth';
import { poll } from '../../../util/async/retry';
import { joinNames } from '../../../util/text/format';
import type { OperationContext } from '../../run/operationContext';
import { MustNotWaitError } from '../../safety/deletionErrors';
import { awaitStreamLeader } from '../../server/streamAvailability';
import { withApi, type ServerTarget } from '../../server/withApi';
import { probePlacement } from '../plan/probePlacement';
import type { PlannedStream } from '../plan/restorePlan';

const pollIntervalMs = 500;

/**
 * Returns a function that waits until each server of a stream that is to be replaced either responds or is reported
 * offline. Until a cluster reports a crashed server offline, it may assign a restore to that server. The restore then gets
 * no reply, and the other servers create the stream empty (all versions).
 *
 * The function does not wait for a stream that stays without a leader, because its deletion fails anyway. It throws
 * `cancelled`, or the error of {@link probePlacement} if a server has gone offline. If the stream is paused, it throws
 * {@link MustNotWaitError} instead of waiting.
 */
export function createStabilityCheck(
  target: ServerTarget,
  ctx: OperationContext,
): (planned: PlannedStream, isPaused?: boolean) => Promise<void> {
  const silentSince = new Map<string, number>();
  return async (planned, isPaused = false) => {
    if (planned.isReplicated !== true) return;
    await withApi(target, ctx.signal, (api) => awaitStableReplicas(api, planned, silentSince, isPaused, ctx));
    await ctx.slot?.acquire();
  };
}

/** @param silentSince When each server was first found silent, on the `performance.now()` clock. */
async function awaitStableReplicas(
  api: JetStreamApi,
  planned: PlannedStream,
  silentSince: Map<string, number>,
  isPaused: boolean,
  ctx: OperationContext,
): Promise<void> {
  const { name } = planned;
  let hasWaited = false;
  const last = await poll(() => awaitStreamLeader(api, name, ctx.signal), {
    delayMs: pollIntervalMs,
    abort: { signal: ctx.signal, what: `Replacing stream ${name}` },
    isDone: (availability) => {
      const silent = availability.kind === 'available' ? listSilentServers(availability.info) : [];
      const now = performance.now();
      for (const server of silent) silentSince.set(server, silentSince.get(server) ?? now);
      // A server that is silent for longer than a cluster needs to report it offline is running, but lacks its replica.
      if (silent.every((server) => now - (silentSince.get(server) ?? now) > offlineDetectionTimeoutMs)) return true;
      if (isPaused) throw new MustNotWaitError(name, `${joinNames(silent)} stopped responding`);
      const text =
        `Waiting for ${joinNames(silent)} to respond or to be reported offline, which takes up to 4 minutes after a crash. ` +
        `Until then, the cluster could assign the restore of stream ${name} to a server that is down.`;
      if (!hasWaited) ctx.emit({ kind: 'message', level: 'warning', text });
      hasWaited = true;
      ctx.slot?.release();
      return false;
    },
  });
  // The plan may have counted on a server that is now offline, and 2.9 places no stream on such a server.
  const replicas = last.kind === 'available' ? (last.info.cluster?.replicas ?? []) : [];
  const onlineCount = 1 + replicas.filter(({ offline }) => !offline).length;
  const { config } = planned.upload ?? {};
  if (config && onlineCount <= replicas.length && onlineCount < (config.num_replicas ?? 1))
    await probePlacement(api, config, ctx.emit);
}

function listSilentServers(info: StreamInfo): string[] {
  // The replica that a failed restore never created stays silent, and such a stream has no data to lose.
  if (mayBeRestoreLeftover(info)) return [];
  return (info.cluster?.replicas ?? [])
    .filter((replica) => !replica.offline && !isRecentlyActiveReplica(replica))
    .filter(({ active, current }) => (active > 0 || !current) && active < offlineDetectionTimeoutMs * 1e6)
    .map(({ name }) => name);
}
