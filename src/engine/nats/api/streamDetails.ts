import { BackupError } from '../../errors';
import type { JsonObject, StreamInfo } from '../../model';
import { countOf } from '../../util/text/format';
import type { ServerConnection } from '../connection/serverConnection';
import { apiRequest, requestMessage } from './apiRequest';
import type { JetStreamApi } from './jetstreamApi';
import { assertCanReadMessages, maxSubjectBytes, safeReplyBytes } from './leafNodeLimits';
import { measureReplyBytes } from './measureReplyBytes';
import { bigintOf, listOf, numberOf, objectOf, textOf } from './replies';

/** Maximum number of requests for reading a stream's subjects across a leaf node connection. */
const maxSubjectRequests = 16;
/** An offset beyond any list of subjects. The reply then has only their total. */
const offsetBeyondEnd = 2 ** 31 - 1;

/**
 * Counts the messages on each subject that matches a filter. Servers return up to 100,000 subjects per page, so the counts may be
 * slightly off if the stream changes between pages.
 *
 * @param throwIfCanceled Called before each page. Throws if the run is canceled.
 * @throws BackupError as `apiRequest`; `notSupported` if a reply could close a leaf node connection
 */
export async function countMessagesBySubject(
  api: JetStreamApi,
  info: StreamInfo,
  throwIfCanceled: () => void,
  filter = '>',
): Promise<Map<string, number>> {
  const totals = new Map<string, number>();
  const readPage = (offset: number) => {
    throwIfCanceled();
    return readSubjectPage(api, info.config.name, offset, filter);
  };
  const replyBytes = await safeReplyBytes(api, info);
  if (replyBytes !== Infinity) await assertSubjectsFit(info, replyBytes, readPage);
  for (let offset = 0; ;) {
    const { subjects, total } = await readPage(offset);
    const page = Object.entries(subjects);
    for (const [subject, count] of page) totals.set(subject, numberOf(count));
    offset += page.length;
    if (page.length === 0 || offset >= total) return totals;
  }
}

/**
 * Lists the subjects that match a filter, in pages of up to 100,000 that follow the server's sort order. Consecutive
 * pages overlap, so that no subject is skipped if a few earlier ones are removed during the listing.
 *
 * @throws BackupError as `apiRequest`; `notSupported` if a reply could close a leaf node connection
 */
export async function* listSubjects(
  api: JetStreamApi,
  info: StreamInfo,
  filter: string,
): AsyncGenerator<{ subjects: string[]; total: number; isLast: boolean }, void> {
  const readPage = (offset: number) => readSubjectPage(api, info.config.name, offset, filter);
  const replyBytes = await safeReplyBytes(api, info);
  // The stream's size includes its subjects, and JSON needs at most six bytes for each of their bytes.
  if (6 * info.state.bytes > replyBytes) await assertSubjectsFit(info, replyBytes, readPage);
  for (let offset = 0, isLast = false; !isLast;) {
    const page = await readPage(offset);
    const subjects = Object.keys(page.subjects);
    isLast = subjects.length === 0 || offset + subjects.length >= page.total;
    yield { subjects, total: page.total, isLast };
    offset += Math.ceil(subjects.length * 0.99);
  }
}

/** Counts the subjects that match a filter. The reply is small regardless of their number. */
export async function countSubjects(api: JetStreamApi, stream: string, filter: string): Promise<number> {
  return (await readSubjectPage(api, stream, offsetBeyondEnd, filter)).total;
}

interface SubjectPage {
  /** Message counts by subject. */
  subjects: JsonObject;
  /** Number of subjects in the stream. */
  total: number;
}

/** Reads the subjects of a stream from an offset in their sorted list. */
export async function readSubjectPage(
  api: JetStreamApi,
  stream: string,
  offset: number,
  filter = '>',
): Promise<SubjectPage> {
  const body = { subjects_filter: filter, ...(offset === 0 ? {} : { offset }) };
  const operation = `Counting the messages per subject of stream ${stream}`;
  const reply = await apiRequest(api.connection, ['STREAM', 'INFO', stream], operation, body, 30_000);
  return { subjects: objectOf(objectOf(reply['state'])['subjects']), total: numberOf(reply['total']) };
}

/**
 * Checks that all subjects of a stream fit into one reply. A request can set where the list starts but not where it
 * ends, so this measures ever longer ends of the list. Each step adds as many subjects of the maximum length as fit.
 */
async function assertSubjectsFit(
  { config }: StreamInfo,
  replyBytes: number,
  readPage: (offset: number) => Promise<SubjectPage>,
): Promise<void> {
  let page = await readPage(offsetBeyondEnd);
  for (let remainingRequests = maxSubjectRequests; remainingRequests > 0; remainingRequests -= 1) {
    const step = Math.floor((replyBytes - measureReplyBytes([config, page.subjects])) / maxSubjectBytes);
    const unmeasured = page.total - Object.keys(page.subjects).length;
    if (unmeasured <= Math.max(0, step)) return;
    if (unmeasured > step * remainingRequests) break;
    page = await readPage(unmeasured - step);
  }
  throw new BackupError(
    'notSupported',
    `Cannot list the ${countOf(page.total, 'subject')} of stream ${config.name}. The stream may be behind a leaf node ` +
      "connection, which a reply above max_payload would close. Connect directly to the stream's cluster.",
  );
}

/** Returns whether a stream has messages on a subject. The reply is small regardless of the size of those messages. */
export async function hasSubject(connection: ServerConnection, stream: string, subject: string): Promise<boolean> {
  const operation = `Reading the subjects of stream ${stream}`;
  const reply = await apiRequest(connection, ['STREAM', 'INFO', stream], operation, { subjects_filter: subject });
  return Object.keys(objectOf(objectOf(reply['state'])['subjects'])).length > 0;
}

/**
 * Reads the sequence and time of the first message at or above a sequence that matches a filter. Returns undefined if there is none.
 *
 * @throws BackupError as `apiRequest` and `assertCanReadMessages`
 */
export async function findFirstMessageFrom(
  api: JetStreamApi,
  info: StreamInfo,
  sequence: bigint,
  filter = '>',
): Promise<{ sequence: bigint; time: string } | undefined> {
  await assertCanReadMessages(api, info);
  const stream = info.config.name;
  const body = { seq: sequence, next_by_subj: filter };
  const message = await requestMessage(api.connection, stream, `Reading a message of ${stream}`, body);
  return message && { sequence: bigintOf(message['seq']), time: textOf(message['time']) };
}

/**
 * Lists the sequences between a stream's first and last that have no message. Returns undefined if the reply could
 * close a leaf node connection.
 */
export async function listDeletedSequences(api: JetStreamApi, info: StreamInfo): Promise<bigint[] | undefined> {
  const { config, state } = info;
  // Allow for twice the number, because a busy stream gains gaps quickly.
  const listBytes = 2 * state.numDeleted * `${state.lastSeq},`.length;
  if (listBytes + measureReplyBytes(config) > (await safeReplyBytes(api, info))) return undefined;
  const stream = config.name;
  const operation = `Reading the deleted sequences of ${stream}`;
  const reply = await apiRequest(
    api.connection,
    ['STREAM', 'INFO', stream],
    operation,
    { deleted_details: true },
    30_000,
  );
  return listOf(objectOf(reply['state'])['deleted']).map(bigintOf);
}
