const filterBitCount = 16 * 1024;
const dot = 0x2e;

/**
 * A 2 KiB Bloom filter that rules out subjects for a group of messages. It stores each token with its position, so it
 * also works for subject filters with wildcards.
 */
export class SubjectBloomFilter {
  private readonly words = new Uint32Array(filterBitCount / 32);

  /** Adds the subject in `bytes[start..end)`. */
  add(bytes: Uint8Array, start: number, end: number): void {
    let tokenIndex = 0;
    let hash = seedTokenHash(tokenIndex);
    for (let at = start; at <= end; at++) {
      if (at < end && bytes[at] !== dot) {
        hash = mix(hash, bytes[at]!);
        continue;
      }
      this.setBit(hash);
      this.setBit(hash >>> 16);
      hash = seedTokenHash(++tokenIndex);
    }
  }

  /**
   * Returns false if no added subject can match the subject filter.
   *
   * @param tokens Result of {@link hashTokens} for the subject filter.
   */
  mayMatch(tokens: readonly number[]): boolean {
    return tokens.every((hash) => this.hasBit(hash) && this.hasBit(hash >>> 16));
  }

  private setBit(hash: number): void {
    this.words[(hash & (filterBitCount - 1)) >>> 5]! |= 1 << (hash & 31);
  }

  private hasBit(hash: number): boolean {
    return (this.words[(hash & (filterBitCount - 1)) >>> 5]! & (1 << (hash & 31))) !== 0;
  }
}

/** Hashes the non-wildcard tokens of a subject filter for lookup in a {@link SubjectBloomFilter}. */
export function hashTokens(filter: string): number[] {
  return filter
    .split('.')
    .flatMap((token, tokenIndex) =>
      token === '*' || token === '>' ? [] : Buffer.from(token).reduce(mix, seedTokenHash(tokenIndex)),
    );
}

function seedTokenHash(tokenIndex: number): number {
  return mix(0x811c_9dc5, tokenIndex);
}

function mix(hash: number, byte: number): number {
  const product = Math.imul(hash ^ byte, 0x9e37_79b1);
  return product ^ (product >>> 15);
}
