// Runs the engine in a separate process. As in VS Code, it is loaded and idle until it receives a command.
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { root } from '../launch.mjs';

/**
 * @typedef {{ what: 'backup', url: string, folder: string, parallel: number }
 *   | { what: 'restore', url: string, source: string, parallel: number, until?: number }
 *   | { what: 'verify', source: string, parallel: number }
 *   | { what: 'prepare', kind: 'backup' | 'restore' }} Task
 * @typedef {{ error?: string, directory?: string }} Answer
 */

const require = createRequire(import.meta.url);
const engine = /** @type {typeof import('../../src/engine/index.js')} */ (
  require(join(root, 'out', 'src', 'engine', 'index.js'))
);
// Load the NATS client in advance, because in VS Code the command has already loaded it to list the server's streams.
require(join(root, 'out', 'src', 'engine', 'nats', 'connection', 'dial.js'));
const workerFile = join(root, 'dist', 'worker.js');
const neverAbortedSignal = new AbortController().signal;
/** Time that a fast user needs to answer a prompt. */
const promptAnswerDelayMs = 500;

process.on('message', (/** @type {Task} */ task) => {
  executeTask(task).then(
    (answer) => process.send?.(answer),
    (error) => process.send?.({ error: String(error) }),
  );
});
process.on('disconnect', () => process.exit());
process.send?.('ready');

/**
 * @param {Task} task
 * @returns {Promise<Answer>}
 */
async function executeTask(task) {
  if (task.what === 'prepare') {
    engine.prepareThread(workerFile, task.kind);
    return await delay(promptAnswerDelayMs, {});
  }
  const { parallel } = task;
  if (task.what === 'verify') {
    const { source } = task;
    const { whole, archives } = await awaitRunResult(
      engine.verifyBackup({ source, parallel, workerFile }, neverAbortedSignal),
    );
    return whole ? {} : { error: archives.flatMap(({ problems }) => problems).join('\n') };
  }
  const settings = { context: 'bench', servers: [new URL(task.url).host], credentials: {}, apiPrefix: '$JS.API' };
  const sharedOptions = { settings, parallel, workerFile };
  if (task.what === 'backup') {
    const options = { data: true, consumers: true, checkMessages: false, keepPartial: false, toolVersion: '0.0.0' };
    const result = await awaitRunResult(
      engine.backup({ ...sharedOptions, ...options, backupFolder: task.folder }, neverAbortedSignal),
    );
    return { ...findStreamFailure(result, 'backedUp'), directory: result.directory ?? '' };
  }
  const request = {
    ...sharedOptions,
    source: task.source,
    existing: /** @type {const} */ ('fail'),
    overrides: {},
    cleanUp: [],
    ...(task.until !== undefined && { filter: { until: { seq: BigInt(task.until) } } }),
  };
  const plan = await awaitRunResult(engine.planRestore(request, neverAbortedSignal));
  return findStreamFailure(
    await awaitRunResult(
      engine.restore({ ...request, safetyFolder: request.source, toolVersion: '0.0.0' }, plan, neverAbortedSignal),
    ),
    'restored',
  );
}

/**
 * @param {{ streams: { name: string, outcome: string, error?: { message: string } }[] }} result
 * @param {string} outcome
 * @returns {Answer}
 */
function findStreamFailure({ streams }, outcome) {
  const failed = streams.find((stream) => stream.outcome !== outcome);
  return failed === undefined ? {} : { error: `${failed.name} ${failed.outcome}: ${failed.error?.message}` };
}

/**
 * @template Result
 * @param {AsyncIterable<import('../../src/engine/progress.js').RunEvent<Result>>} run
 * @returns {Promise<Result>}
 */
async function awaitRunResult(run) {
  for await (const event of run) if (event.kind === 'finished') return event.result;
  throw new Error('the run ended without a result');
}
