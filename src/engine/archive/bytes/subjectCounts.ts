const minSlots = 1024;
/** Words per slot: two hashes of the subject, and its message count. */
const wordsPerSlot = 3;

/**
 * Counts messages per subject, identifying each subject by a 64-bit hash. Memory stops growing at about 3 million
 * subjects. Beyond that, {@link countAboveLimit} may overestimate, but never underestimates.
 */
export class SubjectCounts {
  private slots = new Uint32Array(minSlots * wordsPerSlot);
  private subjectCount = 0;
  /** Number of messages whose subject did not fit into the table. */
  private overflowMessages = 0;

  /**
   * @param maxSlots Maximum number of 12-byte slots. Must be a power of two. At most three quarters of them are used.
   */
  constructor(private readonly maxSlots = 4 * 1024 * 1024) {}

  /** Counts a message with the subject in `bytes[start..end)`. */
  add(bytes: Uint8Array, start: number, end: number): void {
    let firstHash = 0x811c_9dc5;
    let secondHash = end - start;
    for (let at = start; at < end; at++) {
      firstHash = Math.imul(firstHash ^ bytes[at]!, 0x0100_0193);
      secondHash = Math.imul(secondHash, 0x5bd1_e995) + bytes[at]!;
    }
    // Fold the better-distributed upper bits into the lower bits, which select the slot.
    this.incrementCount((firstHash ^ (firstHash >>> 15)) >>> 0, secondHash >>> 0);
  }

  /** Number of distinct subjects. An underestimate unless {@link isExact} is true. */
  get size(): number {
    return this.subjectCount;
  }

  /** Whether every subject fit into the table. */
  get isExact(): boolean {
    return this.overflowMessages === 0;
  }

  /** Returns the number of messages that exceed a per-subject limit of `limit`. */
  countAboveLimit(limit: number): number {
    let sum = this.overflowMessages;
    for (let at = wordsPerSlot - 1; at < this.slots.length; at += wordsPerSlot)
      sum += Math.max(0, this.slots[at]! - limit);
    return sum;
  }

  private incrementCount(firstHash: number, secondHash: number): void {
    let at = this.findSlot(firstHash, secondHash);
    if (this.slots[at + 2] === 0) {
      if (this.subjectCount >= (this.slots.length / wordsPerSlot) * 0.75) {
        if (this.slots.length === this.maxSlots * wordsPerSlot) {
          this.overflowMessages++;
          return;
        }
        this.grow();
        at = this.findSlot(firstHash, secondHash);
      }
      this.subjectCount++;
      this.slots[at] = firstHash;
      this.slots[at + 1] = secondHash;
    }
    this.slots[at + 2]! += 1;
  }

  /** Returns the offset of the subject's slot, or of the free slot where it belongs. */
  private findSlot(firstHash: number, secondHash: number): number {
    const { slots } = this;
    let at = (firstHash & (slots.length / wordsPerSlot - 1)) * wordsPerSlot;
    while (slots[at + 2] !== 0 && (slots[at] !== firstHash || slots[at + 1] !== secondHash)) {
      at += wordsPerSlot;
      if (at === slots.length) at = 0;
    }
    return at;
  }

  private grow(): void {
    const old = this.slots;
    this.slots = new Uint32Array(2 * old.length);
    for (let from = 0; from < old.length; from += wordsPerSlot) {
      if (old[from + 2] === 0) continue;
      const to = this.findSlot(old[from]!, old[from + 1]!);
      for (let word = 0; word < wordsPerSlot; word++) this.slots[to + word] = old[from + word]!;
    }
  }
}
