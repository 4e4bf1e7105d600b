import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { root } from '../launch.mjs';
import { runProgram } from '../tools/runProgram.mjs';
import { testFileNameOf } from './testFiles.mjs';

/** Timeout in milliseconds after which a test process and its descendants are killed. */
const defaultHangTimeoutMs = 45 * 60_000;
/** The timeout for a sweep, which tries every request of a job in the matrix, and detects a hang of the tool itself. */
const sweepHangTimeoutMs = 240 * 60_000;

/**
 * @typedef {object} FileResult
 * @property {string} name Name of the test file.
 * @property {number} passed
 * @property {string[]} skipped Full titles.
 * @property {import('./failures.mjs').Failure[]} failures
 * @property {number} seconds
 * @property {number} cpuSeconds CPU time of the test process and its descendants.
 * @property {string[]} programs Variables of the NATS programs that the tests used.
 */

/**
 * @typedef {object} ProcessResult
 * @property {FileResult[]} results One result for each file. If the process itself failed, every file has failed.
 * @property {string} output
 */

/**
 * The report that test/support/tallyReporter.ts writes.
 * @typedef {object} Report
 * @property {boolean} finished
 * @property {Record<string, Omit<FileResult, 'name'>>} files Results by the absolute path of the compiled file.
 */

/**
 * Runs tests in a separate process, so that a hang or crash is isolated and can be attributed.
 * @param {string[]} files Names of the test files.
 * @param {string[]} args Arguments for Node.
 * @param {NodeJS.ProcessEnv} env
 * @returns {Promise<ProcessResult>}
 */
export async function runTestProcess(files, args, env) {
  const folder = mkdtempSync(join(tmpdir(), 'tally-'));
  const reportFile = join(folder, 'report.json');
  const start = performance.now();
  const hangTimeoutMs = files.some((name) => name.startsWith('server/sweep/'))
    ? sweepHangTimeoutMs
    : defaultHangTimeoutMs;
  const options = { cwd: root, env: { ...env, JETSTREAM_TEST_REPORT: reportFile }, timeout: hangTimeoutMs };
  const { code, output } = await runProgram(process.execPath, args, options);
  const elapsedMs = performance.now() - start;
  const report = readReport(reportFile);
  rmSync(folder, { recursive: true, force: true });

  const reported = new Map(Object.entries(report.files).map(([path, result]) => [testFileNameOf(path), result]));
  const results = files.map((name) => ({
    name,
    passed: 0,
    skipped: [],
    failures: [],
    seconds: 0,
    cpuSeconds: 0,
    programs: [],
    ...reported.get(name),
  }));
  if (report.finished && (code === 0 || results.some(({ failures }) => failures.length > 0)))
    return { results, output };

  const error =
    elapsedMs >= hangTimeoutMs
      ? `It hung and was killed after ${hangTimeoutMs / 60_000} min.`
      : `It exited with code ${code} ${report.finished ? 'after' : 'before'} the end of its tests.`;
  const evidence = `Its last lines:\n${output.trimEnd().split('\n').slice(-30).join('\n')}`;
  const failure = { title: 'The test process', error, evidence };
  return { results: results.map((result) => ({ ...result, failures: [...result.failures, failure] })), output };
}

/**
 * @param {string} path
 * @returns {Report}
 */
function readReport(path) {
  return existsSync(path) ? JSON.parse(readFileSync(path, 'utf8')) : { finished: false, files: {} };
}
