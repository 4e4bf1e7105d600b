import type { RecoveryConditions, RecoveryPicture, RecoveryServer, SeenStream } from '../../../results/recoveryResults';
import { isServerVersionAtLeast } from '../../../util/serverVersion';
import { isOffline, listReplicasToHeal } from './peerStates';

type SpareServerCondition = RecoveryConditions['freeServer'];

/** Server tag that excludes a server from all placements. */
const noPlacementTag = '!jetstream';

/**
 * Evaluates whether another server could replace a replica of the stream, by the rules of the server's peer selection.
 * It must replace an offline or short replica, or fill a missing one. If the stream has neither, each replica needs a substitute.
 */
export function evaluateSpareServer(stream: SeenStream, clusterState: RecoveryPicture): SpareServerCondition {
  if (!clusterState.clustered) return { state: 'notMet', seen: 'The server is not in a cluster.' };
  const { peers, replicas } = stream;
  const others = clusterState.servers.filter(
    ({ name, online }) => online && !peers.some(({ server }) => server === name),
  );
  if (others.length === 0 || peers.length < Math.max(replicas, 1))
    return evaluateCandidates(stream, others, undefined, clusterState);
  const lost = peers.find(isOffline) ?? listReplicasToHeal(stream)[0];
  const conditions = (lost === undefined ? peers : [lost]).map(({ server }) =>
    evaluateCandidates(stream, others, server, clusterState),
  );
  return conditions.reduce((worst, each) => (each.state === 'met' || worst.state === 'notMet' ? worst : each));
}

/** Returns whether a stream has placement tags, and its placement is known to exclude every running server. */
export function matchesNoServer(stream: SeenStream, clusterState: RecoveryPicture): boolean {
  if (!clusterState.allServers || !stream.placement?.tags?.length) return false;
  return clusterState.servers.every((server) => !server.online || findLocationObstacle(stream, server, clusterState));
}

/** @param replaced The server whose replica would move. Undefined if a replica would be added. */
function evaluateCandidates(
  stream: SeenStream,
  others: readonly RecoveryServer[],
  replaced: string | undefined,
  clusterState: RecoveryPicture,
): SpareServerCondition {
  const kept = clusterState.servers.filter(
    ({ name }) => name !== replaced && stream.peers.some(({ server }) => server === name),
  );
  const checked: { name: string; obstacle: string | undefined; doubt: string | undefined }[] = [];
  for (const server of others) {
    const obstacle =
      findLocationObstacle(stream, server, clusterState) ??
      findUniqueTagObstacle(stream, server, kept) ??
      findCapacityObstacle(stream, server);
    const doubt = findUncheckedRule(server, kept);
    checked.push({ name: server.name, obstacle, doubt });
    // One certain candidate is enough. Checking dozens of servers for each of thousands of streams takes seconds.
    if (obstacle === undefined && doubt === undefined) break;
  }
  const eligible = checked.filter(({ obstacle }) => obstacle === undefined);
  const { name: candidate, doubt } = eligible.find((each) => each.doubt === undefined) ?? eligible[0] ?? {};
  if (candidate !== undefined) {
    return doubt === undefined
      ? { state: 'met', seen: `${candidate} has no replica of the stream and can host one.`, candidate }
      : { state: 'notKnown', seen: `${candidate} has no replica of the stream, but ${doubt}.`, candidate };
  }
  if (!clusterState.allServers) {
    return { state: 'notKnown', seen: 'No spare server is known. Only a system account context lists all servers.' };
  }
  const rejected = checked.map(({ name, obstacle }) => `${name} ${obstacle}`).join(', ');
  const task = replaced === undefined ? 'host a replica' : `replace ${replaced}`;
  return {
    state: 'notMet',
    seen:
      rejected === '' ? 'Every responding server already has a replica.' : `No other server can ${task}: ${rejected}.`,
  };
}

function findLocationObstacle(
  { placement = {}, peers }: SeenStream,
  { name, cluster, tags }: RecoveryServer,
  { servers, quorumOfMeta }: RecoveryPicture,
): string | undefined {
  if (quorumOfMeta?.peers?.every(({ server }) => server !== name)) return 'is not in the meta group';
  const home = servers.find((each) => each.cluster !== undefined && peers.some(({ server }) => server === each.name));
  const required = placement.cluster || home?.cluster;
  if (cluster !== undefined && required !== undefined && cluster !== required) return `is in cluster ${cluster}`;
  if (tags === undefined) return undefined;
  if (hasTag(tags, noPlacementTag)) return `has the tag ${noPlacementTag}`;
  // A placement tag such as `!ssd` means that the server must not have the tag.
  const mismatch = placement.tags?.find((tag) => hasTag(tags, tag.replace(/^!/, '')) === tag.startsWith('!'));
  return mismatch === undefined ? undefined : `does not match the placement tag ${mismatch}`;
}

/** Checks `unique_tag`, such as `az:`. The server ignores it for a stream whose placement names a tag of that kind. */
function findUniqueTagObstacle(
  { placement }: SeenStream,
  server: RecoveryServer,
  kept: readonly RecoveryServer[],
): string | undefined {
  const { uniqueTag } = server;
  if (uniqueTag === undefined || placement?.tags?.some((tag) => tag.replace(/^!/, '').startsWith(uniqueTag))) {
    return undefined;
  }
  const tag = findTagWithPrefix(server, uniqueTag);
  if (tag === undefined) return `has no tag that starts with ${uniqueTag} (unique_tag)`;
  const owner = kept.find((each) => findTagWithPrefix(each, uniqueTag) === tag);
  return owner === undefined ? undefined : `shares the tag ${tag} with ${owner.name} (unique_tag)`;
}

function findCapacityObstacle(
  { inMemory, maxBytes = 0, holds, replicas }: SeenStream,
  { storage, memory, haAssets }: RecoveryServer,
): string | undefined {
  // The count includes the meta group, which the limit does not.
  if (replicas > 1 && haAssets?.limit !== undefined && haAssets.used > haAssets.limit)
    return 'has reached max_ha_assets';
  const [usage, kind] = inMemory ? [memory, 'memory'] : [storage, 'storage'];
  if (usage === undefined) return undefined;
  const { used, reserved = 0, limit } = usage;
  if (limit - used < (holds?.bytes ?? 0)) return `does not have enough free ${kind}`;
  return maxBytes > 0 && limit - Math.max(used, reserved) < maxBytes
    ? `cannot reserve the stream's max_bytes of ${kind}`
    : undefined;
}

/** Returns a clause about a placement rule that may exclude the server, but could not be checked. */
function findUncheckedRule(server: RecoveryServer, kept: readonly RecoveryServer[]): string | undefined {
  const { version, tags = [] } = server;
  if (version === undefined) return 'only a system account context shows whether the placement rules allow one there';
  if (isServerVersionAtLeast(version, 10, 0)) return undefined;
  // A tag that only one of the other replicas has can be that replica's value of a `unique_tag`.
  const shared = tags.find((tag) => kept.filter((each) => hasTag(each.tags ?? [], tag)).length === 1);
  return (
    shared &&
    `nats-server ${version} does not report whether unique_tag forbids a second replica with the tag ${shared}`
  );
}

function findTagWithPrefix({ tags = [] }: RecoveryServer, prefix: string): string | undefined {
  return tags.map((tag) => tag.toLowerCase()).find((tag) => tag.startsWith(prefix));
}

function hasTag(tags: readonly string[], tag: string): boolean {
  return tags.some((each) => each.toLowerCase() === tag.toLowerCase());
}
