/**
 * Finds the replicas of interest streams that have dropped messages. Message counts differ on every busy stream, but the
 * number of removed messages only grows. So a replica that has removed more than another one has some time later is not
 * just ahead.
 */
import { setTimeout as delay } from 'node:timers/promises';
import { effectiveFiltersOf } from '../../../config/fields/consumerSettings';
import { filtersOverlap } from '../../../config/names/subjects';
import type { ConsumerInfo, StreamInfo, StreamState } from '../../../model';
import { numberOf } from '../../../nats/api/replies';
import type { ServerReport } from '../../../nats/cluster/serverReports';
import type { RecoveryPeer, SeenStream, ShortReplica } from '../../../results/recoveryResults';
import { maxBigint, minBigint } from '../../../util/bigintBounds';
import { clockSkewMs } from '../../../util/serverTime';
import { replicasByStream } from './buildObservedStreams';
import { isOffline } from './peerStates';

/** Further time for the other replicas to apply the removals that a suspect has already applied. */
const settleDelayMs = 1000;
/** Maximum number of consumers whose backlogs are added up. Their filters are compared in pairs. */
const maxCountedConsumers = 200;
/** Number of log entries by which a healthy replica of a busy stream can lag at any moment. */
const maxTransientLag = 1000;

/** A replica that has removed more messages than others. Either it is short, or they keep messages that no consumer needs. */
export interface SuspectReplica {
  server: string;
  /** Number of sequences for which it has no message. */
  removed: bigint;
  /** The replicas that have reached its last sequence and have removed fewer messages, fullest first. */
  fuller: { server: string; state: StreamState }[];
}

/**
 * Returns the suspect replicas by stream name. Waits and reads the reports again only if `latest` still shows a suspect.
 *
 * @param latest The most recent reports, which can be the initial ones.
 */
export async function findSuspectReplicas(
  initial: readonly ServerReport[],
  latest: readonly ServerReport[],
  rereadReports: () => Promise<ServerReport[]>,
): Promise<Map<string, SuspectReplica[]>> {
  if (compareReadings(initial, latest).size === 0) return new Map();
  await delay(settleDelayMs);
  return compareReadings(initial, await rereadReports());
}

function compareReadings(
  first: readonly ServerReport[],
  second: readonly ServerReport[],
): Map<string, SuspectReplica[]> {
  const earlier = replicasByStream(first);
  const found = new Map<string, SuspectReplica[]>();
  for (const [name, replicas] of replicasByStream(second)) {
    const suspects = [...replicas.keys()].flatMap(
      (server) => toSuspect(server, earlier.get(name)?.get(server), replicas) ?? [],
    );
    if (suspects.length > 0) found.set(name, suspects);
  }
  return found;
}

function toSuspect(
  server: string,
  earlier: StreamInfo | undefined,
  later: ReadonlyMap<string, StreamInfo>,
): SuspectReplica | undefined {
  const own = later.get(server);
  if (earlier === undefined || own?.config.retention !== 'interest') return undefined;
  // The number falls if the replica or the stream was created again in between.
  const removed = minBigint(countRemoved(earlier.state), countRemoved(own.state));
  const fuller = [...later]
    .filter(([, { state }]) => state.lastSeq >= earlier.state.lastSeq)
    .filter(([, other]) => countRemoved(other.state) + countExpiring(other, earlier.state) < removed)
    .map(([name, { state }]) => ({ server: name, state }))
    .sort((a, b) => Number(countRemoved(a.state) - countRemoved(b.state)));
  return fuller.length === 0 ? undefined : { server, removed, fuller };
}

function countRemoved({ lastSeq, messages }: StreamState): bigint {
  return lastSeq - BigInt(messages);
}

/** Returns how many of a replica's first messages a suspect can have removed by `max_age`, which each server applies by its own clock. */
function countExpiring({ config, state }: StreamInfo, suspect: StreamState): bigint {
  const maxAgeMs = numberOf(config['max_age']) / 1e6;
  const isExpiring = maxAgeMs > 0 && Date.parse(state.firstTime) + maxAgeMs <= Date.now() + clockSkewMs;
  return isExpiring ? maxBigint(0n, suspect.firstSeq - state.firstSeq) : 0n;
}

/**
 * Returns the suspects that lack a message which a consumer still awaits.
 *
 * @param consumers The consumers, as read after the suspects.
 * @param stream The stream, as read after the consumers, so that a new message cannot count as a missing one.
 */
export function confirmShortReplicas(
  suspects: readonly SuspectReplica[],
  consumers: readonly ConsumerInfo[],
  { cluster, state: { lastSeq } }: StreamInfo,
): ShortReplica[] {
  // A server can still report a replica that was removed from the stream.
  const peers = new Set([cluster?.leader, ...(cluster?.replicas ?? []).map(({ name }) => name)]);
  // A replica that lags although it has the last sequence can have missed a purge or the deletion of an undelivered message.
  const isStuck = ({ server, state }: SuspectReplica['fuller'][number]) =>
    state.lastSeq === lastSeq && cluster?.replicas.some(({ name, current }) => name === server && !current);
  const awaited = BigInt(countAwaited(consumers));
  return suspects.flatMap(({ server, removed, fuller }) => {
    const [fullest, secondWitness] = fuller.filter((each) => peers.has(each.server) && !isStuck(each));
    if (fullest === undefined || !peers.has(server)) return [];
    const led = consumers.filter((each) => each.cluster?.leader === server);
    // A consumer counts only the messages on its leader, so the position decides for those that the suspect leads. With a
    // filter, the position does not show which messages it awaits, and two replicas must agree instead.
    const awaitingTheRest = [...consumers.filter(isUnfiltered), ...(secondWitness ? led : [])];
    const isShort =
      maxBigint(lastSeq, fullest.state.lastSeq) - awaited < removed ||
      awaitingTheRest.some((each) => countRemoved(fullest.state) + countPassed(each, fullest.state) < removed);
    if (!isShort) return [];
    return {
      server,
      missingMessages: Number(removed - countRemoved(fullest.state)),
      ledConsumers: listMovableConsumers(consumers, server),
    };
  });
}

/**
 * Marks the other interest streams on a server that has a short replica, because running workers hide a small gap. Leaves out
 * a stream that lacks complete and current replicas on two other servers, since healing it could drop a needed copy.
 */
export function addDoubtfulReplicas(
  streams: SeenStream[],
  consumersOf: (stream: string) => readonly ConsumerInfo[],
): SeenStream[] {
  const shortServers = new Set(streams.flatMap(({ shortReplicas = [] }) => shortReplicas.map(({ server }) => server)));
  if (shortServers.size === 0) return streams;
  const isTrusted = (peer: RecoveryPeer) =>
    !shortServers.has(peer.server) && !isOffline(peer) && !peer.silent && (peer.lag ?? 0) <= maxTransientLag;
  return streams.map((stream) => {
    const { name, peers, hasInterestRetention, shortReplicas } = stream;
    const server = peers.find((peer) => shortServers.has(peer.server) && !isOffline(peer))?.server;
    if (!hasInterestRetention || shortReplicas || server === undefined || peers.filter(isTrusted).length < 2)
      return stream;
    return { ...stream, doubtfulReplica: { server, ledConsumers: listMovableConsumers(consumersOf(name), server) } };
  });
}

/** Returns the names of the replicated consumers that a server leads. */
function listMovableConsumers(consumers: readonly ConsumerInfo[], server: string): string[] {
  return consumers.flatMap(({ name, cluster }) =>
    cluster?.leader === server && cluster.replicas.length > 0 ? name : [],
  );
}

function isUnfiltered({ config }: ConsumerInfo): boolean {
  return effectiveFiltersOf(config).includes('>');
}

/** Returns the minimum number of different messages that consumers have not acknowledged. */
function countAwaited(consumers: readonly ConsumerInfo[]): number {
  const backlogs = consumers
    .map(({ config, position }) => ({
      filters: effectiveFiltersOf(config),
      messages: position.ackPending + (position.pending ?? 0),
    }))
    .sort((a, b) => b.messages - a.messages)
    .slice(0, maxCountedConsumers);
  const disjoint: typeof backlogs = [];
  for (const backlog of backlogs)
    if (disjoint.every(({ filters }) => !filtersOverlap(filters, backlog.filters))) disjoint.push(backlog);
  return disjoint.reduce((sum, { messages }) => sum + messages, 0);
}

/** Returns the maximum number of a replica's messages that a consumer has passed and no longer awaits. */
function countPassed({ position: { delivered, ackPending } }: ConsumerInfo, { firstSeq }: StreamState): bigint {
  return maxBigint(0n, delivered.stream - firstSeq + 1n - BigInt(ackPending));
}
