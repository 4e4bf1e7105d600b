import type { ConfigurationSource, SourceConfiguration } from '../../../backupSet/configuration/configurationSource';
import { readManifest } from '../../../backupSet/manifest/manifestFile';
import { entityKey } from '../../../config/names/entityKey';
import { relatedStreamName } from '../../../config/names/origins';
import { toPlainError } from '../../../errors';
import type { ConnectionSettings, JsonObject, StreamConfig, StreamInfo } from '../../../model';
import { JetStreamApi, maxConcurrentApiRequests } from '../../../nats/api/jetstreamApi';
import type { ComparisonProblem, LiveState } from '../../../results/configurationResults';
import { throwIfAborted } from '../../../util/async/abort';
import { inParallel } from '../../../util/async/inParallel';
import { reportProgress, type OperationContext } from '../../run/operationContext';
import { StreamCountMeter } from '../../run/runMeter';
import { unavailableStreamError, unavailableConsumerError } from '../../server/findAssignedStream';
import { ServerWatch } from '../../server/serverWatch';
import { readConsumers } from '../read/readConsumers';
import {
  readConfigurationSource,
  requestedStreams,
  toSourceProblem,
  type ConfigurationSourceRequest,
} from '../read/readSource';
import { compareSides, type ComparedPair, type NamedConfiguration, type StateNames } from './comparison';
import { createDamageCheck, mayAffectStreams } from './coverage';
import { readServerDefaults } from './readServerDefaults';

export interface CompareConfigurationRequest extends ConfigurationSourceRequest {
  settings: ConnectionSettings;
  /** Limits the comparison to the consumer with this name. */
  consumer?: string;
}

/** The result of comparing a backup with the server's current state. */
export interface LiveComparison {
  source: ConfigurationSource;
  pairs: ComparedPair<LiveState, NamedConfiguration>[];
  problems: ComparisonProblem[];
}

const liveStateNames: StateNames<LiveState> = {
  same: 'same',
  differs: 'differs',
  onlyLeft: 'onlyInBackup',
  onlyRight: 'onlyLive',
};

/**
 * Compares a backup's configurations with the server, taking defaults into account. If the source covers a whole
 * account, live streams that it lacks are reported too. A single file is compared only with its own stream or consumer.
 *
 * @throws BackupError `notABackup`, `fileAccess`, or any error that prevents querying the server.
 */
export async function compareConfiguration(
  request: CompareConfigurationRequest,
  ctx: OperationContext,
): Promise<LiveComparison> {
  const source = await readConfigurationSource(request, ctx);
  const streams = requestedStreams(request);
  const requested = streams === undefined ? undefined : new Set(streams);
  const isRequested = (each: NamedConfiguration) =>
    (requested === undefined || requested.has(each.stream)) &&
    (request.consumer === undefined || (each.kind === 'consumer' && each.consumer === request.consumer));
  const left = source.configurations.filter(isRequested);
  const watch = await ServerWatch.connect(request, ctx.signal);
  try {
    const api = await JetStreamApi.open(watch.connection);
    const scope = await determineScope(source, requested !== undefined);
    const live = await readLiveConfigurations(api, scope, left, streams, ctx);
    const unresponsive = new Set(live.problems.map(({ stream }) => stream));
    const account = await api.accountInfo().catch(() => undefined);
    const server = { ...(await readServerDefaults(api)), ...(account && { account }) };
    const hasResponded = ({ stream }: NamedConfiguration) => !unresponsive.has(stream);
    const right = live.found.filter((each) => isRequested(each) && hasResponded(each));
    const related = await readRelatedStreams(api, live.streams, left, ctx.signal);
    const all = await compareSides(left.filter(hasResponded), right, liveStateNames, server, related);
    const isDamaged = createDamageCheck(source);
    const pairs = all.filter((pair) => pair.left !== undefined || pair.right === undefined || !isDamaged(pair.right));
    return { source, pairs, problems: [...listFileProblems(source, streams), ...live.problems] };
  } finally {
    await watch.close();
  }
}

/** Returns the problems of the files that may affect the requested streams, each with its stream if that is known. */
function listFileProblems({ problems }: ConfigurationSource, streams: string[] | undefined): ComparisonProblem[] {
  return problems
    .filter((problem) => streams === undefined || mayAffectStreams(problem, streams))
    .map((problem) => ({
      ...toSourceProblem(problem),
      ...(problem.defines?.stream !== undefined && { stream: problem.defines.stream }),
    }));
}

/** Which live streams and consumers to include in addition to those in the source. */
interface ComparisonScope {
  streams: boolean;
  /** Whether to include all consumers of the compared streams. */
  consumers: boolean;
}

/**
 * Determines which live streams and consumers to compare in addition to those in the source. A backup set that covers
 * only selected streams, or that excludes consumers, has no information about what it omits.
 */
async function determineScope({ kind, path }: ConfigurationSource, requested: boolean): Promise<ComparisonScope> {
  if (kind === 'file') return { streams: false, consumers: false };
  if (kind === 'streamFolder') return { streams: requested, consumers: true };
  if (kind !== 'set') return { streams: true, consumers: true };
  // A manifest error has already been reported as a problem of the source.
  const options = await readManifest(path).then(
    (manifest) => manifest.options,
    (): JsonObject => ({}),
  );
  return { streams: requested || options['streams'] === undefined, consumers: options['consumers'] !== false };
}

interface LiveConfigurations {
  /** All streams that were read. */
  streams: StreamInfo[];
  found: NamedConfiguration[];
  problems: ComparisonProblem[];
}

async function readLiveConfigurations(
  api: JetStreamApi,
  scope: ComparisonScope,
  left: readonly SourceConfiguration[],
  requested: string[] | undefined,
  ctx: OperationContext,
): Promise<LiveConfigurations> {
  const names = requested ?? (scope.streams ? undefined : left.map(({ stream }) => stream));
  const { streams, problems } =
    names === undefined ? await readAllStreams(api) : await readNamedStreams(api, names, ctx.signal);
  const withConsumers = new Set(left.flatMap((each) => (each.kind === 'consumer' ? [each.stream] : [])));
  const selected = streams.filter(({ config }) => scope.consumers || withConsumers.has(config.name));
  const meter = new StreamCountMeter('read', selected.length, (progress) => reportProgress(ctx, progress));
  const read = await readConsumers(api, selected, ctx.signal, () => meter.recordStreamDone());
  const found: NamedConfiguration[] = streams.map(({ config }) => ({ kind: 'stream', stream: config.name, config }));
  for (const { info, consumers, missing, error } of read) {
    const stream = info.config.name;
    if (error !== undefined) problems.push({ stream, ...toPlainError(error) });
    for (const name of missing) problems.push({ stream, ...toPlainError(unavailableConsumerError(stream, name)) });
    for (const { name: consumer, config } of consumers) found.push({ kind: 'consumer', stream, consumer, config });
  }
  const sourceKeys = new Set(left.map(entityKey));
  const isInScope = (each: NamedConfiguration) => (each.kind === 'stream' ? scope.streams : scope.consumers);
  return { streams, found: found.filter((each) => sourceKeys.has(entityKey(each)) || isInScope(each)), problems };
}

/**
 * Returns the live streams plus those from which the compared configurations inherit defaults. Streams that cannot be
 * read are omitted.
 */
async function readRelatedStreams(
  api: JetStreamApi,
  streams: readonly StreamInfo[],
  left: readonly SourceConfiguration[],
  signal: AbortSignal,
): Promise<ReadonlyMap<string, StreamConfig>> {
  const known = new Map(streams.map(({ config }) => [config.name, config]));
  const others = left.flatMap((each) => relatedStreamName(each) ?? []).filter((name) => !known.has(name));
  const read = others.length === 0 ? [] : (await readNamedStreams(api, others, signal)).streams;
  return new Map([...known, ...read.map(({ config }) => [config.name, config] as const)]);
}

/** Lists all streams. An unresponsive stream is reported as a problem, not as deleted. */
async function readAllStreams(api: JetStreamApi): Promise<{ streams: StreamInfo[]; problems: ComparisonProblem[] }> {
  const listing = await api.listStreams();
  const problems = listing.missing.map((stream) => ({ stream, ...toPlainError(unavailableStreamError(stream)) }));
  return { streams: listing.streams, problems };
}

async function readNamedStreams(
  api: JetStreamApi,
  names: readonly string[],
  signal: AbortSignal,
): Promise<{ streams: StreamInfo[]; problems: ComparisonProblem[] }> {
  const problems: ComparisonProblem[] = [];
  const streams = await inParallel([...new Set(names)], maxConcurrentApiRequests, async (stream) => {
    throwIfAborted(signal, 'The comparison');
    try {
      return await api.findStream(stream);
    } catch (error) {
      problems.push({ stream, ...toPlainError(error) });
      return undefined;
    }
  });
  return { streams: streams.filter((info) => info !== undefined), problems };
}
