import { basename } from 'node:path';
import type { ConsumerConfig, StreamConfig } from '../../model';
import { parentOf } from '../../storage/address';
import { mapYielding } from '../../util/async/eventLoopYielder';
import { formatFirstNames } from '../../util/text/format';
import { consumerStreamOptionName } from '../../util/userTerms';
import type { CollectedFiles, ConfigurationProblem, StreamInference } from './configurationSource';
import { KnownStreams } from './knownStreams';
import { findNamedPrefix, unknownStreamError } from './resolveConsumerStreams';

/** The user's choices for consumer files that do not name their stream. */
export interface ConsumerStreamChoices {
  /** Streams by the absolute path of the consumer file. They take precedence over any inference. */
  consumerStreams?: Readonly<Record<string, string>> | undefined;
  /** The stream of a source that is one consumer file, or of the consumer files in a source that defines no other stream. */
  defaultStream?: string | undefined;
}

/** Information from outside a source about the streams of its consumer files. */
export interface StreamHints extends ConsumerStreamChoices {
  /** Absolute path of a configuration folder. A source inside it gets the same streams as in the whole folder. */
  root?: string | undefined;
  /** Returns the server's streams. Called only if a stream must be inferred. */
  listServerStreams?: (() => Promise<readonly StreamConfig[]>) | undefined;
  /**
   * Returns the server's consumers, which can refute weak evidence. Plans omit it, because they may create a consumer
   * whose name another stream already uses.
   */
  listServerConsumers?: (() => Promise<ConsumersByStream>) | undefined;
}

type ConsumersByStream = ReadonlyMap<string, ReadonlySet<string>>;

interface ConsumerFile {
  file: string;
  consumer: string;
  config: ConsumerConfig;
}

type Inferred = StreamInference & { stream: string; warnings?: string[] };

interface Ambiguity {
  /** Clause that explains why no stream was chosen. */
  reason: string;
  /** The streams that the file's name or place suggests. */
  suggested: string[];
}

const maxNamedCandidates = 10;

/**
 * Assigns a stream to each consumer file that `resolveConsumerStreams` could not resolve, if the evidence is
 * unambiguous. Any other such file remains a problem, which lists the candidates.
 *
 * @param readSurroundings Returns the files whose streams are considered. Default: the collected files.
 */
export async function inferConsumerStreams<Collected extends CollectedFiles>(
  collected: Collected,
  hints: StreamHints,
  readSurroundings?: () => Promise<CollectedFiles>,
): Promise<Collected> {
  if (!collected.problems.some(toConsumerFile)) return collected;
  const surroundings = (await readSurroundings?.()) ?? collected;
  const known = await KnownStreams.index(surroundings, (await hints.listServerStreams?.()) ?? []);
  const onServer = await hints.listServerConsumers?.();
  const found = [...collected.found];
  const problems = await mapYielding(collected.problems, (problem): ConfigurationProblem[] => {
    const consumerFile = toConsumerFile(problem);
    if (consumerFile === undefined) return [problem];
    const { unassigned, line } = problem;
    const proposed = chooseStream(consumerFile, problem.defines?.stream, known, hints);
    const choice = (onServer && findContradiction(consumerFile, proposed, known, onServer)) ?? proposed;
    if ('reason' in choice) return [unassigned ? withCandidates(problem, consumerFile, choice, known) : problem];
    const { stream, warnings, ...inference } = choice;
    if (unassigned === undefined) return [{ ...problem, defines: { ...problem.defines, stream } }];
    found.push({
      kind: 'consumer',
      stream,
      inference,
      ...consumerFile,
      ...unassigned,
      ...(warnings && { warnings }),
      ...(line !== undefined && { line }),
    });
    return [];
  });
  return { ...collected, found, problems: problems.flat() };
}

/** Returns the consumer of a problem if its stream is unknown. The configuration of an invalid file is empty. */
function toConsumerFile({ file, defines = {}, unassigned }: ConfigurationProblem): ConsumerFile | undefined {
  const { stream, consumer } = defines;
  if (consumer === undefined || (stream !== undefined && unassigned === undefined)) return undefined;
  return { file, consumer, config: unassigned?.config ?? {} };
}

/** @param namedStream The stream in a default file name, such as ORDERS in `stream_ORDERS_consumer_NEW.json`. */
function chooseStream(
  consumerFile: ConsumerFile,
  namedStream: string | undefined,
  known: KnownStreams,
  { consumerStreams, defaultStream }: ConsumerStreamChoices,
): Inferred | Ambiguity {
  const { file, config } = consumerFile;
  const answer = consumerStreams?.[file];
  const fromFileName = inferFromFileName(consumerFile, namedStream, known);
  if (answer !== undefined) return acceptAnswer(file, answer, fromFileName ?? inferFromFolderName(file, known));
  const choice = fromFileName ?? inferFromPlace(consumerFile, known);
  // The option also selects one stream of a folder, so it must not claim the consumers of the other streams.
  if ('stream' in choice || defaultStream === undefined || known.mayDefineOtherThan(defaultStream)) return choice;
  const isPlausible = choice.suggested.every((stream) => stream === defaultStream);
  return isPlausible && known.mayFeed(defaultStream, config) ? { stream: defaultStream, chosenBy: 'selected' } : choice;
}

/** Returns the user's choice, with a warning if the file's path suggests another stream. */
function acceptAnswer(file: string, stream: string, fromPath: Inferred | Ambiguity | undefined): Inferred {
  const suggested = fromPath && ('stream' in fromPath ? [fromPath.stream] : fromPath.suggested);
  if (suggested === undefined || suggested.includes(stream)) return { stream, chosenBy: 'answer' };
  const warning = `The path ${file} suggests stream ${suggested.join(' or ')}, but you specified ${stream}.`;
  return { stream, chosenBy: 'answer', warnings: [warning] };
}

/** Refutes a stream that was chosen for lack of an alternative, if the server has the consumer only on other streams. */
function findContradiction(
  { consumer, config }: ConsumerFile,
  choice: Inferred | Ambiguity,
  known: KnownStreams,
  onServer: ConsumersByStream,
): Ambiguity | undefined {
  if ('reason' in choice || !['onlyStream', 'filter', 'selected'].includes(choice.chosenBy)) return undefined;
  if (onServer.get(choice.stream)?.has(consumer) === true) return undefined;
  const owners = [...onServer].flatMap(([stream, names]) => (names.has(consumer) ? [stream] : []));
  const suggested = owners.filter((stream) => known.mayFeed(stream, config));
  if (suggested.length === 0) return undefined;
  return { reason: `the server has this consumer on another stream, but not on ${choice.stream}`, suggested };
}

function inferFromFileName(
  { file, consumer }: ConsumerFile,
  namedStream: string | undefined,
  known: KnownStreams,
): Inferred | Ambiguity | undefined {
  const prefix = findNamedPrefix(file, consumer);
  if (prefix === undefined) return undefined;
  // A default name has the stream's exact spelling, and may be left over from a stream whose name differs only in case.
  const suggested = known.matchPrefix(prefix).filter((stream) => stream === (namedStream ?? stream));
  const [stream] = suggested;
  if (stream !== undefined && suggested.length === 1) return { stream, chosenBy: 'fileName' };
  const reason = `its folder has no stream file such as ${prefix}.json`;
  return { reason, suggested: stream === undefined ? [namedStream ?? prefix] : suggested };
}

function inferFromPlace({ file, config }: ConsumerFile, known: KnownStreams): Inferred | Ambiguity {
  const fromFolderName = inferFromFolderName(file, known);
  const choice = fromFolderName ?? inferOnlyStream(file, known);
  if ('stream' in choice && known.mayFeed(choice.stream, config)) return choice;
  const stream = known.matchFilter(config);
  // A filter never overrules the stream that a folder is named after.
  const isPlausible = fromFolderName === undefined || ('reason' in choice && choice.suggested.includes(stream ?? ''));
  if (stream !== undefined && isPlausible) return { stream, chosenBy: 'filter' };
  return 'reason' in choice
    ? choice
    : { reason: `its filter matches no subject of stream ${choice.stream}`, suggested: [] };
}

/** Recognizes `ORDERS/new.json`, `ORDERS/consumers/new.json` and `consumers/ORDERS/new.json`. */
function inferFromFolderName(file: string, known: KnownStreams): Inferred | Ambiguity | undefined {
  const scope = namingFolderOf(file);
  const [stream, ...others] = known.matchFolder(scope);
  if (stream === undefined) {
    if (!isConsumersFolder(parentOf(scope)) || known.definedIn(scope).size > 0) return undefined;
    return describeUnknownFolder(scope);
  }
  const suggested = [...new Set([stream, ...others, ...known.definedIn(scope)])].filter((each) => each !== undefined);
  if (suggested.length === 1) return { stream, chosenBy: 'folderName', scope };
  return { reason: 'its folder belongs to several streams', suggested };
}

/** Returns the folder that may be named after the stream of a consumer file. */
function namingFolderOf(file: string): string {
  const parent = parentOf(file);
  return isConsumersFolder(parent) ? parentOf(parent) : parent;
}

function describeUnknownFolder(folder: string): Ambiguity {
  return { reason: `no stream has the name of its folder, ${basename(folder)}`, suggested: [basename(folder)] };
}

function isConsumersFolder(folder: string): boolean {
  return /^consumers?$/i.test(basename(folder));
}

function inferOnlyStream(file: string, known: KnownStreams): Inferred | Ambiguity {
  const scope = known.findScopeOf(file);
  if (scope === undefined) return { reason: 'neither the file nor its folder names a stream', suggested: [] };
  const folder = namingFolderOf(file);
  // A folder without stream files may be named after a stream that does not exist yet.
  if (known.definedIn(folder).size === 0) return describeUnknownFolder(folder);
  const defined = known.definedIn(scope);
  if (defined.has(undefined)) return { reason: 'a file that was not read may define that stream', suggested: [] };
  const suggested = [...defined].filter((each) => each !== undefined);
  const [stream] = suggested;
  if (stream !== undefined && suggested.length === 1) return { stream, chosenBy: 'onlyStream', scope };
  return { reason: 'the files around it define several streams', suggested };
}

function withCandidates(
  problem: ConfigurationProblem,
  { file, consumer, config }: ConsumerFile,
  { reason, suggested }: Ambiguity,
  known: KnownStreams,
): ConfigurationProblem {
  const existing = new Set([...known.names, ...(problem.candidates ?? [])]);
  const ranked = [...suggested.filter((stream) => existing.has(stream)), ...existing];
  const candidates = [...new Set([...ranked.filter((stream) => known.mayFeed(stream, config)), ...ranked])];
  const option = consumerStreamOptionName();
  const alternative =
    option === undefined ? '' : ` To apply or compare it unchanged, pass only this file with ${option}.`;
  const remedy = `Add "stream_name" to the file.${alternative}`;
  const text = `${reason}. ${formatCandidates(candidates)}${remedy}`;
  return { ...problem, candidates, error: unknownStreamError(file, consumer, text, problem.line) };
}

function formatCandidates(candidates: readonly string[]): string {
  if (candidates.length === 0) return '';
  return `Candidates: ${formatFirstNames(candidates, maxNamedCandidates)}. `;
}
