import {
  closedSubjectOf,
  isMarkedField,
  isUndoable,
  listTemporaryFields,
  withoutApplyMark,
} from '../../../config/fields/marks';
import { hasWrongReplicas } from '../../../config/fields/consumerSettings';
import { mirrorAndSourcesOf, originStreamNamesOf } from '../../../config/names/origins';
import { limitsForReplicas } from '../../../config/verdict/server/accountRules';
import { evaluateStreamUpdate } from '../../../config/verdict/evaluateConfiguration';
import { BackupError, toPlainError } from '../../../errors';
import type { StreamConfig, StreamInfo } from '../../../model';
import { serverRules } from '../../../nats/api/serverRules';
import { isKnownToBeDown, surveyServers, type ServerSurvey } from '../../../nats/cluster/replicaHealth';
import { groupYielding, mapYielding } from '../../../util/async/eventLoopYielder';
import { joinNames } from '../../../util/text/format';
import { describeSteps } from '../../steps/describeSteps';
import { listSteps, pausesPublishers } from '../../steps/listSteps';
import { listLimitsToLift, mayEvict } from '../../steps/sizeLimits';
import { isRequiredWait, replicasOf, type Step, type StreamChange, type StreamFacts } from '../../steps/step';
import { findMissingInterest } from '../../steps/updateSteps';
import { isSent, toRefusedItem, type PlannedConfiguration } from './plan';
import type { PlannedServer } from './planner';
import type { PlanAccount } from './readPlanAccount';

/** Returns what the items of one stream change. */
export function toStreamChange(sent: readonly PlannedConfiguration[], facts: StreamFacts): StreamChange {
  const own = sent.find(({ change }) => change.kind === 'stream');
  return {
    ...facts,
    live: (own === undefined ? sent[0]?.liveStream : own.live) as StreamConfig | undefined,
    wanted: own?.wanted as StreamConfig | undefined,
    consumers: sent.filter((item) => item !== own),
  };
}

/** Adds the steps of each stream to its items. Returns the items whose steps are impossible as `refused`. */
export async function planSteps(
  planned: readonly PlannedConfiguration[],
  account: PlanAccount,
  createServer: () => Promise<PlannedServer>,
): Promise<{ items: PlannedConfiguration[]; refused: PlannedConfiguration[] }> {
  if (!planned.some(isSent)) return { items: [...planned], refused: [] };
  const server = await createServer();
  const servers = surveyServers(account.streams.values(), isKnownToBeDown);
  const byCluster = Map.groupBy(account.streams.values(), ({ cluster }) => cluster?.name);
  const clusters = new Map([...byCluster].map(([name, streams]) => [name, surveyServers(streams, isKnownToBeDown)]));
  const revised = new Map<PlannedConfiguration, PlannedConfiguration>();
  const refused: PlannedConfiguration[] = [];
  await mapYielding(await groupYielding(planned, ({ change }) => change.stream), ([stream, items]) => {
    const sent = items.filter(isSent);
    const [first] = sent;
    if (first === undefined || sent.some(({ change }) => change.recreation === 'planned')) return;
    const facts = readFacts(first, account, server, servers);
    const change = toStreamChange(sent, facts);
    const steps = listSteps(change);
    const obstacle =
      findReplicaConflict(items, change) ??
      findMissingInterest(change, items.filter(isRefusedConsumer)) ??
      findUnreplicatedConsumers(change, account) ??
      findPauseObstacle(change, steps) ??
      findMirrorObstacle(change, steps, account) ??
      findWaitObstacle(stream, steps, account, servers, clusters) ??
      findLimitObstacle(change, steps, server);
    if (obstacle !== undefined) {
      const error = new BackupError('notSupported', `${describeRefusal(stream, change.live)} ${obstacle}`);
      refused.push(...sent.map((item) => toRefusedItem(item, toPlainError(error))));
      return;
    }
    for (const item of sent) revised.set(item, { ...item, facts });
    const procedure = describeSteps(change, steps);
    if (procedure === undefined) return;
    const pause = change.live && pausesPublishers(change.live, steps) && { pausesPublishers: true as const };
    revised.set(first, { ...first, facts, change: { ...first.change, procedure, ...pause } });
  });
  return { items: planned.map((item) => revised.get(item) ?? item), refused };
}

function describeRefusal(stream: string, live: StreamConfig | undefined): string {
  return live && isUndoable(live) && listTemporaryFields(live).includes('subjects')
    ? `Stream ${stream} rejects its publishers until you undo its unfinished update. That update cannot be finished now.`
    : `Stream ${stream} cannot be changed safely.`;
}

function isRefusedConsumer({ change }: PlannedConfiguration): boolean {
  return change.kind === 'consumer' && change.action === 'refused';
}

/** @param item The stream's own item, if the plan sends that. */
function readFacts(
  item: PlannedConfiguration,
  account: PlanAccount,
  server: PlannedServer,
  { down }: ServerSurvey,
): StreamFacts {
  const { stream } = item.change;
  // The steps can pass through the tiers of both configurations.
  const tiers = [item.live, item.wanted].map((config) =>
    limitsForReplicas(server, BigInt(Number(config?.num_replicas) || 1)),
  );
  const info = account.streams.get(stream);
  const closed = { name: stream, subjects: [closedSubjectOf(stream)] };
  return {
    liveConsumers: [...(account.consumers.get(stream)?.values() ?? [])],
    hasEphemeralConsumers: account.ephemeral.get(stream)?.some(({ durable_name: name }) => !name) === true,
    canHold: account.holdable.has(stream),
    isMaxBytesRequired: tiers.some((limits) => limits?.maxBytesRequired),
    version: server.version,
    clustered: server.clustered,
    unsettled: info && findEarlierChange(info),
    hasDownServer: info?.cluster?.replicas.some(({ name }) => down.has(name)) === true,
    canClose: server.streams.findOverlappingStreams(closed).length === 0,
  };
}

function findEarlierChange({ cluster, config }: StreamInfo): StreamFacts['unsettled'] {
  if (cluster === undefined) return undefined;
  if (cluster.change !== undefined || cluster.replicas.length >= replicasOf(config)) return 'changing';
  // A replica that has never contacted its leader may be on a server that is down.
  return cluster.replicas.some(({ current, active }) => !current && active > 0) ? 'catchingUp' : undefined;
}

/** The server would reject the stream's change, or overwrite a value in the file of a consumer. */
function findReplicaConflict(items: readonly PlannedConfiguration[], change: StreamChange): string | undefined {
  const { live, wanted, clustered } = change;
  if (!clustered || live === undefined || wanted === undefined) return undefined;
  const names = items.flatMap(({ change: { action, consumer }, wanted: config }) =>
    action !== 'differs' && hasWrongReplicas(config, wanted) && !hasWrongReplicas(config, live) ? (consumer ?? []) : [],
  );
  if (names.length === 0) return undefined;
  return `The num_replicas of these consumers would no longer fit it: ${joinNames(names)}. Remove that field from their files.`;
}

/** An older server stores interest retention, and only then rejects it for a consumer with fewer replicas. No step updates one that is not durable. */
function findUnreplicatedConsumers(
  { live, wanted, version }: StreamChange,
  { ephemeral }: PlanAccount,
): string | undefined {
  const startsInterest =
    live !== undefined && withoutApplyMark(live).retention !== 'interest' && wanted?.retention === 'interest';
  if (!startsInterest || serverRules(version).retentionUpdateScalesConsumers) return undefined;
  const names = (ephemeral.get(live.name) ?? []).flatMap(({ name = '', num_replicas: own = 0 }) =>
    own > 0 && own < replicasOf(wanted) ? name : [],
  );
  if (names.length === 0) return undefined;
  return `Interest retention needs all its replicas for these consumers, which are not durable: ${joinNames(names)}. Stop their clients, or remove their num_replicas.`;
}

function findPauseObstacle({ live, canClose }: StreamChange, steps: readonly Step[]): string | undefined {
  if (live === undefined || !pausesPublishers(live, steps)) return undefined;
  if (canClose && mirrorAndSourcesOf(live).length === 0) return undefined;
  return (
    'It needs limits retention until its new replicas are ready, and its size limit could remove the backlog meanwhile. ' +
    `${canClose ? 'A mirror or sourcing stream cannot be paused, and that limit cannot be lifted.' : 'It cannot be paused, because another stream listens on "*".'} ` +
    'Remove the size limit in one apply, make this change in the next, and then set the limit again.'
  );
}

/** A new interest mirror has limits retention until its consumers exist. If it must keep `max_bytes`, its origin has to fit, with room to grow. */
function findMirrorObstacle(
  { live, consumers }: StreamChange,
  [first]: readonly Step[],
  { streams }: PlanAccount,
): string | undefined {
  if (live !== undefined || first?.kind !== 'stream') return undefined;
  const { config } = first;
  const configs = consumers.map(({ wanted }) => wanted);
  if (!isMarkedField(config, 'retention') || !mayEvict(config) || listLimitsToLift(config, configs).length === 0)
    return undefined;
  const [origin] = originStreamNamesOf(config);
  if (origin !== undefined && Number(streams.get(origin)?.state.bytes ?? 0) * 2 <= Number(config.max_bytes))
    return undefined;
  return (
    'Its account requires max_bytes, so the copies that no consumer needs could evict the others before the consumers exist. ' +
    (origin === undefined
      ? 'Create it with limits retention and a max_bytes that holds all of its origin, and change its retention in the next apply.'
      : `Create it with a max_bytes of twice the size of ${origin}, and lower that in the next apply.`)
  );
}

/**
 * Returns why a wait of the steps could not end.
 *
 * @param clusters The servers of each cluster of a supercluster, by its name.
 */
function findWaitObstacle(
  stream: string,
  steps: readonly Step[],
  { streams, readErrors }: PlanAccount,
  servers: ServerSurvey,
  clusters: ReadonlyMap<string | undefined, ServerSurvey>,
): string | undefined {
  const info = streams.get(stream);
  if (info?.cluster === undefined || !steps.some(isRequiredWait)) return undefined;
  const unreadable = readErrors.consumers.get(stream);
  if (unreadable !== undefined) return `Its steps must wait for the replicas of its consumers. ${unreadable.message}`;
  const awaited = steps.slice(0, steps.findLastIndex(isRequiredWait)).filter((step) => step.kind === 'stream');
  const replicas = Math.max(...awaited.map(({ config }) => replicasOf(config)));
  const move = awaited.find(({ purpose }) => purpose === 'move');
  const selectsServers = replicas > replicasOf(info.config) || move !== undefined;
  // A stream gains replicas in its own cluster. A move can select any cluster, unless its placement names one.
  const target = move === undefined ? info.cluster.name : move.config.placement?.cluster;
  const candidates = target ? clusters.get(target) : servers;
  // Without a first wait, the first request removes replicas, and the server prefers those that are offline.
  const own = steps[0]?.kind === 'wait' ? info.cluster.replicas : undefined;
  const needed = [...servers.down.values()].filter(
    ({ name, offline }) =>
      own?.some((each) => each.name === name) ||
      (selectsServers && candidates?.down.has(name) && (!offline || candidates.running.size < replicas)),
  );
  if (needed.length > 0)
    return `Its steps must wait for all replicas, and these servers are down: ${joinNames(needed.map(({ name }) => name))}. Start them, or remove them from the cluster.`;
  const lacksPeer = own !== undefined && own.length + 1 < replicasOf(info.config) && !info.cluster.change;
  return lacksPeer
    ? 'Its steps must wait for all replicas, and one of them has no server. Add a server, or lower num_replicas first.'
    : undefined;
}

/** Checks the account's limits for a request that combines the new replicas with the previous `max_bytes`. */
function findLimitObstacle(change: StreamChange, steps: readonly Step[], server: PlannedServer): string | undefined {
  const { live, wanted } = change;
  if (live === undefined || wanted === undefined) return undefined;
  const reservesLike = (one: StreamConfig, other: StreamConfig) =>
    replicasOf(one) === replicasOf(other) && one.max_bytes === other.max_bytes;
  const [violation] = steps
    .flatMap((step) => (step.kind === 'stream' ? step.config : []))
    .filter((config) => !reservesLike(config, live) && !reservesLike(config, wanted))
    .flatMap((config) => evaluateStreamUpdate(withoutApplyMark(live), withoutApplyMark(config), server))
    .filter(({ verdict }) => verdict === 'refused');
  return (
    violation &&
    `It would keep its max_bytes until the last step, so change that in a separate apply. ${violation.reason ?? ''}`
  );
}
