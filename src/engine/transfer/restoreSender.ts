import { createHash, type Hash } from 'node:crypto';
import { endOfFirstBlock, firstBlockTold } from '../archive/s2/firstBlock';
import { s2Header } from '../archive/s2/writeS2';
import { BackupError, toPlainError } from '../errors';
import type { ServerConnection } from '../nats/connection/serverConnection';
import { serverRules } from '../nats/api/serverRules';
import { restoreStream, uploadChunkSize, type UploadSource } from '../nats/stream/restoreStream';
import type { Phase, TransferProgress } from '../progress';
import { untilAborted } from '../util/abort';
import { AtMost } from '../util/atMost';
import { openForServer } from './archiveStream';
import { ChunkMemory } from './chunkMemory';
import type { KeptConnections } from './threads/keptConnections';
import { ReadAhead } from './readAhead';
import type { RestoreTask, RestoreTaskFailure, RestoreTaskResult, RestoreTaskSuccess } from './threads/transferTasks';

type Emit = (progress: TransferProgress) => void;
type Failure = Omit<RestoreTaskFailure, 'error'>;

/**
 * Sends verified archives to a server, in the calling thread, and hashes each again on the way: its last piece is sent only
 * if all of it is what was verified.
 */
export class RestoreSender {
  /** Of those that go one after the other, the next is asked for as soon as the one before has its last piece sent. */
  private readonly asking = new AtMost(1);

  constructor(private readonly connections: KeptConnections) {}

  /**
   * A failure is a result, with how far it came.
   *
   * @param turn resolves when a task that is `alone` may go on
   */
  async send(
    task: RestoreTask,
    emit: Emit,
    signal: AbortSignal,
    turn: () => Promise<void>,
  ): Promise<RestoreTaskResult> {
    const failure: Failure = {};
    try {
      return await this.connections.use(task.settings, signal, (connection) =>
        this.sendOver(connection, task, emit, failure, signal, turn),
      );
    } catch (error) {
      return { ...failure, error: toPlainError(error) };
    }
  }

  private async sendOver(
    connection: ServerConnection,
    task: RestoreTask,
    emit: Emit,
    failure: Failure,
    signal: AbortSignal,
    turn: () => Promise<void>,
  ): Promise<RestoreTaskSuccess> {
    const rules = serverRules(task.serverVersion);
    const hash = createHash('sha256');
    const memory = new ChunkMemory();
    const chunks = await openForServer(task, rules, hash, memory, signal);
    const source = new HashedSource(task, hash, new ReadAhead(chunks, uploadChunkSize(connection, rules)));
    const upload = new Upload(task, emit);
    let leave: () => void = () => undefined;
    try {
      // The server gives up after 5 s without a chunk, and a cluster keeps the name of a restore that never came.
      await source.fill();
      if (task.alone === true) leave = await this.mayAsk(task.stream, signal);
      upload.begin();
      const { state, time } = await restoreStream(
        connection,
        rules,
        task,
        source,
        {
          reached: (step) => {
            failure.step = step;
            upload.reached(step === 'last' ? 'recover' : 'upload');
            if (step === 'last') leave();
          },
          uploaded: (bytes, count) => {
            memory.acknowledged(bytes);
            upload.acknowledged(bytes, count);
          },
          refused: (error) => (failure.refusal = toPlainError(error)),
          ...(task.alone === true ? { turn } : {}),
        },
        signal,
      );
      return { state, clockAhead: time === '' ? 0 : Date.parse(time) - Date.now(), ...upload.figures() };
    } finally {
      leave();
      await chunks.return();
    }
  }

  private async mayAsk(stream: string, signal: AbortSignal): Promise<() => void> {
    const entered = this.asking.enter();
    try {
      return await untilAborted(entered, signal, `The restore of stream ${stream}`);
    } catch (error) {
      void entered.then((leave) => leave());
      throw error;
    }
  }
}

/** Counts and times what is sent of one stream. */
class Upload {
  private phase: Phase = 'upload';
  private bytes = 0;
  private chunks = 0;
  private begun = 0;
  private uploaded = 0;

  constructor(
    private readonly task: RestoreTask,
    private readonly emit: Emit,
  ) {}

  begin(): void {
    this.begun = this.uploaded = performance.now();
  }

  reached(phase: Phase): void {
    if (phase === 'recover') this.uploaded = performance.now();
    this.phase = phase;
    this.report();
  }

  acknowledged(bytes: number, chunks: number): void {
    [this.bytes, this.chunks] = [bytes, chunks];
    this.report();
  }

  figures(): Pick<RestoreTaskSuccess, 'chunks' | 'archiveBytes' | 'uploadSeconds' | 'recoverSeconds'> {
    const uploadSeconds = (this.uploaded - this.begun) / 1000;
    const recoverSeconds = (performance.now() - this.uploaded) / 1000;
    return { chunks: this.chunks, archiveBytes: this.bytes, uploadSeconds, recoverSeconds };
  }

  private report(): void {
    const { stream, archiveBytes: total } = this.task;
    // What is written anew on the way may be longer than its file.
    const bytes = Math.min(this.bytes, total);
    this.emit({ stream, phase: this.phase, bytes, total, archiveBytes: this.bytes, chunks: this.chunks });
  }
}

/** What was read ahead, with the hash of all that was read for it. */
class HashedSource implements UploadSource {
  /** From an archive V2 the server makes the stream as soon as it has read its state, which the first block holds. */
  madeAfter: number | undefined;

  constructor(
    private readonly task: RestoreTask,
    private readonly hash: Hash,
    private readonly ahead: ReadAhead,
  ) {}

  /** An S2 stream may begin anew wherever a chunk ends. */
  get probe(): Uint8Array | undefined {
    return this.task.clustered === true ? s2Header : undefined;
  }

  /** @throws BackupError where the file cannot be read, or is another one */
  async fill(): Promise<void> {
    await this.ahead.fill();
    if (this.task.format === 'v2') this.madeAfter = endOfFirstBlock(this.ahead.beginning(firstBlockTold));
  }

  next(): Promise<Uint8Array | undefined> {
    return this.ahead.next();
  }

  checkSent(): void {
    if (this.hash.digest('hex') === this.task.sha256) return;
    throw new BackupError(
      'archiveMismatch',
      `Stream ${this.task.stream}: ${this.task.archivePath} changed after it was verified; the restore was not ended. ` +
        `Verify the backup again.`,
    );
  }
}
