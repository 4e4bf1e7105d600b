import { lstat } from 'node:fs/promises';
import { basename, join, resolve } from 'node:path';
import { withFileErrors } from '../../disk/fileError';
import { ifExists } from '../../disk/readJson';
import { isPartialFolderName, manifestName } from '../../backupSet/layout/layout';
import type { Manifest } from '../../backupSet/manifest/manifest';
import { readManifest } from '../../backupSet/manifest/manifestFile';
import { assertNotRead } from '../../backupSet/manifest/readSigns';
import { summarize, type SetSummary } from '../../backupSet/manifest/summarize';
import { BackupError, toBackupError } from '../../errors';
import { throwIfAborted } from '../../util/abort';
import { findOperationNeeding } from '../replace/record/findOperations';
import { rateSet, type Proved } from './rateSet';

/** What would be gone with a set. */
export interface SetAtStake {
  /** Absolute. */
  directory: string;
  /** Absent where its manifest is damaged. */
  summary?: SetSummary;
  /** Of all its files. */
  bytes: number;
  /** Streams of which it has the last verified backup, among all sets that are known. */
  lastOf: string[];
}

/**
 * Has only a backup set of ours be deleted, moved or renamed, and none that is being written or read, or that an unfinished
 * operation needs.
 *
 * @returns its manifest; undefined where that is damaged
 * @throws BackupError `notABackup`, `fileAccess`
 */
export async function assertFreeSet(directory: string): Promise<Manifest | undefined> {
  const found = await withFileErrors('look at the backup', directory, () => lstat(directory));
  if (found.isSymbolicLink()) {
    const text = `${directory} is a symbolic link, so it is not changed. Remove the link yourself, or open the folder that it points to.`;
    throw new BackupError('notABackup', text);
  }
  const manifest = found.isDirectory() ? await ifExists(lstat(join(directory, manifestName))) : undefined;
  if (manifest?.isFile() !== true || isPartialFolderName(basename(directory))) {
    const text = `${directory} is no backup set, so it is left alone. Choose the folder that has the ${manifestName}.`;
    throw new BackupError('notABackup', text);
  }
  await assertNotRead(directory);
  const operation = await findOperationNeeding(directory);
  if (operation !== undefined) {
    const text = `${directory} is needed by an unfinished operation on stream ${operation.stream}. Resolve that operation first.`;
    throw new BackupError('fileAccess', text);
  }
  try {
    return await readManifest(directory);
  } catch (thrown) {
    const error = toBackupError(thrown);
    if (error.code === 'notABackup' || error.code === 'fileAccess') throw error;
    return undefined;
  }
}

/**
 * Tells what would be gone with some sets.
 *
 * @param directories absolute paths of sets
 * @param others all sets that are known, with their contexts; those that would go may be among them
 * @throws BackupError what {@link assertFreeSet} throws; `cancelled`
 */
export async function lookAtSets(
  directories: readonly string[],
  others: readonly { path: string; context: string }[],
  proved?: Proved,
  signal?: AbortSignal,
): Promise<SetAtStake[]> {
  const going = new Set(directories.map((each) => resolve(each)));
  const sets: SetAtStake[] = [];
  /** By context and stream, the newest of the sets that go which has a verified backup of it. */
  const last = new Map<string, Map<string, { set: SetAtStake; started: number }>>();
  for (const directory of going) {
    throwIfAborted(signal, 'Looking at the backups');
    const manifest = await assertFreeSet(directory);
    const bytes = (manifest?.files ?? []).reduce((sum, { size }) => sum + size, 0);
    const set: SetAtStake = { directory, bytes, lastOf: [], ...(manifest && { summary: summarize(manifest) }) };
    sets.push(set);
    if (manifest === undefined) continue;
    const ofContext = last.get(manifest.context) ?? new Map<string, { set: SetAtStake; started: number }>();
    last.set(manifest.context, ofContext);
    const started = Date.parse(manifest.started);
    for (const name of await verifiedIn(directory, proved)) {
      if ((ofContext.get(name)?.started ?? -Infinity) < started) ofContext.set(name, { set, started });
    }
  }
  for (const { path, context } of others) {
    const wanted = last.get(context);
    if (wanted === undefined || wanted.size === 0 || going.has(path)) continue;
    throwIfAborted(signal, 'Looking at the backups');
    for (const name of await verifiedIn(path, proved)) wanted.delete(name);
  }
  for (const ofContext of last.values()) for (const [name, { set }] of ofContext) set.lastOf.push(name);
  return sets;
}

/** Streams with messages; none of a set that cannot be read. */
async function verifiedIn(directory: string, proved?: Proved): Promise<string[]> {
  const rated = await rateSet(directory, proved).catch(() => undefined);
  const verified = (rated?.streams ?? []).filter((stream) => stream.verified && stream.holds === 'messages');
  return verified.map(({ name }) => name);
}
