import type { ArchiveSummary, Integer, MessagePart, StreamConfig } from '../../../model';
import type { ServerRules } from '../../../nats/api/serverRules';
import { formatDuration } from '../../../util/formatDuration';
import { countOf } from '../../../util/countOf';
import { groupDigits } from '../../../util/groupDigits';

type Limit = 'max_msgs' | 'max_bytes' | 'max_age' | 'max_msgs_per_subject';

/** What one limit removes of an archive while it is restored, or soon after. */
export interface Removal {
  field: Limit;
  /** As `max_msgs is 10`. */
  cause: string;
  /** At most so many, where not `exact`. */
  messages: number;
  exact: boolean;
}

/** An archive that is restored with a configuration. */
export interface LimitedArchive {
  summary: Pick<ArchiveSummary, 'messages' | 'bytes' | 'exact' | 'spread'>;
  sent: StreamConfig;
  /** In milliseconds since 1970: the server's time where that is known, else this machine's. */
  now: number;
  rules: Pick<ServerRules, 'discardNewKeepsAll'>;
}

/**
 * What every limit of the configuration removes, also where that is nothing. All but `max_msgs_per_subject` take the
 * oldest messages, so that the largest figure holds for them together.
 */
export function removalsByLimits({ summary, sent, now, rules }: LimitedArchive): Removal[] {
  const { messages, bytes, spread } = summary;
  const parts = spread?.parts ?? [];
  const single = parts.length === messages && parts.reduce((sum, part) => sum + part.bytes, 0) === bytes;
  const keepsAll = sent.discard === 'new' && rules.discardNewKeepsAll;
  const removals: Removal[] = [];
  const add = (field: Limit, count: (limit: number) => number, exact: boolean) => {
    const limit = limitOf(sent[field]);
    if (limit === Infinity) return;
    const text = field === 'max_age' ? formatDuration(sent[field] ?? 0) : groupDigits(limit);
    const removed = Math.min(messages, count(limit));
    removals.push({ field, cause: `${field} is ${text}`, messages: removed, exact: exact || removed === 0 });
  };
  if (!keepsAll) {
    add('max_msgs', (limit) => Math.max(0, messages - limit), summary.exact);
    // A store in memory counts less for each message.
    add(
      'max_bytes',
      (limit) => (bytes <= limit ? 0 : messages - keptBy(limit, parts)),
      single && sent.storage !== 'memory',
    );
  }
  add('max_age', (limit) => olderThan(now - limit / 1e6, parts), single);
  const { messages: above, exact } = spread?.abovePerSubject ?? { messages: 0, exact: false };
  add('max_msgs_per_subject', () => above, exact);
  return removals;
}

/** What a person should know of it before the restore. */
export function removalWarnings(archive: LimitedArchive): string[] {
  const all = countOf(archive.summary.messages, 'message');
  return removalsByLimits(archive).flatMap(({ field, cause, messages, exact }) => {
    if (messages === 0) return [];
    const happens = field === 'max_age' ? 'are older by now, and removed at once' : 'are removed';
    const before = archive.summary.exact ? '' : ' Some of them may have been gone before the backup.';
    return [`${cause}: ${exact ? '' : 'up to '}${groupDigits(messages)} of ${all} ${happens}.${before}`];
  });
}

/** The newest messages that have room together; a part counts only if all of it has. */
function keptBy(room: number, parts: readonly MessagePart[]): number {
  let kept = 0;
  let left = room;
  for (const part of parts.toReversed()) {
    left -= part.bytes;
    if (left < 0) break;
    kept += part.messages;
  }
  return kept;
}

/** The messages up to the last part that has one from before `time`. */
function olderThan(time: number, parts: readonly MessagePart[]): number {
  const last = parts.findLastIndex(({ oldest }) => oldest <= time);
  return parts.slice(0, last + 1).reduce((sum, { messages }) => sum + messages, 0);
}

/** Servers write 0 or −1 for no limit. */
function limitOf(limit: Integer | undefined): number {
  return limit === undefined || limit <= 0 ? Infinity : Number(limit);
}
