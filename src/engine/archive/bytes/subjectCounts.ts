const minSlots = 1024;
/** Words per slot: two hashes of the subject, and its message count. */
const slotSize = 3;

/**
 * Counts messages per subject, identifying each subject by a 64-bit hash. Memory stops growing at about 3 million
 * subjects. Beyond that, {@link above} may overestimate, but never underestimates.
 */
export class SubjectCounts {
  private slots = new Uint32Array(minSlots * slotSize);
  private subjects = 0;
  /** Number of messages whose subject did not fit into the table. */
  private overflowMessages = 0;

  /**
   * @param maxSlots Maximum number of 12-byte slots. Must be a power of two. At most three quarters of them are used.
   */
  constructor(private readonly maxSlots = 4 * 1024 * 1024) {}

  /** Counts a message with the subject in `bytes[start..end)`. */
  add(bytes: Uint8Array, start: number, end: number): void {
    let a = 0x811c_9dc5;
    let b = end - start;
    for (let at = start; at < end; at++) {
      a = Math.imul(a ^ bytes[at]!, 0x0100_0193);
      b = Math.imul(b, 0x5bd1_e995) + bytes[at]!;
    }
    // Fold the better-distributed upper bits into the lower bits, which select the slot.
    this.count((a ^ (a >>> 15)) >>> 0, b >>> 0);
  }

  /** Number of distinct subjects. An underestimate unless {@link exact} is true. */
  get size(): number {
    return this.subjects;
  }

  /** Whether every subject fit into the table. */
  get exact(): boolean {
    return this.overflowMessages === 0;
  }

  /** Returns the number of messages that exceed a per-subject limit of `limit`. */
  above(limit: number): number {
    let sum = this.overflowMessages;
    for (let at = slotSize - 1; at < this.slots.length; at += slotSize) sum += Math.max(0, this.slots[at]! - limit);
    return sum;
  }

  private count(a: number, b: number): void {
    let at = this.find(a, b);
    if (this.slots[at + 2] === 0) {
      if (this.subjects >= (this.slots.length / slotSize) * 0.75) {
        if (this.slots.length === this.maxSlots * slotSize) {
          this.overflowMessages++;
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

  /** Returns the offset of the subject's slot, or of the free slot where it belongs. */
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
