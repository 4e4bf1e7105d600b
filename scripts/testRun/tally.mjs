import { logStatus } from '../tools/say.mjs';
import { describeFailures } from './failures.mjs';

const slowestFileCount = 10;

/** Collects the results of all test files and tracks the tests that could not run. */
export class Tally {
  /** @type {import('./testProcess.mjs').FileResult[]} */
  results = [];
  /** @type {string[]} */
  notRun = [];
  /** @type {string[]} */
  warnings = [];
  /**
   * Failures that do not belong to a test file.
   * @type {string[]}
   */
  problems = [];

  /**
   * @param {string} topic
   * @param {string} problem
   */
  fail(topic, problem) {
    this.problems.push(`${topic}: ${problem}`);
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
    const passed = this.results.reduce((sum, result) => sum + result.passed, 0);
    const skipped = this.results.flatMap((result) => result.skipped);
    const failures = [...describeFailures(this.results), ...this.problems];
    const slowest = this.results.toSorted((a, b) => b.seconds - a.seconds).slice(0, slowestFileCount);
    for (const each of [...skipped, ...this.notRun]) logStatus('not run', each);
    for (const { name, seconds } of slowest) logStatus('slowest', `${seconds.toFixed(1).padStart(6)} s  ${name}`);
    for (const each of this.warnings) logStatus('WARNING', each);
    for (const each of failures) logStatus('FAILED', each);
    console.log(`${passed} passed, ${failures.length} failed, ${skipped.length} skipped`);
    return failures.length === 0 && passed > 0 ? 0 : 1;
  }
}
