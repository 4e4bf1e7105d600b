import { logStatus } from '../tools/say.mjs';
import { describeFailures } from './failures.mjs';

/**
 * The selected tests that must run for a run to pass: all, those that the platform supports, or those whose programs
 * are available.
 * @typedef {'all' | 'supported' | 'available'} RequiredTests
 */

const slowestFileCount = 10;

/** Collects the results of all test files and tracks the tests that could not run. */
export class Tally {
  /** @type {import('./testProcess.mjs').FileResult[]} */
  results = [];
  /** @type {string[]} */
  notRun = [];
  isProgramMissing = false;
  /** @type {RequiredTests} */
  required = 'all';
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
   * Records tests that cannot run because a program is unavailable.
   * @param {string} description
   * @param {string} reason
   */
  recordMissingProgram(description, reason) {
    this.isProgramMissing = true;
    this.recordNotRun(description, reason, true);
  }

  /**
   * Records a level that cannot run.
   * @param {Pick<import('./levels.mjs').Level, 'name' | 'isSupported'>} level
   * @param {string} reason
   */
  recordMissingLevel({ name, isSupported = true }, reason) {
    this.recordNotRun(`the tests in test/${name}`, reason, isSupported);
  }

  /**
   * @private
   * @param {string} description
   * @param {string} reason
   * @param {boolean} isSupported Whether the tests can run on this platform.
   */
  recordNotRun(description, reason, isSupported) {
    this.notRun.push(`${description} (${reason})`);
    if (this.required === 'all') this.fail(description, 'all tests must run in CI');
    if (this.required === 'supported' && isSupported) this.fail(description, 'all tests must run in the full tier');
  }

  /** Returns the exit code, the topic and text of each status line, and the line `N passed, N failed, N skipped`. */
  summarize() {
    const passed = this.results.reduce((sum, result) => sum + result.passed, 0);
    const skipped = this.results.flatMap((result) => result.skipped);
    const failures = [...describeFailures(this.results), ...this.problems];
    const slowest = this.results.toSorted((a, b) => b.seconds - a.seconds).slice(0, slowestFileCount);
    const statuses = [
      ...withTopic('not run', skipped),
      ...withTopic(
        'slowest',
        slowest.map(({ name, seconds }) => `${seconds.toFixed(1).padStart(6)} s  ${name}`),
      ),
      ...withTopic('WARNING', this.warnings),
      ...withTopic('FAILED', failures),
      ...withTopic(
        'INCOMPLETE',
        this.notRun.map((each) => `could not run ${each}`),
      ),
    ];
    const lastLine = `${passed} passed, ${failures.length} failed, ${skipped.length} skipped`;
    return { exitCode: failures.length === 0 && passed > 0 ? 0 : 1, statuses, lastLine };
  }

  /**
   * Prints the summary, with the details of each failure.
   * @returns {number} The exit code.
   */
  printSummary() {
    const { exitCode, statuses, lastLine } = this.summarize();
    for (const [topic, text] of statuses) logStatus(topic, text);
    console.log(lastLine);
    return exitCode;
  }
}

/**
 * @param {string} topic
 * @param {string[]} texts
 * @returns {[string, string][]}
 */
function withTopic(topic, texts) {
  return texts.map((text) => [topic, text]);
}
