import type { SequenceOutline, SequenceRange } from '../../model';

/** Number of points up to which an outline is exact. */
const maxExactPoints = 32;
/**
 * Maximum error of a count between two points, as a share of the messages before them. It is half of the smallest loss that
 * the catalog reports. A million scattered messages then need about 200 points, and a billion about 350.
 */
const maxErrorShare = 0.05;

type CountMessages = (first: number, last: number) => number;

/**
 * Builds a {@link SequenceOutline} from ranges of sequences in ascending order. The end of the last gap is always a point, so
 * that the messages which follow a removal do not make its size uncertain.
 */
export class OutlineBuilder {
  private readonly points: SequenceOutline = [[0, 0]];
  private lastSeq = 0;
  private messages = 0;
  /** Returns the point at the end of the last gap so far. */
  private locateLastGap = (): SequenceOutline[number] => [0, 0];

  /** Adds a range without gaps. */
  addRange(first: number, last: number): void {
    this.skipTo(first);
    this.advance(last, last - first + 1);
  }

  /** Adds a range with gaps, and halves it only as often as the precision requires. */
  addSparseRange(first: number, last: number, countMessages: CountMessages): void {
    const count = first <= last ? countMessages(first, last) : 0;
    if (count === 0) return;
    if (this.isPrecise(last - first + 1, count)) {
      this.skipTo(first);
      const total = this.messages + count;
      if (count <= last - first)
        this.locateLastGap = () => {
          const seq = findLastGap(first, last, countMessages);
          return [seq, total - (last - seq)];
        };
      return this.advance(last, count);
    }
    const middle = first + Math.floor((last - first) / 2);
    this.addSparseRange(first, middle, countMessages);
    this.addSparseRange(middle + 1, last, countMessages);
  }

  finish(): SequenceOutline {
    const points: SequenceOutline = [...this.points, [this.lastSeq, this.messages]];
    const gap = this.locateLastGap();
    return points.some(([seq]) => seq === gap[0]) ? points : [...points, gap].sort(([a], [b]) => a - b);
  }

  private skipTo(first: number): void {
    if (first - 1 > this.lastSeq) {
      const point: SequenceOutline[number] = [first - 1, this.messages];
      this.locateLastGap = () => point;
    }
    this.advance(first - 1, 0);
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

/** Returns the highest sequence without a message in a range that has one. */
function findLastGap(first: number, last: number, countMessages: CountMessages): number {
  if (first === last) return first;
  const middle = first + Math.floor((last - first) / 2);
  return countMessages(middle + 1, last) < last - middle
    ? findLastGap(middle + 1, last, countMessages)
    : findLastGap(first, middle, countMessages);
}

export function buildOutline(ranges: readonly SequenceRange[]): SequenceOutline {
  const builder = new OutlineBuilder();
  for (const [first, last] of ranges) builder.addRange(first, last);
  return builder.finish();
}
