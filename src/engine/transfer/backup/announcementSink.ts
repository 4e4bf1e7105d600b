import { BackupError } from '../../errors';
import type { SnapshotAnnouncement } from '../../nats/stream/snapshot';

/**
 * Base class for snapshot sinks. Stores the announcement, which is the server's reply to the snapshot request, until
 * the snapshot ends.
 */
export class AnnouncementSink {
  private announcement: SnapshotAnnouncement | undefined;

  constructor(protected readonly stream: string) {}

  get isAnnounced(): boolean {
    return this.announcement !== undefined;
  }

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
