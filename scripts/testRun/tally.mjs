import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { logStatus } from '../tools/say.mjs';
import { describeFailures } from './failures.mjs';

/**
 * Results that one test process reports. See test/support/tallyReporter.ts.
 * @typedef {object} RunTally
 * @property {number} passed
 * @property {number} failed
 * @property {string[]} skipped
 * @property {import('./failures.mjs').Failure[]} failures
 */

/** Aggregates the results of all test processes and tracks the tests that could not run. */
export class Tally {
  passed = 0;
  failed = 0;
  skipped = 0;
  /** @type {string[]} */
  notRun = [];
  /** @type {import('./failures.mjs').Failure[]} */
  failures = [];
  /**
   * Failures that do not belong to a single test.
   * @type {string[]}
   */
  problems = [];

  /**
   * Runs tests that write their own result files, and adds those results to the totals.
   * @param {string} topic
   * @param {(env: NodeJS.ProcessEnv) => Promise<string[]>} run Receives the environment for the test processes, and
   * resolves with any problems other than failed tests.
   */
  async add(topic, run) {
    const folder = mkdtempSync(join(tmpdir(), 'tally-'));
    const start = performance.now();
    try {
      const problems = await run({ JETSTREAM_TEST_TALLY: folder });
      const tallies = readTallies(folder);
      for (const { passed, failed, skipped, failures } of tallies) {
        this.passed += passed;
        this.failed += failed;
        this.skipped += skipped.length;
        this.notRun.push(...skipped.map((title) => `${topic}: ${title}`));
        this.failures.push(...failures);
      }
      this.failures.push(...readPartialFailures(folder));
      for (const problem of problems) this.fail(topic, problem);
      const count = tallies.reduce((sum, { passed, failed }) => sum + passed + failed, 0);
      logStatus(topic, `${count} tests in ${((performance.now() - start) / 1000).toFixed(1)} s`);
    } finally {
      rmSync(folder, { recursive: true, force: true });
    }
  }

  /**
   * @param {string} topic
   * @param {string} problem
   */
  fail(topic, problem) {
    this.problems.push(`${topic}: ${problem}`);
    this.failed++;
  }

  /**
   * Records tests that cannot run on this machine. In CI, this counts as a failure.
   * @param {string} description
   * @param {string} reason
   */
  recordNotRun(description, reason) {
    this.notRun.push(`${description} (${reason})`);
    if (process.env['CI'] === 'true') this.fail(description, 'all tests must run in CI');
  }

  /**
   * Prints the summary, with the details of each failure. The last line is `N passed, N failed, N skipped`.
   * @returns {number} The exit code.
   */
  printSummary() {
    for (const each of this.notRun) logStatus('not run', each);
    for (const each of describeFailures(this.failures)) logStatus('FAILED', each);
    for (const each of this.problems) logStatus('FAILED', each);
    console.log(`${this.passed} passed, ${this.failed} failed, ${this.skipped} skipped`);
    return this.failed === 0 && this.passed > 0 ? 0 : 1;
  }
}

/**
 * Reads the failures that were recorded by processes that did not finish.
 * @param {string} folder
 * @returns {import('./failures.mjs').Failure[]}
 */
function readPartialFailures(folder) {
  const files = readdirSync(folder, { recursive: true, encoding: 'utf8' }).map((file) => join(folder, file));
  const finishedFiles = new Set(files.filter((file) => file.endsWith('.json')));
  const partialFiles = files.filter(
    (file) => file.endsWith('.partial') && !finishedFiles.has(file.replace(/partial$/, 'json')),
  );
  return partialFiles.flatMap((file) => JSON.parse(readFileSync(file, 'utf8')));
}

/**
 * @param {string} folder
 * @returns {RunTally[]}
 */
function readTallies(folder) {
  const files = readdirSync(folder, { recursive: true, encoding: 'utf8' }).filter((file) => file.endsWith('.json'));
  return files.map((file) => JSON.parse(readFileSync(join(folder, file), 'utf8')));
}
