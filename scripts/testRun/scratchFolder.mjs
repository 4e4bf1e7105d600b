import { spawnSync } from 'node:child_process';
import { chmodSync, existsSync, mkdtempSync, readFileSync, realpathSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { killStartedPrograms } from '../tools/runProgram.mjs';

/**
 * Gives this process and its children one temporary folder, and removes the folder when this process exits. Tests that
 * are killed cannot remove their own stores, mounts and VS Code profiles.
 */
export function useScratchFolder() {
  // The name is short because VS Code creates sockets below it, and macOS limits their paths to 103 characters.
  const folder = realpathSync(mkdtempSync(join(tmpdir(), 'js')));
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
  if (!existsSync('/proc/self/mounts')) return;
  const mountPoints = readFileSync('/proc/self/mounts', 'utf8')
    .split('\n')
    .map((line) => line.split(' ')[1] ?? '');
  for (const mountPoint of mountPoints.filter((path) => path.startsWith(`${folder}/`))) {
    runAsRoot('fsfreeze', ['--unfreeze', mountPoint]);
    runAsRoot('umount', ['--lazy', mountPoint]);
  }
}

/**
 * @param {string} program
 * @param {string[]} args
 */
function runAsRoot(program, args) {
  if (process.getuid?.() === 0) spawnSync(program, args);
  else spawnSync('sudo', ['-n', program, ...args]);
}
