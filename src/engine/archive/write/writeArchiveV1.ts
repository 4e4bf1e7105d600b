import { BackupError } from '../../errors';
import type { JsonObject } from '../../model';
import { hashKeys } from '../bytes/highwayHash';
import { splitIntoHalves, uint64FromHalves } from '../bytes/integers';
import { highestSequence, limits } from '../bytes/limits';
import { loadWasm } from '../bytes/wasm';
import type { MessageRecord } from '../messages/messageSource';
import type { ReusableBlock } from '../messages/reusableBlocks';
import { encodeEndMarker } from '../v1/endMarker';
import { erasedBit, hasHeadersBit, hashSize, minRecordSize, recordHeaderSize, storedSizeOf } from '../v1/messageBlock';
import { CompressedTarWriter } from './compressedTarWriter';
import { ContentTally, type LastMessage, type StreamContent, type WriteBytes } from './streamContent';

/**
 * Writes a V1 archive, and returns the stream state for its `backup.json`. The archive has no `index.db`, whose format
 * depends on the server version; the server rebuilds it. V1 describes files, so the stream and its consumers get file
 * storage: a server would ignore the saved messages or position of one that has memory storage.
 *
 * @throws BackupError `limitExceeded` if a file store cannot hold a message.
 */
export async function writeArchiveV1(content: StreamContent, write: WriteBytes): Promise<JsonObject> {
  const { value: state } = await writeArchiveV1InSteps<never>(content, write, () => []).next();
  return state;
}

/** Works like {@link writeArchiveV1}, but yields the items of `takeOutput` after each batch of messages, and continues only on request. */
export async function* writeArchiveV1InSteps<T>(
  content: StreamContent,
  write: WriteBytes,
  takeOutput: () => T[],
): AsyncGenerator<T, JsonObject> {
  const { config, created: streamCreated = new Date().toISOString() } = content;
  const tar = new CompressedTarWriter(write);
  tar.writeMeta('', { Created: streamCreated, ...config, storage: 'file' }, hashKeys.stream(config.name));
  const tally = new ContentTally(content, 'file');
  yield* writeMessages(content, tally, tar, takeOutput);
  for (const consumer of tally.buildConsumers())
    tar.writeConsumer(config.name, { created: streamCreated, ...consumer });
  tar.end();
  return { ...tally.buildState(), consumer_count: content.consumers.length };
}

/** Writes the messages as blocks. Copying a reusable block saves the time to read, hash and compress its messages. */
async function* writeMessages<T>(
  content: StreamContent,
  tally: ContentTally,
  tar: CompressedTarWriter,
  takeOutput: () => T[],
): AsyncGenerator<T, void> {
  const blocks = new BlockWriter(content.config.name, (path, bytes) => tar.writeFile(path, bytes));
  let nextSeq = 0n;
  async function* writeUpTo(lastSeq: bigint): AsyncGenerator<T, void> {
    for await (const batch of content.messages({ firstSeq: nextSeq, lastSeq })) {
      tally.add(batch);
      for (const message of batch) blocks.add(message);
      yield* takeOutput();
    }
    nextSeq = lastSeq + 1n;
  }
  for (const block of content.reusableBlocks ?? []) {
    if (block.format !== 'v1') continue;
    yield* writeUpTo(block.firstSeq - 1n);
    if (!blocks.reserve(block)) continue;
    // The state has the time of the first message.
    if (tally.isEmpty) for await (const batch of content.messages(block)) tally.add(batch);
    else tally.addBlock(block);
    await tar.copyBlock(block);
    nextSeq = block.lastSeq + 1n;
  }
  yield* writeUpTo(highestSequence);
  blocks.end(content.last);
}

/** The largest block size that servers use. With smaller blocks, the numbers of reusable blocks would be taken. */
const targetBlockBytes = 8 * 1024 * 1024;
/** Buffer size that suffices for a small stream. A full block for each of many streams would keep the garbage collector busy. */
const initialBlockBytes = 256 * 1024;
/** Maximum number of missing sequences that are filled with erased records. A larger gap starts a new block. */
const maxFilledGap = 1000;
const maxSubjectBytes = 0xffff;

/**
 * Writes messages as the block files of a V1 archive, in a layout that servers 2.9.10 to 2.15 all read. It has no
 * tombstones, which 2.9 misreads as messages, and no gaps within a block, which 2.9.10 cannot read past.
 */
class BlockWriter {
  private block = Buffer.allocUnsafeSlow(initialBlockBytes);
  private view = new DataView(this.block.buffer);
  private size = 0;
  private lastBlockNumber = 0;
  private lastSeqHigh = 0;
  private lastSeqLow = 0;

  /** @param writeFile Receives each file. Its bytes are valid only during the call. */
  constructor(
    private readonly stream: string,
    private readonly writeFile: (path: string, bytes: Uint8Array) => void,
  ) {}

  /** @throws BackupError `limitExceeded` if a file store cannot hold the message. */
  add(message: MessageRecord): void {
    const { bytes, seqHigh, seqLow, subjectAt, subjectSize, headersAt, headersSize, end } = message;
    const size = storedSizeOf(message);
    if (size > limits.record || subjectSize > maxSubjectBytes) throw this.createSizeError(message);
    const gap = (seqHigh - this.lastSeqHigh) * 0x1_0000_0000 + (seqLow - this.lastSeqLow) - 1;
    if (gap > maxFilledGap || this.size + gap * minRecordSize + size > targetBlockBytes) this.flush();
    if (this.size > 0) this.fillGap(gap, message);
    const at = this.size + recordHeaderSize;
    this.appendRecord(size, seqHigh, seqLow, message.timeHigh, message.timeLow);
    this.view.setUint16(at - 2, subjectSize, true);
    if (headersSize === 0 && subjectAt + subjectSize === headersAt) {
      bytes.copy(this.block, at, subjectAt, end);
    } else {
      bytes.copy(this.block, at, subjectAt, subjectAt + subjectSize);
      if (headersSize > 0) {
        this.view.setUint32(at - recordHeaderSize, size | hasHeadersBit, true);
        this.view.setUint32(at + subjectSize, headersSize, true);
      }
      bytes.copy(this.block, at + subjectSize + (headersSize > 0 ? 4 : 0), headersAt, end);
    }
    this.lastSeqHigh = seqHigh;
    this.lastSeqLow = seqLow;
  }

  /**
   * Ends the current block, and reserves the number of a block that the caller writes next.
   *
   * @returns False if the number is already taken. The caller must then add the block's messages.
   */
  reserve({ number, lastSeq }: Pick<ReusableBlock, 'number' | 'lastSeq'>): boolean {
    if (number <= this.lastBlockNumber + (this.size > 0 ? 1 : 0)) return false;
    this.flush();
    this.lastBlockNumber = number;
    [this.lastSeqHigh, this.lastSeqLow] = splitIntoHalves(lastSeq);
    return true;
  }

  /**
   * Writes the remaining messages. If the last message of the stream is not among them, adds a block with an erased
   * record for it, without which the server would reuse sequences.
   */
  end(last: LastMessage): void {
    this.flush();
    if (last.seq <= uint64FromHalves(this.lastSeqHigh, this.lastSeqLow)) return;
    const { index, block } = encodeEndMarker(this.stream, ++this.lastBlockNumber, last);
    this.writeFile(`msgs/${this.lastBlockNumber}.idx`, index);
    this.writeFile(`msgs/${this.lastBlockNumber}.blk`, block);
  }

  private fillGap(count: number, next: MessageRecord): void {
    for (let low = this.lastSeqLow + 1; low <= this.lastSeqLow + count; low++) {
      const high = this.lastSeqHigh + (low > 0xffff_ffff ? 1 : 0);
      this.appendRecord(minRecordSize, high | erasedBit, low, next.timeHigh, next.timeLow);
    }
  }

  private grow(minBytes: number): void {
    const block = Buffer.allocUnsafeSlow(Math.max(minBytes, targetBlockBytes));
    this.block.copy(block, 0, 0, this.size);
    this.block = block;
    this.view = new DataView(block.buffer);
  }

  /** Reserves `size` bytes for a record, and writes its header with an empty subject. */
  private appendRecord(size: number, seqHigh: number, seqLow: number, timeHigh: number, timeLow: number): void {
    if (this.size + size > this.block.length) this.grow(this.size + size);
    const { view, size: at } = this;
    view.setUint32(at, size, true);
    view.setUint32(at + 4, seqLow, true);
    view.setUint32(at + 8, seqHigh, true);
    view.setUint32(at + 12, timeLow, true);
    view.setUint32(at + 16, timeHigh, true);
    view.setUint16(at + 20, 0, true);
    this.size += size;
  }

  private flush(): void {
    if (this.size === 0) return;
    const block = this.finishBlock();
    this.writeFile(`msgs/${this.lastBlockNumber}.blk`, block);
  }

  /** Numbers the block, fills in the checksums of its records, and returns it. */
  private finishBlock(): Buffer {
    const { block, view, size } = this;
    const wasm = loadWasm();
    wasm.beginHash(hashKeys.block(this.stream, ++this.lastBlockNumber));
    // `record` verifies a record in WebAssembly's copy of the block, and outputs the correct checksum either way.
    const address = wasm.addressOf(block, 0, size);
    for (let at = 0; at < size;) {
      wasm.call.record(address + at);
      at += view.getUint32(at, true) & ~hasHeadersBit;
      view.setUint32(at - hashSize, wasm.results[8]!, true);
      view.setUint32(at - hashSize / 2, wasm.results[9]!, true);
    }
    this.size = 0;
    return block.subarray(0, size);
  }

  private createSizeError({ seq }: MessageRecord): BackupError {
    const text =
      `Message ${seq} of stream ${this.stream} is too large for file storage, which allows 32 MiB for a message and ` +
      '64 KiB for its subject. Restore the stream with memory storage on nats-server 2.15 or later.';
    return new BackupError('limitExceeded', text);
  }
}
