import { setTimeout as delay } from 'node:timers/promises';
import type { StreamInfo } from '../../../model';
import type { ServerReport } from '../../../nats/cluster/serverReports';
import { heldMessagesOf, replicasByStream } from './buildObservedStreams';

/** Time for a replica to apply the entries that it has already received. */
const settleDelayMs = 500;

/**
 * Maps each stream whose replicas differ from the leader to the servers of those replicas. Messages can arrive while
 * the servers respond, so any difference is checked again and a replica that was only delayed is ignored.
 */
export async function findDifferingReplicas(
  initialReports: readonly ServerReport[],
  rereadReports: () => Promise<ServerReport[]>,
): Promise<Map<string, string[]>> {
  const before = replicasByStream(initialReports);
  const suspects = [...before].filter(([, replicas]) => findServersDifferingFromLeader(replicas).length > 0);
  if (suspects.length === 0) return new Map();
  await delay(settleDelayMs);
  const after = replicasByStream(await rereadReports());
  const found = suspects.map(([name, earlier]): [string, string[]] => {
    const later = after.get(name) ?? new Map<string, StreamInfo>();
    const leader = leaderOf(earlier);
    const isLeaderUnchanged = leader !== undefined && hasSameMessages(leader, leaderOf(later));
    const isBehind = (server: string) => {
      const replica = later.get(server);
      return replica !== undefined && (isLeaderUnchanged || (leader && replica.state.lastSeq < leader.state.lastSeq));
    };
    return [name, findServersDifferingFromLeader(later).filter(isBehind)];
  });
  return new Map(found.filter(([, servers]) => servers.length > 0));
}

function leaderOf(replicas: ReadonlyMap<string, StreamInfo>): StreamInfo | undefined {
  return [...replicas].find(([server, { cluster }]) => cluster?.leader === server)?.[1];
}

/**
 * Returns the servers whose replicas differ from the leader's although the leader reports them as current. Other
 * replicas are already known to lag.
 */
function findServersDifferingFromLeader(replicas: ReadonlyMap<string, StreamInfo>): string[] {
  const leader = leaderOf(replicas);
  const current = leader?.cluster?.replicas.filter((replica) => replica.current) ?? [];
  return current
    .map(({ name }) => name)
    .filter((name) => replicas.has(name) && !hasSameMessages(leader, replicas.get(name)));
}

function hasSameMessages(a: StreamInfo | undefined, b: StreamInfo | undefined): boolean {
  return (
    a !== undefined &&
    b !== undefined &&
    Object.values(heldMessagesOf(a)).join() === Object.values(heldMessagesOf(b)).join()
  );
}
