import { spawnSync } from 'node:child_process';
import { chmodSync, existsSync, mkdtempSync, readFileSync, realpathSync, rmSync, statfsSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { killStartedPrograms } from '../tools/runProgram.mjs';

const memoryFolder = '/dev/shm';
const minMemoryFolderBytes = 8 * 2 ** 30;

/**
 * Returns Linux's file system in memory, in which creating and flushing the tests' files costs much less. Returns undefined
 * if the user has set TMPDIR, or if that file system is small or cannot run the tests' scripts.
 */
export function findMemoryFolder() {
  const mount = listMounts().findLast(([, path]) => path === memoryFolder);
  if (process.env['TMPDIR'] || mount === undefined || mount[3]?.includes('noexec')) return undefined;
  const { bavail, bsize } = statfsSync(memoryFolder);
  return bavail * bsize >= minMemoryFolderBytes ? memoryFolder : undefined;
}

/**
 * Gives this process and its children one temporary folder, and removes the folder when this process exits. Tests that
 * are killed cannot remove their own stores, mounts and VS Code profiles.
 * @param {string} [parent]
 */
export function useScratchFolder(parent = tmpdir()) {
  // The name is short because VS Code creates sockets below it, and macOS limits their paths to 103 characters.
  const folder = realpathSync(mkdtempSync(join(parent, 'js')));
  // Let other users traverse the folder, because apt downloads into it as an unprivileged user.
  chmodSync(folder, 0o711);
  for (const variable of ['TMPDIR', 'TMP', 'TEMP']) process.env[variable] = folder;
  process.on('exit', () => {
    killStartedPrograms();
    unmountBelow(folder);
    rmSync(folder, { recursive: true, force: true, maxRetries: 5 });
  });
}

/**
 * Thaws and unmounts the file systems of test/support/disk. A process that is writing to a frozen file system does not
 * exit, even after SIGKILL, until the file system is thawed.
 * @param {string} folder
 */
function unmountBelow(folder) {
  const mountPoints = listMounts().map(([, path = '']) => path);
  for (const mountPoint of mountPoints.filter((path) => path.startsWith(`${folder}/`))) {
    runAsRoot('fsfreeze', ['--unfreeze', mountPoint]);
    runAsRoot('umount', ['--lazy', mountPoint]);
  }
}

/** Returns the fields of each mount: its device, path, type and options. */
function listMounts() {
  if (!existsSync('/proc/self/mounts')) return [];
  return readFileSync('/proc/self/mounts', 'utf8')
    .split('\n')
    .map((line) => line.split(' '));
}

/**
 * @param {string} program
 * @param {string[]} args
 */
function runAsRoot(program, args) {
  if (process.getuid?.() === 0) spawnSync(program, args);
  else spawnSync('sudo', ['-n', program, ...args]);
}
