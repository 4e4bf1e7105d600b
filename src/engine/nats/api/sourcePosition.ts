import type { ArchiveSummary, JsonObject, SourcePosition, StreamInfo } from '../../model';
import { apiRequest, requestMessage } from './apiRequest';
import type { JetStreamApi } from './jetstreamApi';
import { canReadMessages } from './leafNodeLimits';
import { bigintOf, listOf, objectOf, textOf } from './replies';
import { shortHash } from './streamIdentity';

/**
 * Maximum number of subjects checked individually. If the origin has more, only the last message of the sourcing stream
 * is checked.
 */
const maxSubjects = 8;

/**
 * Returns the last sequence that a stream has read from an origin, even if the origin no longer exists. `lag` cannot be
 * used, because it is 0 for every stream that has caught up. Servers 2.15 and later report the position. On older
 * servers it is taken from a header of the last sourced message, which is also where those servers resume.
 *
 * @param source The origin's entry in the stream's `sources`.
 * @param subjects The origin's subjects.
 * @returns 0 if nothing was read, or undefined if the position is unknown because the sourced messages were deleted,
 * have other subjects, or cannot be read across a leaf node connection.
 * @throws BackupError as `apiRequest`
 */
export async function readSourcePosition(
  api: JetStreamApi,
  info: StreamInfo,
  source: JsonObject,
  subjects: readonly string[],
): Promise<bigint | undefined> {
  const { name } = info.config;
  if (info.state.lastSeq === 0n) return 0n;
  if (api.rules.reportsSourcePositions) return (await readSourceStatus(api, name, source)).position;
  if (!(await canReadMessages(api, info))) return undefined;
  let position: bigint | undefined;
  for (const subject of storedSubjectsOf(source, subjects)) {
    const found = parseSourcePosition(await readLastSourceHeader(api, name, subject), source);
    if (found !== undefined && found >= (position ?? 0n)) position = found;
  }
  return position;
}

/** A stream's report about one of its sources. */
interface SourceStatus {
  /** The last sequence read from the origin. 0 before 2.15. */
  position: bigint;
  /** Number of messages that remained to be read at the last contact. */
  lag: bigint;
  /** Time since the last message or heartbeat from the origin, or -1 if there was none. */
  silenceNs: bigint;
  /** The server's time of the report. */
  time: string;
}

export async function readSourceStatus(api: JetStreamApi, stream: string, source: JsonObject): Promise<SourceStatus> {
  const reply = await apiRequest(api.connection, ['STREAM', 'INFO', stream], `Reading stream ${stream}`);
  const externalOf = (each: JsonObject) => textOf(objectOf(each['external'])['api']);
  const keyOf = (each: JsonObject) => JSON.stringify([each['name'], externalOf(each), sourceKeyOf(each)]);
  const reported = listOf(reply['sources'])
    .map(objectOf)
    .find((each) => keyOf(each) === keyOf(source));
  return {
    position: bigintOf(reported?.['seq']),
    lag: bigintOf(reported?.['lag']),
    silenceNs: bigintOf(reported?.['active'] ?? -1),
    time: textOf(reply['ts']),
  };
}

/**
 * Returns the position that an archived stream had reached in a source, or undefined if the archive has no message from
 * that source.
 */
export function findArchivedSourcePosition(
  { sources = [] }: Pick<ArchiveSummary, 'sources'>,
  source: JsonObject,
): SourcePosition | undefined {
  const name = originKeyOf(source);
  const candidateKeys = [`${name} ${sourceKeyOf(source)}`, name];
  return sources.find((position) => candidateKeys.includes(position.source));
}

/** Returns the name that an origin has in the headers of sourced messages. */
function originKeyOf(source: JsonObject): string {
  const external = textOf(objectOf(source['external'])['api']);
  const consumer = textOf(objectOf(source['consumer'])['name']);
  return [textOf(source['name']), external && shortHash(external), consumer && `C=${shortHash(consumer)}`]
    .filter(Boolean)
    .join(':');
}

/**
 * Returns the key by which a server distinguishes several sources with the same origin (2.10+): the filters and the
 * transform destinations.
 */
function sourceKeyOf(source: JsonObject): string {
  const transforms = listOf(source['subject_transforms']).map(objectOf);
  if (transforms.length === 0) return `${textOf(source['filter_subject']) || '>'} >`;
  return ['src', 'dest'].map((end) => transforms.map((each) => textOf(each[end]) || '>').join('\f')).join(' ');
}

/** Returns the subjects under which the sourcing stream stores the origin's messages. */
function storedSubjectsOf(source: JsonObject, subjects: readonly string[]): readonly string[] {
  const transforms = listOf(source['subject_transforms']).map(objectOf);
  const transformedSubjects = transforms.map(({ src, dest }) =>
    (textOf(dest) || textOf(src)).replace(/\{\{.*?\}\}|\$\d+/g, '*'),
  );
  const filter = textOf(source['filter_subject']);
  const storedSubjects = transformedSubjects.length > 0 ? transformedSubjects : filter === '' ? subjects : [filter];
  return storedSubjects.length === 0 || storedSubjects.length > maxSubjects ? ['>'] : storedSubjects;
}

/** Reads the `Nats-Stream-Source` header of the last message on a subject. */
async function readLastSourceHeader(api: JetStreamApi, stream: string, subject: string): Promise<string> {
  const operation = `Reading the last message of ${stream}`;
  const message = await requestMessage(api.connection, stream, operation, { last_by_subj: subject });
  const headers = Buffer.from(textOf(message?.['hdrs']), 'base64').toString();
  return /^Nats-Stream-Source: *(.*?)\r?$/im.exec(headers)?.[1] ?? '';
}

/**
 * Parses the source position from a header such as `ORDERS 10 filter destination subject`. Up to 2.9 the header has
 * only the first two fields. A message from another source with the same origin predates this source, which therefore
 * has read nothing.
 */
function parseSourcePosition(header: string, source: JsonObject): bigint | undefined {
  const [name, sequence = '', ...index] = header.split(' ');
  if (name !== originKeyOf(source) || !/^\d+$/.test(sequence)) return undefined;
  return index.length === 0 || index.slice(0, 2).join(' ') === sourceKeyOf(source) ? BigInt(sequence) : 0n;
}
