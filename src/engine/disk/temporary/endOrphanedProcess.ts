import { execFile } from 'node:child_process';
import { lstat, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { poll } from '../../util/async/retry';
import { readSmallFile } from '../readJson';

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
