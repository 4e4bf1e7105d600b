import { BackupError } from '../../errors';
import type { SnapshotAnnouncement } from '../../nats/stream/snapshot';

/** Stores the server's announcement of a snapshot until the snapshot ends. */
export class AnnouncementSink {
  private announcement: SnapshotAnnouncement | undefined;

  constructor(protected readonly stream: string) {}

  announce(announcement: SnapshotAnnouncement): void {
    this.announcement = announcement;
  }

  requireAnnouncement(): SnapshotAnnouncement {
    if (this.announcement !== undefined) return this.announcement;
    throw new BackupError(
      'internal',
      `Stream ${this.stream}: the snapshot ended before the server replied to the request.`,
    );
  }
}
