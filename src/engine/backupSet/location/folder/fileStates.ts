import { lstatSync, readdirSync, statSync } from 'node:fs';
import { stat } from 'node:fs/promises';
import { join, sep } from 'node:path';
import { setImmediate } from 'node:timers/promises';
import { ifExists } from '../../../disk/readJson';
import { toFileState } from '../../../storage/localStorage';
import type { FileState } from '../../../storage/storage';
import { throwIfAborted } from '../../../util/async/abort';
import { inParallel } from '../../../util/async/inParallel';
import { isSystemFolderName, manifestName } from '../../layout/layout';
import { listFolder } from '../../layout/listFolder';
import { type FileStates, type ScanOptions, type SetPresence } from '../location';

const maxConcurrentFiles = 16;
/** Number of folder levels in a set: `data`, and the folder of a stream. */
const setDepth = 2;
/** Number of sets that are scanned between two turns of the event loop. */
const setsPerBatch = 20;

/** Implements `Location.surveySets`. A local file costs little, so every set is examined. */
export async function surveySets(contextFolder: string, names: readonly string[]): Promise<Map<string, SetPresence>> {
  const found = await inParallel(names, maxConcurrentFiles, async (name) => {
    const manifest = await stat(join(contextFolder, name, manifestName)).catch(() => undefined);
    return manifest?.isFile() === true ? [[name, { manifestVersion: toFileState(manifest).version }] as const] : [];
  });
  return new Map(found.flat());
}

/** Implements `Location.readFileStates`. */
export async function readFileStates(set: string, visit?: (folder: string) => void): Promise<FileStates> {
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
  const paths = await listPaths('', setDepth);
  const states = await inParallel(paths, maxConcurrentFiles, async (path) => {
    const found = await ifExists(stat(join(set, path)));
    return found === undefined ? [] : [[path, toFileState(found)] as const];
  });
  return new Map(states.flat());
}

/** Implements `Location.scanSets`. It is cheaper than {@link readFileStates} only with blocking calls. */
export async function* scanSets(
  contextFolder: string,
  names: readonly string[],
  { mayBlock = false, signal }: ScanOptions,
): AsyncGenerator<Map<string, FileStates>, void> {
  const scanner = new BlockingScanner();
  for (let at = 0; mayBlock && at < names.length; at += setsPerBatch) {
    await setImmediate();
    throwIfAborted(signal, 'The search for backups');
    const batch = new Map<string, FileStates>();
    for (const name of names.slice(at, at + setsPerBatch)) {
      try {
        batch.set(name, scanner.scan(join(contextFolder, name)));
      } catch {
        // Reading the set separately gives the error in its usual form.
      }
    }
    yield batch;
  }
}

/** Reads the files of sets in the order of {@link readFileStates}. */
class BlockingScanner {
  /** The files of the last stream folder that was listed. Listing a folder costs more than examining its two files. */
  private usualNames: readonly string[] = [];

  scan(set: string): FileStates {
    const states = new Map<string, FileState>();
    this.addFolder(states, set, '', setDepth);
    return states;
  }

  private addFolder(states: Map<string, FileState>, folder: string, prefix: string, depth: number): void {
    if (depth === 0 && this.addUsualFiles(states, folder, prefix)) return;
    const folders: string[] = [];
    const files: string[] = [];
    for (const entry of readdirSync(folder, { withFileTypes: true })) {
      if (entry.isSymbolicLink()) throw new Error('Links are left to the asynchronous reader.');
      (entry.isDirectory() ? folders : files).push(entry.name);
    }
    for (const name of files.sort()) states.set(prefix + name, toFileState(statSync(folder + sep + name)));
    if (depth === 0) this.usualNames = isArchiveWithItsJson(files) ? files : [];
    for (const name of depth === 0 ? [] : folders.sort())
      if (prefix !== '' || !isSystemFolderName(name))
        this.addFolder(states, folder + sep + name, `${prefix}${name}/`, depth - 1);
  }

  /** Returns false unless a folder has all usual files. It overlooks further files, which are no damage. */
  private addUsualFiles(states: Map<string, FileState>, folder: string, prefix: string): boolean {
    const found = this.usualNames.map((name) => lstatSync(folder + sep + name, { throwIfNoEntry: false }));
    if (found.length === 0 || !found.every((each) => each?.isFile() === true)) return false;
    for (const [index, name] of this.usualNames.entries()) states.set(prefix + name, toFileState(found[index]!));
    return true;
  }
}

function isArchiveWithItsJson(names: readonly string[]): boolean {
  return names.length === 2 && names.filter((name) => name.endsWith('.json')).length === 1;
}
