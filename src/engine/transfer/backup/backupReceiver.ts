import type { BackupError } from '../../errors';
import type { ServerConnection } from '../../nats/connection/serverConnection';
import { serverRules } from '../../nats/api/serverRules';
import { takeSnapshot, type SnapshotSink } from '../../nats/stream/snapshot';
import { bytesAhead, sendingWindow } from '../../nats/stream/snapshotPace';
import type { TransferProgress } from '../../progress';
import { throwIfAborted, untilAborted } from '../../util/abort';
import { AtMost } from '../../util/atMost';
import { AnnouncedSink } from './announcedSink';
import { CollectedArchive } from './collectedArchive';
import type { KeptConnections } from '../threads/keptConnections';
import type { Spool, SpoolThread } from './spoolThread';
import type { BackupTask, BackupTaskResult } from '../threads/transferTasks';

/** More only wait, and take memory twice. */
const writtenAhead = 8;

type Emit = (progress: TransferProgress) => void;

/**
 * Takes snapshots to disk and proves them on the way. The calling thread receives; checking, writing and hashing is the work
 * of the one behind it, so that a disk that stands still for seconds does not end the backup.
 */
export class BackupReceiver {
  /** That thread has one archive at a time that comes in pieces. */
  private readonly spools = new AtMost(1);
  /** Of those that came whole a few, so that a cancel finds little to wait for. */
  private readonly writes = new AtMost(writtenAhead);
  /**
   * Streams that are not small any more. Their task comes again where the server refuses another snapshot because it has not
   * ended the one that was given up.
   */
  private readonly grown = new Set<string>();

  constructor(
    private readonly connections: KeptConnections,
    private readonly thread: SpoolThread,
  ) {}

  /** @throws BackupError; what the folder then holds is to be removed */
  async receive(task: BackupTask, emit: Emit, signal: AbortSignal): Promise<BackupTaskResult> {
    this.thread.start();
    const begin = performance.now();
    const result =
      (task.isSmall === true && !this.grown.has(task.stream) ? await this.collect(task, emit, signal) : undefined) ??
      (await this.stream(task, emit, signal));
    return { ...result, seconds: (performance.now() - begin) / 1000 };
  }

  /** @returns undefined for a stream that is not small any more */
  private async collect(task: BackupTask, emit: Emit, signal: AbortSignal) {
    const { stream, expectedBytes: total } = task;
    const archive = new CollectedArchive(stream, () => {
      emit({ stream, phase: 'backup', bytes: 0, total, archiveBytes: 0, chunks: 0 });
    });
    try {
      await this.snapshot(task, archive, signal);
    } catch (error) {
      if (!archive.isOutgrown) throw error;
      this.grown.add(task.stream);
      return undefined;
    }
    const announced = archive.announced();
    return await this.writes.run(async () => {
      throwIfAborted(signal, `The backup of stream ${stream}`);
      const whole = { stream, folder: task.folder, bytes: archive.whole(), announced };
      const { summary, files } = await this.thread.write(whole, signal);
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

  /** @param fill gives the whole archive to the sink */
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
