import { createArchiveVerifier } from '../../archive/open';
import { writeBackupJson } from '../../backupSet/read/backupJson';
import { openArchiveFile, type ArchiveSink } from '../../backupSet/write/openArchiveFile';
import { createKeyForFile } from '../../encryption/fileKeys';
import { isBackupError, type BackupError } from '../../errors';
import type { ArchiveFormat } from '../../model';
import type { SnapshotSink } from '../../nats/stream/snapshot';
import type { TransferConnectionPool } from '../threads/transferConnectionPool';
import type { UnverifiedSnapshotTask } from '../threads/transferTasks';
import { AnnouncementSink } from './announcementSink';
import { receiveSnapshot } from './receiveSnapshot';

/**
 * Writes a snapshot and its `backup.json` to a folder without verifying it. If the server aborts the snapshot, keeps the
 * part that arrived.
 *
 * @throws BackupError for any other failure, after removing the partial file.
 */
export async function receiveUnverifiedSnapshot(
  task: UnverifiedSnapshotTask,
  connections: TransferConnectionPool,
  signal: AbortSignal,
): Promise<undefined> {
  const file = await openArchiveFile(task.folder, { key: await createKeyForFile(task.encryption) });
  const sink = new UnverifiedSink(task.stream, file);
  try {
    await receiveSnapshot(task, connections, sink, signal).catch((error: unknown) => {
      if (!isBackupError(error) || error.code !== 'serverError' || error.serverCode !== undefined) throw error;
    });
    // The end of an aborted snapshot can overtake the reply to the request.
    if (sink.isAnnounced) writeBackupJson(task.folder, sink.requireAnnouncement());
    await file.finish(sink.format);
    return undefined;
  } finally {
    file.abort();
  }
}

class UnverifiedSink extends AnnouncementSink implements SnapshotSink {
  readonly waiting = 0;
  readonly room = Infinity;
  readonly failed = new Promise<BackupError>(() => undefined);
  /** A verifier that reads only the beginning, to detect the format. */
  private readonly detector = createArchiveVerifier();

  constructor(
    stream: string,
    private readonly file: ArchiveSink,
  ) {
    super(stream);
  }

  get format(): ArchiveFormat {
    return this.detector.format ?? 'v1';
  }

  chunk(bytes: Uint8Array): void {
    this.file.write(bytes);
    try {
      if (this.detector.format === undefined) this.detector.write(bytes);
    } catch {
      // Damage is expected.
    }
  }
}
