import type { SequenceRange, StreamConfig } from '../../model';
import { containsRange } from '../../util/sequenceRanges';
import { splitIntoHalves, uint64FromHalves } from '../bytes/integers';
import { storedSizeOf } from '../v1/messageBlock';

/** The parts of a message, for {@link MessageRecord.from}. */
export type MessageFields = Pick<MessageRecord, 'seq' | 'nanoseconds'> &
  Record<'subject' | 'headers' | 'body', Uint8Array>;

/**
 * A message in an archive. Its parts are offsets into `bytes`, and its numbers are unsigned 32-bit halves, because a
 * view or a bigint for each message would dominate the time to copy an archive. The getters create those on request.
 */
export class MessageRecord {
  seqHigh = 0;
  seqLow = 0;
  /** Upper half of the timestamp, in two's complement. */
  timeHigh = 0;
  timeLow = 0;
  subjectAt = 0;
  subjectSize = 0;
  /** Offset of the headers. The body follows them directly. */
  headersAt = 0;
  headersSize = 0;
  /** Size of the complete body, even if `bytes` holds only its start. */
  bodySize = 0;

  constructor(public bytes: Buffer) {}

  /** Creates a record that has its own copy of the given parts. */
  static from({ seq, nanoseconds, subject, headers, body }: MessageFields): MessageRecord {
    const record = new MessageRecord(Buffer.concat([subject, headers, body]));
    [record.seqHigh, record.seqLow] = splitIntoHalves(seq);
    [record.timeHigh, record.timeLow] = splitIntoHalves(nanoseconds);
    record.subjectSize = record.headersAt = subject.length;
    record.headersSize = headers.length;
    record.bodySize = body.length;
    return record;
  }

  get seq(): bigint {
    return uint64FromHalves(this.seqHigh, this.seqLow);
  }

  /** Timestamp in nanoseconds since the Unix epoch. */
  get nanoseconds(): bigint {
    return BigInt.asIntN(64, uint64FromHalves(this.timeHigh, this.timeLow));
  }

  /** View of the subject, which need not be valid UTF-8. */
  get subject(): Buffer {
    return this.bytes.subarray(this.subjectAt, this.subjectAt + this.subjectSize);
  }

  /** The subject with one character per byte (Latin-1), so that different subjects have different keys. */
  get subjectKey(): string {
    return this.bytes.toString('latin1', this.subjectAt, this.subjectAt + this.subjectSize);
  }

  /** View of the header block. Empty if the message has no headers. */
  get headers(): Buffer {
    return this.bytes.subarray(this.headersAt, this.headersAt + this.headersSize);
  }

  /** View of the body. */
  get body(): Buffer {
    return this.bytes.subarray(this.headersAt + this.headersSize, this.end);
  }

  /** Offset of the end of the body. */
  get end(): number {
    return this.headersAt + this.headersSize + this.bodySize;
  }

  /** Returns a copy in its own memory, with the given parts replaced. */
  with(changes: Partial<MessageFields> = {}): MessageRecord {
    const { seq, nanoseconds, subject, headers, body } = this;
    return MessageRecord.from({ seq, nanoseconds, subject, headers, body, ...changes });
  }
}

/** A message, or only its sequence. */
export type Sequenced = Pick<MessageRecord, 'seqHigh' | 'seqLow'>;

/** Returns a message's sequence without creating a bigint. It is exact up to `Number.MAX_SAFE_INTEGER`. */
export function sequenceOf({ seqHigh, seqLow }: Sequenced): number {
  return seqHigh * 0x1_0000_0000 + seqLow;
}

/** Returns a message's time in nanoseconds since the Unix epoch. It is rounded, which can make close times equal. */
export function timestampOf({ timeHigh, timeLow }: MessageRecord): number {
  return (timeHigh | 0) * 0x1_0000_0000 + timeLow;
}

/** Returns the number of bytes that a message adds to the size of a stream. */
export function countedSizeOf(message: MessageRecord, storage: StreamConfig['storage']): number {
  const { subjectSize, headersSize, bodySize } = message;
  return storage === 'memory' ? 16 + subjectSize + headersSize + bodySize : storedSizeOf(message);
}

/**
 * Messages in ascending sequence order. They come in batches because one promise per message would dominate the run
 * time. A batch may be valid only until the next one is requested.
 */
export type MessageBatches = AsyncIterable<readonly MessageRecord[]>;

/** Starts a new pass over the same messages on each call, so that they can be reread instead of buffered. */
export type MessageSource = () => MessageBatches;

/** The sequences from `firstSeq` to `lastSeq`, including both. */
export interface SequenceBounds {
  firstSeq: bigint;
  lastSeq: bigint;
}

/** Yields the messages that `keep` accepts. */
export async function* filterMessages(
  messages: MessageBatches,
  keep: (message: MessageRecord) => boolean,
): AsyncGenerator<MessageRecord[], void> {
  for await (const batch of messages) yield batch.filter(keep);
}

export async function forEachMessage(messages: MessageBatches, visit: (message: MessageRecord) => void): Promise<void> {
  for await (const batch of messages) for (const message of batch) visit(message);
}

/** Yields the messages whose sequences are in `ranges`. */
export async function* selectRanges(messages: MessageBatches, ranges: readonly SequenceRange[]): MessageBatches {
  for await (const batch of messages) {
    const isContained = batch.length > 0 && containsRange(ranges, sequenceOf(batch[0]!), sequenceOf(batch.at(-1)!));
    yield isContained ? batch : batch.filter((message) => containsRange(ranges, sequenceOf(message)));
  }
}

/**
 * Collects the records of one decoded chunk in memory that outlives the decoder's buffer. It copies the chunk once,
 * which is much faster than a copy for each record.
 */
export class BatchCollector {
  private records: MessageRecord[] = [];
  private memory = Buffer.alloc(0);
  private slice: Buffer | undefined;

  /** @param reusesMemory Whether each chunk may overwrite the previous one. */
  constructor(private readonly reusesMemory: boolean) {}

  /** Returns a copy of a decoded chunk. Take the batches of the previous chunk first. */
  copyChunk(plain: Uint8Array): Buffer {
    if (!this.reusesMemory || this.memory.length < plain.length) this.memory = Buffer.allocUnsafeSlow(plain.length);
    this.memory.set(plain);
    return this.memory.subarray(0, plain.length);
  }

  /** Adds a record, and copies it unless it lies in the copy of the chunk. */
  add(record: MessageRecord): void {
    // Compare the views first, because reading the `buffer` property is slow.
    if (record.bytes !== this.slice && record.bytes.buffer === this.memory.buffer) this.slice = record.bytes;
    this.records.push(record.bytes === this.slice ? record : record.with());
  }

  /** Returns the records that were added since the last call. */
  takeBatch(): MessageRecord[] {
    const { records } = this;
    this.records = [];
    return records;
  }
}
