import { createHash } from 'node:crypto';
import { isBackupError } from '../../errors';
import type { ArchiveSummary, JsonObject, SourcePosition, StreamInfo } from '../../model';
import { parseTimeToNanoseconds } from '../../util/serverTime';
import { apiRequest, serverCodes } from './apiRequest';
import type { JetStreamApi } from './jetstreamApi';
import { assertCanReadMessages, canReadMessages } from './leafNodeLimits';
import { bigintOf, listOf, objectOf, textOf } from './replies';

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
  if (api.rules.reportsSourcePositions) {
    const reply = await apiRequest(api.connection, ['STREAM', 'INFO', name], `Reading stream ${name}`);
    const index = sourceKeyOf(source);
    const reportedSources = listOf(reply['sources']).map(objectOf);
    return bigintOf(
      reportedSources.find((each) => each['name'] === source['name'] && sourceKeyOf(each) === index)?.['seq'],
    );
  }
  if (!(await canReadMessages(api, info))) return undefined;
  let position: bigint | undefined;
  for (const subject of storedSubjectsOf(source, subjects)) {
    const found = parseSourcePosition(await readLastSourceHeader(api, name, subject), source);
    if (found !== undefined && found >= (position ?? 0n)) position = found;
  }
  return position;
}

/**
 * Returns the position that an archived stream had reached in a source, or undefined if the archive has no message from
 * that source.
 */
export function findArchivedSourcePosition(
  { sources = [] }: Pick<ArchiveSummary, 'sources'>,
  source: JsonObject,
): SourcePosition | undefined {
  const external = textOf(objectOf(source['external'])['api']);
  const name = `${textOf(source['name'])}${external === '' ? '' : `:${shortHash(external)}`}`;
  const candidateKeys = [`${name} ${sourceKeyOf(source)}`, name];
  return sources.find((position) => candidateKeys.includes(position.source));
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
  try {
    const tokens = ['STREAM', 'MSG', 'GET', stream];
    const reply = await apiRequest(api.connection, tokens, operation, { last_by_subj: subject });
    const headers = Buffer.from(textOf(objectOf(reply['message'])['hdrs']), 'base64').toString();
    return /^Nats-Stream-Source: *(.*?)\r?$/im.exec(headers)?.[1] ?? '';
  } catch (error) {
    if (isBackupError(error) && error.serverCode === serverCodes.noMessage) return '';
    throw error;
  }
}

/**
 * Parses the source position from a header such as `ORDERS 10 filter destination subject`. Up to 2.9 the header has
 * only the first two fields. A message from another source with the same origin predates this source, which therefore
 * has read nothing.
 */
function parseSourcePosition(header: string, source: JsonObject): bigint | undefined {
  const [name, sequence = '', ...index] = header.split(' ');
  if (name !== source['name'] || !/^\d+$/.test(sequence)) return undefined;
  return index.length === 0 || index.slice(0, 2).join(' ') === sourceKeyOf(source) ? BigInt(sequence) : 0n;
}

const base62Digits = '0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz';

/**
 * Returns the ID by which servers 2.15 and later distinguish a stream from another with the same name. It also appears
 * in the headers of messages sourced from the stream.
 *
 * @param created Creation time as reported by the server: RFC 3339, UTC.
 */
export function computeStreamIdentity(created: string): string {
  return shortHash(created);
}

/** Returns the eight-character hash that servers use to abbreviate a string in stored data. */
function shortHash(text: string): string {
  const hash = createHash('sha256').update(text).digest().subarray(0, 8);
  return Array.from(hash, (byte) => base62Digits[byte % base62Digits.length]).join('');
}

/**
 * Finds the sequence of the first message at or after a time, or the next sequence if there is no such message yet.
 * Requires 2.11 or later. May create a short-lived consumer if messages cannot be read across a leaf node connection.
 *
 * @param stream Recent stream info. Messages published since then are also found.
 * @param time Timestamp in RFC 3339 format.
 * @throws BackupError as `apiRequest` and `assertCanReadMessages`
 */
export async function findFirstSequenceSince(api: JetStreamApi, stream: StreamInfo, time: string): Promise<bigint> {
  const { config, state } = stream;
  if (!(await canReadMessages(api, stream))) {
    const start = parseTimeToNanoseconds(time);
    if (parseTimeToNanoseconds(state.lastTime) < start) return state.lastSeq + 1n;
    if (parseTimeToNanoseconds(state.firstTime) >= start) return state.firstSeq;
    // With other retention policies, adding and removing a consumer affects which messages are kept.
    if (config.retention === 'limits') return await findConsumerStart(api, config.name, time);
  }
  await assertCanReadMessages(api, stream);
  const tokens = ['STREAM', 'MSG', 'GET', config.name];
  try {
    const reply = await apiRequest(api.connection, tokens, `Reading a message of ${config.name}`, { start_time: time });
    return bigintOf(objectOf(reply['message'])['seq']);
  } catch (error) {
    if (isBackupError(error) && error.serverCode === serverCodes.noMessage) return state.lastSeq + 1n;
    throw error;
  }
}

/** Returns the sequence at which a new consumer starts for a time. The server deletes that consumer after a second. */
async function findConsumerStart(api: JetStreamApi, stream: string, time: string): Promise<bigint> {
  const { position } = await api.createConsumer(stream, {
    deliver_policy: 'by_start_time',
    opt_start_time: time,
    ack_policy: 'explicit',
    inactive_threshold: 1e9,
  });
  return position.delivered.stream + 1n;
}
