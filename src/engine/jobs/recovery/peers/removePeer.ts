import { BackupError, isBackupError, toPlainError, type PlainError } from '../../../errors';
import type { ConnectionSettings } from '../../../model';
import { serverCodes } from '../../../nats/api/apiRequest';
import { JetStreamApi, maxConcurrentApiRequests } from '../../../nats/api/jetstreamApi';
import { removeServer as askToRemove, removeStreamPeer } from '../../../nats/cluster/clusterRequests';
import { readServers } from '../../../nats/cluster/readServerReports';
import { isRecentlyActiveReplica } from '../../../nats/cluster/replicaHealth';
import type { ServerReport } from '../../../nats/cluster/serverReports';
import { assertWritable } from '../../../nats/connection/readOnly';
import type { ServerConnection } from '../../../nats/connection/serverConnection';
import type { RemovePeerResult, ReplicaOutcome, ServerRemovalPlan } from '../../../results/peerResults';
import { throwIfAborted } from '../../../util/async/abort';
import { inParallel } from '../../../util/async/pacing';
import type { OperationContext } from '../../run/operationContext';
import { ServerWatch } from '../../server/serverWatch';
import { queryReplica } from '../risks/discoverStreams';
import { serverNameOf } from '../risks/serverStatusTracker';
import type { StreamRemoval } from './planStreamRemoval';
import { pollReplicas } from './pollReplicas';
import { withSystemConnection, type PairedSettings } from './withSystemConnection';

interface RemovePeerRequest {
  settings: ConnectionSettings;
  /** Name of the server, or its ID if no server knows its name anymore. */
  peer: string;
  /** The removals returned by `planStreamRemoval`. */
  streams: readonly StreamRemoval[];
}

/**
 * Removes a peer from the given streams and waits until a replacement replica has caught up. Other streams on that
 * server are unchanged.
 *
 * @throws BackupError if the server is unreachable. The outcome of each stream is in the result, even after
 * cancellation.
 */
export async function removePeer(request: RemovePeerRequest, ctx: OperationContext): Promise<RemovePeerResult> {
  const { settings, peer, streams } = request;
  assertWritable(settings);
  const startTime = performance.now();
  const watch = await ServerWatch.connect({ settings }, ctx.signal, { changes: true });
  try {
    const api = await JetStreamApi.open(watch.connection);
    const failures = new Map<string, ReplicaOutcome>();
    // Removals that timed out. They may still have taken effect, which polling the replicas will show.
    const timedOut = new Map<string, ReplicaOutcome>();
    // Streams that lost the replica, although no server could replace it.
    const shrunk: string[] = [];
    // Remove sequentially, because each removal makes the cluster copy data.
    for (const planned of streams) {
      const { name, error, cautions } = planned;
      for (const text of cautions) ctx.emit({ kind: 'message', level: 'warning', text });
      try {
        if (error !== undefined) throw error;
        await watch.waitUntilReachable(`Removing ${peer} from stream ${name}`);
        await assertRemovalMatchesPlan(api, planned, peer);
        await removeStreamPeer(watch.connection, name, peer);
        ctx.emit({ kind: 'message', level: 'info', text: `${peer} was removed from stream ${name}.` });
      } catch (thrown) {
        const plainError = withReplacementAdvice(toPlainError(thrown), peer, api);
        ctx.emit({ kind: 'message', level: 'error', text: plainError.message });
        if (hasLostReplica(plainError, api)) {
          shrunk.push(name);
          continue;
        }
        const failure = { name, outcome: 'failed', replicas: 0, current: 0, error: plainError } as const;
        (plainError.code === 'timeout' ? timedOut : failures).set(name, failure);
      }
    }
    const names = streams.map(({ name }) => name);
    const changed = names.filter((name) => !failures.has(name));
    const polledOutcomes = await pollReplicas(api, watch, { names: changed, removed: peer, stuck: shrunk }, ctx);
    const outcomes = new Map(
      polledOutcomes.map((polled) => [
        polled.name,
        polled.outcome === 'current' ? polled : (timedOut.get(polled.name) ?? polled),
      ]),
    );
    return {
      peer,
      streams: names.flatMap((name) => failures.get(name) ?? outcomes.get(name) ?? []),
      seconds: (performance.now() - startTime) / 1000,
    };
  } finally {
    await watch.close();
  }
}

/** Checks that the stream is the planned one, and that a peer that was offline has not come back. */
async function assertRemovalMatchesPlan(api: JetStreamApi, planned: StreamRemoval, peer: string): Promise<void> {
  const { name: stream, created, answers } = planned;
  const info = await queryReplica(api, stream);
  if (typeof info !== 'object') return;
  if (created !== undefined && info.created !== created) {
    const text = `${peer} was not removed from stream ${stream} because the stream's creation time differs from the plan. The stream was recreated, or the context now reaches another cluster. Plan the removal again.`;
    throw new BackupError('changedMeanwhile', text);
  }
  if (answers) return;
  const { leader, replicas = [] } = info.cluster ?? {};
  // Only a leader knows whether the other replicas are online.
  if (leader === undefined) return;
  if (
    leader !== peer &&
    !replicas.some((replica) => serverNameOf(replica) === peer && isRecentlyActiveReplica(replica))
  )
    return;
  const text = `${peer} is back online and was not removed from stream ${stream}. Run the recovery assessment again.`;
  throw new BackupError('changedMeanwhile', text);
}

/** Adds the cause and the next step to the server's "peer remap failed". Returns other errors unchanged. */
function withReplacementAdvice(error: PlainError, peer: string, api: JetStreamApi): PlainError {
  if (error.serverCode !== serverCodes.peerRemapFailed) return error;
  const advice = hasLostReplica(error, api)
    ? 'The stream has one replica fewer until you add a server to the cluster.'
    : `Start a replacement server under the name ${peer}, or add a server to the cluster.`;
  return { ...error, message: `${error.message} No other server can host the replica. ${advice}` };
}

/** Returns whether the stream lost the replica even though the removal failed. */
function hasLostReplica({ serverCode }: PlainError, { rules }: JetStreamApi): boolean {
  return serverCode === serverCodes.peerRemapFailed && !rules.refusedRemovalKeepsPeer;
}

/** Tolerated difference between the clocks of a server and this machine. */
const maxClockSkewMs = 2000;

interface RemoveServerRequest extends PairedSettings {
  /** The plan that the user confirmed. */
  plan: ServerRemovalPlan;
}

/**
 * Permanently removes a server from the cluster, then waits until the context's streams that had a replica on it have a
 * replacement. Streams that existed only on that server are empty afterward.
 *
 * @throws BackupError if nothing was removed: `changedMeanwhile`, `readOnlyContext`, or the server's rejection.
 */
export async function removeServer(request: RemoveServerRequest, ctx: OperationContext): Promise<RemovePeerResult> {
  const { settings, systemSettings, plan } = request;
  for (const each of [settings, systemSettings]) assertWritable(each);
  const startTime = performance.now();
  const watch = await ServerWatch.connect({ settings }, ctx.signal, { changes: true });
  try {
    const api = await JetStreamApi.open(watch.connection);
    await watch.waitUntilReachable(`Removing ${plan.peer}`);
    const removedAt = await removeServerIfPlanHolds(request, ctx.signal);
    ctx.emit({ kind: 'message', level: 'info', text: `${plan.peer} was removed from the cluster.` });
    const own = plan.atStake.filter(({ context }) => context === settings.context);
    const atRisk = new Map(own.map(({ name, loses }) => [name, loses]));
    const names = [...new Set([...plan.moved, ...plan.shrunk, ...atRisk.keys()])];
    const pollTarget = { names, removed: plan.peer, stuck: plan.shrunk };
    const polledOutcomes = await pollReplicas(api, watch, pollTarget, ctx);
    const streams = await inParallel(polledOutcomes, maxConcurrentApiRequests, async (outcome) => {
      const loses = atRisk.get(outcome.name);
      const isLost =
        loses === 'everything' || (loses !== undefined && (await hasLostAllMessages(api, outcome.name, removedAt)));
      return isLost ? toEmptyOutcome(outcome) : outcome;
    });
    return { peer: plan.peer, streams, seconds: (performance.now() - startTime) / 1000 };
  } finally {
    await watch.close();
  }
}

/**
 * Returns whether a stream has no messages from before the removal. Checking for an empty stream is not enough, because
 * publishers can refill it immediately.
 */
async function hasLostAllMessages(api: JetStreamApi, stream: string, since: number): Promise<boolean> {
  const { state } = (await api.findStream(stream).catch(() => undefined)) ?? {};
  if (state === undefined) return false;
  return state.messages === 0 || Date.parse(state.firstTime) > since - maxClockSkewMs;
}

function toEmptyOutcome({ name, replicas, current }: ReplicaOutcome): ReplicaOutcome {
  const reason = 'Its messages existed only on the removed server and are lost, so the stream starts again empty.';
  return { name, outcome: 'empty', replicas, current, why: reason };
}

/**
 * Sends the removal request if the cluster still matches the plan. Returns the time of sending, in milliseconds since
 * the Unix epoch.
 */
async function removeServerIfPlanHolds(request: RemoveServerRequest, signal: AbortSignal): Promise<number> {
  const { peer, online, serverIds } = request.plan;
  return await withSystemConnection(request, signal, async (connection, { own: servers, otherGroups }) => {
    if (!servers.some(({ id }) => serverIds.includes(id))) {
      const text = `${peer} was not removed because context "${request.settings.context}" no longer reaches any server that the plan was created for. Check the context, then plan the removal again.`;
      throw new BackupError('changedMeanwhile', text);
    }
    if (otherGroups.length > 0) {
      const text = `${peer} was not removed because system context "${request.systemSettings.context}" now also reaches servers outside the cluster, which could handle the request. Plan the removal again.`;
      throw new BackupError('changedMeanwhile', text);
    }
    if (!online && isPeerOnline(servers, peer)) {
      const text = `${peer} was not removed because it is back online with its streams. Run the recovery assessment again.`;
      throw new BackupError('changedMeanwhile', text);
    }
    const isKnownName = servers.flatMap(({ meta }) => meta?.replicas ?? []).some(({ name }) => name === peer);
    const isPeerId = !isKnownName && !servers.some(({ name }) => name === peer);
    throwIfAborted(signal, `Removing ${peer}`);
    const sentAt = Date.now();
    await askToRemove(connection, peer, isPeerId).catch(async (error: unknown) => {
      // The reply may have been lost, so check whether the meta group still includes the server.
      if (!isBackupError(error) || error.code !== 'timeout' || !(await isRemovedFromMetaGroup(connection, peer)))
        throw error;
    });
    return sentAt;
  });
}

/**
 * Returns whether a server is online. A server that is too busy to reply in time still has all its streams, so it
 * counts as online if the meta leader is in contact with it.
 */
export function isPeerOnline(servers: readonly ServerReport[], peer: string): boolean {
  const isInContactWithLeader = ({ name, meta }: ServerReport) =>
    meta?.leader === name && meta.replicas.some((each) => serverNameOf(each) === peer && isRecentlyActiveReplica(each));
  return servers.some((server) => server.name === peer || server.id === peer || isInContactWithLeader(server));
}

/** Returns whether the meta group has a leader that no longer lists the server as a peer. */
async function isRemovedFromMetaGroup(connection: ServerConnection, peer: string): Promise<boolean> {
  const servers = await readServers(connection).catch(() => []);
  const leader = servers.find(({ name, meta }) => meta?.leader === name);
  return leader?.meta?.replicas.every((replica) => serverNameOf(replica) !== peer) ?? false;
}
