import { BackupError } from '../../errors';
import { hashKeys, RunningHash } from '../bytes/highwayHash';
import { maxVarintBytes } from '../bytes/integers';
import { hashSize } from './messageBlock';
import { bitmapWordsByVersion, deletedNodeSize } from './streamIndex';

/** Field type: a varint. Field types are negative; a non-negative value is a number of bytes to skip. */
const varintField = -1;
/** Field type: a varint that is padded to cover the next varint, which the older version does not have. */
const paddedVarintField = -2;
/** Field type: a 32-bit integer. */
const uint32Field = -3;
/** Field type: the version byte. */
const versionField = -4;

/**
 * Converts an `index.db` to an older version as it streams through. A server ignores an index of a newer version and
 * scans the blocks instead, which brings back messages that were removed by limits.
 *
 * Every entry keeps its offset and length, so the rest of the archive is unaffected. A field that the older version
 * lacks becomes padding of the preceding number, which Go varints allow. The file is not buffered, regardless of its
 * size.
 */
export class IndexDowngrader {
  private readonly layout: Generator<number, void, number>;
  private currentField = 0;
  private value = 0;
  /** Number of bytes read for the current number, including those of any numbers that it absorbs as padding. */
  private numberBytesRead = 0;
  private inPadding = false;
  private readonly hash: RunningHash;
  private cachedDigest: Uint8Array | undefined;

  /** @param remainingBytes Number of bytes of the file that remain to be processed. Initially the file size. */
  constructor(
    private remainingBytes: number,
    sourceVersion: number,
    private readonly targetVersion: number,
    stream: string,
  ) {
    this.hash = new RunningHash(hashKeys.stream(stream));
    this.layout = iterateIndexFields(sourceVersion, targetVersion);
    this.advance();
  }

  /**
   * Converts the next bytes of the file in place.
   *
   * @throws BackupError `limitExceeded` if a padded number would be too long.
   */
  write(bytes: Uint8Array): void {
    const content = Math.max(0, Math.min(bytes.length, this.remainingBytes - hashSize));
    for (let at = 0; at < content;) at += this.consumeField(bytes, at, content);
    if (content > 0) this.hash.append(bytes.subarray(0, content));
    for (let at = content; at < bytes.length; at++) bytes[at] = this.digest()[hashSize - this.remainingBytes + at]!;
    this.remainingBytes -= bytes.length;
  }

  private digest(): Uint8Array {
    return (this.cachedDigest ??= this.hash.digest());
  }

  private consumeField(bytes: Uint8Array, at: number, end: number): number {
    if (this.currentField >= 0) {
      const skippedBytes = Math.min(this.currentField, end - at);
      this.currentField -= skippedBytes;
      if (this.currentField === 0) this.advance();
      return skippedBytes;
    }
    const byte = bytes[at]!;
    if (this.currentField === versionField) {
      bytes[at] = this.targetVersion;
      this.advance();
    } else if (this.currentField === uint32Field) {
      this.value += byte * 2 ** (8 * this.numberBytesRead++);
      if (this.numberBytesRead === 4) this.advance();
    } else {
      bytes[at] = this.convertVarintByte(byte);
    }
    return 1;
  }

  /**
   * Consumes one byte of a varint.
   *
   * @returns The byte that replaces it.
   */
  private convertVarintByte(byte: number): number {
    this.value += (byte & 0x7f) * 2 ** (7 * this.numberBytesRead++);
    if (this.numberBytesRead > maxVarintBytes) {
      throw new BackupError(
        'limitExceeded',
        'msgs/index.db contains numbers that are too large for the index format of an older server',
      );
    }
    const digit = this.inPadding ? 0 : byte & 0x7f;
    if (byte >= 0x80) return digit | 0x80;
    const continuesAsPadding = this.currentField === paddedVarintField;
    this.advance(continuesAsPadding);
    return continuesAsPadding ? digit | 0x80 : digit;
  }

  private advance(intoPadding = false): void {
    const { value } = this;
    this.value = 0;
    this.inPadding = intoPadding;
    if (!intoPadding) this.numberBytesRead = 0;
    this.currentField = this.layout.next(value).value ?? Infinity;
  }
}

/** Yields the field types of an index in order. The caller passes the value of each field back through `next()`. */
function* iterateIndexFields(sourceVersion: number, targetVersion: number): Generator<number, void, number> {
  yield 1;
  yield versionField;
  for (let i = 0; i < 6; i++) yield varintField;
  for (let subjects = yield varintField; subjects > 0; subjects--) {
    const length = yield varintField;
    if (length === 0) continue;
    yield length;
    const messages = yield varintField;
    // First and last block that contain the subject. Up to version 3, the last block is omitted if there is only one
    // message.
    const hasLastBlockField = (inVersion: number) => messages > 1 || inVersion >= 4;
    yield hasLastBlockField(sourceVersion) && !hasLastBlockField(targetVersion) ? paddedVarintField : varintField;
    if (hasLastBlockField(sourceVersion)) yield varintField;
  }
  for (let blocks = yield varintField; blocks > 0; blocks--) {
    for (let i = 0; i < 6; i++) yield varintField;
    // Counts of deleted messages, messages with a TTL (since version 2) and schedules (since version 3).
    const deleted = yield targetVersion < 2 && sourceVersion >= 2 ? paddedVarintField : varintField;
    if (sourceVersion >= 2) yield targetVersion < 3 && sourceVersion >= 3 ? paddedVarintField : varintField;
    if (sourceVersion >= 3) yield varintField;
    if (deleted > 0) yield* iterateDeletedSetFields();
  }
  yield varintField;
}

function* iterateDeletedSetFields(): Generator<number, void, number> {
  yield 1;
  const words = bitmapWordsByVersion[yield varintField] ?? 0;
  const nodes = yield uint32Field;
  yield 4;
  if (nodes > 0) yield nodes * deletedNodeSize(words);
}
