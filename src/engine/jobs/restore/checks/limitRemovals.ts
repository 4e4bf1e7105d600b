import { limitOf, type LimitField } from '../../../config/fields/streamLimits';
import { BackupError } from '../../../errors';
import type { ArchiveSummary, MessagePart, StreamConfig } from '../../../model';
import { textOf } from '../../../nats/api/replies';
import type { ServerRules } from '../../../nats/api/serverRules';
import { countOf, formatDuration, groupDigits } from '../../../util/text/format';

export const keepExpiredAdvice = 'To keep them, restore the stream with a longer max_age, or with max_age 0.';

/** The messages that one limit removes from a stream during its restore or soon afterward. */
export interface LimitRemoval {
  field: LimitField;
  /** Description of the limit, such as `max_msgs is 10`. */
  cause: string;
  /** Number of messages removed. An upper bound unless `exact` is true. */
  messages: number;
  exact: boolean;
}

/** The part of an archive's summary that determines how much a server stores when it loads the archive. */
export type ArchiveSize = Pick<
  ArchiveSummary,
  'format' | 'messages' | 'bytes' | 'uncompressedBytes' | 'archiveBytes' | 'uncounted' | 'index' | 'spread'
>;

/** An archive and the configuration that it is restored with. */
export interface ArchiveWithLimits {
  summary: Pick<ArchiveSummary, 'messages' | 'bytes' | 'exact' | 'spread' | 'lastTime' | 'declared' | 'expiring'>;
  sent: StreamConfig;
  /** Current time in milliseconds since the Unix epoch: the server's time if known, otherwise this machine's. */
  now: number;
  rules: Pick<ServerRules, 'discardNewKeepsAll'>;
  /** The limits that are set only after the upload, when `max_msgs_per_subject` has been applied. Default: none. */
  relaxedLimits?: readonly { field: string }[];
}

/**
 * Returns how many messages each configured limit removes, including limits that remove none. Every limit except
 * `max_msgs_per_subject` removes the oldest messages, so their combined effect is the largest of their counts.
 */
export function predictLimitRemovals({
  summary,
  sent,
  now,
  rules,
  relaxedLimits = [],
}: ArchiveWithLimits): LimitRemoval[] {
  const { messages, bytes, spread } = summary;
  const parts = spread?.parts ?? [];
  const hasOnePartPerMessage = parts.length === messages && parts.reduce((sum, part) => sum + part.bytes, 0) === bytes;
  const keepsAll = sent.discard === 'new' && rules.discardNewKeepsAll;
  const removals: LimitRemoval[] = [];
  const addRemoval = (field: LimitField, count: (limit: number) => number, exact: boolean) => {
    const limit = limitOf(sent, field);
    if (limit === Infinity) return;
    const text = field === 'max_age' ? formatDuration(sent[field] ?? 0) : groupDigits(limit);
    const removed = Math.min(messages, count(limit));
    removals.push({ field, cause: `${field} is ${text}`, messages: removed, exact: exact || removed === 0 });
  };
  const above = spread?.abovePerSubject ?? { messages: 0, exact: false };
  const isAppliedLast = (field: LimitField) => above.messages > 0 && relaxedLimits.some((each) => each.field === field);
  if (!keepsAll) {
    const counted = isAppliedLast('max_msgs') && above.exact ? messages - above.messages : messages;
    const isCountExact = summary.exact && (above.exact || !isAppliedLast('max_msgs'));
    addRemoval('max_msgs', (limit) => Math.max(0, counted - limit), isCountExact);
    // Memory storage counts fewer bytes per message, so the count is not exact there.
    addRemoval(
      'max_bytes',
      (limit) => (bytes <= limit ? 0 : messages - countNewestThatFit(limit, parts)),
      hasOnePartPerMessage && sent.storage !== 'memory' && !isAppliedLast('max_bytes'),
    );
  }
  const isEntirelyExpired = haveAllExpired(summary, sent, now);
  // A message with `Nats-TTL: never` outlives `max_age`.
  const mayOutliveMaxAge = sent['allow_msg_ttl'] === true && summary.expiring !== undefined;
  addRemoval(
    'max_age',
    (limit) => (isEntirelyExpired ? messages : countOlderThan(now - limit / 1e6, parts)),
    (hasOnePartPerMessage || isEntirelyExpired) && !mayOutliveMaxAge,
  );
  addRemoval('max_msgs_per_subject', () => above.messages, above.exact);
  return removals;
}

/** Returns a warning for each limit that will remove messages during the restore. */
export function describeLimitRemovals(archive: ArchiveWithLimits): string[] {
  const totalText = countOf(archive.summary.messages, 'message');
  return predictLimitRemovals(archive).flatMap(({ field, cause, messages, exact }) => {
    if (messages === 0) return [];
    const effect = field === 'max_age' ? 'will be removed immediately as expired' : 'will be removed';
    const inexactNote = archive.summary.exact ? '' : ' Some of them may have been deleted before the backup.';
    const advice = field === 'max_age' ? ` ${keepExpiredAdvice}` : '';
    return [
      `${cause}: ${exact ? '' : 'up to '}${groupDigits(messages)} of ${totalText} ${effect}.${inexactNote}${advice}`,
    ];
  });
}

/**
 * Returns whether a limit on the whole stream may remove live messages in place of superseded ones. A V1 archive can
 * contain messages that `max_msgs_per_subject` had removed, if its index does not record that (mainly on 2.9) or the
 * target cannot read the index. Every server applies `max_msgs` and `max_bytes` before it removes those messages again.
 */
export function exceedsTotalBeforeSubjectLimit(
  field: 'max_msgs' | 'max_bytes',
  {
    summary,
    sent,
    rules,
  }: {
    summary: ArchiveSize;
    sent: StreamConfig;
    rules: Pick<ServerRules, 'streamIndexVersion' | 'discardNewKeepsAll'>;
  },
): boolean {
  if (summary.format !== 'v1' || limitOf(sent, 'max_msgs_per_subject') === Infinity) return false;
  if (sent.discard === 'new' && rules.discardNewKeepsAll) return false;
  const hidden = (summary.uncounted ?? 0) + (rules.streamIndexVersion > 0 ? 0 : (summary.index?.hides ?? 0));
  if (hidden + (summary.spread?.abovePerSubject.messages ?? 0) === 0) return false;
  const bytes = hidden > 0 ? summary.uncompressedBytes : summary.bytes;
  return (field === 'max_msgs' ? summary.messages + hidden : bytes) > limitOf(sent, field);
}

/**
 * Returns whether `max_age` may remove messages with `Nats-TTL: never`. A server that loads the files of a V1 archive
 * applies `max_age` by timestamp alone, unless the stream has delete markers (`expireMsgsOnRecover`, 2.14.9 and 2.15.2).
 * An archive's summary does not distinguish `never` from other TTLs.
 */
export function mayIgnoreTtls(summary: Pick<ArchiveSummary, 'format' | 'expiring'>, sent: StreamConfig): boolean {
  const hasTtls = sent['allow_msg_ttl'] === true && summary.expiring !== undefined;
  return summary.format === 'v1' && hasTtls && Number(sent['subject_delete_marker_ttl'] ?? 0) <= 0;
}

/** Returns whether a stream keeps messages despite their TTLs, as a mirror or sourcing stream without `allow_msg_ttl` does. */
export function hasInactiveTtls({ expiring }: Pick<ArchiveSummary, 'expiring'>, config: StreamConfig): boolean {
  return expiring !== undefined && config['allow_msg_ttl'] !== true;
}

/** Allowance for the steps before an upload, and for a server's clock that is ahead of this machine's. */
const expiryGraceMs = 3_600_000;
/** Throughput of a slow upload, during which more TTLs pass. */
const minBytesPerMs = 1000;

/** Returns whether a V2 archive has an inactive TTL that may pass before its upload ends. `now` is in Unix milliseconds. */
export function hasDueInactiveTtls(
  summary: Pick<ArchiveSummary, 'expiring' | 'firstExpiryTime' | 'bytes'>,
  config: StreamConfig,
  now = Date.now(),
): boolean {
  const { firstExpiryTime = Infinity, bytes } = summary;
  return firstExpiryTime < now + expiryGraceMs + bytes / minBytesPerMs && hasInactiveTtls(summary, config);
}

/** Returns a warning if a server that loads the archive's files may remove messages with `Nats-TTL: never`. */
export function describeIgnoredTtls(
  archive: ArchiveWithLimits & { summary: Pick<ArchiveSummary, 'format'> },
): string[] {
  const { summary, sent } = archive;
  if (!mayIgnoreTtls(summary, sent)) return [];
  if (!predictLimitRemovals(archive).some(({ field, messages }) => field === 'max_age' && messages > 0)) return [];
  return [
    `If ${sent.name} has messages with "Nats-TTL: never" that are older than max_age, the server removes them too when it loads this ` +
      'backup. To keep them, restore the stream with max_age 0, then set max_age again.',
  ];
}

/** Returns whether an archive has messages, and even the newest is older than the configuration's `max_age`. */
function haveAllExpired(
  summary: Pick<ArchiveSummary, 'messages' | 'lastTime' | 'declared'>,
  config: StreamConfig,
  now: number,
): boolean {
  // Go's zero time, which means that the time is unknown, is before the Unix epoch.
  const newest = Date.parse(lastTimeOf(summary));
  return summary.messages > 0 && newest > 0 && newest < now - limitOf(config, 'max_age') / 1e6;
}

/** Returns the time of an archive's last message, or an empty string if it is unknown. */
function lastTimeOf({ lastTime, declared }: Pick<ArchiveSummary, 'lastTime' | 'declared'>): string {
  return lastTime ?? textOf(declared?.['last_ts']);
}

/**
 * Returns how many of the newest messages fit into `maxBytes` bytes. Each part, a run of consecutive messages, counts
 * only if it fits entirely.
 */
function countNewestThatFit(maxBytes: number, parts: readonly MessagePart[]): number {
  let kept = 0;
  let remainingBytes = maxBytes;
  for (const part of parts.toReversed()) {
    remainingBytes -= part.bytes;
    if (remainingBytes < 0) break;
    kept += part.messages;
  }
  return kept;
}

/**
 * Returns an upper bound for the number of messages stored at or before `time`. Each part, a run of consecutive
 * messages, is counted entirely up to the last part that contains such a message.
 */
function countOlderThan(time: number, parts: readonly MessagePart[]): number {
  const last = parts.findLastIndex(({ oldest }) => oldest <= time);
  return parts.slice(0, last + 1).reduce((sum, { messages }) => sum + messages, 0);
}

/**
 * Rejects an override of `max_age` that would delete every message of a backup whose own `max_age` keeps some. The
 * likely cause is a wrong unit.
 *
 * @param saved The configuration in the backup.
 * @param now Current time in milliseconds since the Unix epoch.
 * @throws BackupError `invalidOption`
 */
export function checkMaxAge(sent: StreamConfig, saved: StreamConfig, summary: ArchiveSummary, now: number): void {
  if (!haveAllExpired(summary, sent, now) || haveAllExpired(summary, saved, now)) return;
  const text =
    `Stream ${sent.name}: the server would delete all messages immediately, because max_age is ${formatDuration(sent.max_age ?? 0)} ` +
    `and the newest message is from ${lastTimeOf(summary)}. Restore it with a longer max_age, or with max_age 0.`;
  throw new BackupError('invalidOption', text, { option: 'config' });
}
