import { toCheckpointTime } from '../../archive/bytes/sequenceRecorder';
import { MessageRecord, type MessageFields } from '../../archive/messages/messageSource';
import { EntryWriter } from '../../archive/write/entryWriter';
import type { ArchiveSink } from '../../backupSet/write/openArchiveFile';
import type { Checkpoint, SequenceRange } from '../../model';
import type { ServerConnection } from '../../nats/connection/serverConnection';
import { readLiveSequences, type LiveSequences } from '../../nats/messages/readLiveSequences';
import { TemporaryConsumer } from '../../nats/stream/temporaryConsumer';
import { readOpenBatch } from '../../util/atomicBatch';
import { appendRange, clipRanges, containsAllRanges, containsRange, countSequences } from '../../util/sequenceRanges';
import { formatNanosecondTime } from '../../util/serverTime';
import type { ReadStreamTask, ReplacingMessage } from '../threads/incrementTasks';
import { assertContinues, Declined, unlistableGapsReason } from './findAnchor';
import { readsLeader, scanSequences, shouldScan } from './scanSequences';

/** Maximum number of attempts to find a moment whose messages have all been received. */
const maxAttempts = 5;
/** Maximum number of consecutive moments inside atomic batches. A server reports its state while it stores one. */
const maxMomentsInBatches = 100;
/** Number of the newest messages that a scan reads first. */
const recentMessageCount = 256;

/** A stream at the moment of its backup. */
export interface Moment extends LiveSequences {
  ranges: SequenceRange[];
  takenAt: string;
}

export interface SpoolRequest {
  task: ReadStreamTask;
  connection: ServerConnection;
  /** The stream before the consumer is created. */
  initial: LiveSequences;
  /** Whether the sequences of `initial` had to be scanned. */
  isScanned: boolean;
  /** The message after which to start. Undefined to read all messages. */
  anchor: Checkpoint | undefined;
  file: ArchiveSink;
  /** Called with the number of bytes received so far. */
  onProgress: (bytes: number) => void;
  signal: AbortSignal;
}

/**
 * Writes the messages after the anchor to a scratch file, as V2 entries. Returns a moment all of whose messages after
 * the anchor are in the file. The file can also have messages that were removed before that moment or published after it.
 *
 * @throws Declined; BackupError
 */
export async function spoolNewMessages(request: SpoolRequest): Promise<Moment> {
  const { task, connection, initial, anchor, file } = request;
  const consumer = await TemporaryConsumer.create(connection, initial.config, anchor?.[0] ?? 1, {
    keepsPullsSmall: task.keepsPullsSmall === true,
  });
  const writer = new EntryWriter((chunk) => file.write(chunk));
  const moment = await new MessageSpool(request, consumer, writer)
    .findCompleteMoment()
    .catch(async (error: unknown) => {
      await consumer.delete();
      throw error;
    });
  // The consumer ends with its stream, so its existence shows that the moment and the messages belong together.
  if (!(await consumer.delete())) throw new Declined('The temporary consumer was deleted during the backup.');
  writer.end();
  file.end();
  return moment;
}

class MessageSpool {
  private readonly received: SequenceRange[] = [];
  /** The recent messages that belong to an atomic batch, and do not commit it. */
  private readonly insideBatches: SequenceRange[] = [];
  private lastSeq = 0n;
  private bytes = 0;
  private uncheckedAnchor: Checkpoint | undefined;

  constructor(
    private readonly request: SpoolRequest,
    private readonly consumer: TemporaryConsumer,
    private readonly writer: EntryWriter,
  ) {
    this.uncheckedAnchor = request.anchor;
  }

  async findCompleteMoment(): Promise<Moment> {
    const { task, initial, anchor: [after] = [0] } = this.request;
    // Catch up first, so that few messages can be removed between the moment and their delivery.
    await this.readUpTo(initial.state.lastSeq);
    if (this.uncheckedAnchor !== undefined) throw createAnchorError();
    let { isScanned } = this.request;
    let live = initial;
    for (let attempt = 1; attempt <= maxAttempts; attempt++) {
      const moment = await this.readMomentBetweenBatches(isScanned ? live : undefined);
      live = moment;
      if (task.parent !== undefined) assertContinues(task.parent, moment, after);
      const { ranges } = moment;
      if (ranges !== undefined && containsAllRanges(this.received, clipRanges(ranges, after + 1)))
        return { ...moment, ranges };
      isScanned ||= shouldScan(task, moment);
    }
    const isListed = isScanned || live.ranges !== undefined;
    throw new Declined(isListed ? 'Messages were removed faster than they could be read.' : unlistableGapsReason);
  }

  /** Repeats {@link readMoment} until the last message is not inside a batch, or the stream itself lacks the rest of that batch. */
  private async readMomentBetweenBatches(
    toScan: LiveSequences | undefined,
  ): Promise<LiveSequences & { takenAt: string }> {
    let previous: LiveSequences | undefined;
    for (let count = 0; count < maxMomentsInBatches; count++) {
      const moment = await this.readMoment(toScan && (previous ?? toScan));
      const { lastSeq } = moment.state;
      const isLast = lastSeq === previous?.state.lastSeq && this.lastSeq === lastSeq;
      if (isLast || !containsRange(this.insideBatches, Number(lastSeq))) return moment;
      previous = moment;
    }
    throw new Declined('The stream was storing an atomic batch whenever its state was read.');
  }

  /**
   * Reads the stream's state and sequences, and the messages up to its last sequence.
   *
   * @param toScan The stream at an earlier moment, if its sequences have to be scanned.
   */
  private async readMoment(toScan: LiveSequences | undefined): Promise<LiveSequences & { takenAt: string }> {
    const { task, connection, signal } = this.request;
    let takenAt = '';
    let inferred: SequenceRange[] | undefined;
    const onMoment = async (live: LiveSequences) => {
      takenAt = new Date().toISOString();
      const hasReadMore = await this.readUpTo(live.state.lastSeq);
      // A replica that lags can still have a replaced message instead of its successor.
      const isCurrent = this.lastSeq >= live.state.lastSeq || readsLeader(this.consumer, live);
      if (task.parent === undefined && !hasReadMore && isCurrent) inferred = this.inferRanges(live);
    };
    const live =
      toScan === undefined
        ? await readLiveSequences(connection, task.stream)
        : await scanSequences({ connection, previous: toScan, recentSeq: this.findRecentSeq(), onMoment, signal });
    if (toScan === undefined) await onMoment(live);
    return { ...live, ranges: live.ranges ?? inferred, takenAt };
  }

  /** Returns the lowest sequence of the most recently received messages. */
  private findRecentSeq(): number | undefined {
    let missing = recentMessageCount;
    for (const [first, last] of this.received.slice(-recentMessageCount).reverse()) {
      missing -= last - first + 1;
      if (missing <= 0) return first - missing;
    }
    return this.received[0]?.[0];
  }

  /** Messages that were read before the moment include all of its messages, so an equal number means the same ones. */
  private inferRanges({ state }: LiveSequences): SequenceRange[] | undefined {
    const ranges = clipRanges(this.received, Number(state.firstSeq), Number(state.lastSeq));
    return countSequences(ranges) === state.messages ? ranges : undefined;
  }

  /** Reads up to a sequence or to the end of the stream. Returns whether any message up to that sequence arrived. */
  private async readUpTo(lastSeq: bigint): Promise<boolean> {
    let hasRead = false;
    while (this.lastSeq < lastSeq) {
      const messages = await this.consumer.read(this.request.signal);
      if (messages[0] === undefined) break;
      hasRead ||= messages[0].seq <= lastSeq;
      for (const message of messages) this.add(message);
      this.request.onProgress(this.bytes);
    }
    return hasRead;
  }

  private add(message: MessageFields): void {
    const { seq, nanoseconds } = message;
    if (seq <= this.lastSeq || seq > Number.MAX_SAFE_INTEGER)
      throw new Declined(`The temporary consumer delivered the unexpected sequence ${seq}.`);
    this.lastSeq = seq;
    if (this.uncheckedAnchor !== undefined) {
      const [anchorSeq, anchorTime] = this.uncheckedAnchor;
      if (Number(seq) !== anchorSeq) throw createAnchorError();
      if (toCheckpointTime(Number(nanoseconds)) !== anchorTime)
        throw createAnchorError({ seq: String(seq), time: formatNanosecondTime(nanoseconds) });
      this.uncheckedAnchor = undefined;
      return;
    }
    const record = MessageRecord.from(message);
    this.writer.add(record);
    this.bytes += record.end;
    appendRange(this.received, Number(seq));
    const { config, state } = this.request.initial;
    if (config['allow_atomic'] === true && seq >= state.lastSeq && readOpenBatch(message.headers) !== undefined)
      appendRange(this.insideBatches, Number(seq));
  }
}

function createAnchorError(replacing?: ReplacingMessage): Declined {
  return new Declined('A message of the previous backup was replaced or has just been removed.', replacing);
}
