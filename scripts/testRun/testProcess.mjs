import { mkdirSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { root } from '../launch.mjs';
import { runProgram } from '../tools/runProgram.mjs';
import { logStatus } from '../tools/say.mjs';

/**
 * Timeout in milliseconds after which a test process and its descendants are killed. The slowest takes two minutes on
 * two idle cores.
 */
const hangTimeoutMs = 30 * 60_000;

/**
 * @typedef {object} TestProcess
 * @property {string} title
 * @property {string[]} args Arguments for Node.
 * @property {NodeJS.ProcessEnv} env Environment, including JETSTREAM_TEST_TALLY, the folder in which the tests write
 * their results.
 */

/**
 * Runs tests in a separate process, so that a hang or crash is isolated and can be attributed. The output is printed in
 * one block, because other processes run concurrently.
 * @param {TestProcess} run
 * @returns {Promise<string[]>} Problems other than failed tests.
 */
export async function runTestProcess({ title, args, env }) {
  const tallyFolder = join(env['JETSTREAM_TEST_TALLY'] ?? '', title.replaceAll('/', '-'));
  mkdirSync(tallyFolder);
  const start = performance.now();
  const options = { cwd: root, env: { ...env, JETSTREAM_TEST_TALLY: tallyFolder }, timeout: hangTimeoutMs };
  const { code, output } = await runProgram(process.execPath, args, options);
  const elapsedMs = performance.now() - start;
  if (/\b[1-9]\d* (passing|failing)/.test(output)) {
    console.log(output.trimEnd());
    logStatus(title, `${(elapsedMs / 1000).toFixed(1)} s`);
  }
  if (readdirSync(tallyFolder).some((file) => file.endsWith('.json'))) return [];
  const failureReason =
    elapsedMs >= hangTimeoutMs
      ? `hung and was killed after ${hangTimeoutMs / 60_000} min`
      : `exited early with code ${code}`;
  return [`${title} ${failureReason}. Its last lines:\n${output.trimEnd().split('\n').slice(-30).join('\n')}`];
}
