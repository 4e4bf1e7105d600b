import type { SequenceOutline, SequenceRange } from '../../model';

/** Number of points up to which an outline is exact. */
const maxExactPoints = 32;
/**
 * Maximum error of a count between two points, as a share of the messages before them. It is half of the smallest loss that
 * the catalog reports. A million scattered messages then need about 200 points, and a billion about 350.
 */
const maxErrorShare = 0.05;

/** Builds a {@link SequenceOutline} from ranges of sequences in ascending order. */
export class OutlineBuilder {
  private readonly points: SequenceOutline = [[0, 0]];
  private lastSeq = 0;
  private messages = 0;

  /** Adds a range without gaps. */
  addRange(first: number, last: number): void {
    this.advance(first - 1, 0);
    this.advance(last, last - first + 1);
  }

  /** Adds a range with gaps, and halves it only as often as the precision requires. */
  addSparseRange(first: number, last: number, countMessages: (first: number, last: number) => number): void {
    const count = first <= last ? countMessages(first, last) : 0;
    if (count === 0) return;
    if (this.isPrecise(last - first + 1, count)) {
      this.advance(first - 1, 0);
      return this.advance(last, count);
    }
    const middle = first + Math.floor((last - first) / 2);
    this.addSparseRange(first, middle, countMessages);
    this.addSparseRange(middle + 1, last, countMessages);
  }

  finish(): SequenceOutline {
    return [...this.points, [this.lastSeq, this.messages]];
  }

  private advance(seq: number, count: number): void {
    const point = this.points.at(-1)!;
    if (!this.isPrecise(seq - point[0], this.messages + count - point[1]))
      this.points.push([this.lastSeq, this.messages]);
    this.lastSeq = seq;
    this.messages += count;
  }

  /** Returns whether a range has so few messages, or so few gaps, that their positions do not matter. */
  private isPrecise(sequences: number, messages: number): boolean {
    const maxError = this.points.length < maxExactPoints ? 0 : this.points.at(-1)![1] * maxErrorShare;
    return Math.min(messages, sequences - messages) <= maxError;
  }
}

export function buildOutline(ranges: readonly SequenceRange[]): SequenceOutline {
  const builder = new OutlineBuilder();
  for (const [first, last] of ranges) builder.addRange(first, last);
  return builder.finish();
}
