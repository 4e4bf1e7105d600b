import { spawn, type ChildProcessByStdio } from 'node:child_process';
import type { Readable, Writable } from 'node:stream';
import { temporaryRoot } from '../../../disk/temporaryPath';

/**
 * Source of the supervisor. Its standard input ends when its parent closes it or dies, even from SIGKILL. It signals
 * only its own child.
 */
const script = `
const [folder, program, ...args] = process.argv.slice(1);
const child = require('node:child_process').spawn(program, args, { stdio: ['ignore', 2, 2], windowsHide: true });
const finish = () => {
  require('node:fs').rmSync(folder, { recursive: true, force: true, maxRetries: 5 });
  process.exit();
};
const stop = () => child.kill('SIGKILL');
const report = (text) => process.stderr.write(text + '\\n', finish);
process.stderr.on('error', () => {});
child.on('error', (error) => report(error.message));
child.on('exit', (code, signal) => report('exited with ' + (signal ?? 'code ' + code)));
process.stdin.on('end', stop).on('error', stop).resume();
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(signal, stop);
`;

export type Supervisor = ChildProcessByStdio<Writable, null, Readable>;

/**
 * Runs a program under a small Node.js process that kills the program and removes its folder when this process exits or
 * closes the supervisor's standard input. The program's output appears on the supervisor's standard error.
 */
export function startSupervised(program: string, args: readonly string[], folder: string): Supervisor {
  return spawn(process.execPath, ['-e', script, '--', folder, program, ...args], {
    // In VS Code, `process.execPath` is Electron.
    env: { ...process.env, ELECTRON_RUN_AS_NODE: '1', NODE_OPTIONS: '' },
    cwd: temporaryRoot(),
    stdio: ['pipe', 'ignore', 'pipe'],
    // Use a separate process group, so that the supervisor survives a SIGKILL to the group of this process.
    detached: true,
    windowsHide: true,
  });
}
