import { BackupError } from '../../errors';
import type { SnapshotAnnouncement } from '../../nats/stream/snapshot';

/** Keeps what the server announced of a snapshot until its end. */
export class AnnouncedSink {
  private announcement: SnapshotAnnouncement | undefined;

  constructor(protected readonly stream: string) {}

  announce(announcement: SnapshotAnnouncement): void {
    this.announcement = announcement;
  }

  announced(): SnapshotAnnouncement {
    if (this.announcement !== undefined) return this.announcement;
    throw new BackupError('internal', `Stream ${this.stream}: the snapshot ended before it was announced.`);
  }
}
