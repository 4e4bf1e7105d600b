import { stat } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { valueAt } from '../../config/fields/valueAt';
import { ifExists, readJsonObject } from '../../disk/readJson';
import { replaceFile } from '../../disk/replaceFile';
import { BackupError, messageOf } from '../../errors';
import type { JsonObject, JsonValue } from '../../model';
import type { ComparedField } from '../../results/configurationResults';
import { traitsOf } from '../../storage/address';
import { isObject } from '../../util/isObject';
import { undoFolderName } from '../layout/layout';

/** Name of the record in a subfolder of `undo`. No version reads a file with its extension as a configuration. */
const recordName = 'changes.record';

const maxRecordBytes = 64 * 1024 * 1024;

/** The update of one stream or consumer. */
export interface RecordedUpdate {
  stream: string;
  consumer?: string;
  changes: ComparedField[];
  /** The user's file with the new values, and its checksum from `sha256OfText` at that time. */
  file?: { path: string; sha256: string };
}

/** The messages that the updates of one stream have deleted. */
export interface RecordedLoss {
  stream: string;
  messages: number;
  exact: boolean;
  /** Path of the safety backup, relative to the record's folder. Absent if none was taken. */
  savedIn?: string;
}

/** What an operation has changed after it saved the previous configurations or files next to this record. */
export interface UndoRecord {
  operation: 'apply' | 'export';
  updates: RecordedUpdate[];
  losses: RecordedLoss[];
  /** Absolute path of the folder with the user's files. */
  directory?: string;
}

/** Returns whether a folder has the configurations from before one change. */
export function isUndoFolder(path: string): boolean {
  return basename(dirname(path)) === undoFolderName;
}

/** @throws BackupError `diskFull`, `fileAccess` */
export async function writeUndoRecord(folder: string, record: UndoRecord): Promise<void> {
  await replaceFile(join(folder, recordName), `${JSON.stringify({ format: 1, ...record }, undefined, 2)}\n`);
}

/**
 * Reads the record of an undo folder. Returns undefined if there is none, or if it was copied to another folder, whose files
 * then count in full.
 *
 * @throws BackupError `archiveDamaged`
 */
export async function readUndoRecord(folder: string): Promise<UndoRecord | undefined> {
  if (!traitsOf(folder).isOnDisk || !isUndoFolder(folder)) return undefined;
  const path = join(folder, recordName);
  try {
    if ((await ifExists(stat(path))) === undefined) return undefined;
    const { format, ...record } = await readJsonObject(path, maxRecordBytes);
    const { operation, updates, losses, directory = '' } = record;
    const isValid =
      format === 1 &&
      (operation === 'apply' || operation === 'export') &&
      isListOf(updates, isUpdate) &&
      isListOf(losses, isLoss) &&
      typeof directory === 'string';
    if (!isValid) throw new Error(`${path} is damaged, or was written by a newer version.`);
    return record as unknown as UndoRecord;
  } catch (cause) {
    const advice = 'To set back all values of this folder, including those that were changed later, delete that file.';
    throw new BackupError('archiveDamaged', `${messageOf(cause)} ${advice}`, { cause });
  }
}

function isListOf(list: JsonValue | undefined, isValid: (element: JsonObject) => boolean): boolean {
  return Array.isArray(list) && list.every((each) => isObject(each) && isValid(each));
}

function isUpdate({ stream, consumer = '', changes, file = { path: '', sha256: '' } }: JsonObject): boolean {
  const texts = [stream, consumer, valueAt(file, 'path'), valueAt(file, 'sha256')];
  return texts.every(isText) && isListOf(changes, ({ field, to }) => isText(field) && to !== undefined);
}

function isLoss({ stream, messages, savedIn = '' }: JsonObject): boolean {
  return isText(stream) && isText(savedIn) && typeof messages === 'number';
}

function isText(value: JsonValue | undefined): boolean {
  return typeof value === 'string';
}
