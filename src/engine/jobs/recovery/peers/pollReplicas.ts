import { toBackupError, type BackupError } from '../../../errors';
import type { StreamInfo } from '../../../model';
import { maxConcurrentApiRequests, type JetStreamApi } from '../../../nats/api/jetstreamApi';
import type { RunProgress } from '../../../progress';
import type { ReplicaOutcome } from '../../../results/peerResults';
import type { RecoveryPeer } from '../../../results/recoveryResults';
import { mapYielding } from '../../../util/async/eventLoopYielder';
import { inParallel } from '../../../util/async/inParallel';
import { poll } from '../../../util/async/retry';
import { countOf } from '../../../util/text/format';
import { reportProgress, type OperationContext } from '../../run/operationContext';
import type { ServerWatch } from '../../server/serverWatch';
import { defaultStallTimeoutMs } from '../../steps/awaitSettled';
import { ReplicaWatch } from '../../steps/replicaWatch';
import { formatServerNames } from '../risks/peerStates';
import { isSameServer, ServerStatusTracker } from '../risks/serverStatusTracker';

const pollIntervalMs = 1000;
/** Maximum number of streams that are requested individually. Above this, the account's stream list is read instead. */
const maxIndividualRequests = 16;

interface ReplicaStatus {
  outcome: ReplicaOutcome;
  /** True if the stream is only waiting for a server to host a missing replica. */
  lacksServer?: boolean;
}

/** The streams to wait for. */
interface ReplicaPollTarget {
  names: readonly string[];
  /** A removed server, which is ignored if a stream still lists it as a peer. */
  removed?: string;
  /** Streams for which no other server can host a replica. They are done once their remaining replicas are current. */
  stuck?: readonly string[];
}

/**
 * Polls until each stream has all its replicas and every replica is current. If progress stalls or the signal is
 * aborted, returns the last known state of each stream.
 */
export async function pollReplicas(
  api: JetStreamApi,
  watch: ServerWatch,
  { names, removed, stuck = [] }: ReplicaPollTarget,
  ctx: OperationContext,
): Promise<ReplicaOutcome[]> {
  const latest = new Map<string, ReplicaStatus>();
  const watches = new Map(names.map((name) => [name, new ReplicaWatch()]));
  const stuckStreams = new Set(stuck);
  const refresh = async () => {
    const waiting = names.filter((name) => latest.get(name)?.outcome.outcome !== 'current');
    await mapYielding(await readStreams(api, waiting), ([name, info]) => {
      if (info !== undefined) watches.get(name)?.checkStream(info);
      latest.set(name, evaluateReplicas(name, info, removed));
    });
  };
  const check = async () => {
    // Leader elections can be in progress, so a request that fails is likely to succeed on the next poll.
    const failure = await watch.requestWithRetry(refresh).then(() => undefined, toBackupError);
    const statuses = names.map((name) => latest.get(name) ?? { outcome: createUncheckedReplicaOutcome(name, failure) });
    const active = statuses.filter(({ outcome }) => outcome.outcome !== 'current');
    const progress: RunProgress = {
      phase: 'replicate',
      bytes: 0,
      total: 0,
      bytesPerSecond: 0,
      fraction: (statuses.length - active.length) / Math.max(1, names.length),
      streamsDone: statuses.length - active.length,
      streamsTotal: names.length,
      active: active.map(({ outcome }) => outcome.name),
    };
    reportProgress(ctx, progress);
    const isStalled = active.every(
      ({ outcome: { name }, lacksServer }: ReplicaStatus) =>
        (stuckStreams.has(name) && lacksServer) || watches.get(name)!.stalledMs > defaultStallTimeoutMs,
    );
    const shouldStop = isStalled || failure?.code === 'permissionDenied';
    return { outcomes: statuses.map(({ outcome }) => outcome), shouldStop };
  };
  const isDone = ({ shouldStop }: { shouldStop: boolean }) =>
    shouldStop || ctx.signal.aborted || watch.connection.lostReason !== undefined;
  return (await poll(check, { delayMs: pollIntervalMs, wake: ctx.signal, isDone })).outcomes;
}

/** Returns the outcome for a stream that was changed but could not be checked afterward. */
export function createUncheckedReplicaOutcome(name: string, failure?: BackupError): ReplicaOutcome {
  const reason =
    failure === undefined ? 'The stream was not checked.' : `The stream could not be checked. ${failure.message}`;
  return { name, outcome: 'waiting', replicas: 0, current: 0, why: reason };
}

async function readStreams(api: JetStreamApi, names: readonly string[]): Promise<[string, StreamInfo | undefined][]> {
  if (names.length <= maxIndividualRequests) {
    const ignoreError = () => undefined;
    return await inParallel(names, maxConcurrentApiRequests, async (name) => [
      name,
      await api.findStream(name).catch(ignoreError),
    ]);
  }
  const listed = new Map((await api.listStreams()).streams.map((info) => [info.config.name, info]));
  return names.map((name) => [name, listed.get(name)]);
}

function evaluateReplicas(name: string, info: StreamInfo | undefined, removed: string | undefined): ReplicaStatus {
  if (info === undefined) {
    return { outcome: { name, outcome: 'waiting', replicas: 0, current: 0, why: 'The stream is not responding.' } };
  }
  const replicas = info.config.num_replicas ?? 1;
  const { cluster } = info;
  if (cluster === undefined) return { outcome: { name, outcome: 'current', replicas, current: replicas } };
  const servers = new ServerStatusTracker([], Date.now());
  servers.recordStream(info);
  const peers = servers
    .peersOf(cluster)
    .filter(({ server }) => removed === undefined || !isSameServer(server, removed));
  const current = peers.filter(({ state }) => state === 'current').length;
  const reason = findWaitReason(peers, cluster);
  if (reason !== undefined) return { outcome: { name, outcome: 'waiting', replicas, current, why: reason } };
  if (peers.length === replicas) return { outcome: { name, outcome: 'current', replicas, current } };
  const lacksServer = peers.length < replicas;
  const replicaCountReason = lacksServer
    ? `It has ${peers.length} of ${countOf(replicas, 'replica')}, and no replacement server has been assigned.`
    : `It still has ${countOf(peers.length, 'replica')}.`;
  return { outcome: { name, outcome: 'waiting', replicas, current, why: replicaCountReason }, lacksServer };
}

/**
 * Returns advice for a stream without a leader. With two replicas, 2.9.10 sometimes leaves the replica that has the
 * messages waiting indefinitely for a leader that was removed.
 */
function describeLeaderWorkaround(peers: readonly RecoveryPeer[]): string {
  const currentPeer = peers.find(({ state }) => state === 'current');
  if (currentPeer === undefined) return '';
  return ` If this persists, restart ${currentPeer.server}, which has the stream's messages and may be waiting for a removed server.`;
}

/** Returns the reason why the existing replicas are not ready, or undefined if all are current. */
function findWaitReason(
  peers: readonly RecoveryPeer[],
  { leader, change }: NonNullable<StreamInfo['cluster']>,
): string | undefined {
  const [lagging, offline] = (['lagging', 'offline'] as const).map((state) =>
    peers.filter((each) => each.state === state),
  );
  if (change !== undefined) return `The server reports: ${change}.`;
  if (leader === undefined) return `It has no leader.${describeLeaderWorkaround(peers)}`;
  if (offline !== undefined && offline.length > 0)
    return `${formatServerNames(offline)} ${offline.length === 1 ? 'is' : 'are'} offline.`;
  if (lagging !== undefined && lagging.length > 0) {
    const lag = Math.max(...lagging.map((each) => each.lag ?? 0));
    return `${formatServerNames(lagging)} ${lagging.length === 1 ? 'is' : 'are'} catching up${lag > 0 ? ` (entries behind: ${lag})` : ''}.`;
  }
  return undefined;
}
