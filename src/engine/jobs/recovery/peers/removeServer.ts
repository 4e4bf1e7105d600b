import { BackupError, isBackupError } from '../../../errors';
import { JetStreamApi, maxConcurrentApiRequests } from '../../../nats/api/jetstreamApi';
import { shortHash } from '../../../nats/api/streamIdentity';
import { removeServer as askToRemove } from '../../../nats/cluster/clusterRequests';
import { readServers } from '../../../nats/cluster/readServerReports';
import { isRecentlyActiveReplica } from '../../../nats/cluster/replicaHealth';
import type { ServerReport } from '../../../nats/cluster/serverReports';
import { assertWritable } from '../../../nats/connection/readOnly';
import type { ServerConnection } from '../../../nats/connection/serverConnection';
import type { RemovePeerResult, ReplicaOutcome, ServerRemovalPlan } from '../../../results/peerResults';
import { throwIfAborted } from '../../../util/async/abort';
import { inParallel } from '../../../util/async/inParallel';
import type { OperationContext } from '../../run/operationContext';
import { ServerWatch } from '../../server/serverWatch';
import { isSameServer, peerIdOf, serverNameOf } from '../risks/serverStatusTracker';
import { pollReplicas } from './pollReplicas';
import { withSystemConnection, type PairedSettings } from './withSystemConnection';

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
    // The meta leader may know only the ID, and can change before the request arrives.
    const isPeerId = servers.flatMap(({ meta }) => meta?.replicas ?? []).some((each) => peerIdOf(each) === peer);
    throwIfAborted(signal, `Removing ${peer}`);
    const sentAt = Date.now();
    await askToRemove(connection, peer, isPeerId ? peer : shortHash(peer)).catch(async (error: unknown) => {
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
    meta?.leader === name &&
    meta.replicas.some((each) => isSameServer(serverNameOf(each), peer) && isRecentlyActiveReplica(each));
  return servers.some(
    (server) => isSameServer(server.name, peer) || server.id === peer || isInContactWithLeader(server),
  );
}

/** Returns whether the meta group has a leader that no longer lists the server as a peer. */
async function isRemovedFromMetaGroup(connection: ServerConnection, peer: string): Promise<boolean> {
  const servers = await readServers(connection).catch(() => []);
  const leader = servers.find(({ name, meta }) => meta?.leader === name);
  return leader?.meta?.replicas.every((replica) => !isSameServer(serverNameOf(replica), peer)) ?? false;
}
