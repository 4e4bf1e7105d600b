import { BackupError, toPlainError, type PlainError } from '../../../errors';
import type { ConnectionSettings } from '../../../model';
import { serverCodes } from '../../../nats/api/apiRequest';
import { JetStreamApi } from '../../../nats/api/jetstreamApi';
import { removeStreamPeer } from '../../../nats/cluster/clusterRequests';
import { isRecentlyActiveReplica } from '../../../nats/cluster/replicaHealth';
import { assertWritable } from '../../../nats/connection/readOnly';
import type { RemovePeerResult, ReplicaOutcome } from '../../../results/peerResults';
import type { OperationContext } from '../../run/operationContext';
import { ServerWatch } from '../../server/serverWatch';
import { queryReplica } from '../risks/discoverStreams';
import { isSameServer } from '../risks/serverStatusTracker';
import type { StreamRemoval } from './planStreamRemoval';
import { pollReplicas } from './pollReplicas';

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
        const plainError = withReplacementAdvice(toPlainError(thrown), api);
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
  const online = [leader, ...replicas.filter(isRecentlyActiveReplica).map(({ name }) => name)];
  if (!online.some((name) => isSameServer(name, peer))) return;
  const text = `${peer} is back online and was not removed from stream ${stream}. Run the recovery assessment again.`;
  throw new BackupError('changedMeanwhile', text);
}

/** Adds the cause and the next step to the server's "peer remap failed". Returns other errors unchanged. */
function withReplacementAdvice(error: PlainError, api: JetStreamApi): PlainError {
  if (error.serverCode !== serverCodes.peerRemapFailed) return error;
  const advice = hasLostReplica(error, api)
    ? 'The stream has one replica fewer until you add a server to the cluster.'
    : 'Add a server to the cluster, under a new name.';
  return { ...error, message: `${error.message} No other server can host the replica. ${advice}` };
}

/** Returns whether the stream lost the replica even though the removal failed. */
function hasLostReplica({ serverCode }: PlainError, { rules }: JetStreamApi): boolean {
  return serverCode === serverCodes.peerRemapFailed && !rules.refusedRemovalKeepsPeer;
}
