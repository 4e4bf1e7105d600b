import { basename, dirname } from 'node:path';
import { findEntityNameProblem } from '../../config/names/entityName';
import { ConfigurationError } from '../../config/text/configurationError';
import { EventLoopYielder } from '../../util/async/eventLoopYielder';
import { findExistingNameProblem } from '../../util/existingName';
import { isSetFolderName, undoFolderName } from '../layout/layout';
import {
  isConsumerPart,
  isStreamFileName,
  listStreamFileNameParts,
  parseConfigurationFileName,
  unescapeStreamName,
} from '../layout/names';
import type { ConfigurationProblem, FoundConfiguration } from './configurationSource';
import type { ConfigurationReadResult } from './readConfigurationFile';

type ParsedFile = Extract<ConfigurationReadResult, { parsed: unknown }>;

/** A file that defines a stream, or that is invalid and may define one. */
interface StreamFile {
  fileName: string;
  stream: string | undefined;
  /** Whether `stream` is certain. A syntax error can make another name, such as that of an origin, look like the stream's. */
  isCertain: boolean;
}

/** Stream files by the prefix that the file names of their consumers have. */
type StreamFiles = ReadonlyMap<string, StreamFile>;

const consumerSeparator = '_consumer_';

/**
 * Determines the stream of each configuration in one folder. If a consumer file does not name its stream, the stream
 * file with the same name prefix is used, or else the stream that the prefix names. Any other consumer file becomes a
 * problem, which `inferConsumerStreams` may resolve. If a file's name does not match its contents, the contents win and a
 * warning is added. Yields to the event loop periodically.
 *
 * @param siblings Stream files that are read only to resolve the streams of consumers.
 */
export async function resolveConsumerStreams(
  read: readonly ConfigurationReadResult[],
  siblings: readonly ConfigurationReadResult[] = [],
): Promise<{ found: FoundConfiguration[]; problems: ConfigurationProblem[] }> {
  const parsed = read.filter((each): each is ParsedFile => 'parsed' in each);
  const streams = new Map<string, StreamFile>();
  const yielder = new EventLoopYielder();
  for (const each of [...siblings, ...read]) {
    await yielder.yieldIfDue();
    const stem = fileStemOf(each.file);
    const fileName = basename(each.file);
    if ('problem' in each) streams.set(stem, toInvalidStreamFile(each.problem));
    else if (each.parsed.kind === 'stream') streams.set(stem, { fileName, stream: each.parsed.name, isCertain: true });
  }
  // The consumer files of a renamed stream file still have the stream's default prefix.
  for (const streamFile of [...streams.values()]) {
    await yielder.yieldIfDue();
    for (const part of streamFile.stream === undefined ? [] : listStreamFileNameParts(streamFile.stream)) {
      if (!streams.has(`stream_${part}`)) streams.set(`stream_${part}`, streamFile);
    }
  }
  const problems = read.flatMap((each) => ('problem' in each ? [withLikelyStream(each.problem, streams)] : []));
  const found: FoundConfiguration[] = [];
  for (const each of parsed) {
    await yielder.yieldIfDue();
    const resolved = resolveStream(each, streams);
    if ('problem' in resolved) problems.push(resolved.problem);
    else found.push(resolved);
  }
  return { found, problems };
}

function toInvalidStreamFile({ file, defines: { stream } = {} }: ConfigurationProblem): StreamFile {
  const isValid = stream !== undefined && findEntityNameProblem(stream) === undefined;
  const isCertain = isValid && isStreamFileName(`${fileStemOf(file)}.json`, stream);
  return { fileName: basename(file), stream, isCertain };
}

/** Adds the stream that the file name suggests to the problem of a consumer file. */
function withLikelyStream(problem: ConfigurationProblem, streams: StreamFiles): ConfigurationProblem {
  const { file, defines: { consumer } = {} } = problem;
  if (consumer === undefined || problem.defines?.stream !== undefined) return problem;
  const prefix = findStreamPrefix(file, consumer, streams);
  const parts = parseConfigurationFileName(basename(file));
  const namedStream = parts?.consumer === undefined ? undefined : unescapeStreamName(parts.stream);
  const stream = (prefix === undefined ? undefined : streams.get(prefix)?.stream) ?? namedStream;
  return stream === undefined ? problem : { ...problem, defines: { stream, consumer } };
}

function resolveStream(read: ParsedFile, streams: StreamFiles): FoundConfiguration | { problem: ConfigurationProblem } {
  const { file, parsed, sha256 } = read;
  const { form, line } = parsed;
  const lineField = line === undefined ? {} : { line };
  const base = { file, form, ...(form === 'envelope' ? {} : { sha256 }), ...lineField };
  if (parsed.kind === 'stream') {
    const { name: stream, config } = parsed;
    return { ...base, ...toWarnings(checkStreamFileName(read)), kind: 'stream', stream, config };
  }
  const { name: consumer, config } = parsed;
  const prefix = form === 'plain' || form === 'wrapped' ? findStreamPrefix(file, consumer, streams) : undefined;
  const streamFile = prefix === undefined ? undefined : streams.get(prefix);
  const stream = parsed.stream ?? (streamFile ? streamFile.stream : inferStreamOfUndoFile(file, consumer));
  if (stream === undefined || (parsed.stream === undefined && streamFile?.isCertain === false)) {
    const error = missingStreamError(file, consumer, streamFile, line);
    const problem = {
      file,
      ...lineField,
      defines: { consumer },
      ...(!streamFile && { unassigned: { config, sha256, form } }),
      error,
    };
    return { problem: withLikelyStream(problem, streams) };
  }
  const isMisnamed =
    prefix !== undefined &&
    (streamFile?.stream !== stream || !isConsumerPart(consumerPartAfter(prefix, file), consumer));
  return {
    ...base,
    ...toWarnings(isMisnamed ? formatNameMismatchWarning(read) : undefined),
    kind: 'consumer',
    stream,
    consumer,
    config,
  };
}

/**
 * Infers a consumer's stream from the file name if the file is in an undo folder, which may hold overwritten consumer
 * files without their stream file (as written by early builds of 0.1.0). Returns undefined in other folders, because file
 * names there are not reliable enough.
 */
function inferStreamOfUndoFile(file: string, consumer: string): string | undefined {
  const folder = dirname(file);
  if (!isSetFolderName(basename(folder)) || basename(dirname(folder)) !== undoFolderName) return undefined;
  const parts = parseConfigurationFileName(basename(file));
  if (parts?.consumer === undefined || !isConsumerPart(parts.consumer, consumer)) return undefined;
  const stream = unescapeStreamName(parts.stream);
  return stream !== undefined && findExistingNameProblem(stream) === undefined ? stream : undefined;
}

/**
 * Returns the stream prefix of a consumer file name. In names written by this extension, the first `_consumer_` is the
 * separator. Tools that do not escape names can also have it inside the stream name.
 */
function findStreamPrefix(file: string, consumer: string, streams: ReadonlyMap<string, unknown>): string | undefined {
  const known = listPossibleStreamNames(file).filter((prefix) => streams.has(prefix));
  const matchesConsumer = (prefix: string) => isConsumerPart(consumerPartAfter(prefix, file), consumer);
  return known.find(matchesConsumer) ?? known[0];
}

/** Returns the part of a consumer's file name that stands for its stream, such as `orders` in `orders_consumer_NEW.json`. */
export function findNamedPrefix(file: string, consumer: string): string | undefined {
  const prefixes = listPossibleStreamNames(file);
  const exact = prefixes.find((prefix) => isConsumerPart(consumerPartAfter(prefix, file), consumer));
  return exact ?? prefixes.find((prefix) => prefix.startsWith('stream_'));
}

/** Returns each start of a file name that is followed by `_consumer_`. */
export function listPossibleStreamNames(file: string): string[] {
  const name = fileStemOf(file);
  return [...name.matchAll(/_(?=consumer_)/g)].map(({ index }) => name.slice(0, index));
}

function consumerPartAfter(prefix: string, file: string): string {
  return fileStemOf(file).slice(prefix.length + consumerSeparator.length);
}

function missingStreamError(
  file: string,
  consumer: string,
  streamFile: StreamFile | undefined,
  line?: number,
): ConfigurationError {
  const reason = streamFile
    ? `the stream file ${streamFile.fileName} cannot be used. Correct that file.`
    : `its folder has no stream file that it is named after. Add "stream_name" to the file.`;
  return unknownStreamError(file, consumer, reason, line);
}

/** @param reason The cause and the remedy, starting in lowercase. */
export function unknownStreamError(file: string, consumer: string, reason: string, line?: number): ConfigurationError {
  const what = `defines consumer ${JSON.stringify(consumer)}, but its stream is unknown: ${reason}`;
  return new ConfigurationError('notABackup', file, what, line);
}

function checkStreamFileName(read: ParsedFile): string | undefined {
  const { file, parsed } = read;
  const fileName = `${fileStemOf(file)}.json`;
  if (parsed.form === 'backupJson' || !fileName.startsWith('stream_') || isStreamFileName(fileName, parsed.name))
    return undefined;
  return formatNameMismatchWarning(read);
}

function formatNameMismatchWarning({ file, parsed: { kind, name, line } }: ParsedFile): string {
  const where = line === undefined ? '' : `, line ${line},`;
  return (
    `${file}${where} defines ${kind} ${name}, which does not match the file name. ` +
    `Check that this is the ${kind} you intended.`
  );
}

function toWarnings(warning: string | undefined): { warnings?: string[] } {
  return warning === undefined ? {} : { warnings: [warning] };
}

export function fileStemOf(file: string): string {
  return basename(file).replace(/\.(json|conf|config|cfg)$/i, '');
}
