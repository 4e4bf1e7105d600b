import { endOfFirstBlock, firstBlockHeaderEnd } from '../archive/s2/firstBlock';
import { s2Header } from '../archive/s2/writeS2';
import { BackupError, toPlainError } from '../errors';
import type { ServerConnection } from '../nats/connection/serverConnection';
import { targetsConnectedServer } from '../nats/api/apiServer';
import { serverRules } from '../nats/api/serverRules';
import { restoreStream, type UploadSource } from '../nats/stream/restoreStream';
import { uploadChunkSize } from '../nats/stream/uploadChunkSize';
import type { Phase, TransferProgress } from '../progress';
import { raceWithAbort } from '../util/async/abort';
import { Semaphore } from '../util/async/semaphore';
import { ChunkBufferPool } from './chunkBufferPool';
import type { UploadBytes } from './convertForUpload';
import { openUpload } from './openUpload';
import type { TransferConnectionPool } from './threads/transferConnectionPool';
import { ReadAhead } from './readAhead';
import type { RestoreTask, RestoreTaskFailure, RestoreTaskResult, RestoreTaskSuccess } from './threads/transferTasks';

type EmitProgress = (progress: TransferProgress) => void;
type FailureDetails = Omit<RestoreTaskFailure, 'error'>;

/**
 * Uploads verified archives to a server in the calling thread. A stored archive is hashed again during the upload, and
 * its last chunk is sent only if the hash matches the verified one.
 */
export class RestoreSender {
  /**
   * Lock that makes restores take turns if their server can handle only one at a time. The next restore is
   * requested as soon as the previous restore sends its last chunk.
   */
  private readonly requestLock = new Semaphore(1);

  /** @param workerFile Script for the thread that verifies a large conversion. */
  constructor(
    private readonly connections: TransferConnectionPool,
    private readonly workerFile: string,
  ) {}

  /**
   * Restores one stream. A failure is returned as a result that includes the step that was reached.
   *
   * @param waitForLock Resolves when the task has acquired the server lock. Used only if `task.alone` is set.
   */
  async send(
    task: RestoreTask,
    emit: EmitProgress,
    signal: AbortSignal,
    waitForLock: () => Promise<void>,
  ): Promise<RestoreTaskResult> {
    const failure: FailureDetails = {};
    try {
      return await this.connections.use(task.settings, signal, (connection) =>
        this.sendOverConnection(connection, task, emit, failure, signal, waitForLock),
      );
    } catch (error) {
      return { ...failure, error: toPlainError(error) };
    }
  }

  private async sendOverConnection(
    connection: ServerConnection,
    task: RestoreTask,
    emit: EmitProgress,
    failure: FailureDetails,
    signal: AbortSignal,
    waitForLock: () => Promise<void>,
  ): Promise<RestoreTaskSuccess> {
    if (
      task.serverId !== undefined &&
      task.serverId !== connection.info.serverId &&
      targetsConnectedServer(connection)
    ) {
      const text = `The restore of stream ${task.stream} was not started, because ${connection.server} has restarted or leads to another server. Check the server, then try again.`;
      throw new BackupError('connectionLost', text);
    }
    const rules = serverRules(task.serverVersion);
    const memory = new ChunkBufferPool();
    const archive = await openUpload(task, { rules, memory, signal, workerFile: this.workerFile });
    const chunkSize = uploadChunkSize(connection, rules, task.clustered === true);
    const source = new BufferedSource(task, new ReadAhead(archive.chunks, chunkSize), () => {
      failure.converted = archive.check() ?? undefined;
    });
    const upload = new UploadTracker(task, archive, emit);
    let releaseLock: () => void = () => undefined;
    try {
      // Buffer data before sending the request: the server aborts a restore after 5 s without a chunk, and a cluster
      // then keeps the stream's name reserved.
      await source.fill();
      if (task.alone === true) releaseLock = await this.acquireRequestLock(task.stream, signal);
      upload.begin();
      const { config, state, time } = await restoreStream(
        connection,
        rules,
        task,
        source,
        {
          reached: (step) => {
            failure.step = step;
            upload.setPhase(step === 'last' ? 'recover' : 'upload');
            if (step === 'last') releaseLock();
          },
          uploaded: (bytes, count) => {
            memory.releaseAcknowledged(bytes);
            upload.recordAcknowledged(bytes, count);
          },
          refused: (error) => (failure.refusal = toPlainError(error)),
          ...(task.alone === true ? { turn: waitForLock } : {}),
        },
        signal,
      );
      const clockAhead = time === '' ? 0 : Date.parse(time) - Date.now();
      return { config, state, clockAhead, converted: failure.converted, ...upload.statistics() };
    } finally {
      releaseLock();
      await archive.chunks.return();
    }
  }

  private async acquireRequestLock(stream: string, signal: AbortSignal): Promise<() => void> {
    const lockAcquired = this.requestLock.acquire();
    try {
      return await raceWithAbort(lockAcquired, signal, `The restore of stream ${stream}`);
    } catch (error) {
      void lockAcquired.then((releaseLock) => releaseLock());
      throw error;
    }
  }
}

/** Tracks the statistics and progress of one stream's upload. */
class UploadTracker {
  private phase: Phase = 'upload';
  private bytes = 0;
  /** Bytes of the backup's archive that the acknowledged bytes stand for. */
  private progressBytes = 0;
  private chunks = 0;
  private startedAt = 0;
  private uploadFinishedAt = 0;

  constructor(
    private readonly task: RestoreTask,
    private readonly archive: UploadBytes,
    private readonly emit: EmitProgress,
  ) {}

  begin(): void {
    this.startedAt = this.uploadFinishedAt = performance.now();
  }

  setPhase(phase: Phase): void {
    if (phase === 'recover') this.uploadFinishedAt = performance.now();
    this.phase = phase;
    this.report();
  }

  recordAcknowledged(bytes: number, chunks: number): void {
    this.bytes = bytes;
    this.chunks = chunks;
    this.progressBytes = Math.max(this.progressBytes, this.archive.toArchiveBytes(bytes));
    this.report();
  }

  statistics(): Pick<RestoreTaskSuccess, 'chunks' | 'archiveBytes' | 'uploadSeconds' | 'recoverSeconds'> {
    const uploadSeconds = (this.uploadFinishedAt - this.startedAt) / 1000;
    const recoverSeconds = (performance.now() - this.uploadFinishedAt) / 1000;
    return { chunks: this.chunks, archiveBytes: this.bytes, uploadSeconds, recoverSeconds };
  }

  private report(): void {
    const { stream, archiveBytes: total } = this.task;
    // An archive that is rewritten during the upload may be longer than its file.
    const bytes = Math.min(this.progressBytes, total);
    this.emit({ stream, phase: this.phase, bytes, total, archiveBytes: this.bytes, chunks: this.chunks });
  }
}

/** An upload source that reads ahead. */
class BufferedSource implements UploadSource {
  /**
   * Offset at which the server creates the stream. For a V2 archive, this is the end of the first block, which contains
   * the stream's state.
   */
  streamCreatedAfterBytes: number | undefined;

  constructor(
    private readonly task: RestoreTask,
    private readonly readAhead: ReadAhead,
    readonly checkSent: UploadSource['checkSent'],
  ) {}

  /**
   * Bytes that can be sent as a probe without changing the archive's content: the S2 stream header, which may be
   * repeated at any chunk boundary. Undefined for a standalone server.
   */
  get probe(): Uint8Array | undefined {
    return this.task.clustered === true ? s2Header : undefined;
  }

  /**
   * Fills the read-ahead buffer.
   *
   * @throws BackupError if the file cannot be read or has been replaced
   */
  async fill(): Promise<void> {
    await this.readAhead.fill();
    if (this.task.format === 'v2')
      this.streamCreatedAfterBytes = endOfFirstBlock(this.readAhead.peekLeadingBytes(firstBlockHeaderEnd));
  }

  next(): Promise<Uint8Array | undefined> {
    return this.readAhead.next();
  }
}
