import type { SourceConfiguration } from '../../../backupSet/configuration/configurationSource';
import type { AddedStart } from '../../../config/fields/addedStarts';
import { hasApplyMark, withoutApplyMark } from '../../../config/fields/marks';
import { diffConfigurations, isSameValue } from '../../../config/fields/differences';
import { parseEntityKey } from '../../../config/names/entityKey';
import { objectField } from '../../../config/verdict/server/normalForm';
import type { JsonObject, StreamConfig, StreamInfo, StreamListing } from '../../../model';
import { maxConcurrentApiRequests, type JetStreamApi } from '../../../nats/api/jetstreamApi';
import { findMaxReplicas } from '../../../nats/cluster/clusterSize';
import { inParallel } from '../../../util/async/inParallel';
import { poll } from '../../../util/async/retry';
import type { OperationContext } from '../../run/operationContext';
import { findHoldObstacle } from '../../safety/swapObstacles';
import { assignedStreamsOf, leaderlessStreamError, listUnavailableStreams } from '../../server/findAssignedStream';
import { findEarlyOpeningError } from '../../server/loadedStreams';
import { readLiveAccount, type LiveAccount } from '../read/liveAccount';
import { findUnfinishedSwaps } from './findUnfinishedSwaps';
import { findObsoleteStarts } from './obsoleteStarts';
import type { ConfigurationRequest } from './plan';

/** Maximum number of readings. Each takes four seconds if a consumer does not respond. */
const maxReadings = 3;

/** The fields of a stream whose update can change its replicas or those of its consumers. */
export const replicaFields = ['num_replicas', 'placement', 'retention'];

export interface PlanAccount extends LiveAccount {
  /** The added starts that an update removes, by stream. */
  obsoleteStarts: ReadonlyMap<string, AddedStart[]>;
  /** The streams whose names and subjects are in use. A later entry replaces an earlier one of its name. */
  assigned: Pick<StreamInfo, 'config'>[];
  /** The streams whose ephemeral consumers need protection from a change of their retention, and can get it. */
  holdable: ReadonlySet<string>;
  /** The highest replica count that the cluster has servers for. Undefined if it is unknown, or no source exceeds it. */
  maxReplicas?: number | undefined;
}

/**
 * Reads the server state for a plan. A stream without a leader is an error, because it accepts no changes. So is one
 * with an unfinished operation.
 *
 * @param needsAllConsumers Whether to read the consumers of all streams of the sources. Otherwise they are read only for
 * streams that have consumers in the sources or whose `consumer_limits` or replicas change.
 * @throws BackupError `cancelled`
 */
export async function readPlanAccount(
  api: JetStreamApi,
  listing: StreamListing,
  sources: readonly SourceConfiguration[],
  request: Pick<ConfigurationRequest, 'safetyFolder' | 'settings'>,
  ctx: OperationContext,
  needsAllConsumers = false,
): Promise<PlanAccount> {
  const { streams } = listing;
  const errors = listUnavailableStreams(listing);
  for (const info of streams) {
    const error = leaderlessStreamError(info);
    if (error !== undefined) errors.set(info.config.name, error);
  }
  const swaps = await findUnfinishedSwaps(
    listing,
    sources.map(({ stream }) => stream),
    request,
  );
  for (const [stream, error] of swaps.errors) errors.set(stream, error);
  const configs = new Map(streams.map(({ config }) => [config.name, config]));
  for (const { kind, stream, config } of sources) {
    const live = kind === 'stream' ? configs.get(stream) : undefined;
    const error = live && findEarlyOpeningError(api, live, config);
    if (error !== undefined) errors.set(stream, error);
  }
  const limitsOf = (config: JsonObject = {}) => objectField(config, 'consumer_limits') ?? {};
  const needsConsumers = ({ kind, stream, config }: SourceConfiguration) =>
    needsAllConsumers ||
    kind === 'consumer' ||
    diffConfigurations(limitsOf(configs.get(stream)), limitsOf(config)).length > 0 ||
    (api.clustered && affectsReplicas(configs.get(stream), config));
  const names = new Set(sources.filter(needsConsumers).map(({ stream }) => stream));
  const declared = new Set(sources.flatMap(({ kind, stream }) => (kind === 'stream' ? stream : [])));
  const followers = streams.filter(({ config }) => config.sources && declared.has(config.name));
  const obsoleteStarts = new Map<string, AddedStart[]>();
  await inParallel(followers, maxConcurrentApiRequests, async (info) => {
    obsoleteStarts.set(info.config.name, await findObsoleteStarts(api, info, (origin) => declared.has(origin)));
  });
  // The consumers of a stream whose apply was just interrupted can be electing their leaders.
  const isUnfinished = (key: string) => hasApplyMark(configs.get(parseEntityKey(key).stream) ?? {});
  let readings = 0;
  const live = await poll(() => readLiveAccount(api, { streams, errors }, (stream) => names.has(stream), ctx), {
    delayMs: 500,
    isDone: ({ readErrors }) => (readings += 1) >= maxReadings || ![...readErrors.consumer.keys()].some(isUnfinished),
  });
  const wanted = sources.flatMap(({ kind, config }) => (kind === 'stream' ? config : []));
  return {
    ...live,
    obsoleteStarts,
    holdable: await findHoldableStreams(api, live, wanted),
    maxReplicas: await findMaxReplicas(api, streams, wanted),
    assigned: [
      ...assignedStreamsOf(listing).map(({ config }) => ({ config: withoutApplyMark(config) })),
      ...swaps.originals,
    ],
  };
}

async function findHoldableStreams(
  api: JetStreamApi,
  live: LiveAccount,
  wanted: readonly StreamConfig[],
): Promise<Set<string>> {
  const holdable = new Set<string>();
  if (!api.clustered || api.rules.retentionUpdateScalesConsumers) return holdable;
  const changed = wanted.filter(
    (config) => config.retention === 'interest' && affectsReplicas(live.streams.get(config.name)?.config, config),
  );
  await inParallel(changed, maxConcurrentApiRequests, async ({ name }) => {
    const consumers = [...(live.consumers.get(name)?.values() ?? []), ...(live.ephemeral.get(name) ?? [])];
    if (consumers.every((each) => each.durable_name)) return;
    if ((await findHoldObstacle(api, live.streams.get(name)!.config, consumers)) === undefined) holdable.add(name);
  });
  return holdable;
}

function affectsReplicas(live: JsonObject | undefined, wanted: JsonObject): boolean {
  if (live === undefined) return false;
  const isChanged = (field: string) => !isSameValue(field, live[field], wanted[field]);
  return hasApplyMark(live) || replicaFields.some(isChanged);
}
