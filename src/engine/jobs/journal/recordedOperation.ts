import { randomBytes } from 'node:crypto';
import { dirname, join } from 'node:path';
import { formatSetFolderName, operationsFolderName } from '../../backupSet/layout/layout';
import { withFileErrors } from '../../disk/fileError';
import { claimFolder, type Heartbeat } from '../../disk/owner';
import { flush, createPrivateFolder, writePrivateFile } from '../../disk/privateFile';
import { replaceFile } from '../../disk/replaceFile';
import { removeWithRetry } from '../../disk/retryWhileFileBusy';
import { serializeRecord, type OperationRecord, type Replacement } from './operationRecord';

export const recordFileName = 'operation.json';

/** The record on disk of an operation that this process is running. */
export class RecordedOperation {
  private constructor(
    readonly location: string,
    private readonly folder: string,
    private readonly heartbeat: Heartbeat,
    private record: OperationRecord,
  ) {}

  /**
   * Writes a record and flushes it, so that it survives a power failure. Call this before the first write to the server.
   *
   * @param location absolute path of the backup location
   * @throws BackupError `fileAccess`, `diskFull`
   */
  static async begin(
    location: string,
    details: Omit<OperationRecord, 'startedAt' | 'isDeleted' | 'isInterrupted'>,
  ): Promise<RecordedOperation> {
    const now = new Date();
    const folder = join(
      location,
      operationsFolderName,
      `${formatSetFolderName(now)}-${randomBytes(4).toString('hex')}`,
    );
    const record = { ...details, startedAt: now.toISOString(), isDeleted: false, isInterrupted: false };
    await createPrivateFolder(folder);
    const operation = new RecordedOperation(location, folder, await claimFolder(folder), record);
    try {
      await writePrivateFile(join(folder, '.gitignore'), '*\n');
      await operation.update({});
      for (const parent of [dirname(folder), location]) await flush(parent, 'folder');
      return operation;
    } catch (error) {
      await operation.end();
      throw error;
    }
  }

  /** Records the safety backup and the replacement. @throws BackupError `fileAccess`, `diskFull` */
  async addBackups(savedIn: string | undefined, replacement: Replacement | undefined): Promise<void> {
    const { original } = this.record;
    await this.update({
      ...(original && savedIn !== undefined && { original: { ...original, savedIn } }),
      ...(replacement && { replacement }),
    });
  }

  /** Records that the server confirmed the deletion. Never throws: a full disk must not prevent the restore. */
  async markDeleted(): Promise<void> {
    await this.update({ isDeleted: true }).catch(() => undefined);
  }

  /**
   * Marks the record as interrupted and keeps it for the user to resolve. Never throws: a record without a heartbeat is
   * eventually treated as interrupted anyway.
   */
  async interrupt(): Promise<void> {
    await this.heartbeat.stop();
    await this.update({ isInterrupted: true }).catch(() => undefined);
  }

  /** Removes the record. Never throws: a record that remains is reported later and can be dismissed. */
  async end(): Promise<void> {
    await this.heartbeat.stop();
    await removeRecord(this.folder).catch(() => undefined);
  }

  private async update(change: Partial<OperationRecord>): Promise<void> {
    this.record = { ...this.record, ...change };
    await replaceFile(join(this.folder, recordFileName), serializeRecord(this.record, this.location));
  }
}

/** Removes the folder of an operation. @throws BackupError `fileAccess` */
export async function removeRecord(folder: string): Promise<void> {
  await withFileErrors('remove the operation record', folder, async () => {
    // Delete the record first. A record without its owner file would look like a running operation.
    await removeWithRetry(join(folder, recordFileName), { force: true });
    await removeWithRetry(folder, { recursive: true, force: true });
  });
}
