import { spawn } from 'node:child_process';
import { killGroup, killTree } from './processTree.mjs';

/**
 * Default timeout in milliseconds after which a program is killed. It is generous because a one-minute build can take
 * ten minutes on a busy machine.
 */
const hangTimeoutMs = 40 * 60_000;

/**
 * @typedef {object} RunOptions
 * @property {string} [cwd]
 * @property {NodeJS.ProcessEnv} [env] Variables to add to this process's environment.
 * @property {number} [timeout] Timeout in milliseconds, after which the program and its descendants are killed.
 * @property {boolean} [show] Whether to stream the output to this terminal instead of capturing it.
 * @typedef {object} RunResult
 * @property {number} code Exit code: 127 if the program was not found, 1 if it was killed.
 * @property {string} output Interleaved stdout and stderr. Empty with `show`.
 */

/**
 * Runs a program to completion without stdin. Never throws.
 * @param {string} program A path, or a command name on PATH.
 * @param {string[]} args
 * @param {RunOptions} [options]
 * @returns {Promise<RunResult>}
 */
export function runProgram(program, args, options = {}) {
  // Node starts a batch file, such as npm or VS Code's command line on Windows, only in a shell, and quotes nothing for it.
  const isBatchPath = program.endsWith('.cmd');
  const shell = isBatchPath || (process.platform === 'win32' && /^(npm|npx)$/.test(program));
  const quote = (/** @type {string} */ word) => (shell ? `"${word}"` : word);
  return new Promise((resolve) => {
    // A batch file on PATH cannot find its own folder if its name is quoted.
    const child = spawn(isBatchPath ? quote(program) : program, args.map(quote), {
      cwd: options.cwd,
      env: { ...process.env, ...options.env },
      stdio: options.show ? ['ignore', 'inherit', 'inherit'] : ['ignore', 'pipe', 'pipe'],
      shell,
      // Use a separate process group, so that it can be killed as a unit.
      detached: process.platform !== 'win32',
    });
    /** @type {Buffer[]} */
    const chunks = [];
    child.stdout?.on('data', (chunk) => chunks.push(chunk));
    child.stderr?.on('data', (chunk) => chunks.push(chunk));
    const killChild = () => killTree(child.pid);
    const timer = setTimeout(killChild, options.timeout ?? hangTimeoutMs);
    const cancelKillOnExit = killOnExit(child.pid);
    const finish = (/** @type {number} */ code, /** @type {string} */ note) => {
      clearTimeout(timer);
      cancelKillOnExit();
      resolve({ code, output: Buffer.concat(chunks).toString() + note });
    };
    child.on('error', (error) => finish('code' in error && error.code === 'ENOENT' ? 127 : 1, error.message));
    // Kill leftover descendants, which would keep the output pipes open.
    child.on('exit', () => killGroup(child.pid, 'SIGKILL'));
    child.on('close', (code, signal) => finish(code ?? 1, signal === null ? '' : `terminated by ${signal}`));
  });
}

/**
 * Runs {@link runProgram} and returns the output. Throws with the end of the output if the exit code is not 0.
 * @param {string} program
 * @param {string[]} args
 * @param {RunOptions} [options]
 */
export async function runProgramOrThrow(program, args, options = {}) {
  const result = await runProgram(program, args, options);
  if (result.code === 0) return result.output;
  if (result.code === 127) throw new Error(`${program} is not installed`);
  const lines = result.output.trim().split('\n').slice(-12).join('\n');
  throw new Error(
    `"${[program, ...args].join(' ')}" failed with exit code ${result.code}${lines ? `:\n${lines}` : ''}`,
  );
}

/** @type {Set<number>} */
const startedPids = new Set();

/**
 * Kills a detached process and its descendants when this process exits or is interrupted. A detached process does not
 * receive Ctrl-C from the terminal.
 * @param {number | undefined} pid
 * @returns {() => void} A function to call when the process has exited.
 */
export function killOnExit(pid) {
  if (pid === undefined) return () => {};
  if (process.listenerCount('exit', killStartedPrograms) === 0) {
    process.on('exit', killStartedPrograms);
    for (const signal of /** @type {const} */ (['SIGINT', 'SIGTERM', 'SIGHUP'])) {
      if (process.listenerCount(signal) === 0) process.on(signal, () => process.exit(130));
    }
  }
  startedPids.add(pid);
  return () => startedPids.delete(pid);
}

/** Kills every process that was passed to {@link killOnExit} and is still running, with its descendants. */
export function killStartedPrograms() {
  for (const pid of startedPids) killTree(pid);
  startedPids.clear();
}
