import { BackupError, toPlainError, type PlainError } from '../../errors';
import type { ConnectionSettings } from '../../model';
import { serverCodes } from '../../nats/api/apiRequest';
import { removeStreamPeer } from '../../nats/api/clusterRequests';
import { JetStreamApi } from '../../nats/api/jetstreamApi';
import { isHeardReplica } from '../../nats/api/silentReplica';
import { assertWritable } from '../../nats/connection/readOnly';
import type { RemovePeerResult, ReplicaOutcome } from '../../peerResults';
import type { RunEvent } from '../../progress';
import { askReplica } from '../recovery/allStreams';
import { serverNameOf } from '../recovery/seenServers';
import { runEvents } from '../run/runEvents';
import { ServerWatch } from '../run/serverWatch';
import { followReplicas } from './followReplicas';
import type { StreamRemoval } from './planStreamRemoval';

export interface RemovePeerRequest {
  settings: ConnectionSettings;
  /** Name of the server, or its id where no server knows its name any more. */
  peer: string;
  /** As planned by `planStreamRemoval`. */
  streams: readonly StreamRemoval[];
}

/**
 * Takes a server out of streams, and waits until another one has its place and everything that belongs there. Other streams
 * of that server are left as they are.
 *
 * @throws BackupError where the server cannot be reached; what becomes of a stream is in the result, also after a cancel
 */
export function removePeer(
  request: RemovePeerRequest,
  signal: AbortSignal,
): AsyncGenerator<RunEvent<RemovePeerResult>, void> {
  return runEvents(async (emit) => {
    const { settings, peer, streams } = request;
    assertWritable(settings);
    const begin = performance.now();
    const watch = await ServerWatch.connect({ settings }, signal, { changes: true });
    try {
      const api = await JetStreamApi.open(watch.connection);
      const failures = new Map<string, ReplicaOutcome>();
      // These may be through all the same: then their replicas tell.
      const unanswered = new Map<string, ReplicaOutcome>();
      // One after the other: each gives the cluster copying to do.
      for (const planned of streams) {
        const { name, error, cautions } = planned;
        for (const text of cautions) emit({ kind: 'message', level: 'warning', text });
        try {
          if (error !== undefined) throw error;
          await watch.reachable(`Taking ${peer} out of stream ${name}`);
          await assertAsPlanned(api, planned, peer);
          await removeStreamPeer(watch.connection, name, peer);
          emit({ kind: 'message', level: 'info', text: `${peer} was taken out of stream ${name}.` });
        } catch (thrown) {
          const plain = toPlainError(thrown);
          emit({ kind: 'message', level: 'error', text: plain.message });
          if (isShrunk(plain, api)) continue;
          const failure = { name, outcome: 'failed', replicas: 0, current: 0, error: plain } as const;
          (plain.code === 'timeout' ? unanswered : failures).set(name, failure);
        }
      }
      const names = streams.map(({ name }) => name);
      const changed = names.filter((name) => !failures.has(name));
      const followed = await followReplicas(api, watch, { names: changed, removed: peer }, emit, signal);
      const outcomes = new Map(
        followed.map((seen) => [seen.name, seen.outcome === 'current' ? seen : (unanswered.get(seen.name) ?? seen)]),
      );
      return {
        peer,
        streams: names.flatMap((name) => failures.get(name) ?? outcomes.get(name) ?? []),
        seconds: (performance.now() - begin) / 1000,
      };
    } finally {
      await watch.close();
    }
  });
}

/** Checks that the stream is the planned one, and that a peer that was offline has not come back. */
async function assertAsPlanned(api: JetStreamApi, planned: StreamRemoval, peer: string): Promise<void> {
  const { name: stream, created, answers } = planned;
  const info = await askReplica(api, stream);
  if (typeof info !== 'object') return;
  if (created !== undefined && info.created !== created) {
    const text = `${peer} was not removed from stream ${stream} because the stream's creation time differs from the plan. The stream was recreated, or the context now reaches another cluster. Plan the removal again.`;
    throw new BackupError('changedMeanwhile', text);
  }
  if (answers) return;
  const { leader, replicas = [] } = info.cluster ?? {};
  // Without a leader nobody hears the others.
  if (leader === undefined) return;
  if (leader !== peer && !replicas.some((replica) => serverNameOf(replica) === peer && isHeardReplica(replica))) return;
  const text = `${peer} answers again, and was left in stream ${stream}. Assess the recovery anew.`;
  throw new BackupError('changedMeanwhile', text);
}

/** Whether the stream has lost the replica although its removal failed. */
function isShrunk({ serverCode }: PlainError, { rules }: JetStreamApi): boolean {
  return serverCode === serverCodes.peerRemapFailed && !rules.refusedRemovalKeepsPeer;
}
