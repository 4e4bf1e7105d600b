import { stat } from 'node:fs/promises';
import { join } from 'node:path';
import { ifExists } from '../../disk/readJson';
import { isRemote } from '../../storage/address';
import type { StoredFile } from '../../storage/storage';
import { storageOf } from '../../storage/storageOf';
import { mapYielding } from '../../util/async/eventLoopYielder';
import { inParallel } from '../../util/async/inParallel';
import { isSystemFolderName, manifestName } from '../layout/layout';
import { listFolder } from '../layout/listFolder';
import { readUploadMarker } from '../remote/uploadMarker';

const maxConcurrentFiles = 16;
/** Tolerance in milliseconds for comparing modification times. Some file systems have a resolution of two seconds. */
const timestampToleranceMs = 2000;

/** The state of each file by its path in the set. A local file's version includes the ctime, which users cannot set. */
export type FileStates = ReadonlyMap<string, Omit<StoredFile, 'name'>>;

/**
 * Returns the state of each file of a set. In a local set, descends two folder levels.
 *
 * @param visit Called with each local folder before it is listed.
 */
export async function readFileStates(set: string, visit?: (folder: string) => void): Promise<FileStates> {
  if (isRemote(set)) {
    const { files } = await storageOf(set).list(set, { recursive: true });
    return new Map(await mapYielding(files, (file) => [file.name, file] as const));
  }
  const listPaths = async (folder: string, depth: number): Promise<string[]> => {
    visit?.(join(set, folder));
    const { files, folders, linkedFolders } = await listFolder(join(set, folder));
    const filePaths = files.map((name) => `${folder}${name}`);
    if (depth === 0) return filePaths;
    // A set at the root of a drive shares its folder with the catalog and with system folders that cannot be read.
    const names = [...folders, ...linkedFolders].filter((name) => folder !== '' || !isSystemFolderName(name));
    return [
      ...filePaths,
      ...(await inParallel(names, maxConcurrentFiles, (name) => listPaths(`${folder}${name}/`, depth - 1))).flat(),
    ];
  };
  const paths = await listPaths('', 2);
  const states = await inParallel(paths, maxConcurrentFiles, async (path) => {
    const found = await ifExists(stat(join(set, path)));
    if (found === undefined) return [];
    const { size, mtimeMs: modified, ctimeMs, ino } = found;
    return [[path, { size, modified, version: `${ino} ${size} ${modified} ${ctimeMs}` }] as const];
  });
  return new Map(states.flat());
}

/**
 * Returns a function that tests whether a file may have been written after the backup. A local file is tested by its
 * time. An object's time is that of its upload, so an object is tested by the ETag in the set's upload marker.
 */
export async function createModificationTest(set: string, files: FileStates): Promise<(path: string) => boolean> {
  if (isRemote(set)) {
    const marker = await readUploadMarker(set);
    return (path) => files.has(path) && files.get(path)?.version !== marker?.objects.get(path)?.version;
  }
  const backupEndTime = (files.get(manifestName)?.modified ?? 0) + timestampToleranceMs;
  return (path) => (files.get(path)?.modified ?? 0) > backupEndTime;
}
