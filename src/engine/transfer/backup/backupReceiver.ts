import { join } from 'node:path';
import { createArchiveVerifier } from '../../archive/open';
import { backupJsonName } from '../../backupSet/layout/layout';
import { formatBackupJson } from '../../backupSet/read/backupJson';
import { writeArchive } from '../../backupSet/write/writeArchive';
import { writePrivateFile } from '../../disk/privateFile';
import { createKeyForFile } from '../../encryption/fileKeys';
import { BackupError } from '../../errors';
import { serverRules } from '../../nats/api/serverRules';
import type { SnapshotAnnouncement, SnapshotSink } from '../../nats/stream/snapshot';
import { computeMaxBacklogBytes, computeSendingWindow } from '../../nats/stream/snapshotAckPacer';
import type { TransferProgress } from '../../progress';
import { throwIfAborted, raceWithAbort } from '../../util/async/abort';
import { Semaphore } from '../../util/async/semaphore';
import type { TransferConnectionPool } from '../threads/transferConnectionPool';
import type { BackupTask, BackupTaskResult } from '../threads/transferTasks';
import { AnnouncementSink } from './announcementSink';
import { receiveSnapshot } from './receiveSnapshot';
import type { Spool, SpoolThread } from './spoolThread';

/** Maximum number of small archives that are written concurrently. More would only wait and double their memory use. */
const maxConcurrentWrites = 8;

type EmitProgress = (progress: TransferProgress) => void;

/**
 * Writes snapshots to disk and verifies them. The calling thread receives the data and never blocks on the disk, so that
 * a disk that stalls for seconds does not abort the backup. A spool thread verifies and writes a large archive as it
 * arrives. A small one is not worth starting that thread, and is written with asynchronous calls.
 */
export class BackupReceiver {
  /** Semaphore that limits the spool thread to one streamed archive at a time. */
  private readonly spoolSemaphore = new Semaphore(1);
  /**
   * Semaphore that limits the number of in-memory archives being written, so that a cancellation has few writes to wait for.
   */
  private readonly writeSemaphore = new Semaphore(maxConcurrentWrites);
  /**
   * Names of the streams that were expected to be small but outgrew the in-memory buffer. A retried task for such a
   * stream goes straight to disk. A retry happens if the server rejects the new snapshot while it is still ending the
   * aborted snapshot.
   */
  private readonly overflowedStreams = new Set<string>();

  constructor(
    private readonly connections: TransferConnectionPool,
    private readonly thread: SpoolThread,
  ) {}

  /**
   * Backs up one stream.
   *
   * @throws BackupError, in which case the caller must remove the folder's contents
   */
  async receive(task: BackupTask, emit: EmitProgress, signal: AbortSignal): Promise<BackupTaskResult> {
    const startedAt = performance.now();
    const result =
      (task.isSmall === true && !this.overflowedStreams.has(task.stream)
        ? await this.receiveIntoMemory(task, emit, signal)
        : undefined) ?? (await this.streamToDisk(task, emit, signal));
    return { ...result, seconds: (performance.now() - startedAt) / 1000 };
  }

  /** Receives a small stream into memory and then writes it. Returns undefined if the stream has grown too large. */
  private async receiveIntoMemory(task: BackupTask, emit: EmitProgress, signal: AbortSignal) {
    const { stream, folder, expectedBytes: total, recordsSequences, mediumBytes } = task;
    const onProgress = (archiveBytes: number, chunks: number) => {
      // The uncompressed size is unknown until the archive is verified.
      if (chunks === 0 || mediumBytes !== undefined)
        emit({ stream, phase: 'backup', bytes: Math.min(archiveBytes, total), total, archiveBytes, chunks });
    };
    const archive = new InMemoryArchiveSink(stream, onProgress, maxSmallArchiveBytes + 2 * (mediumBytes ?? 0));
    try {
      await receiveSnapshot(task, this.connections, archive, signal);
    } catch (error) {
      if (!archive.hasOverflowed) throw error;
      this.overflowedStreams.add(task.stream);
      return undefined;
    }
    const announcement = archive.requireAnnouncement();
    return await this.writeSemaphore.run(async () => {
      const key = await createKeyForFile(task.encryption);
      throwIfAborted(signal, `The backup of stream ${stream}`);
      const bytes = archive.toBytes();
      const verifier = createArchiveVerifier({ stream, recordsSequences, isNewSnapshot: true });
      verifier.write(bytes);
      const summary = verifier.end();
      const json = formatBackupJson(announcement, summary.sequences);
      const files = [
        await writeArchive(folder, summary.format, bytes, key),
        { name: backupJsonName, ...(await writePrivateFile(join(folder, backupJsonName), json)) },
      ];
      return { summary, ...announcement, chunks: archive.chunkCount, files, key, isFlushed: false };
    });
  }

  private async streamToDisk(task: BackupTask, emit: EmitProgress, signal: AbortSignal) {
    const ringBytes = computeMaxBacklogBytes(computeSendingWindow(serverRules(task.serverVersion), task));
    const fillSink = (sink: SpoolSink) => receiveSnapshot(task, this.connections, sink, signal);
    return await this.spoolSemaphore.run(() => this.spoolArchive(task, ringBytes, emit, signal, fillSink));
  }

  /**
   * Streams one archive to the spool thread, which verifies it and writes it to disk. Removes the partial file after a
   * failure.
   *
   * @param fillSink Writes the complete archive to the sink.
   */
  private async spoolArchive(
    task: BackupTask,
    ringBytes: number,
    emit: EmitProgress,
    signal: AbortSignal,
    fillSink: (sink: SpoolSink) => Promise<void>,
  ): Promise<Omit<BackupTaskResult, 'seconds'>> {
    const { stream, folder, expectedBytes, shouldFlush = true, recordsSequences } = task;
    let chunks = 0;
    const key = await createKeyForFile(task.encryption);
    const request = { stream, folder, expectedBytes, key, shouldFlush, recordsSequences };
    const spool = this.thread.begin(request, ringBytes, (progress) => emit({ ...progress, chunks }));
    try {
      const sink = new SpoolSink(stream, spool, () => (chunks += 1));
      await fillSink(sink);
      const announcement = sink.requireAnnouncement();
      const { summary, files } = await raceWithAbort(
        spool.finish(announcement),
        signal,
        `The backup of stream ${stream}`,
      );
      return { summary, ...announcement, chunks, files, key, isFlushed: true };
    } catch (error) {
      await spool.abort();
      throw error;
    }
  }
}

class SpoolSink extends AnnouncementSink implements SnapshotSink {
  readonly failed: Promise<BackupError>;

  constructor(
    stream: string,
    private readonly spool: Spool,
    private readonly onChunk: () => void,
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
    this.onChunk();
    this.spool.write(bytes);
  }
}

/** Maximum memory that one small stream may use in this thread. A medium stream gets twice its estimated size more. */
const maxSmallArchiveBytes = 1024 * 1024;

/**
 * Buffers a small archive in memory until the preceding ones have been written. This lets many small streams
 * be in flight concurrently, so that their round trips overlap.
 */
export class InMemoryArchiveSink extends AnnouncementSink implements SnapshotSink {
  readonly failed = new Promise<BackupError>(() => undefined);
  /** Number of bytes waiting to be written. Always 0, because chunks are stored in memory as they arrive. */
  readonly waiting = 0;
  private readonly chunks: Uint8Array<ArrayBuffer>[] = [];
  /** Whether the stream has grown too large since it was listed, and must be streamed to disk instead. */
  hasOverflowed = false;
  bytes = 0;

  /** @param onProgress Called for the server's reply, and for each chunk. */
  constructor(
    stream: string,
    private readonly onProgress: (bytes: number, chunks: number) => void,
    private readonly maxBytes = maxSmallArchiveBytes,
  ) {
    super(stream);
  }

  get chunkCount(): number {
    return this.chunks.length;
  }

  /** Returns the complete archive in a new buffer. */
  toBytes(): Uint8Array<ArrayBuffer> {
    const combined = new Uint8Array(this.bytes);
    let at = 0;
    for (const chunk of this.chunks) {
      combined.set(chunk, at);
      at += chunk.length;
    }
    return combined;
  }

  get room(): number {
    return this.maxBytes - this.bytes;
  }

  override announce(announcement: SnapshotAnnouncement): void {
    super.announce(announcement);
    this.onProgress(0, 0);
  }

  /**
   * Buffers a copy of the next chunk.
   *
   * @throws BackupError if the archive becomes too large; see {@link hasOverflowed}
   */
  chunk(bytes: Uint8Array): void {
    this.bytes += bytes.length;
    this.hasOverflowed = this.bytes > this.maxBytes;
    if (this.hasOverflowed)
      throw new BackupError('internal', `Stream ${this.stream} has grown too large to buffer in memory.`);
    this.chunks.push(new Uint8Array(bytes));
    this.onProgress(this.bytes, this.chunks.length);
  }
}
