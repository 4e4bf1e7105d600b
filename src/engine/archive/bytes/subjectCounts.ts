const leastSlots = 1024;
/** Two hashes of the subject, and its messages. */
const slotSize = 3;

/**
 * Counts messages by subject, which is known by 64 bits of hash. Beyond some 3 million subjects memory does not grow any
 * more, and {@link above} is too high, never too low.
 */
export class SubjectCounts {
  private slots = new Uint32Array(leastSlots * slotSize);
  private subjects = 0;
  /** Messages of subjects that found no place. */
  private others = 0;

  /** @param mostSlots of 12 bytes each, a power of two; three quarters of them are used at most */
  constructor(private readonly mostSlots = 4 * 1024 * 1024) {}

  /** Counts a message of the subject at `bytes[start..end)`. */
  add(bytes: Uint8Array, start: number, end: number): void {
    let a = 0x811c_9dc5;
    let b = end - start;
    for (let at = start; at < end; at++) {
      a = Math.imul(a ^ bytes[at]!, 0x0100_0193);
      b = Math.imul(b, 0x5bd1_e995) + bytes[at]!;
    }
    // The upper bits say the most, and the lower ones choose the place.
    this.count((a ^ (a >>> 15)) >>> 0, b >>> 0);
  }

  /** The number of subjects, which is too low unless {@link exact}. */
  get size(): number {
    return this.subjects;
  }

  /** Whether every subject has a place of its own. */
  get exact(): boolean {
    return this.others === 0;
  }

  /** Messages that are too many where each subject keeps `limit`. */
  above(limit: number): number {
    let sum = this.others;
    for (let at = slotSize - 1; at < this.slots.length; at += slotSize) sum += Math.max(0, this.slots[at]! - limit);
    return sum;
  }

  private count(a: number, b: number): void {
    let at = this.find(a, b);
    if (this.slots[at + 2] === 0) {
      if (this.subjects >= (this.slots.length / slotSize) * 0.75) {
        if (this.slots.length === this.mostSlots * slotSize) {
          this.others++;
          return;
        }
        this.grow();
        at = this.find(a, b);
      }
      this.subjects++;
      this.slots[at] = a;
      this.slots[at + 1] = b;
    }
    this.slots[at + 2]! += 1;
  }

  /** Where a subject is, or the free place where it belongs. */
  private find(a: number, b: number): number {
    const { slots } = this;
    let at = (a & (slots.length / slotSize - 1)) * slotSize;
    while (slots[at + 2] !== 0 && (slots[at] !== a || slots[at + 1] !== b)) {
      at += slotSize;
      if (at === slots.length) at = 0;
    }
    return at;
  }

  private grow(): void {
    const old = this.slots;
    this.slots = new Uint32Array(2 * old.length);
    for (let from = 0; from < old.length; from += slotSize) {
      if (old[from + 2] !== 0)
        this.slots.set(old.subarray(from, from + slotSize), this.find(old[from]!, old[from + 1]!));
    }
  }
}
