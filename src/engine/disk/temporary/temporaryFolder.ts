import { execFile } from 'node:child_process';
import { lstat, mkdtemp, readdir, readFile, rm, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { poll } from '../../util/async/retry';
import { temporaryFolderError } from '../fileError';
import { hideFromGit, removeHiddenFolder, removeHiddenFolderSync } from '../gitIgnore';
import { claimFolder, isAbandoned, mayOwnerBeSuspended } from '../owner';
import { readSmallFile } from '../readJson';
import { isTemporaryName, temporaryPathPrefixOf, temporaryRoot, type TemporaryFolderPurpose } from '../temporaryPath';

/** A temporary file or folder. */
export interface TemporaryEntry {
  path: string;
  /** Removes the file or folder. Never throws. */
  remove: () => Promise<void>;
}

/** A private folder in the system's temporary folder. It contains an owner file. */
export type TemporaryFolder = TemporaryEntry;

const ownFolders = new Set<string>();
/** The folder that currently holds the temporary files of each purpose, with the number of its files. */
const sharedFolders = new Map<TemporaryFolderPurpose, { created: Promise<TemporaryFolder>; files: number }>();
let nextFileNumber = 1;

/**
 * Creates a temporary folder that is removed at the latest when the process exits. Also removes the folders of killed
 * processes, and ends the programs that are still running in them.
 *
 * @param action Verb phrase for error messages, such as "unpack backup.tgz".
 * @throws BackupError `fileAccess`
 */
export async function createTemporaryFolder(purpose: TemporaryFolderPurpose, action: string): Promise<TemporaryFolder> {
  await removeAbandonedFolders();
  const path = await mkdtemp(temporaryPathPrefixOf(purpose)).catch((error: unknown) => {
    throw temporaryFolderError(error, action);
  });
  if (ownFolders.size === 0) process.on('exit', removeOwnFolders);
  ownFolders.add(path);
  // CI jobs often place the temporary folder inside their checkout.
  const claimed = hideFromGit(path).then(() => claimFolder(path));
  const remove = async () => {
    await claimed.then((heartbeat) => heartbeat.stop()).catch(() => undefined);
    await removeHiddenFolder(path).catch(() => undefined);
    ownFolders.delete(path);
    if (ownFolders.size === 0) process.off('exit', removeOwnFolders);
  };
  try {
    await claimed;
  } catch (error) {
    await remove();
    throw error;
  }
  return { path, remove };
}

/**
 * Returns an unused path for a temporary file. The files of one purpose share a folder, which is removed with its last
 * file.
 *
 * @throws BackupError `fileAccess`
 */
export async function createTemporaryFile(purpose: TemporaryFolderPurpose, action: string): Promise<TemporaryEntry> {
  const known = sharedFolders.get(purpose);
  const shared = known ?? { created: createTemporaryFolder(purpose, action), files: 0 };
  sharedFolders.set(purpose, shared);
  shared.files += 1;
  const stopSharing = () => void (sharedFolders.get(purpose) === shared && sharedFolders.delete(purpose));
  const folder = await shared.created.catch((error: unknown) => {
    stopSharing();
    throw error;
  });
  const path = join(folder.path, `${nextFileNumber++}.tmp`);
  const remove = async () => {
    await rm(path, { force: true }).catch(() => undefined);
    if (--shared.files > 0) return;
    stopSharing();
    await folder.remove();
  };
  if (known !== undefined && (await stat(folder.path).catch(() => undefined)) === undefined) {
    // The system has cleaned its temporary folder.
    stopSharing();
    await remove();
    return await createTemporaryFile(purpose, action);
  }
  let removal: Promise<void> | undefined;
  return { path, remove: () => (removal ??= remove()) };
}

function removeOwnFolders(): void {
  for (const path of ownFolders) {
    try {
      removeHiddenFolderSync(path);
    } catch {
      // The next process that creates a temporary folder removes this one.
    }
  }
}

/** Removes the folders of killed processes, and ends the programs that are still running in them. Never throws. */
export async function removeAbandonedFolders(): Promise<void> {
  const folder = temporaryRoot();
  for (const name of await readdir(folder).catch(() => [])) {
    const path = join(folder, name);
    if (!isTemporaryName(name) || ownFolders.has(path)) continue;
    // The folder can belong to another user.
    if (!(await isAbandoned(path).catch(() => false)) || (await mayOwnerBeSuspended(path).catch(() => true))) continue;
    await endOrphanedProcess(path);
    // Do not retry, because a folder that this user cannot delete would delay every operation.
    await removeHiddenFolder(path, rm).catch(() => undefined);
  }
}

const exitTimeoutMs = 5000;

/** Returns the path of the file in which a program that works in a temporary folder records its process ID. */
export function pidFileOf(folder: string): string {
  return join(folder, 'process.pid');
}

/**
 * Kills the program that works in a temporary folder, and waits for it to exit. Process IDs are reused, so the process
 * is signaled only if the path of the folder's PID file is one of its arguments. Never throws.
 *
 * Does nothing on Windows, which ends the child processes of Node.js together with their parent.
 */
export async function endOrphanedProcess(folder: string): Promise<void> {
  const pidFile = pidFileOf(folder);
  try {
    if ((await lstat(folder)).uid !== process.getuid?.()) return;
    const pid = Number(String(await readSmallFile(pidFile, 32)));
    const isRunning = async () => `${await readCommandLine(pid)} `.includes(` ${pidFile} `);
    if (!Number.isSafeInteger(pid) || pid <= 1 || !(await isRunning())) return;
    process.kill(pid, 'SIGKILL');
    const deadline = Date.now() + exitTimeoutMs;
    await poll(isRunning, { delayMs: 20, isDone: (running) => !running || Date.now() > deadline });
  } catch {
    // The folder has no program, or the program has exited.
  }
}

/** Returns the arguments of a process, separated by spaces. */
async function readCommandLine(pid: number): Promise<string> {
  if (process.platform === 'linux') return (await readFile(`/proc/${pid}/cmdline`, 'utf8')).replaceAll('\0', ' ');
  return (await promisify(execFile)('/bin/ps', ['-ww', '-o', 'args=', '-p', String(pid)])).stdout.trim();
}
