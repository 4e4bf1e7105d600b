import { BackupError } from '../../errors';
import { hashKeys, RunningHash } from '../bytes/highwayHash';
import { deletedNodeSize, deletedWords } from './streamIndex';

const hashSize = 8;
/** Maximum length of a varint that Go accepts, in bytes. */
const maxVarintBytes = 10;

/** Field type: a varint. Field types are negative; a non-negative value is a number of bytes to skip. */
const varint = -1;
/** Field type: a varint that is padded to cover the next varint, which the older version does not have. */
const widened = -2;
/** Field type: a 32-bit integer. */
const word = -3;
/** Field type: the version byte. */
const version = -4;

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
  private next = 0;
  private value = 0;
  /** Number of bytes read for the current number, including those of any numbers that it absorbs as padding. */
  private digits = 0;
  private inPadding = false;
  private readonly hash: RunningHash;
  private sum: Uint8Array | undefined;

  /** @param left Number of bytes of the file that remain to be processed. Initially the file size. */
  constructor(
    private left: number,
    from: number,
    private readonly to: number,
    stream: string,
  ) {
    this.hash = new RunningHash(hashKeys.stream(stream));
    this.layout = layoutOf(from, to);
    this.advance();
  }

  /**
   * Converts the next bytes of the file in place.
   *
   * @throws BackupError `limitExceeded` if a padded number would be too long.
   */
  write(bytes: Uint8Array): void {
    const content = Math.max(0, Math.min(bytes.length, this.left - hashSize));
    for (let at = 0; at < content;) at += this.take(bytes, at, content);
    if (content > 0) this.hash.append(bytes.subarray(0, content));
    for (let at = content; at < bytes.length; at++) bytes[at] = this.digest()[hashSize - this.left + at]!;
    this.left -= bytes.length;
  }

  private digest(): Uint8Array {
    return (this.sum ??= this.hash.digest());
  }

  private take(bytes: Uint8Array, at: number, end: number): number {
    if (this.next >= 0) {
      const passed = Math.min(this.next, end - at);
      this.next -= passed;
      if (this.next === 0) this.advance();
      return passed;
    }
    const byte = bytes[at]!;
    if (this.next === version) {
      bytes[at] = this.to;
      this.advance();
    } else if (this.next === word) {
      this.value += byte * 2 ** (8 * this.digits++);
      if (this.digits === 4) this.advance();
    } else {
      bytes[at] = this.takeDigit(byte);
    }
    return 1;
  }

  /**
   * Consumes one byte of a varint.
   *
   * @returns The byte that replaces it.
   */
  private takeDigit(byte: number): number {
    this.value += (byte & 0x7f) * 2 ** (7 * this.digits++);
    if (this.digits > maxVarintBytes) {
      throw new BackupError(
        'limitExceeded',
        'msgs/index.db contains numbers that are too large for the index format of an older server',
      );
    }
    const digit = this.inPadding ? 0 : byte & 0x7f;
    if (byte >= 0x80) return digit | 0x80;
    const continuesAsPadding = this.next === widened;
    this.advance(continuesAsPadding);
    return continuesAsPadding ? digit | 0x80 : digit;
  }

  private advance(intoPadding = false): void {
    const { value } = this;
    this.value = 0;
    this.inPadding = intoPadding;
    if (!intoPadding) this.digits = 0;
    this.next = this.layout.next(value).value ?? Infinity;
  }
}

/** Yields the field types of an index in order. The caller passes the value of each field back through `next()`. */
function* layoutOf(from: number, to: number): Generator<number, void, number> {
  yield 1;
  yield version;
  for (let i = 0; i < 6; i++) yield varint;
  for (let subjects = yield varint; subjects > 0; subjects--) {
    const length = yield varint;
    if (length === 0) continue;
    yield length;
    const messages = yield varint;
    // First and last block that contain the subject. Up to version 3, the last block is omitted if there is only one
    // message.
    const hasLast = (inVersion: number) => messages > 1 || inVersion >= 4;
    yield hasLast(from) && !hasLast(to) ? widened : varint;
    if (hasLast(from)) yield varint;
  }
  for (let blocks = yield varint; blocks > 0; blocks--) {
    for (let i = 0; i < 6; i++) yield varint;
    // Counts of deleted messages, messages with a TTL (since version 2) and schedules (since version 3).
    const deleted = yield to < 2 && from >= 2 ? widened : varint;
    if (from >= 2) yield to < 3 && from >= 3 ? widened : varint;
    if (from >= 3) yield varint;
    if (deleted > 0) yield* deletedLayout();
  }
  yield varint;
}

function* deletedLayout(): Generator<number, void, number> {
  yield 1;
  const words = deletedWords[yield varint] ?? 0;
  const nodes = yield word;
  yield 4;
  if (nodes > 0) yield nodes * deletedNodeSize(words);
}
