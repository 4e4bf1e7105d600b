import { BackupError } from '../../errors';
import type { JsonObject, SequencePair, StreamConfig, StreamState } from '../../model';
import { formatNanosecondTime, isServerTime, parseTimeToNanoseconds } from '../../util/serverTime';
import type { ArchivedConsumer, ConsumerState, PendingMessage } from '../bytes/consumerState';
import { splitIntoHalves } from '../bytes/integers';
import { SequenceSet } from '../bytes/sequenceSet';
import { SubjectCounts } from '../bytes/subjectCounts';
import { countedSizeOf, type MessageBatches, type MessageRecord, type SequenceBounds } from '../messages/messageSource';
import type { ReusableBlock } from '../messages/reusableBlocks';

/** The last message that a stream stored, even if it has since been removed. The sequence is 0 if there was none. */
export interface LastMessage {
  seq: bigint;
  nanoseconds: bigint;
}

/** Everything that an archive holds, independent of its format and origin. */
export interface StreamContent {
  config: StreamConfig;
  /** Creation time of the stream (RFC 3339), which only V1 records. Default: the current time. */
  created?: string | undefined;
  /** Starts a pass over the messages. A range is requested only between `reusableBlocks`, or for one of them. */
  messages: (range?: SequenceBounds) => MessageBatches;
  /** Blocks of an archive or a store of the same stream whose messages all occur unchanged in `messages`. */
  reusableBlocks?: readonly ReusableBlock[];
  /** Number of subjects, if it is known without reading the messages. */
  subjectCount?: number | undefined;
  /** The end of the stream, which is preserved so that the restored stream does not reuse a sequence. */
  last: LastMessage;
  consumers: readonly ArchivedConsumer[];
}

/** Returns a stream's last message. Its time is 0 if the server does not know it. */
export function lastMessageOf({ lastSeq, lastTime }: StreamState): LastMessage {
  const nanoseconds = isServerTime(lastTime) ? parseTimeToNanoseconds(lastTime) : 0n;
  return { seq: lastSeq, nanoseconds: nanoseconds > 0n ? nanoseconds : 0n };
}

/** Returns the number of subjects in a stream state, if the server reported it. */
export function subjectCountOf(state: JsonObject = {}): number | undefined {
  const count = state['num_subjects'];
  return typeof count === 'number' ? count : undefined;
}

/** Receives the next bytes of an archive. They are valid only during the call. */
export type WriteBytes = (bytes: Uint8Array) => void;

/** Go's zero time, which a server reports for a message that does not exist. */
export const zeroTime = '0001-01-01T00:00:00Z';

/** Derives the stream state and the consumer states of a new archive from its messages. */
export class ContentTally {
  private readonly subjects = new SubjectCounts();
  /** Sequences of the messages. Collected only if a consumer refers to individual messages. */
  private readonly sequences: SequenceSet | undefined;
  private readonly blocks: SequenceBounds[] = [];
  private first: LastMessage | undefined;
  private highestSeq = 0n;
  private count = 0;
  private bytes = 0;

  /** @param storage Storage type whose record overhead counts toward the size of the stream. */
  constructor(
    private readonly content: Pick<StreamContent, 'last' | 'consumers' | 'subjectCount'>,
    private readonly storage: StreamConfig['storage'],
  ) {
    const hasEntries = content.consumers.some(({ state }) => state.pending.length + state.redelivered.length > 0);
    this.sequences = hasEntries ? new SequenceSet() : undefined;
  }

  add(batch: readonly MessageRecord[]): void {
    const [first] = batch;
    if (first === undefined) return;
    this.first ??= { seq: first.seq, nanoseconds: first.nanoseconds };
    this.highestSeq = batch.at(-1)!.seq;
    this.count += batch.length;
    for (const message of batch) {
      const { bytes, subjectAt, subjectSize, seqHigh, seqLow } = message;
      this.bytes += countedSizeOf(message, this.storage);
      this.subjects.add(bytes, subjectAt, subjectAt + subjectSize);
      this.sequences?.add(seqHigh, seqLow);
    }
  }

  get isEmpty(): boolean {
    return this.count === 0;
  }

  /** Adds a block of a file stream without reading its messages. Its subjects are not counted. */
  addBlock({ firstSeq, lastSeq, size }: SequenceBounds & { size: number }): void {
    this.blocks.push({ firstSeq, lastSeq });
    this.highestSeq = lastSeq;
    this.count += Number(lastSeq - firstSeq) + 1;
    this.bytes += size;
  }

  /** Returns the fields of the stream state that depend on the messages, in the form of `state.json` and `backup.json`. */
  buildState(): JsonObject {
    const { first, count } = this;
    const { last } = this.content;
    if (this.highestSeq > last.seq)
      throw new BackupError('internal', `Message ${this.highestSeq} is after the last sequence, ${last.seq}.`);
    const subjectCount = this.blocks.length === 0 ? this.subjects.size : this.content.subjectCount;
    const isUnused = last.seq === 0n;
    return {
      messages: count,
      bytes: this.bytes,
      first_seq: first?.seq ?? (isUnused ? 0n : last.seq + 1n),
      first_ts: first === undefined ? zeroTime : formatTime(first.nanoseconds),
      last_seq: last.seq,
      last_ts: isUnused || last.nanoseconds === 0n ? zeroTime : formatTime(last.nanoseconds),
      ...(subjectCount !== undefined && { num_subjects: subjectCount }),
      num_deleted: first === undefined ? 0 : last.seq - first.seq + 1n - BigInt(count),
    };
  }

  /** Returns the consumers without their references to messages that the archive does not contain. */
  buildConsumers(): ArchivedConsumer[] {
    return this.content.consumers.map((consumer) => ({ ...consumer, state: this.trimState(consumer.state) }));
  }

  private trimState(state: ConsumerState): ConsumerState {
    const { delivered } = state;
    const isKept = ({ seq }: { seq: bigint }) =>
      this.sequences?.has(...splitIntoHalves(seq)) === true ||
      this.blocks.some(({ firstSeq, lastSeq }) => firstSeq <= seq && seq <= lastSeq);
    // Server 2.15 rejects a V2 archive with a pending message outside the range from the ack floor to `delivered`.
    const pending = state.pending.filter(({ seq }) => seq <= delivered.stream).filter(isKept);
    const redelivered = state.redelivered.filter(isKept);
    const ackFloor = { ...pending.reduce(lowerAckFloor, state.ackFloor) };
    // A server's decoder ignores an entry exactly at the ack floor, and the server then removes that failed job.
    const marked = new Set(redelivered.map(({ seq }) => seq));
    while (marked.has(ackFloor.stream)) ackFloor.stream--;
    // The server advances the ack floor once no acknowledgments are pending.
    const isFullyAcknowledged = state.pending.length > 0 && pending.length + redelivered.length === 0;
    return { delivered, ackFloor: isFullyAcknowledged ? delivered : ackFloor, pending, redelivered };
  }
}

/** Formats a timestamp without trailing zeros, as the server does, so that equal times produce equal strings. */
function formatTime(nanoseconds: bigint): string {
  return formatNanosecondTime(nanoseconds).replace(/\.?0*Z$/, 'Z');
}

/** Returns an ack floor below a pending message. A purge by subject can make a server move its floor past one. */
function lowerAckFloor(floor: SequencePair, { seq, consumerSeq }: PendingMessage): SequencePair {
  if (seq > floor.stream) return floor;
  const isConsumerSeqPassed = consumerSeq > 0n && consumerSeq <= floor.consumer;
  return { consumer: isConsumerSeqPassed ? consumerSeq - 1n : floor.consumer, stream: seq - 1n };
}
