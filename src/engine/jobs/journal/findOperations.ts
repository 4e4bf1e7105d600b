import { readdir } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { operationsFolderName } from '../../backupSet/layout/layout';
import { systemErrorCodeOf, withFileErrors } from '../../disk/fileError';
import { isAbandoned } from '../../disk/owner';
import { ifExists, readJsonObject } from '../../disk/readJson';
import { BackupError, toBackupError } from '../../errors';
import { traitsOf } from '../../storage/address';
import { isInsideFolder } from '../../util/paths';
import { parseRecord, type OperationRecord, type OriginalStream } from './operationRecord';
import { isRecordTakenOver, recordFileName, removeRecord } from './recordedOperation';
import { removeEndedRuns } from './recordedRun';

/** An operation that has a record in a backup location. */
export interface UnfinishedOperation extends OperationRecord {
  /** Absolute path of the record's folder. Empty for a restore that is known only from the mark of its stream. */
  folder: string;
  /** True while a process is still working on the operation. */
  isRunning: boolean;
  /** The records that failed or killed resolutions of this operation left, oldest first. They are closed with it. */
  attempts?: UnfinishedOperation[];
  /** The records of its uploads with temporary limits. */
  uploads?: UnfinishedOperation[];
}

export interface FoundOperations {
  /** The operations, oldest first. */
  operations: UnfinishedOperation[];
  /** One error for each record that cannot be read. */
  problems: BackupError[];
}

export function hasRecord({ folder }: UnfinishedOperation): boolean {
  return folder !== '';
}

const maxRecordBytes = 16 * 1024 * 1024;

/**
 * Reads the unfinished operations of a backup location. The upload of an unfinished replace and the attempts to resolve
 * an operation are parts of that operation, and are not listed separately. Never throws.
 */
export async function findOperations(location: string): Promise<FoundOperations> {
  const { operations: records, problems } = await readRecords(location);
  const operations = records
    .filter((record) => !records.some((other) => isAttemptOf(other, record) || isUploadOf(other, record)))
    .map((record) => withParts(record, records));
  return { operations, problems };
}

function withParts(record: UnfinishedOperation, records: readonly UnfinishedOperation[]): UnfinishedOperation {
  const attempts = records
    .filter((other) => isAttemptOf(record, other))
    .sort((a, b) => Date.parse(a.startedAt) - Date.parse(b.startedAt));
  // An attempt that repeated the operation on the original stream has the newer state and safety backup.
  const current = attempts.findLast(({ kind, resolves }) => kind === record.kind && resolves?.hasOriginal) ?? record;
  const parts = [record, ...attempts];
  const uploads = records.filter((other) => parts.some((part) => isUploadOf(part, other)));
  const limits = uploads.at(-1)?.limits;
  return {
    ...current,
    folder: record.folder,
    ...(record.run !== undefined && { run: record.run }),
    isRunning: parts.some(({ isRunning }) => isRunning),
    ...(attempts.length > 0 && { attempts }),
    ...(limits && { limits, uploads }),
  };
}

function isAttemptOf({ folder }: UnfinishedOperation, other: OperationRecord): boolean {
  return other.resolves?.id === basename(folder);
}

/** Returns the streams that an operation or an attempt to resolve it may have left with a placeholder subject. */
export function listPausedStreams(operation: UnfinishedOperation): OriginalStream[] {
  return [operation, ...(operation.attempts ?? [])].flatMap(({ original, isDeleted }) =>
    isDeleted ? [] : (original ?? []),
  );
}

/** Removes the records of an operation. Its own is last, so that no attempt remains alone. @throws BackupError `fileAccess` */
export async function closeOperation(operation: UnfinishedOperation): Promise<void> {
  for (const { folder } of [...(operation.attempts ?? []), operation]) await removeRecord(folder);
  await removeUnrecordedRuns(dirname(dirname(operation.folder)), operation.run);
}

/** Removes the files of the runs that have ended and have no record. See `removeEndedRuns`. Never throws. */
export async function removeUnrecordedRuns(location: string, ended?: string): Promise<void> {
  await removeEndedRuns(location, async () => (await readRecords(location)).operations.map(({ run }) => run), ended);
}

/** Returns the records of a context's interrupted uploads, including those of unfinished replaces. Never throws. */
export async function findInterruptedUploads(location: string, context: string): Promise<UnfinishedOperation[]> {
  const { operations } = await readRecords(location);
  return operations.filter((each) => each.kind === 'restore' && each.context === context && !each.isRunning);
}

function isUploadOf({ kind, isDeleted, context, stream }: OperationRecord, other: OperationRecord): boolean {
  if ((kind !== 'replace' && kind !== 'merge') || !isDeleted) return false;
  return other.kind === 'restore' && other.context === context && other.stream === stream;
}

async function readRecords(location: string): Promise<FoundOperations> {
  const found: FoundOperations = { operations: [], problems: [] };
  // A bucket holds no records.
  if (!traitsOf(location).isOnDisk) return found;
  const parent = join(location, operationsFolderName);
  const recordProblem = (thrown: unknown) => {
    const { code, message, cause } = toBackupError(thrown);
    // The operation has just ended, or has not written its record yet.
    if (systemErrorCodeOf(cause) === 'ENOENT') return;
    const advice = 'Check the stream that the record refers to, then delete the record.';
    found.problems.push(
      new BackupError(code, `Cannot read the record of an unfinished operation. ${message} ${advice}`),
    );
  };
  const listEntries = () => ifExists(readdir(parent, { withFileTypes: true }));
  const entries = (await withFileErrors('list the folder', parent, listEntries).catch(recordProblem)) ?? [];
  for (const name of entries.flatMap((entry) => (entry.isDirectory() ? [entry.name] : [])).sort()) {
    await readOperation(join(parent, name)).then((operation) => found.operations.push(operation), recordProblem);
  }
  return found;
}

/**
 * Reads the record in an operation's folder.
 *
 * @throws BackupError if the operation is already resolved, or if its record is unreadable.
 */
export async function readUnfinishedOperation(folder: string): Promise<UnfinishedOperation> {
  const record = await readOperation(folder).catch((error: unknown) => {
    if (systemErrorCodeOf(toBackupError(error).cause) !== 'ENOENT') throw error;
    throw new BackupError('changedMeanwhile', 'This operation has already been resolved.');
  });
  return withParts(record, (await readRecords(dirname(dirname(folder)))).operations);
}

async function readOperation(folder: string): Promise<UnfinishedOperation> {
  const file = join(folder, recordFileName);
  const record = parseRecord(await readJsonObject(file, maxRecordBytes), dirname(dirname(folder)), file);
  const hasEnded = record.isInterrupted || (await isRecordTakenOver(folder)) || (await isAbandoned(folder));
  return { ...record, folder, isRunning: !hasEnded };
}

/**
 * Returns the unfinished operation that needs a backup set to finish or roll back, if the set's location has one.
 *
 * @throws BackupError if a record of that location cannot be read, because it may refer to the set
 */
async function findOperationUsingSet(set: string, find = findOperations): Promise<UnfinishedOperation | undefined> {
  const { operations, problems } = await find(dirname(dirname(set)));
  if (problems[0] !== undefined) throw problems[0];
  const usesSet = ({ original, replacement }: OperationRecord) =>
    [original?.savedIn, replacement?.source].some((path) => path !== undefined && isInsideFolder(set, path));
  return operations.find((operation) => usesSet(operation) || operation.attempts?.some(usesSet));
}

/** Returns a version of {@link findOperationUsingSet} that reads the records of each location only once. */
export function createOperationLookup(): (set: string) => Promise<UnfinishedOperation | undefined> {
  const locations = new Map<string, FoundOperations>();
  return (set) =>
    findOperationUsingSet(set, async (location) => {
      const found = locations.get(location) ?? (await findOperations(location));
      locations.set(location, found);
      return found;
    });
}
