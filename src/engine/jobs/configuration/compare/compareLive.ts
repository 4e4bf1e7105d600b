import type { ConfigurationSource, SourceConfiguration } from '../../../backupSet/configuration/configurationSource';
import { readManifest } from '../../../backupSet/manifest/manifestFile';
import { isExcludedConsumer, type ConsumerExclusion } from '../../../config/names/consumerExclusion';
import { entityKey, entityNameOf, parseEntityKey } from '../../../config/names/entityKey';
import { relatedStreamName } from '../../../config/names/origins';
import { compareWithServer } from '../../../config/verdict/compareWithServer';
import type { ServerDefaults } from '../../../config/verdict/formatToMatch';
import { toBackupError, toPlainError, type BackupError } from '../../../errors';
import type { ConnectionSettings, JsonObject, StreamConfig, StreamInfo } from '../../../model';
import { compareNames, JetStreamApi, maxConcurrentApiRequests } from '../../../nats/api/jetstreamApi';
import type { ComparedConfiguration, ComparisonProblem, LiveState } from '../../../results/configurationResults';
import { throwIfAborted } from '../../../util/async/abort';
import { mapYielding } from '../../../util/async/eventLoopYielder';
import { inParallel } from '../../../util/async/inParallel';
import { findClosedStreamError, listClosedStreams } from '../../journal/closedStreams';
import { findUnfinishedRestoreError } from '../../journal/unfinishedRestores';
import type { OperationContext } from '../../run/operationContext';
import { listUnavailableStreams } from '../../server/findAssignedStream';
import { ServerWatch } from '../../server/serverWatch';
import { findOnlyOnServer, mayAffectStreams } from '../read/coverage';
import {
  findLiveConfig,
  readLiveAccount,
  type ListedStreams,
  type LiveAccount,
  type NamedConfiguration,
} from '../read/liveAccount';
import {
  readConfigurationSource,
  requestedStreams,
  toSourceProblem,
  type ConfigurationSourceRequest,
} from '../read/readSource';
import { readServerDefaults } from './readServerDefaults';

export interface CompareConfigurationRequest extends ConfigurationSourceRequest {
  settings: ConnectionSettings;
  /** Limits the comparison to the consumer with this name. */
  consumer?: string;
}

/** A compared stream or consumer, with its configuration on each side. A side that lacks it is undefined. */
interface LivePair {
  compared: ComparedConfiguration<LiveState>;
  left?: SourceConfiguration;
  right?: Pick<NamedConfiguration, 'kind' | 'config'>;
  /** The server whose defaults were applied. */
  server: ServerDefaults;
}

/** The result of comparing a backup with the server's current state. */
export interface LiveComparison {
  source: ConfigurationSource;
  /** Streams sorted by name, each followed by its consumers. */
  pairs: LivePair[];
  problems: ComparisonProblem[];
}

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
  const streams = requestedStreams(request);
  const source = await readConfigurationSource({ ...request, neededStreams: streams }, ctx);
  const requested = streams === undefined ? undefined : new Set(streams);
  const isRequested = (each: NamedConfiguration) =>
    (requested === undefined || requested.has(each.stream)) &&
    (request.consumer === undefined || (each.kind === 'consumer' && each.consumer === request.consumer));
  const left = source.configurations.filter(isRequested);
  const watch = await ServerWatch.connect(request, ctx.signal);
  try {
    const api = await JetStreamApi.open(watch.connection);
    const scope = await determineScope(source, requested !== undefined);
    const names = streams ?? (scope.streams ? undefined : left.map(({ stream }) => stream));
    const listed = names === undefined ? await readAllStreams(api) : await readNamedStreams(api, names, ctx.signal);
    for (const { config } of listed.streams) {
      const error = findUnfinishedRestoreError(config);
      if (error !== undefined) listed.errors.set(config.name, error);
    }
    const withConsumers = new Set(left.flatMap((each) => (each.kind === 'consumer' ? [each.stream] : [])));
    const live = await readLiveAccount(api, listed, (stream) => scope.consumers || withConsumers.has(stream), ctx);
    const serverProblems = listServerProblems(live, request);
    const unresponsive = new Set(serverProblems.map(({ stream }) => stream));
    const account = await api.accountInfo().catch(() => undefined);
    const server = { ...(await readServerDefaults(api)), ...(account && { account }) };
    const relatedStreams = await readRelatedStreams(api, listed.streams, left, ctx.signal);
    const withFile = await mapYielding(left, (file) => {
      const related = relatedStreams.get(relatedStreamName(file) ?? '');
      return compareFile(file, live, { ...server, ...(related && { related }) });
    });
    const withoutFile = findOnlyOnServer(live, source, request)
      .filter((each) => isRequested(each) && (each.kind === 'stream' ? scope.streams : scope.consumers))
      .map((right): LivePair => ({ compared: toCompared(right, 'onlyLive'), right, server }));
    const pairs = [...withFile, ...withoutFile]
      .filter(({ compared }) => !unresponsive.has(compared.stream))
      .sort((a, b) => compareNames(entityKey(a.compared), entityKey(b.compared)));
    return { source, pairs, problems: [...listFileProblems(source, streams), ...serverProblems] };
  } finally {
    await watch.close();
  }
}

function compareFile(left: SourceConfiguration, live: LiveAccount, server: ServerDefaults): LivePair {
  const config = findLiveConfig(live, left);
  if (config === undefined) return { compared: toCompared(left, 'onlyInBackup'), left, server };
  const { drift, overridden } = compareWithServer(left.kind, config, left.config, server);
  const ignored = [...drift, ...overridden].filter(({ verdict }) => verdict === 'ignored');
  const compared = {
    ...toCompared(left, drift.length > 0 ? 'differs' : 'same'),
    // In the result of a comparison, `from` is the file's value.
    changes: drift.map(({ field, from, to }) => ({ field, from: to, to: from })),
    ...(ignored.length > 0 && { ignored: ignored.map(({ field, to, reason = '' }) => ({ field, value: to, reason })) }),
  };
  return { compared, left, right: { kind: left.kind, config }, server };
}

function toCompared(entity: NamedConfiguration, state: LiveState): LivePair['compared'] {
  return { kind: entity.kind, ...entityNameOf(entity), state, changes: [] };
}

function listServerProblems(
  { readErrors: { streams, consumers, consumer } }: LiveAccount,
  exclusion: ConsumerExclusion,
): ComparisonProblem[] {
  const compared = [...consumer].filter(([key]) => !isExcludedConsumer(parseEntityKey(key), exclusion));
  return [...streams, ...consumers, ...compared].map(([key, error]) => ({
    stream: parseEntityKey(key).stream,
    ...toPlainError(error),
  }));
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

/** Lists all streams. An unresponsive or closed stream is reported as a problem, not as deleted. */
async function readAllStreams(api: JetStreamApi): Promise<ListedStreams> {
  const listing = await api.listStreams();
  return {
    streams: listing.streams,
    errors: new Map([...listUnavailableStreams(listing), ...listClosedStreams(listing)]),
  };
}

async function readNamedStreams(
  api: JetStreamApi,
  names: readonly string[],
  signal: AbortSignal,
): Promise<ListedStreams> {
  const errors = new Map<string, BackupError>();
  const streams = await inParallel([...new Set(names)], maxConcurrentApiRequests, async (stream) => {
    throwIfAborted(signal, 'The comparison');
    try {
      const info = await api.findStream(stream);
      const closed = await findClosedStreamError(api, stream, info);
      if (closed !== undefined) errors.set(stream, closed);
      return info;
    } catch (error) {
      errors.set(stream, toBackupError(error));
      return undefined;
    }
  });
  return { streams: streams.filter((info) => info !== undefined), errors };
}
