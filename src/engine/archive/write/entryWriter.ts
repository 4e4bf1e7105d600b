import { maxVarintBytes, writeVarint } from '../bytes/integers';
import type { MessageRecord } from '../messages/messageSource';
import type { ReusableBlock } from '../messages/reusableBlocks';
import type { S2Writer } from '../s2/writeS2';
import { natsArchiveMagic } from '../v2/natsArchive';
import { appendBlock, createCompressor } from './compressor';
import type { WriteBytes } from './streamContent';

const endMarker = new Uint8Array(5);
/** Maximum size of an entry header, which consists of five varints. */
const maxEntryHeaderBytes = 5 * maxVarintBytes;
/** Size of the buffer that collects small entries, so that the compressor receives few large slices. */
const bufferSize = 256 * 1024;

/** Encodes records as the entries of a compressed V2 archive. */
export class EntryWriter {
  private readonly s2: S2Writer<void>;
  private readonly buffer = Buffer.allocUnsafeSlow(bufferSize);
  private size = this.buffer.write(natsArchiveMagic);

  constructor(private readonly write: WriteBytes) {
    this.s2 = createCompressor(write);
  }

  add(record: MessageRecord): void {
    const { bytes, subjectAt, subjectSize, headersAt, headersSize, bodySize, timeHigh, timeLow, end } = record;
    const { buffer } = this;
    const maxSize = maxEntryHeaderBytes + subjectSize + headersSize + bodySize;
    if (this.size + maxSize > bufferSize) this.flush();
    let at = writeVarint(buffer, this.size, 0, subjectSize);
    // Zigzag-encode the timestamp: shift left by one, and invert all bits if it is negative.
    const sign = timeHigh >> 31;
    at = writeVarint(buffer, at, (((timeHigh << 1) | (timeLow >>> 31)) ^ sign) >>> 0, ((timeLow << 1) ^ sign) >>> 0);
    at = writeVarint(buffer, at, record.seqHigh, record.seqLow);
    at = writeVarint(buffer, at, 0, headersSize);
    this.size = at = writeVarint(buffer, at, 0, bodySize);
    if (maxSize > bufferSize) {
      this.flush();
      this.s2.write(record.subject);
      this.s2.write(bytes.subarray(headersAt, end));
    } else if (subjectAt + subjectSize === headersAt) {
      this.size += bytes.copy(buffer, at, subjectAt, end);
    } else {
      this.size += bytes.copy(buffer, at, subjectAt, subjectAt + subjectSize);
      this.size += bytes.copy(buffer, this.size, headersAt, end);
    }
  }

  /** Appends the entries of another V2 archive. */
  async copyBlock(block: ReusableBlock): Promise<void> {
    this.flush();
    await appendBlock(block, this.s2, this.write);
  }

  /** Writes the end marker and the last chunk. */
  end(): void {
    this.flush();
    this.s2.write(endMarker);
    this.s2.end();
  }

  private flush(): void {
    this.s2.write(this.buffer.subarray(0, this.size));
    this.size = 0;
  }
}
