import { BackupError } from '../../errors';
import type { SnapshotAnnouncement, SnapshotSink } from '../../nats/stream/snapshot';
import { AnnouncedSink } from './announcedSink';

/** What one small stream may hold of this thread's memory. */
const mostBytes = 1024 * 1024;

/**
 * A small archive in memory, until the thread behind this one has written those before it: so many small streams are on
 * their way at once, and all of them together wait for a round trip.
 */
export class CollectedArchive extends AnnouncedSink implements SnapshotSink {
  readonly failed = new Promise<BackupError>(() => undefined);
  /** All is worked off as it comes. */
  readonly waiting = 0;
  private readonly chunks: Uint8Array<ArrayBuffer>[] = [];
  /** The stream has grown since it was listed: it has to be received like any other. */
  isOutgrown = false;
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

  /** All of it, in memory of its own. */
  whole(): Uint8Array<ArrayBuffer> {
    const whole = new Uint8Array(this.bytes);
    let at = 0;
    for (const chunk of this.chunks) {
      whole.set(chunk, at);
      at += chunk.length;
    }
    return whole;
  }

  get room(): number {
    return mostBytes - this.bytes;
  }

  override announce(announcement: SnapshotAnnouncement): void {
    super.announce(announcement);
    this.onAnnounced();
  }

  /** @throws BackupError when it is {@link isOutgrown} */
  chunk(bytes: Uint8Array): void {
    this.bytes += bytes.length;
    this.isOutgrown = this.bytes > mostBytes;
    if (this.isOutgrown) throw new BackupError('internal', `Stream ${this.stream} has grown.`);
    this.chunks.push(new Uint8Array(bytes));
  }
}
