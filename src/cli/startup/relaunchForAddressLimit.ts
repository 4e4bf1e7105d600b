import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, readFileSync } from 'node:fs';
import { BackupError } from '../../engine';
import { descriptorOf } from '../../engine/helpers';

/**
 * Option that makes WebAssembly check bounds in code. Without it, each thread reserves about 10 GB of address space as a
 * guard region. Node.js reads the option only at startup.
 */
const noGuardRegionOption = '--disable-wasm-trap-handler';

/** Returns whether virtual memory is limited (`ulimit -v` on Linux) and a restart with another option would help. */
export function needsRelaunch(): boolean {
  if (process.platform !== 'linux' || process.execArgv.includes(noGuardRegionOption)) return false;
  try {
    const isLimited = /^Max address space +\d/m.test(readFileSync('/proc/self/limits', 'utf8'));
    return isLimited && process.allowedNodeEnvironmentFlags.has(noGuardRegionOption);
  } catch {
    return false;
  }
}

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
