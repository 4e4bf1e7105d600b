import { basename } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import {
  compareNames,
  compareWithServer,
  configurationFileName,
  entityKey,
  isExcludedConsumer,
  isExcludedProblem,
  isServerOwnedConsumer,
  relatedStreamName,
  type ConfigurationProblem,
  type ConsumerConfig,
  type ConsumerExclusion,
  type EntityName,
  type FieldChange,
  type FolderConfigurations,
  type JsonObject,
  type ServerDefaults,
  type SourceConfiguration,
  type StreamConfig,
} from '../../../engine';
import { EventLoopYielder } from '../../../engine/helpers';

/** How a live stream or consumer compares with the configuration files of its context. `file` is an absolute path. */
export type DriftState =
  | { kind: 'same'; file: string }
  /** The configuration differs from the file. In each change, `from` is the server's value. */
  | { kind: 'differs'; file: string; changes: FieldChange[] }
  /** The stream or consumer has no configuration file. */
  | { kind: 'withoutFile' }
  /** A file appears to define the stream or consumer, but cannot be used. */
  | { kind: 'unreadable'; file: string };

/** The live streams and consumers of a context, as last listed by the tree. */
export interface LiveListing {
  /** The server whose default values apply. */
  server: ServerDefaults;
  streams: ReadonlyMap<string, StreamConfig>;
  /** Names of streams whose state is unknown because no server responded for them. */
  missing: ReadonlySet<string>;
  /** Durable consumers by stream and name, for the streams whose consumers have been listed. */
  consumers: ReadonlyMap<string, ReadonlyMap<string, ConsumerConfig>>;
}

/** The result of comparing a context's configuration files with its listed streams and consumers. */
export interface DriftReport {
  /** States of the listed streams and consumers, keyed by {@link entityKey}. */
  states: ReadonlyMap<string, DriftState>;
  /** Files whose stream or consumer does not exist on the server. Streams come before their consumers. */
  onlyInFiles: readonly SourceConfiguration[];
  /** Names of the consumers that differ from their file, have an unusable one, or exist only there, by stream. */
  driftingConsumers: ReadonlyMap<string, readonly string[]>;
  /** Paths of the files that could not be compared, as for a stream that does not reply, keyed by {@link entityKey}. */
  uncompared: ReadonlyMap<string, string>;
  problems: readonly ConfigurationProblem[];
  /** Names of the streams that have a file, or a consumer with a file. */
  streamsWithFiles: ReadonlySet<string>;
  /** Number of streams with files whose consumers have not been listed yet, or could not be listed. */
  unlistedStreamCount: number;
  /** Absolute paths of the folders that contain the files. Never empty. */
  folders: readonly string[];
}

/** Cached comparison results. An entry is valid until the file is read again or the live configuration changes. */
export type ComparisonCache = WeakMap<
  JsonObject,
  { live: JsonObject; version: string; related?: StreamConfig | undefined; changes: FieldChange[] }
>;

/**
 * Compares live configurations with their files, yielding to the event loop every few milliseconds. If two folders have
 * a file for the same item, a file that differs takes precedence.
 */
export async function compareDrift(
  live: LiveListing,
  folders: readonly FolderConfigurations[],
  cache: ComparisonCache,
  exclusion: ConsumerExclusion = {},
): Promise<DriftReport> {
  const yielder = new EventLoopYielder();
  const files = new Map<string, SourceConfiguration[]>();
  const streamsWithFiles = new Set<string>();
  for (const each of folders.flatMap(({ configurations }) => configurations)) {
    await yielder.yieldIfDue();
    // Earlier releases exported the consumers that the server owns.
    if (each.kind === 'consumer' && isServerOwnedConsumer(each.config)) continue;
    if (isExcludedConsumer(each, exclusion)) continue;
    streamsWithFiles.add(each.stream);
    const known = files.get(entityKey(each));
    if (known === undefined) files.set(entityKey(each), [each]);
    else known.push(each);
  }
  // Count before comparing, because more consumers can be recorded while this function yields.
  const unlistedStreamCount = [...streamsWithFiles].filter(
    (stream) => live.missing.has(stream) || (live.streams.has(stream) && !live.consumers.has(stream)),
  ).length;
  const states = new Map<string, DriftState>();
  const drifting: EntityName[] = [];
  for (const { name, config } of liveConfigurations(live)) {
    if (isExcludedConsumer(name, exclusion)) continue;
    const state = computeDriftState(name, config, files.get(entityKey(name)) ?? [], { live, folders, cache });
    states.set(entityKey(name), state);
    if (state.kind === 'differs' || state.kind === 'unreadable') drifting.push(name);
    await yielder.yieldIfDue();
  }
  const firstFilePerKey = [...files.values()].flatMap(([first]) => first ?? []);
  const onlyInFiles = firstFilePerKey
    .filter((each) => isOnlyInFile(each, live))
    .sort((a, b) => compareNames(entityKey(a), entityKey(b)));
  const uncompared = firstFilePerKey.filter((each) => !states.has(entityKey(each)) && !isOnlyInFile(each, live));
  const problems = folders.flatMap((each) => each.problems).filter((each) => !isExcludedProblem(each, exclusion));
  return {
    states,
    onlyInFiles,
    driftingConsumers: groupConsumersByStream([...drifting, ...onlyInFiles]),
    uncompared: new Map(uncompared.map((each) => [entityKey(each), each.file])),
    problems,
    streamsWithFiles,
    unlistedStreamCount,
    folders: folders.map(({ folder }) => folder),
  };
}

function groupConsumersByStream(names: readonly EntityName[]): Map<string, string[]> {
  const groups = [...Map.groupBy(names, ({ stream }) => stream)];
  return new Map(groups.map(([stream, group]) => [stream, group.flatMap(({ consumer }) => consumer ?? [])]));
}

function* liveConfigurations({ streams, consumers }: LiveListing): Generator<{ name: EntityName; config: JsonObject }> {
  for (const [stream, config] of streams) yield { name: { stream }, config };
  for (const [stream, streamConsumers] of consumers) {
    for (const [consumer, config] of streamConsumers) yield { name: { stream, consumer }, config };
  }
}

interface ComparisonInputs {
  live: LiveListing;
  folders: readonly FolderConfigurations[];
  cache: ComparisonCache;
}

function computeDriftState(
  name: EntityName,
  config: JsonObject,
  files: SourceConfiguration[],
  inputs: ComparisonInputs,
): DriftState {
  const [first] = files;
  if (first === undefined) return stateWithoutUsableFile(name, inputs.folders);
  for (const each of files) {
    const changes = findFieldChanges(each, config, inputs);
    if (changes.length > 0) return { kind: 'differs', file: each.file, changes };
  }
  return { kind: 'same', file: first.file };
}

/** Returns the differences between a file and the live configuration, from the cache if neither has changed. */
function findFieldChanges(
  file: SourceConfiguration,
  live: JsonObject,
  { live: listed, cache }: ComparisonInputs,
): FieldChange[] {
  const { server, streams } = listed;
  const related = streams.get(relatedStreamName(file) ?? '');
  const known = cache.get(file.config);
  if (known !== undefined && known.version === server.version) {
    // Compare by value, because each listing returns new objects.
    if (isDeepStrictEqual([known.live, known.related], [live, related])) return known.changes;
  }
  const changes = compareWithServer(file.kind, live, file.config, { ...server, ...(related && { related }) }).drift;
  cache.set(file.config, { live, version: server.version, related, changes });
  return changes;
}

function stateWithoutUsableFile(
  { stream, consumer }: EntityName,
  folders: readonly FolderConfigurations[],
): DriftState {
  const defaultName = configurationFileName(stream, consumer);
  const problems = folders.flatMap((each) => each.problems);
  const problem =
    problems.find(({ defines }) => defines?.stream === stream && defines.consumer === consumer) ??
    problems.find(({ file }) => basename(file) === defaultName);
  return problem === undefined ? { kind: 'withoutFile' } : { kind: 'unreadable', file: problem.file };
}

/**
 * Returns whether the file's stream or consumer is known not to exist on the server. For a consumer of an existing
 * stream, this is known only if the stream's consumers have been listed.
 */
function isOnlyInFile(file: SourceConfiguration, { streams, missing, consumers }: LiveListing): boolean {
  const { stream } = file;
  if (missing.has(stream)) return false;
  if (!streams.has(stream)) return true;
  return file.kind === 'consumer' && consumers.get(stream)?.has(file.consumer) === false;
}
