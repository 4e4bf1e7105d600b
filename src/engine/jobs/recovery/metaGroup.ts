import type { ServerReport } from '../../nats/api/serverReports';
import type { MetaQuorum } from '../../results/recoveryResults';
import { isOffline, quorumOf } from './conditions';
import type { ServerStatusTracker } from './serverStatusTracker';

/** Servers that responded on one system account, split by whether they belong to the context's JetStream. */
export interface ServerGroups {
  own: ServerReport[];
  /** Names of the other meta groups and standalone servers. */
  others: string[];
}

/**
 * Selects the context's meta group and account from the server reports. One system account can span several meta
 * groups, such as those of leaf nodes with their own domains.
 *
 * @param pairing The context's verified servers and account. If the account is unknown, the account with the most
 * replicas of `streams` is assumed.
 * @param streams Names of the context's streams.
 */
export function selectOwnMetaGroup(
  reports: readonly ServerReport[],
  pairing: { own: readonly ServerReport[]; account: string | undefined },
  streams: ReadonlySet<string>,
): ServerGroups {
  const all = groupByMetaGroup(reports);
  const serverIds = new Set(pairing.own.map(({ id }) => id));
  const own = all.find((group) => group.some(({ id }) => serverIds.has(id))) ?? [];
  const [likeliestAccount] = [...countReplicasByAccount(own, streams)].sort(([, a], [, b]) => b - a);
  const account = pairing.account ?? likeliestAccount?.[0];
  const accountReports = own.map((report) => ({
    ...report,
    accounts: report.accounts.filter((each) => each.id === account),
  }));
  return { own: accountReports, others: all.filter((group) => group !== own).map(formatGroupLabel) };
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
 * Returns whether two servers are in the same meta group. A group can span several clusters, and its servers can
 * briefly report different leaders.
 */
function isSameMetaGroup(a: ServerReport, b: ServerReport): boolean {
  if (a.domain !== b.domain || a.meta === undefined || b.meta === undefined) return false;
  return a.meta.name === b.meta.name || (a.meta.leader !== undefined && a.meta.leader === b.meta.leader);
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
  { own, others }: ServerGroups,
  servers: ServerStatusTracker,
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
  return {
    held: hasOnlineLeader && online >= needed,
    name,
    ...(hasOnlineLeader ? { leader } : {}),
    size,
    needed,
    ...(isRescued ? { isRescued } : {}),
    peers,
    ...(others.length === 0 ? {} : { others }),
  };
}
