import { BackupError } from '../../errors';
import type { SnapshotAnnouncement, SnapshotSink } from '../../nats/stream/snapshot';
import { AnnouncementSink } from './announcementSink';

/** Maximum memory that one small stream may use in this thread. */
const maxBufferedBytes = 1024 * 1024;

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

  constructor(
    stream: string,
    private readonly onAnnounced: () => void,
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
    return maxBufferedBytes - this.bytes;
  }

  override announce(announcement: SnapshotAnnouncement): void {
    super.announce(announcement);
    this.onAnnounced();
  }

  /**
   * Buffers a copy of the next chunk.
   *
   * @throws BackupError if the archive becomes too large; see {@link hasOverflowed}
   */
  chunk(bytes: Uint8Array): void {
    this.bytes += bytes.length;
    this.hasOverflowed = this.bytes > maxBufferedBytes;
    if (this.hasOverflowed)
      throw new BackupError('internal', `Stream ${this.stream} has grown too large to buffer in memory.`);
    this.chunks.push(new Uint8Array(bytes));
  }
}
