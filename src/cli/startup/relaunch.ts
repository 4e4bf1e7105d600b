import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { BackupError } from '../../engine';
import { descriptorOf } from '../../engine/helpers';
import { noGuardRegionOption } from './needsRelaunch';

/**
 * Runs the same command in a child process that needs less address space, and returns its exit code.
 *
 * @throws BackupError `outOfResources` if the child process crashes.
 */
export async function relaunch(signal: AbortSignal): Promise<number> {
  const args = [noGuardRegionOption, ...process.execArgv, ...process.argv.slice(1)];
  const child = spawn(process.execPath, args, { stdio: listInheritedDescriptors(args) });
  signal.addEventListener('abort', () => child.kill('SIGTERM'));
  await once(child, 'exit');
  if (child.exitCode !== null) return child.exitCode;
  if (signal.aborted) throw new BackupError('cancelled', 'The command was canceled.');
  const text =
    `The command ended with ${child.signalCode}, probably because of the limit on virtual memory. ` +
    'Raise the limit (ulimit -v), then try again.';
  throw new BackupError('outOfResources', text);
}

/** Returns the standard streams, and the open descriptors that an argument or a variable names, as `<(…)` does. */
function listInheritedDescriptors(args: readonly string[]): (number | 'ignore')[] {
  const paths = [...args.map((arg) => arg.replace(/^--[\w-]+=/, '')), ...Object.values(process.env).map(String)];
  const descriptors = [0, 1, 2];
  for (const path of paths) {
    const fd = descriptorOf(path);
    if (fd !== undefined && existsSync(path)) descriptors.push(fd);
  }
  return Array.from({ length: Math.max(...descriptors) + 1 }, (_, fd) => (descriptors.includes(fd) ? fd : 'ignore'));
}
