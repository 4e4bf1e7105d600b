import { isUtf8 } from 'node:buffer';
import { parseTtlSeconds, readTtlHeader } from '../../archive/bytes/messageTtl';
import type { MessageBatches, MessageFields, MessageRecord } from '../../archive/messages/messageSource';
import { sha256Of } from '../../disk/privateFile';
import type { Difference } from '../../results/runResults';
import { formatNanosecondTime } from '../../util/serverTime';
import type { DrillTask, ExpiryRules, MessageComparison, UnmatchedMessages } from '../threads/drillTask';
import type { StreamReader } from './streamReader';

/** Maximum number of differences of one kind that a drill reports for a stream. */
export const maxDifferences = 10;

/**
 * Compares every message of an archive with a stream, in one pass over both. Holds one batch of each in memory.
 *
 * @param isUnneeded Returns whether the stream's retention policy allows the server to remove a message.
 * @throws BackupError of the archive or the reader
 */
export async function compareMessages(
  archive: MessageBatches,
  reader: Pick<StreamReader, 'read'>,
  { lastSeq, expiry }: Pick<DrillTask<unknown>, 'lastSeq' | 'expiry'>,
  isUnneeded: (message: MessageRecord) => boolean,
): Promise<MessageComparison> {
  const result: MessageComparison = {
    compared: 0,
    differences: [],
    dropped: 0,
    unneeded: 0,
    missing: { count: 0 },
    extra: { count: 0 },
    wouldExpire: { byMaxAge: 0, byTtl: 0 },
  };
  /** The messages that were read but not yet compared, last first. */
  let pending: MessageFields[] = [];
  let isAtEnd = false;
  const readMore = async (expected: readonly MessageRecord[]) => {
    pending = (await reader.read(expected)).reverse();
    isAtEnd = pending.length === 0;
  };
  for await (const batch of archive) {
    for (let at = 0; at < batch.length;) {
      if (pending.length === 0 && !isAtEnd) await readMore(batch.slice(at));
      const saved = batch[at]!;
      const live = pending.at(-1);
      const { seq } = saved;
      if (live !== undefined && live.seq <= seq) pending.pop();
      if (live !== undefined && live.seq < seq) {
        addUnmatched(result.extra, live.seq);
        continue;
      }
      at += 1;
      const hasTtlPassed = countExpiry(saved, expiry, result);
      if (live?.seq === seq) {
        result.compared += 1;
        if (result.differences.length < maxDifferences) result.differences.push(...findDifferences(saved, live));
      } else if (hasTtlPassed) result.dropped += 1;
      else if (isUnneeded(saved)) result.unneeded += 1;
      else addUnmatched(result.missing, seq);
    }
  }
  for (;;) {
    if (pending.length === 0 && !isAtEnd) await readMore([]);
    const live = pending.pop();
    if (live === undefined || live.seq > lastSeq) return result;
    addUnmatched(result.extra, live.seq);
  }
}

function addUnmatched(unmatched: UnmatchedMessages, seq: bigint): void {
  unmatched.count += 1;
  unmatched.firstSeq ??= seq;
}

/** Counts a message if a real restore would lose it. Returns whether its own TTL has passed. */
function countExpiry(message: MessageRecord, rules: ExpiryRules, { wouldExpire }: MessageComparison): boolean {
  const { bytes, headersAt, headersSize } = message;
  const header = rules.appliesTtl && headersSize > 0 ? readTtlHeader(bytes, headersAt, headersAt + headersSize) : '';
  const ttl = parseTtlSeconds(header ?? '') ?? 0;
  if (ttl === 0 && rules.maxAge === 0n) return false;
  const age = rules.now - message.nanoseconds;
  const hasTtlPassed = ttl > 0 && Number(age) >= ttl * 1e9;
  if (hasTtlPassed) wouldExpire.byTtl += 1;
  else if (rules.maxAge > 0n && age >= rules.maxAge && ttl !== Infinity) wouldExpire.byMaxAge += 1;
  return hasTtlPassed;
}

function findDifferences(saved: MessageRecord, live: MessageFields): Difference[] {
  const differences: Difference[] = [];
  const add = (part: string, expected: string, actual: string) =>
    differences.push({ kind: 'content', what: `message ${live.seq}: ${part}`, expected, actual });
  if (saved.nanoseconds !== live.nanoseconds)
    add('time', formatNanosecondTime(saved.nanoseconds), formatNanosecondTime(live.nanoseconds));
  const { subject, headers, body } = saved;
  if (!isSameSubject(subject, live.subject)) add('subject', describeBytes(subject), describeBytes(live.subject));
  if (!headers.equals(live.headers)) add('headers', describeBytes(headers), describeBytes(live.headers));
  if (!body.equals(live.body)) add('body', describeBytes(body), describeBytes(live.body));
  return differences;
}

/** Allows for the JSON of the JetStream API, in which the server replaces the bytes that are not valid UTF-8. */
function isSameSubject(saved: Buffer, live: Uint8Array): boolean {
  const decode = (bytes: Uint8Array) => String(Buffer.from(bytes)).replace(/\ufffd+/g, '\ufffd');
  return saved.equals(live) || (!isUtf8(saved) && decode(saved) === decode(live));
}

/** Identifies content without revealing it, because a report is not encrypted. */
function describeBytes(bytes: Uint8Array): string {
  return `${bytes.length} bytes, SHA-256 ${sha256Of(bytes).slice(0, 8)}`;
}
