import type { MessageFilter } from '../../model';
import { parseTimeToNanoseconds } from '../../util/serverTime';
import { isUint64Greater, splitIntoHalves } from '../bytes/integers';
import type { Section } from './messageIndex';
import type { MessageRecord } from './messageSource';

export type MessageTest = (message: MessageRecord) => boolean;

const dot = 0x2e;
const minInt64 = -(2n ** 63n);
const maxInt64 = 2n ** 63n - 1n;

/**
 * Returns a function that checks whether a filter keeps a message. A time applies to each message separately. If the
 * server's clock went back, a message can therefore be kept although one with a lower sequence is dropped.
 */
export function createMessageFilter({ until, subjects }: MessageFilter): MessageTest {
  const isEarlyEnough = createUntilTest(until);
  if (subjects === undefined || subjects.length === 0) return isEarlyEnough;
  const subjectTests = subjects.map(createSubjectTest);
  return (message) => isEarlyEnough(message) && subjectTests.some((matches) => matches(message));
}

/** Returns whether a filter is certain to keep every message of a range, without reading the messages. */
export function keepsEntireRange(
  { until, subjects = [] }: MessageFilter,
  { lastSeq, newestTimestamp }: Pick<Section, 'lastSeq' | 'newestTimestamp'>,
): boolean {
  if (subjects.length > 0) return false;
  if (until === undefined) return true;
  // Both times are rounded, which preserves their order but can make different times equal.
  return 'seq' in until ? lastSeq <= until.seq : newestTimestamp < Number(parseTimeToNanoseconds(until.time));
}

function createUntilTest(until: MessageFilter['until']): MessageTest {
  if (until === undefined) return () => true;
  if ('seq' in until) {
    const [high, low] = splitIntoHalves(clamp(until.seq, 0n, maxInt64));
    return ({ seqHigh, seqLow }) => !isUint64Greater(seqHigh, seqLow, high, low);
  }
  const [high, low] = splitIntoHalves(clamp(parseTimeToNanoseconds(until.time), minInt64, maxInt64));
  // Timestamps are signed, so compare their upper halves as signed integers.
  return ({ timeHigh, timeLow }) => !isUint64Greater(timeHigh | 0, timeLow, high | 0, low);
}

function clamp(value: bigint, min: bigint, max: bigint): bigint {
  return value < min ? min : value > max ? max : value;
}

/** Matches the bytes of a subject, because it need not be valid UTF-8 and a string for each message would be slow. */
export function createSubjectTest(filter: string): MessageTest {
  const tokens = filter.split('.');
  const hasFullWildcard = tokens.at(-1) === '>';
  const literals = tokens.map((token) => (token === '*' || token === '>' ? undefined : Buffer.from(token)));
  return ({ bytes, subjectAt, subjectSize }) => {
    const end = subjectAt + subjectSize;
    let at = subjectAt;
    for (const literal of literals) {
      if (at > end) return false;
      if (literal === undefined) {
        while (at < end && bytes[at] !== dot) at++;
      } else {
        if (at + literal.length > end) return false;
        for (let i = 0; i < literal.length; i++) if (bytes[at++] !== literal[i]) return false;
        if (at < end && bytes[at] !== dot) return false;
      }
      at++;
    }
    return hasFullWildcard || at > end;
  };
}
