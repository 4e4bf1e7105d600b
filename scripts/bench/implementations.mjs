import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { root } from '../launch.mjs';
import { watchPeakMemory } from './memory.mjs';
import { readCpuSeconds } from './processor.mjs';

/**
 * Resources that one operation used.
 * @typedef {object} Cost
 * @property {number} seconds
 * @property {number} processor CPU time in seconds.
 * @property {number | undefined} memory Peak memory in bytes. For our tool, this is the peak above that of `--help`.
 */

/**
 * An implementation to benchmark. Each operation throws if it fails.
 * @typedef {object} Implementation
 * @property {string} name
 * @property {() => Promise<Cost>} start Starts the program, which only prints its help.
 * @property {(url: string, folder: string, ...flags: string[]) => Promise<Cost>} backup Backs up all streams.
 * @property {((folder: string) => Promise<Cost>) | undefined} verify
 * @property {(url: string, folder: string, ...flags: string[]) => Promise<Cost>} restore Restores all streams onto a
 * server that has none.
 * @property {(url: string, folder: string, streams: string[]) => Promise<Cost>} replace Restores the streams in place of the existing ones.
 * @property {(url: string, folder: string, ...flags: string[]) => Promise<Cost>} [repair]
 * @property {(folder: string, bucket: string, key: string) => Promise<Cost>} [history]
 * @property {(folder: string, serverProgram: string) => Promise<Cost>} [drill]
 */

/**
 * Wraps the command-line tool of this working tree. Each time includes the start of Node and of the worker threads. A
 * backup is verified while it is written. A restore verifies the backup first and reads the result back afterward.
 * @param {number} parallel
 * @returns {Promise<Implementation>}
 */
export async function createToolImplementation(parallel) {
  const tool = join(root, 'dist', 'cli.js');
  const start = () => measureProcess(process.execPath, [tool, '--help']);
  const { memory: idleMemory = NaN } = await start();
  const run = async (/** @type {string} */ command, /** @type {string} */ folder, /** @type {string[]} */ ...flags) => {
    const transfers = flags.includes('--key') || command === 'get' ? [] : ['--parallel', String(parallel)];
    const common = ['--no-context', '--name', 'bench', ...transfers, '--directory', folder];
    const { memory, ...cost } = await measureProcess(process.execPath, [tool, command, ...common, ...flags]);
    return { ...cost, memory: memory === undefined ? undefined : memory - idleMemory };
  };
  return {
    name: 'jetstream-backup',
    start,
    backup: (url, folder, ...flags) => run('backup', folder, '--server', url, ...flags),
    verify: (folder) => run('verify', folder),
    restore: (url, folder, ...flags) => run('restore', folder, '--server', url, '--yes', ...flags),
    replace: (url, folder, streams) =>
      run(
        'restore',
        folder,
        '--server',
        url,
        '--yes',
        '--existing',
        'replace',
        ...streams.map((name) => `--confirm=${name}`),
      ),
    repair: (url, folder, ...flags) => run('repair', folder, '--server', url, '--yes', ...flags),
    history: (folder, bucket, key) => run('get', folder, 'latest', bucket, key, '--history'),
    drill: (folder, serverProgram) => run('drill', folder, '--server-binary', serverProgram),
  };
}

/**
 * Wraps the NATS CLI, which verifies one stream at a time, and only archives from server 2.15 or later.
 * @param {string} program
 * @param {boolean} canVerify
 * @returns {Implementation}
 */
export function createNatsCliImplementation(program, canVerify) {
  const run = (/** @type {string[]} */ ...args) => measureProcess(program, args);
  /** @type {Implementation['restore']} */
  const restore = (url, folder) => run('--server', url, 'backup', 'restore', 'account', folder);
  return {
    name: 'nats',
    start: () => run('--help'),
    backup: (url, folder) => run('--server', url, 'backup', 'account', folder, '--force'),
    verify: canVerify ? (folder) => run('backup', 'validate', join(folder, readdirSync(folder)[0] ?? '')) : undefined,
    restore,
    async replace(url, folder, streams) {
      const deletions = [];
      for (const name of streams) deletions.push(await run('--server', url, 'stream', 'rm', name, '--force'));
      return deletions.reduce(
        (sum, each) => ({ ...sum, seconds: sum.seconds + each.seconds, processor: sum.processor + each.processor }),
        await restore(url, folder),
      );
    },
  };
}

/**
 * Runs a program to completion. Throws if it fails.
 * @param {string} program
 * @param {string[]} args
 * @param {NodeJS.ProcessEnv} [env] Default: the environment of this process.
 * @returns {Promise<Cost>}
 * @param {import('node:stream').Writable} [reader] Receives standard output.
 */
export async function measureProcess(program, args, env, reader) {
  const startTime = performance.now();
  const cpuSecondsBefore = readCpuSeconds([process.pid]);
  const ownCpuUsage = process.cpuUsage();
  const child = spawn(program, args, { env, stdio: ['ignore', 'pipe', 'pipe'] });
  const stopWatchingMemory = watchPeakMemory(child.pid);
  /** @type {Buffer[]} */
  const output = [];
  if (reader) child.stdout.pipe(reader);
  for (const stream of reader ? [child.stderr] : [child.stdout, child.stderr])
    stream.on('data', (chunk) => output.push(chunk));
  const [code] = await once(child, 'close');
  const seconds = (performance.now() - startTime) / 1000;
  const memory = stopWatchingMemory();
  if (code !== 0) throw new Error(`${program} ${args.join(' ')}: ${Buffer.concat(output).toString().slice(-1000)}`);
  const { user, system } = process.cpuUsage(ownCpuUsage);
  return { seconds, processor: readCpuSeconds([process.pid]) - cpuSecondsBefore - (user + system) / 1e6, memory };
}
