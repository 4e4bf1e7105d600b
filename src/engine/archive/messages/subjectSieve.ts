const bits = 16 * 1024;
const dot = 0x2e;

/**
 * Tells in 2 KiB which subjects are certainly not among some messages: a Bloom filter of each token with its place, so that
 * it also answers for a filter with wildcards.
 */
export class SubjectSieve {
  private readonly words = new Uint32Array(bits / 32);

  /** Adds the subject in `bytes[start..end)`. */
  add(bytes: Uint8Array, start: number, end: number): void {
    let place = 0;
    let hash = seed(place);
    for (let at = start; at <= end; at++) {
      if (at < end && bytes[at] !== dot) {
        hash = mix(hash, bytes[at]!);
        continue;
      }
      this.set(hash);
      this.set(hash >>> 16);
      hash = seed(++place);
    }
  }

  /** @param tokens what {@link hashTokens} gives for a filter */
  mayHave(tokens: readonly number[]): boolean {
    return tokens.every((hash) => this.has(hash) && this.has(hash >>> 16));
  }

  private set(hash: number): void {
    this.words[(hash & (bits - 1)) >>> 5]! |= 1 << (hash & 31);
  }

  private has(hash: number): boolean {
    return (this.words[(hash & (bits - 1)) >>> 5]! & (1 << (hash & 31))) !== 0;
  }
}

/** The tokens of a filter that are no wildcards, as a {@link SubjectSieve} knows them. */
export function hashTokens(filter: string): number[] {
  return filter
    .split('.')
    .flatMap((token, place) => (token === '*' || token === '>' ? [] : Buffer.from(token).reduce(mix, seed(place))));
}

function seed(place: number): number {
  return mix(0x811c_9dc5, place);
}

function mix(hash: number, byte: number): number {
  const product = Math.imul(hash ^ byte, 0x9e37_79b1);
  return product ^ (product >>> 15);
}
