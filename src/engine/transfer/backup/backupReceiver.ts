import type { BackupError } from '../../errors';
import type { ServerConnection } from '../../nats/connection/serverConnection';
import { serverRules } from '../../nats/api/serverRules';
import { takeSnapshot, type SnapshotSink } from '../../nats/stream/snapshot';
import { bytesAhead, sendingWindow } from '../../nats/stream/snapshotPace';
import type { TransferProgress } from '../../progress';
import { throwIfAborted, untilAborted } from '../../util/abort';
import { Semaphore } from '../../util/semaphore';
import { AnnouncedSink } from './announcedSink';
import { CollectedArchive } from './collectedArchive';
import type { TransferConnectionPool } from '../threads/transferConnectionPool';
import type { Spool, SpoolThread } from './spoolThread';
import type { BackupTask, BackupTaskResult } from '../threads/transferTasks';

/** Maximum number of small archives queued for the spool thread. More would only wait and double their memory use. */
const maxQueuedWrites = 8;

type Emit = (progress: TransferProgress) => void;

/**
 * Writes snapshots to disk and verifies them as they arrive. The calling thread receives and hashes the data. A spool
 * thread verifies and writes it, so that a disk that stalls for seconds does not abort the backup.
 */
export class BackupReceiver {
  /** Limits the spool thread to one streamed archive at a time. */
  private readonly spools = new Semaphore(1);
  /** Limits the queued in-memory archives, so that cancellation has few writes to wait for. */
  private readonly writes = new Semaphore(maxQueuedWrites);
  /**
   * Streams that have grown beyond the small size. They are remembered because their task is retried if the server
   * rejects a new snapshot while it is still ending the aborted one.
   */
  private readonly grown = new Set<string>();

  constructor(
    private readonly connections: TransferConnectionPool,
    private readonly thread: SpoolThread,
  ) {}

  /**
   * Backs up one stream.
   *
   * @throws BackupError, in which case the caller must remove the folder's contents
   */
  async receive(task: BackupTask, emit: Emit, signal: AbortSignal): Promise<BackupTaskResult> {
    this.thread.start();
    const begin = performance.now();
    const result =
      (task.isSmall === true && !this.grown.has(task.stream) ? await this.collect(task, emit, signal) : undefined) ??
      (await this.stream(task, emit, signal));
    return { ...result, seconds: (performance.now() - begin) / 1000 };
  }

  /** Receives a small stream into memory and then writes it. Returns undefined if the stream has grown too large. */
  private async collect(task: BackupTask, emit: Emit, signal: AbortSignal) {
    const { stream, expectedBytes: total } = task;
    const archive = new CollectedArchive(stream, () => {
      emit({ stream, phase: 'backup', bytes: 0, total, archiveBytes: 0, chunks: 0 });
    });
    try {
      await this.snapshot(task, archive, signal);
    } catch (error) {
      if (!archive.hasOverflowed) throw error;
      this.grown.add(task.stream);
      return undefined;
    }
    const announced = archive.announced();
    return await this.writes.run(async () => {
      throwIfAborted(signal, `The backup of stream ${stream}`);
      const buffered = { stream, folder: task.folder, bytes: archive.toBytes(), announced };
      const { summary, files } = await this.thread.write(buffered, signal);
      return { summary, ...announced, chunks: archive.chunkCount, files, isFlushed: false };
    });
  }

  private async stream(task: BackupTask, emit: Emit, signal: AbortSignal) {
    const ringBytes = bytesAhead(sendingWindow(serverRules(task.serverVersion), task));
    const fill = (sink: SpoolSink) => this.snapshot(task, sink, signal);
    return await this.spools.run(() => this.spool(task, ringBytes, emit, signal, fill));
  }

  private async snapshot(task: BackupTask, sink: SnapshotSink, signal: AbortSignal): Promise<void> {
    const take = (connection: ServerConnection) =>
      takeSnapshot(connection, serverRules(task.serverVersion), task, sink, signal);
    await this.connections.use(task.settings, signal, take);
  }

  /** @param fill Writes the complete archive to the sink. */
  private async spool(
    task: BackupTask,
    ringBytes: number,
    emit: Emit,
    signal: AbortSignal,
    fill: (sink: SpoolSink) => Promise<void>,
  ): Promise<Omit<BackupTaskResult, 'seconds'>> {
    const { stream, folder, expectedBytes } = task;
    let chunks = 0;
    const spool = this.thread.begin({ stream, folder, expectedBytes }, ringBytes, (progress) =>
      emit({ ...progress, chunks }),
    );
    try {
      const sink = new SpoolSink(stream, spool, () => (chunks += 1));
      await fill(sink);
      const announced = sink.announced();
      const { summary, files } = await untilAborted(spool.finish(announced), signal, `The backup of stream ${stream}`);
      return { summary, ...announced, chunks, files, isFlushed: true };
    } catch (error) {
      await spool.abort();
      throw error;
    }
  }
}

class SpoolSink extends AnnouncedSink implements SnapshotSink {
  readonly failed: Promise<BackupError>;

  constructor(
    stream: string,
    private readonly spool: Spool,
    private readonly count: () => void,
  ) {
    super(stream);
    this.failed = spool.failed;
  }

  get waiting(): number {
    return this.spool.waiting;
  }

  get room(): number {
    return this.spool.room;
  }

  chunk(bytes: Uint8Array): void {
    this.count();
    this.spool.write(bytes);
  }
}
