import { stat } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { withFileErrors } from '../../disk/fileError';
import { ownerFile, type Heartbeat } from '../../disk/owner';
import { flush } from '../../disk/privateFile';
import { ifExists } from '../../disk/readJson';
import { replaceFile } from '../../disk/replaceFile';
import { removeWithRetry } from '../../disk/retryWhileFileBusy';
import { claimJournalFolder } from './claimJournalFolder';
import { serializeRecord, type OperationRecord, type Replacement } from './operationRecord';

export const recordFileName = 'operation.json';
/** Name of the file with which another process stops the owner of a record. The owner never overwrites it. */
const takeoverFileName = 'taken-over';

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
    const { folder, heartbeat } = await claimJournalFolder(location, now);
    const record = { ...details, startedAt: now.toISOString(), isDeleted: false, isInterrupted: false };
    const operation = new RecordedOperation(location, folder, heartbeat, record);
    try {
      await operation.update({});
      for (const parent of [dirname(folder), location]) await flush(parent, 'folder');
      return operation;
    } catch (error) {
      await operation.end();
      throw error;
    }
  }

  /** Name of the record's folder. */
  get id(): string {
    return basename(this.folder);
  }

  /** Returns whether another process is resolving the operation, or has resolved it. */
  async isTakenOver(): Promise<boolean> {
    return (await isRecordTakenOver(this.folder)) || (await isMissing(this.folder));
  }

  /** Records whether the replacement may be opened. Never throws: without this record, it is uploaded again. */
  async markVerified(verified: OperationRecord['verified']): Promise<void> {
    if (verified !== this.record.verified) await this.update({ verified }).catch(() => undefined);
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
  async interrupt(fenceToken?: string): Promise<void> {
    await this.heartbeat.stop();
    await this.update({ isInterrupted: true, fenceToken }).catch(() => undefined);
  }

  /** Removes the record. Never throws: a record that remains is reported later and can be dismissed. */
  async end(): Promise<void> {
    await this.heartbeat.stop();
    if (!(await this.isTakenOver())) await removeRecord(this.folder).catch(() => undefined);
  }

  private async update(change: Partial<OperationRecord>): Promise<void> {
    this.record = { ...this.record, ...change };
    await replaceFile(join(this.folder, recordFileName), serializeRecord(this.record, this.location));
  }
}

/** Returns a text that changes with each heartbeat of a record's owner. */
export async function readRecordHeartbeat(folder: string): Promise<string> {
  return String((await ifExists(stat(join(folder, ownerFile))))?.mtimeMs);
}

/** Makes the owner of a record stop before its next destructive request, in case it was only suspended. */
export async function takeOverRecord(folder: string): Promise<void> {
  await replaceFile(join(folder, takeoverFileName), '');
}

export async function isRecordTakenOver(folder: string): Promise<boolean> {
  return (await stat(join(folder, takeoverFileName)).catch(() => undefined)) !== undefined;
}

async function isMissing(path: string): Promise<boolean> {
  return await ifExists(stat(path)).then(
    (found) => found === undefined,
    () => false,
  );
}

/** Removes the folder of an operation. @throws BackupError `fileAccess` */
export async function removeRecord(folder: string): Promise<void> {
  await withFileErrors('remove the operation record', folder, async () => {
    // Delete the record first. A record without its owner file would look like a running operation.
    await removeWithRetry(join(folder, recordFileName), { force: true });
    await removeWithRetry(folder, { recursive: true, force: true });
  });
}
