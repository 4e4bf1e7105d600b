import type { SequenceBounds } from '../../archive/messages/messageSource';
import type { StreamConfig } from '../../model';
import { maxBigint, minBigint } from '../../util/bigintBounds';
import { limitsOf } from './applyLimits';
import type { StoreIndexes } from './readIndexes';
import type { BlockSurvey } from './surveyBlocks';

/** Number of ranges that are reported separately. The last one is extended over any others. */
const maxRanges = 1000;

/**
 * Returns the sequences that may have had a message, but have neither a record nor a known deletion.
 *
 * @param lastSeq The last sequence that the stream is known to have used.
 * @param config Undefined if the stream's configuration is unreadable.
 */
export function findLostSequences(
  survey: BlockSurvey,
  indexes: StoreIndexes,
  lastSeq: bigint,
  config: StreamConfig | undefined,
): SequenceBounds[] {
  const { kept, deleted, gaps, damagedAfter, numbers } = survey;
  const indexed = [...indexes.ranges.values()].sort(byFirstSeq);
  const expected = listExpectedRanges(survey, indexes, config);
  const tail = { firstSeq: (damagedAfter ?? survey.last.seq) + 1n, lastSeq };
  // An index knows which of the sequences up to its last one existed. On 2.9, a block can lack its own.
  const knownUpTo =
    indexes.whole?.lastSeq ?? ([...numbers].every((each) => indexes.ranges.has(each)) ? indexes.lastSeq : 0n);
  const possible = [...indexed, { firstSeq: knownUpTo + 1n, lastSeq }];
  const candidates = intersect(merge([...gaps, ...expected, tail]), merge(possible));

  const lost: SequenceBounds[] = [];
  const search = (first: bigint, last: bigint): void => {
    const known = BigInt(kept.countRange(first, last) + deleted.countRange(first, last));
    if (known > last - first) return;
    const previous = lost.at(-1);
    if (previous !== undefined && (lost.length >= maxRanges || (known === 0n && previous.lastSeq + 1n === first))) {
      previous.lastSeq = last;
    } else if (known === 0n) {
      lost.push({ firstSeq: first, lastSeq: last });
    } else {
      const middle = (first + last) / 2n;
      search(first, middle);
      search(middle + 1n, last);
    }
  };
  for (const range of candidates) search(range.firstSeq, range.lastSeq);
  return lost;
}

/**
 * Returns the indexed ranges whose messages the stream must still have, unless they are known to be deleted. Limits and
 * acknowledgments can have removed whole blocks since the index was written, without leaving a tombstone.
 */
function listExpectedRanges(
  { kept, numbers, hasNewerRecords }: BlockSurvey,
  { ranges }: StoreIndexes,
  config: StreamConfig | undefined,
): SequenceBounds[] {
  const limits = limitsOf(config);
  const removesOnlyOldest = config?.retention === 'limits' && limits.max_msgs_per_subject === Infinity;
  const removesOnlyExpired = removesOnlyOldest && limits.max_msgs === Infinity && limits.max_bytes === Infinity;
  const isComparable = !hasNewerRecords || (removesOnlyExpired && limits.max_age === Infinity);
  const firstKept = kept.first();
  return [...ranges].flatMap(([number, range]) => {
    const { firstSeq, lastSeq, lastTime } = range;
    const hasExpired = lastTime !== undefined && Date.now() * 1e6 - Number(lastTime) > limits.max_age;
    if (isComparable && (numbers.has(number) || !hasExpired)) return range;
    if (removesOnlyExpired && !numbers.has(number) && lastTime !== undefined && !hasExpired) return range;
    // A limit that removes the oldest messages cannot explain a hole. A message can have a TTL that outlasts `max_age`.
    if (!removesOnlyOldest || firstKept === undefined || (hasExpired && config['allow_msg_ttl'] === true)) return [];
    return { firstSeq: maxBigint(firstSeq, firstKept), lastSeq };
  });
}

/**
 * Returns the sequences of absent blocks that no index, tombstone or limit accounts for. A server deletes the files of a
 * block whose messages a client has all deleted, so these may or may not be lost.
 *
 * @param lost The result of {@link findLostSequences}.
 */
export function findUnexplainedSequences(
  { absent, deleted }: BlockSurvey,
  { whole }: StoreIndexes,
  lost: readonly SequenceBounds[],
  config: StreamConfig | undefined,
): SequenceBounds[] {
  const emptiesBlocks =
    config?.retention !== 'limits' ||
    limitsOf(config).max_msgs_per_subject < Infinity ||
    config['allow_rollup_hdrs'] === true ||
    config['allow_msg_ttl'] === true;
  if (emptiesBlocks) return [];
  return absent.filter(
    (range) =>
      range.firstSeq <= range.lastSeq &&
      range.lastSeq > (whole?.lastSeq ?? 0n) &&
      deleted.countRange(range.firstSeq, range.lastSeq) <= range.lastSeq - range.firstSeq &&
      intersect([range], lost).length === 0,
  );
}

function byFirstSeq(a: SequenceBounds, b: SequenceBounds): number {
  return Number(a.firstSeq - b.firstSeq);
}

/** Returns sorted ranges that neither overlap nor are empty. */
function merge(ranges: readonly SequenceBounds[]): SequenceBounds[] {
  const merged: SequenceBounds[] = [];
  for (const { firstSeq, lastSeq } of ranges.toSorted(byFirstSeq)) {
    const previous = merged.at(-1);
    if (lastSeq < firstSeq || lastSeq === 0n) continue;
    if (previous === undefined || firstSeq > previous.lastSeq + 1n) merged.push({ firstSeq: firstSeq || 1n, lastSeq });
    else if (lastSeq > previous.lastSeq) previous.lastSeq = lastSeq;
  }
  return merged;
}

/** Returns the common parts of two results of {@link merge}. */
function intersect(some: readonly SequenceBounds[], others: readonly SequenceBounds[]): SequenceBounds[] {
  const common: SequenceBounds[] = [];
  for (let i = 0, j = 0; i < some.length && j < others.length;) {
    const one = some[i]!;
    const other = others[j]!;
    const firstSeq = maxBigint(one.firstSeq, other.firstSeq);
    const lastSeq = minBigint(one.lastSeq, other.lastSeq);
    if (firstSeq <= lastSeq) common.push({ firstSeq, lastSeq });
    if (lastSeq === one.lastSeq) i += 1;
    else j += 1;
  }
  return common;
}
