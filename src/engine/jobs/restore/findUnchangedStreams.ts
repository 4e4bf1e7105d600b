import { isDeepStrictEqual } from 'node:util';
import type { SourceStream } from '../../backupSet/read/source';
import { isTemporaryReader, withoutTemporaryReaders } from '../../config/names/isTemporaryReader';
import { originStreamNamesOf, sortOriginsFirst } from '../../config/names/origins';
import { formatConfiguration } from '../../config/text/canonicalJson';
import type { ArchiveSummary, ConnectionSettings, ConsumerSnapshot, SequencePair, StreamInfo } from '../../model';
import { maxConcurrentApiRequests, type JetStreamApi } from '../../nats/api/jetstreamApi';
import { canReadMessages } from '../../nats/api/leafNodeLimits';
import { toStreamState } from '../../nats/api/replies';
import { readLiveSequences, readStreamMoment, type LiveSequences } from '../../nats/messages/readLiveSequences';
import { readNextMessage } from '../../nats/messages/storedMessages';
import type { StoredMessage } from '../../results/messageResults';
import { originalTimeHeader } from '../../transfer/entries/revisions';
import { withWorkers } from '../../transfer/threads/workerPool';
import { inParallel } from '../../util/async/inParallel';
import { maxBigint, minBigint } from '../../util/bigintBounds';
import { bucketOf } from '../../util/bucketNames';
import { clipRanges } from '../../util/sequenceRanges';
import type { OperationContext } from '../run/operationContext';
import { isSameConfig } from '../safety/streamFingerprint';
import { withApi } from '../server/withApi';
import type { OpenedBackup } from '../source/openBackup';
import { ArchiveLookup, treatAsUnknown } from './plan/effects/archiveLookup';
import { parseTimeOrZero } from './plan/effects/messagesLost';
import { fitReplicas } from './standaloneReplicas';

interface UnchangedStreamsRequest {
  settings: ConnectionSettings;
  /** The streams that would be replaced, by backup. */
  sources: readonly { backup: OpenedBackup; streams: readonly string[] }[];
}

interface SavedContents {
  summary: ArchiveSummary;
  last: StoredMessage | undefined;
}

/** The archives that were read through each handle, so that a second comparison only queries the server. */
const savedContents = new WeakMap<OpenedBackup, Map<string, SavedContents>>();

/**
 * Returns the streams that need no replace, because their messages, configuration and consumers provably equal their backup's.
 * A stream that cannot be compared counts as changed.
 *
 * @throws BackupError if the server or a backup cannot be read at all.
 */
export async function findUnchangedStreams(request: UnchangedStreamsRequest, ctx: OperationContext): Promise<string[]> {
  const changed = new Set(request.sources.flatMap(({ streams }) => streams));
  const equal: StreamInfo[] = [];
  await withApi(request, ctx.signal, async (api) => {
    for (const { backup, streams } of request.sources)
      equal.push(...(await backup.read(() => findEqualStreams(api, backup, streams, ctx), ctx.signal)));
  });
  // A follower can still copy the changes of its origin before that is replaced.
  for (const { config } of sortOriginsFirst(equal, (each) => each.config))
    if (!originStreamNamesOf(config).some((origin) => changed.has(origin))) changed.delete(config.name);
  return equal.map(({ config }) => config.name).filter((name) => !changed.has(name));
}

async function findEqualStreams(
  api: JetStreamApi,
  backup: OpenedBackup,
  streams: readonly string[],
  ctx: OperationContext,
): Promise<StreamInfo[]> {
  const names = new Set(streams);
  const sources = (await backup.inspect(streams, ctx.signal)).streams.filter(({ name }) => names.has(name));
  const cache = savedContents.get(backup) ?? new Map<string, SavedContents>();
  savedContents.set(backup, cache);
  return await withWorkers(ctx, undefined, async (pool) => {
    const lookup = new ArchiveLookup(backup, pool, ctx);
    const compare = async (source: SourceStream) => {
      const live = await readLiveSequences(api.connection, source.name);
      if (!mayBeEqual(api, live, source) || !(await isHealthy(api, source.name))) return undefined;
      const key = [source.archivePath, source.archiveBytes, source.backupJsonSha256].join();
      const saved = cache.get(key) ?? (await readContents(lookup, source));
      if (saved === undefined) return undefined;
      cache.set(key, saved);
      const isEqual =
        (await hasSameMessages(api, live, source, saved)) && (await hasSameConsumers(api, live, source, saved));
      return isEqual ? live : undefined;
    };
    const found = await inParallel(sources, maxConcurrentApiRequests, (each) => compare(each).catch(treatAsUnknown));
    return found.filter((each) => each !== undefined);
  });
}

/** Returns false if the server reports lost data, or if a replica may differ from the leader, which is the only one compared. */
async function isHealthy(api: JetStreamApi, stream: string): Promise<boolean> {
  // The server reports `lost` only together with the deleted sequences.
  const { stateJson, cluster } = await readStreamMoment(api.connection, stream, { deleted_details: true });
  return !stateJson['lost'] && (cluster?.replicas ?? []).every(({ current, offline }) => current && !offline);
}

/** Compares what is known without reading the archive. */
function mayBeEqual(api: JetStreamApi, live: LiveSequences, { name, config, state }: SourceStream): boolean {
  if (config === undefined || state === undefined || live.ranges === undefined) return false;
  const { messages, lastSeq } = toStreamState(state);
  const added = live.state.messages - messages;
  const replicas = fitReplicas(config, !api.clustered);
  return (
    (added === 0 || (added === 1 && bucketOf(name)?.kind === 'kv')) &&
    live.state.lastSeq >= lastSeq &&
    isSameConfig(live.config, replicas === undefined ? config : { ...config, num_replicas: replicas })
  );
}

async function readContents(lookup: ArchiveLookup, source: SourceStream): Promise<SavedContents | undefined> {
  const summary = await lookup.readSummary(source);
  return summary && { summary, last: await lookup.readMessage(source) };
}

/** Equal sequences prove nothing by themselves. The last message, with its time in nanoseconds, identifies the history. */
async function hasSameMessages(
  api: JetStreamApi,
  live: LiveSequences,
  source: SourceStream,
  { summary, last }: SavedContents,
): Promise<boolean> {
  const { config, state, ranges = [] } = live;
  const saved = summary.sequences?.ranges;
  if (saved === undefined || !(await canReadMessages(api, live))) return false;
  // An earlier replace skips sequences, but keeps the time. Messages that came and went can still suppress duplicates.
  const hasSameEnd =
    state.lastSeq === summary.lastSeq ||
    parseTimeOrZero(state.lastTime) <= parseTimeOrZero(toStreamState(source.state ?? {}).lastTime);
  const lastSeq = ranges.at(-1)?.[1];
  if (lastSeq === undefined) return saved.length === 0 && hasSameEnd;
  const message = await readNextMessage(api, config.name, BigInt(lastSeq));
  if (!last || !message || message.subject !== last.subject || Buffer.compare(message.body, last.body) !== 0)
    return false;
  if (message.seq === last.seq)
    return (
      hasSameEnd && parseTimeOrZero(message.time) === parseTimeOrZero(last.time) && isDeepStrictEqual(ranges, saved)
    );
  // An earlier replace has written the newest entry of a bucket again, as the next one would.
  const remaining = Number(config.max_msgs_per_subject) === 1 ? clipRanges(saved, 0, Number(last.seq) - 1) : saved;
  return (
    bucketOf(config.name)?.kind === 'kv' &&
    originalTimeOf(message) === originalTimeOf(last) &&
    isDeepStrictEqual(clipRanges(ranges, 0, lastSeq - 1), remaining)
  );
}

function originalTimeOf({ headers, time }: StoredMessage): bigint {
  return parseTimeOrZero(headers.find(([name]) => name === originalTimeHeader)?.[1] ?? time);
}

async function hasSameConsumers(
  api: JetStreamApi,
  { config: stream }: StreamInfo,
  { missingConsumers }: SourceStream,
  { summary, last }: SavedContents,
): Promise<boolean> {
  const { consumers, missing } = withoutTemporaryReaders(await api.readConsumerListing(stream.name), stream);
  const saved = [...summary.consumers, ...missingConsumers].filter(({ config }) => !isTemporaryReader(config, stream));
  // All positions before the first message are equivalent, and so are those after the last.
  const normalize = (pair: SequencePair) => [
    pair.consumer,
    minBigint(maxBigint(pair.stream, summary.firstSeq - 1n), last?.seq ?? 0n),
  ];
  const serialize = ({ name, config, position: { delivered, ackFloor, ackPending, redelivered } }: ConsumerSnapshot) =>
    [
      name,
      formatConfiguration('consumer', config),
      normalize(delivered),
      normalize(ackFloor),
      ackPending,
      redelivered,
    ].join();
  return (
    missing.length === 0 &&
    consumers.every(hasKnownAcknowledgments) &&
    isDeepStrictEqual(consumers.map(serialize).sort(), saved.map(serialize).sort())
  );
}

/** A server reports only the number of unacknowledged messages, which identifies them if it covers none or all deliveries. */
function hasKnownAcknowledgments({ position: { delivered, ackFloor, ackPending } }: ConsumerSnapshot): boolean {
  return ackPending === 0 || delivered.consumer - ackFloor.consumer === BigInt(ackPending);
}
