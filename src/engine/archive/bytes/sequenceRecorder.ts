import type { Checkpoint, SequenceRange, StoredSequences } from '../../model';
import { appendRange, clipRanges, containsRange, countSequences } from '../../util/sequenceRanges';
import type { LiveRecords, MessageObserver } from './messageObserver';
import type { SequenceSet } from './sequenceSet';

/** Maximum number of ranges. A server cannot list many more gaps in one reply. */
export const maxSequenceRanges = 100_000;

/** Maximum number of evenly spaced records that are held while it is unknown which of them are live. */
const maxSpacedSamples = 2048;
/** Number of equal parts into which the evenly spaced checkpoints divide the live messages. */
const spacedParts = 16;

const highHalfMultiplier = 0x1_0000_0000;

/** Converts a timestamp in nanoseconds, rounded to a number, to that of a checkpoint. */
export function toCheckpointTime(nanoseconds: number): number {
  return Math.round(nanoseconds / 1000);
}

/** Records which messages an archive has while it is verified, so that an increment need not open the archive. */
export class SequenceRecorder implements MessageObserver {
  /** The ranges of each V1 block. A V2 archive counts as one block. */
  private readonly blocks = [{ index: 0, ranges: [] as SequenceRange[] }];
  /**
   * Entry `n` is the latest message whose ordinal is an odd multiple of 2^n. These messages include the last one, and
   * their distance from it roughly doubles, so one remains if a bucket overwrites its most recent keys.
   */
  private readonly samples: Checkpoint[] = [];
  /**
   * The first record and every `spacing`th after it. They provide a checkpoint close to the unchanged messages if a large
   * part of a bucket is overwritten, or if a V1 archive ends with thousands of overwritten records.
   */
  private spacedSamples: Checkpoint[] = [];
  private spacing = 1;
  private count = 0;
  private rangeCount = 0;
  private lastSeq = 0;
  private isUsable = true;
  private records: LiveRecords | undefined;

  chunk(): void {}

  subject(): void {}

  block(index: number): void {
    this.blocks.push({ index, ranges: [] });
  }

  message(_offset: number, _size: number, high: number, low: number, nanoseconds: number): void {
    const seq = high * highHalfMultiplier + low;
    if (seq !== this.lastSeq + 1) this.rangeCount++;
    this.isUsable &&= seq > this.lastSeq && seq <= Number.MAX_SAFE_INTEGER && this.rangeCount <= maxSequenceRanges;
    if (!this.isUsable) return;
    appendRange(this.blocks.at(-1)!.ranges, (this.lastSeq = seq));
    if (this.count % this.spacing === 0 && this.spacedSamples.push([seq, nanoseconds]) === maxSpacedSamples) {
      this.spacedSamples = this.spacedSamples.filter((_, at) => at % 2 === 0);
      this.spacing *= 2;
    }
    this.count++;
    this.samples[31 - Math.clz32(this.count & -this.count)] = [seq, nanoseconds];
  }

  kept(records: LiveRecords): void {
    this.records = records;
  }

  /** Returns the sequences, or undefined if they cannot be represented or differ in number from `messageCount`. */
  end(messageCount: number): StoredSequences | undefined {
    if (!this.isUsable) return undefined;
    const ranges: SequenceRange[] = [];
    for (const block of this.blocks) {
      for (const range of this.clipToBlock(block)) appendLiveSequences(ranges, range, this.records?.sequences);
      if (ranges.length > maxSequenceRanges) return undefined;
    }
    if (countSequences(ranges) !== messageCount) return undefined;
    const isLive = ([seq]: Checkpoint) => containsRange(ranges, seq);
    const spaced = this.spacedSamples.filter(isLive).reverse();
    const step = Math.ceil(spaced.length / spacedParts);
    const checkpoints = [...new Map([...this.samples.filter(isLive), ...spaced.filter((_, at) => at % step === 0)])]
      .map(([seq, nanoseconds]): Checkpoint => [seq, toCheckpointTime(nanoseconds)])
      .sort(([a], [b]) => a - b);
    return { ranges, checkpoints };
  }

  private clipToBlock({ index, ranges }: { index: number; ranges: SequenceRange[] }): SequenceRange[] {
    if (this.records?.blocks === undefined) return ranges;
    const bounds = this.records.blocks.get(index);
    return bounds === undefined ? [] : clipRanges(ranges, Number(bounds.firstSeq), Number(bounds.lastSeq));
  }
}

function appendLiveSequences(
  ranges: SequenceRange[],
  [first, last]: SequenceRange,
  live: SequenceSet | undefined,
): void {
  if (live === undefined || live.countRange(BigInt(first), BigInt(last)) === last - first + 1)
    return appendRange(ranges, first, last);
  for (let seq = first; seq <= last; seq++)
    if (live.has(Math.floor(seq / highHalfMultiplier), seq >>> 0)) appendRange(ranges, seq);
}
