import type { ServerReport } from '../../../nats/cluster/serverReports';
import type { MetaQuorum } from '../../../results/recoveryResults';
import { isOffline, quorumOf } from './peerStates';
import type { ServerStatusTracker } from './serverStatusTracker';

/** Servers that responded on one system account, split by whether they belong to the context's JetStream. */
interface ServerGroups {
  own: ServerReport[];
  /** Other meta groups and standalone servers, such as leaf nodes with their own domains. */
  otherGroups: ServerReport[][];
}

/**
 * Removes all accounts but the context's from the server reports.
 *
 * @param account ID of the context's account. If it is unknown, the account with the most replicas of `streams` is
 * assumed.
 * @param streams Names of the context's streams.
 */
export function selectOwnAccount(
  reports: readonly ServerReport[],
  account: string | undefined,
  streams: ReadonlySet<string>,
): ServerReport[] {
  const [likeliestAccount] = [...countReplicasByAccount(reports, streams)].sort(([, a], [, b]) => b - a);
  const ownId = account ?? likeliestAccount?.[0];
  return reports.map((report) => ({ ...report, accounts: report.accounts.filter(({ id }) => id === ownId) }));
}

/** Groups the responding servers by meta group. A standalone server forms its own group. */
export function groupByMetaGroup(reports: readonly ServerReport[]): ServerReport[][] {
  let groups: ServerReport[][] = [];
  for (const report of reports) {
    const joined = groups.filter((group) => group.some((other) => isSameMetaGroup(other, report)));
    groups = [...groups.filter((group) => !joined.includes(group)), [...joined.flat(), report]];
  }
  return groups;
}

/**
 * Returns whether two servers are in the same meta group. Each server reports its own cluster's name for the group, so
 * the clusters of a supercluster are matched by their leader or, without one, by their gateways.
 */
function isSameMetaGroup(a: ServerReport, b: ServerReport): boolean {
  if (a.domain !== b.domain || a.meta === undefined || b.meta === undefined) return false;
  const hasGatewayTo = (from: ServerReport, to: ServerReport) => from.gateways?.includes(to.cluster ?? '') === true;
  const hasSameLeader = a.meta.leader !== undefined && a.meta.leader === b.meta.leader;
  return a.meta.name === b.meta.name || hasSameLeader || hasGatewayTo(a, b) || hasGatewayTo(b, a);
}

/**
 * Returns the servers of other groups that may be members of the context's meta group: they are clustered and in the
 * same domain, and one of the two groups has no leader to compare. An example is a leaf node that extends its hub.
 */
export function findUnmatchedServers({ own, otherGroups }: ServerGroups): ServerReport[] {
  const hasLeader = (group: readonly ServerReport[]) => group.some(({ meta }) => meta?.leader !== undefined);
  const [first] = own;
  if (first?.meta === undefined) return [];
  return otherGroups
    .filter((group) => !hasLeader(group) || !hasLeader(own))
    .flat()
    .filter(({ domain, meta }) => domain === first.domain && meta !== undefined);
}

/** Counts the replicas of the given streams in each account. */
function countReplicasByAccount(group: readonly ServerReport[], streams: ReadonlySet<string>): Map<string, number> {
  const counts = new Map<string, number>();
  for (const { id, streams: held } of group.flatMap(({ accounts }) => accounts)) {
    const count = held.filter(({ config }) => streams.has(config.name)).length;
    if (count > 0) counts.set(id, (counts.get(id) ?? 0) + count);
  }
  return counts;
}

/** Returns a label for a meta group or standalone server, such as `cluster EDGE (domain leaf)`. */
export function formatGroupLabel([first]: readonly ServerReport[]): string {
  const { name = '', domain = '', meta } = first ?? {};
  const group = meta === undefined ? `server ${name}` : `cluster ${meta.name}`;
  return domain === '' ? group : `${group} (domain ${domain})`;
}

/** Returns the meta group's state as reported by its leader or, without a leader, by its members. */
export function evaluateMetaQuorum(
  { own, otherGroups }: ServerGroups,
  servers: ServerStatusTracker,
  systemContextDomain?: string,
): MetaQuorum | undefined {
  const groups = own.flatMap(({ name, meta }) => (meta === undefined ? [] : [{ name, meta }]));
  const metaInfo = groups.find(({ name, meta }) => meta.leader === name)?.meta ?? groups[0]?.meta;
  if (metaInfo === undefined) return undefined;
  const { name, leader, replicas, size, needed = quorumOf(size), isRescued } = metaInfo;
  const hasOnlineLeader = leader !== undefined && servers.isOnline(leader);
  // Up to 2.14, only the leader lists the other members.
  const known = servers.peersOf(metaInfo);
  const responding = own.map((report) => ({ server: report.name, state: 'current' as const }));
  const peers = replicas.length > 0 ? known : responding;
  const online = peers.filter((peer) => !isOffline(peer)).length;
  const domain = own[0]?.domain;
  return {
    held: hasOnlineLeader && online >= needed,
    name,
    ...(hasOnlineLeader ? { leader } : {}),
    size,
    needed,
    ...(isRescued ? { isRescued } : {}),
    peers,
    ...(otherGroups.length === 0 ? {} : { others: otherGroups.map(formatGroupLabel) }),
    ...(otherGroups.flat().some(({ meta }) => meta !== undefined) && { hasOtherClusters: true }),
    ...(domain && { domain }),
    ...(systemContextDomain !== undefined && { systemContextDomain }),
  };
}
