import type { Bucket, BucketEntries, SampledEntry, SequenceRange } from '../../model';
import { containsRange } from '../../util/sequenceRanges';
import type { LiveRecords } from './messageObserver';

/** Number of entries up to which the count is exact, apart from hash collisions. */
const maxTrackedEntries = 16_384;
/** Size of the stored sample. It gives the share of surviving entries with a standard error of at most 4.4%. */
const maxSampleSize = 128;
/** Number of hash values. V8 stores integers of this size without allocating. */
const hashRange = 2 ** 30;
const fingerprintDigits = 11;
const maxMetadataBytes = 64 * 1024;

const dot = 0x2e;
const chunkToken = 0x43;
export const markerPatterns: Readonly<Record<Bucket['kind'], RegExp>> = {
  kv: /\r\n(KV-Operation: *(DEL|PURGE)|Nats-Marker-Reason:)/,
  object: /"deleted"\s*:\s*true/,
};

/** The entries that precede the messages of an increment. */
export interface EarlierEntries {
  entries: BucketEntries;
  /** The earlier sequences that are still in the stream. */
  ranges: readonly SequenceRange[];
  /** Whether a revision can remain in the stream behind a newer one. */
  keepsHistory: boolean;
}

/**
 * Counts and samples the keys or objects of a bucket that are not deleted, in bounded memory. It tracks the entries whose
 * names have the lowest hashes, so every backup of a bucket samples the same names.
 */
export class EntryTally {
  /** The sequence of each tracked entry, by the hash of its name. */
  private readonly tracked = new Map<number, number>();
  private hashLimit = hashRange;
  /** The fingerprints of an increment's revisions and markers. There are fewer than 65,536. */
  private readonly rewritten = new Set<number>();

  constructor(
    private readonly kind: Bucket['kind'],
    private readonly earlier?: EarlierEntries,
  ) {}

  /** Returns whether {@link add} reads a body of this size. */
  needsBody(size: number): boolean {
    return this.kind === 'object' && size <= maxMetadataBytes;
  }

  /** Adds the next message. Its subject, headers and body are adjacent in `bytes`, and begin at the given offsets. */
  add(seq: number, bytes: Uint8Array, subject: number, headers: number, body: number, end: number): void {
    const name = skipBucketPrefix(bytes, subject, headers);
    if (this.kind === 'object' && bytes[name] === chunkToken) return;
    const hash = hashName(bytes, name, headers);
    if (hash >= this.hashLimit) return;
    if (this.earlier?.keepsHistory === true) this.rewritten.add(toFingerprint(hash));
    const isMarker = this.needsBody(end - body) ? this.isMarker(bytes, body, end) : this.isMarker(bytes, headers, body);
    if (isMarker) this.tracked.delete(hash);
    else if (this.tracked.set(hash, seq).size > maxTrackedEntries) this.halveHashLimit();
  }

  /** Drops the entries whose latest record is in a block of a V1 archive, although the server has removed it. */
  retain({ sequences, blocks }: LiveRecords): void {
    const ranges =
      blocks &&
      [...blocks.values()]
        .map(({ firstSeq, lastSeq }): SequenceRange => [Number(firstSeq), Number(lastSeq)])
        .filter(([first, last]) => first <= last)
        .sort(([a], [b]) => a - b);
    for (const [hash, seq] of this.tracked) {
      const isInBlock = ranges === undefined || containsRange(ranges, seq);
      if (!isInBlock || !sequences.has(Math.floor(seq / 2 ** 32), seq >>> 0)) this.tracked.delete(hash);
    }
  }

  summarize(): BucketEntries {
    const { tracked, hashLimit, rewritten } = this;
    const { entries: earlier, ranges = [] } = this.earlier ?? {};
    const inherited = earlier?.sample.filter(([each, seq]) => !rewritten.has(each) && containsRange(ranges, seq)) ?? [];
    const inheritedCount =
      earlier && inherited.length > 0 ? (earlier.count * inherited.length) / earlier.sample.length : 0;
    const own = [...tracked].map(([hash, seq]): SampledEntry => [toFingerprint(hash), seq]);
    const known = [...inherited, ...own].sort(([a], [b]) => a - b);
    const limit = Math.min(
      earlier?.limit ?? Infinity,
      hashLimit < hashRange ? toFingerprint(hashLimit) : Infinity,
      known[maxSampleSize]?.[0] ?? Infinity,
    );
    const sample = known.filter(([fingerprint]) => fingerprint < limit);
    return {
      count: Math.round(inheritedCount + (own.length * hashRange) / hashLimit),
      sample,
      ...(limit < Infinity && { limit }),
      peakSize: Math.max(sample.length, earlier?.peakSize ?? 0),
    };
  }

  private isMarker(bytes: Uint8Array, start: number, end: number): boolean {
    if (start === end) return false;
    return markerPatterns[this.kind].test(
      Buffer.from(bytes.buffer, bytes.byteOffset + start, end - start).toString('latin1'),
    );
  }

  private halveHashLimit(): void {
    this.hashLimit /= 2;
    for (const hash of this.tracked.keys()) if (hash >= this.hashLimit) this.tracked.delete(hash);
  }
}

/**
 * Returns whether increments have lost so much of a sample that only a full backup can count the entries. An increment
 * cannot refill the sample, and takes a marker for that of any entry with the same fingerprint.
 */
export function isCountInDoubt({ sample: { length }, peakSize }: BucketEntries): boolean {
  return length < 0.6 * peakSize && (length === 0 || peakSize - length >= 20);
}

/** Returns the offset after `$KV.bucket.` or `$O.bucket.`, so that a renamed bucket has the same sample. */
function skipBucketPrefix(bytes: Uint8Array, start: number, end: number): number {
  let dots = 0;
  for (let at = start; at < end; at++) if (bytes[at] === dot && ++dots === 2) return at + 1;
  return start;
}

/** Computes FNV-1a with the finalizer of MurmurHash3. Stored samples depend on it, so it must never change. */
function hashName(bytes: Uint8Array, start: number, end: number): number {
  let hash = 0x811c_9dc5 | 0;
  for (let at = start; at < end; at++) hash = Math.imul(hash ^ bytes[at]!, 0x0100_0193);
  hash = Math.imul(hash ^ (hash >>> 16), 0x85eb_ca6b);
  hash = Math.imul(hash ^ (hash >>> 13), 0xc2b2_ae35);
  return (hash ^ (hash >>> 16)) >>> 2;
}

/**
 * Reduces a hash to its magnitude and leading binary digits, which preserves the order and fits into 16 bits. Samples are
 * not encrypted, and a whole hash could identify a name.
 */
function toFingerprint(hash: number): number {
  const shift = Math.max(0, 31 - Math.clz32(hash) - fingerprintDigits);
  return (shift << fingerprintDigits) + (hash >>> shift);
}
