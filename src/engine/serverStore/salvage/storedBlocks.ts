import { hashKeys } from '../../archive/bytes/highwayHash';
import { splitIntoHalves } from '../../archive/bytes/integers';
import { highestSequence } from '../../archive/bytes/limits';
import type { SequenceSet } from '../../archive/bytes/sequenceSet';
import type { MessageRecord, SequenceBounds } from '../../archive/messages/messageSource';
import type { ReusableBlock } from '../../archive/messages/reusableBlocks';
import { decompressBlock, isCompressedBlock, maxBlockBytes } from '../../archive/store/decompressBlock';
import { scanDamagedBlock, type BlockContents, type RecordPosition } from '../../archive/store/scanDamagedBlock';
import { hashSize } from '../../archive/v1/messageBlock';
import { throwIfAborted } from '../../util/async/abort';
import { countLeading } from '../../util/countLeading';
import type { StreamFiles } from './streamFiles';

export interface StoredBlock extends BlockContents {
  number: number;
  /** Path relative to the stream's folder. */
  file: string;
  /** The last eight bytes, by which a server decides whether an index is current. Empty if the block is. */
  lastChecksum: Buffer;
}

/** The facts that are needed to read a block with messages again. */
interface BlockOutline extends SequenceBounds {
  number: number;
  /** Time of the last message, in nanoseconds since 1970. */
  newestTimestamp: number;
  /** Size after decompression. */
  size: number;
  isCompressed: boolean;
  /** Whether the block consists only of intact messages with consecutive sequences. */
  isDense: boolean;
  /** The last message of the earlier blocks. */
  previous: RecordPosition;
}

export interface BlockReadOptions {
  /** Called with the size of each file that has been read. */
  onRead: (bytes: number) => void;
  signal: AbortSignal;
}

const allSequences: SequenceBounds = { firstSeq: 0n, lastSeq: highestSequence };

/**
 * Decrypts, decompresses and scans the message blocks of a stream, one at a time. Its messages are valid until the next block is read. {@link scanAll} must finish before any
 * other method is used. All methods throw BackupError `cancelled`, or `fileAccess` if the blocks cannot be listed.
 */
export class StoredBlocks {
  private readonly outlines: BlockOutline[] = [];
  /** The memory for every block. Allocating it for each one would take longer than scanning the block. */
  private buffer = Buffer.alloc(0);

  constructor(
    private readonly files: StreamFiles,
    private readonly options: BlockReadOptions,
  ) {}

  /**
   * Yields every block in order. A block that cannot be read has a single damaged span.
   *
   * @param earliest Time of the first message if it is known, in nanoseconds since 1970, and otherwise 0.
   */
  async *scanAll(earliest: bigint): AsyncGenerator<StoredBlock, void> {
    const { folder, numbers } = await this.files.listBlocks();
    const [timeHigh, timeLow] = splitIntoHalves(earliest);
    let previous: RecordPosition = { seqHigh: 0, seqLow: 0, timeHigh, timeLow };
    for (const number of numbers) {
      const { bytes, fileSize } = await this.read(number);
      const block = {
        number,
        file: `${folder}/${number}.blk`,
        lastChecksum: Buffer.from(bytes?.subarray(-hashSize) ?? []),
      };
      if (bytes === undefined) {
        yield {
          ...block,
          messages: [],
          deletions: [],
          repeats: 0,
          damage: [{ offset: 0, bytes: fileSize, messagesBefore: 0 }],
        };
        continue;
      }
      const { contents, ...form } = scanInEitherForm(bytes, this.hashKeyOf(number), previous);
      const { messages, deletions, damage, repeats } = contents;
      const last = messages.at(-1);
      if (last === undefined && damage.length > 0) await this.files.noteMissingKey(`${folder}/${number}.key`);
      if (last !== undefined) {
        const firstSeq = messages[0]!.seq;
        const isDense = deletions.length + damage.length + repeats === 0 && last.seq - firstSeq < messages.length;
        const newestTimestamp = Number(last.nanoseconds);
        this.outlines.push({ number, firstSeq, lastSeq: last.seq, newestTimestamp, isDense, previous, ...form });
        // Copy the position, so that the block can be released.
        previous = { seqHigh: last.seqHigh, seqLow: last.seqLow, timeHigh: last.timeHigh, timeLow: last.timeLow };
      }
      yield { ...block, ...contents };
    }
  }

  /** Yields the kept messages of the blocks that overlap a range. The range must not end inside a block. */
  async *readMessages(kept: SequenceSet, range = allSequences): AsyncGenerator<MessageRecord[], void> {
    const { outlines } = this;
    for (let at = countLeading(outlines, ({ lastSeq }) => lastSeq < range.firstSeq); at < outlines.length; at++) {
      const outline = outlines[at]!;
      if (outline.firstSeq > range.lastSeq) return;
      const { messages } = scanDamagedBlock(
        await this.readAgain(outline),
        this.hashKeyOf(outline.number),
        outline.previous,
      );
      yield messages.filter(({ seqHigh, seqLow }) => kept.has(seqHigh, seqLow));
    }
  }

  /** Returns the blocks that consist only of kept messages. An archive can contain their bytes unchanged. */
  findReusableBlocks(kept: SequenceSet): ReusableBlock[] {
    return this.outlines
      .filter(({ isDense, firstSeq, lastSeq }) => isDense && kept.countRange(firstSeq, lastSeq) > lastSeq - firstSeq)
      .map((outline) => ({
        ...outline,
        format: 'v1',
        copyTo: async (target) => target.writePlain(await this.readAgain(outline)),
      }));
  }

  /** Returns no bytes if the file has become unreadable. The caller notices that messages are missing. */
  private async readAgain({ number, isCompressed }: BlockOutline): Promise<Buffer> {
    const { bytes = Buffer.alloc(0) } = await this.read(number);
    return isCompressed ? decompressBlock(bytes) : bytes;
  }

  /** Returns the size of a block's file and its decrypted bytes, which are undefined if the file or its key cannot be read. */
  private async read(number: number): Promise<{ bytes: Buffer | undefined; fileSize: number }> {
    const { files, options } = this;
    throwIfAborted(options.signal, `The salvage of stream ${files.access.stream}`);
    const { folder } = await files.listBlocks();
    const allocate = (size: number) =>
      size > this.buffer.length ? (this.buffer = Buffer.alloc(size + (size >> 4))) : this.buffer;
    const stored = await files.read(`${folder}/${number}.blk`, maxBlockBytes, allocate);
    const fileSize = stored?.length ?? 0;
    options.onRead(fileSize);
    const key = await files.openKey(`${folder}/${number}.key`, `:${number}`);
    return { bytes: stored && (key === 'none' ? stored : key?.decryptBlock(stored)), fileSize };
  }

  private hashKeyOf(number: number): Uint8Array {
    return hashKeys.block(this.files.access.stream, number);
  }
}

/** Scans a block. If its start is damaged, it is unknown whether it is compressed, and the better result counts. */
function scanInEitherForm(
  bytes: Buffer,
  key: Uint8Array,
  previous: RecordPosition,
): Pick<BlockOutline, 'isCompressed' | 'size'> & { contents: BlockContents } {
  const scan = (isCompressed: boolean) => {
    const plain = isCompressed ? decompressBlock(bytes) : bytes;
    return { isCompressed, size: plain.length, contents: scanDamagedBlock(plain, key, previous) };
  };
  const declared = scan(isCompressedBlock(bytes));
  if (declared.contents.damage[0]?.offset !== 0) return declared;
  const other = scan(!declared.isCompressed);
  return other.contents.messages.length > declared.contents.messages.length ? other : declared;
}
