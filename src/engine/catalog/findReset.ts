import { numberOf, textOf } from '../nats/api/replies';
import type { MessageRange } from '../results/recoveryResults';
import { countOf } from '../util/countOf';
import { isKnownTime, type StreamSample } from './streamSample';

/** Maximum fraction of surviving messages at which a stream counts as having lost nearly all of them. */
const maxSurvivingShare = 0.1;

/** Allowance for the difference between the clocks of the server and of the machine that took the backup. */
const clockSkewMs = 60_000;

/**
 * Detects a reset: an unexpected loss or rewind of a stream's messages between the states `older` and `newer`. Returns
 * a clause that describes the reset, or undefined if there was none.
 *
 * @param time Time at which `newer` was recorded, in milliseconds since the Unix epoch.
 */
export function findReset(stream: string, older: StreamSample, newer: StreamSample, time: number): string | undefined {
  const rewind = findRewind(older, newer);
  if (rewind !== undefined || older.messages === 0) return rewind;
  // Consumers empty work queues and interest streams, and a crash can bring their acknowledged messages back.
  if ((textOf(newer.config['retention']) || 'limits') !== 'limits') return undefined;
  if (newer.messages > 0 && BigInt(newer.firstSeq) < BigInt(older.firstSeq)) {
    return `its first sequence moved back from ${older.firstSeq} to ${newer.firstSeq}`;
  }
  if (!hasLostNearlyAll(older, newer) || isExplainedByLimits(stream, older, newer, time)) return undefined;
  const survivorCount = countSurvivors(older, newer);
  const previousCount = countOf(older.messages, 'message');
  return `it has ${survivorCount === 0 ? 'none' : `at most ${survivorCount}`} of the ${previousCount} that it had, and no stream limit explains the loss`;
}

/**
 * Returns a clause that explains how a stream has reissued or lost sequences that `older` contains, or undefined if it
 * has not. The creation time is not used as evidence: a restore changes it, and a stream that comes up empty on another
 * server keeps it.
 */
export function findRewind(older: MessageRange, newer: MessageRange): string | undefined {
  if (older.messages === 0) return undefined;
  if (BigInt(newer.lastSeq) < BigInt(older.lastSeq)) {
    return `it ends at sequence ${newer.lastSeq}, but it had reached ${older.lastSeq}`;
  }
  const { firstSeq, firstTime } = newer;
  if (!isKnownTime(firstTime)) return undefined;
  const { lastTime, lastTimeSeq = older.lastSeq } = older;
  const isAfterLast = lastTime !== undefined && BigInt(firstSeq) <= BigInt(lastTimeSeq) && isLater(firstTime, lastTime);
  const hasDifferentFirstMessage =
    firstSeq === older.firstSeq && older.firstTime !== undefined && older.firstTime !== firstTime;
  const isBeforeFirst =
    BigInt(firstSeq) > BigInt(older.firstSeq) &&
    Date.parse(firstTime) + clockSkewMs < Date.parse(older.firstTime ?? '');
  if (isBeforeFirst)
    return `its first message (sequence ${firstSeq}) is older than its previous first message (sequence ${older.firstSeq})`;
  return isAfterLast || hasDifferentFirstMessage ? `sequence ${firstSeq} is now a different message` : undefined;
}

/**
 * Returns whether the stream state `newer` contains the messages of `lost` again, for example after a restore. The
 * absence of a reset alone does not prove that the messages are back.
 *
 * @param previous The state before `newer`. A stream that was rewound and then grew has different messages.
 */
export function areMessagesRestored(
  lost: MessageRange,
  newer: MessageRange,
  previous: MessageRange | undefined,
): boolean {
  const { firstTime } = newer;
  const hasOldMessage = isKnownTime(firstTime) && lost.lastTime !== undefined && !isLater(firstTime, lost.lastTime);
  if (!hasOldMessage || findRewind(lost, newer) !== undefined || hasLostNearlyAll(lost, newer)) return false;
  if (previous === undefined || previous.messages === 0 || newer.lastTime === lost.lastTime) return true;
  return findRewind(previous, newer) !== undefined || BigInt(newer.firstSeq) < BigInt(previous.firstSeq);
}

function hasLostNearlyAll(older: MessageRange, newer: MessageRange): boolean {
  return countSurvivors(older, newer) <= older.messages * maxSurvivingShare;
}

/** Returns an upper bound for the number of messages of `older` that `newer` still holds. */
function countSurvivors(older: MessageRange, newer: MessageRange): number {
  return Math.max(0, Math.min(newer.messages, Number(BigInt(older.lastSeq) - BigInt(newer.firstSeq) + 1n)));
}

function isExplainedByLimits(stream: string, older: StreamSample, newer: StreamSample, time: number): boolean {
  const { config } = newer;
  const isAtLimit = (field: string, value: number) =>
    numberOf(config[field]) > 0 && 2 * value >= numberOf(config[field]);
  if (haveMessagesExpired(older, newer, time)) return true;
  if (config['allow_msg_ttl'] === true && countSurvivors(older, newer) >= older.withoutTtl * maxSurvivingShare)
    return true;
  if (newer.messages === 0) return false;
  if (isAtLimit('max_msgs', newer.messages) || isAtLimit('max_bytes', newer.bytes)) return true;
  // A rollup can replace a whole stream. Buckets roll up only one subject at a time.
  const allowsRollups = config['allow_rollup_hdrs'] === true;
  if (allowsRollups && !/^(KV|OBJ)_/.test(stream)) return true;
  if (!allowsRollups && numberOf(config['max_msgs_per_subject']) <= 0) return false;
  // Overwriting replaces the messages of a subject, but keeps the subject.
  const countField = older.subjects > 0 && newer.subjects > 0 ? 'subjects' : 'messages';
  return newer[countField] > older[countField] * maxSurvivingShare;
}

function haveMessagesExpired(older: StreamSample, newer: StreamSample, time: number): boolean {
  const maxAgeMs = numberOf(newer.config['max_age']) / 1e6;
  if (maxAgeMs <= 0) return false;
  const oldestLost = countSurvivors(older, newer) === 0 ? older.lastTime : older.firstTime;
  return oldestLost === undefined || Date.parse(oldestLost) + maxAgeMs <= time + clockSkewMs;
}

/**
 * Returns whether `a` is later than `b`. Both must be in the server's format: UTC, with up to nine decimals and no
 * trailing zeros.
 */
function isLater(a: string, b: string): boolean {
  return a.replace('Z', '') > b.replace('Z', '');
}
