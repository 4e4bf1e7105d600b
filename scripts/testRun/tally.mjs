import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { say } from '../tools/say.mjs';
import { describeFailures } from './failures.mjs';

/**
 * What one process of tests says of itself, see test/support/tallyReporter.ts.
 * @typedef {object} RunTally
 * @property {number} passed
 * @property {number} failed
 * @property {string[]} skipped
 * @property {import('./failures.mjs').Failure[]} failures
 */

/** Adds up what the test runs say of themselves and what could not be run. */
export class Tally {
  passed = 0;
  failed = 0;
  skipped = 0;
  /** @type {string[]} */
  notRun = [];
  /** @type {import('./failures.mjs').Failure[]} */
  failures = [];
  /**
   * What failed beyond single tests.
   * @type {string[]}
   */
  problems = [];

  /**
   * Runs tests that write their own tally.
   * @param {string} topic
   * @param {(env: NodeJS.ProcessEnv) => Promise<string[]>} run gets the environment for the tests' processes; resolves
   *   with what is wrong beyond failed tests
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
      this.failures.push(...readPartial(folder));
      for (const problem of problems) this.fail(topic, problem);
      const count = tallies.reduce((sum, { passed, failed }) => sum + passed + failed, 0);
      say(topic, `${count} tests in ${((performance.now() - start) / 1000).toFixed(1)} s`);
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
   * Something that cannot be had on this machine. In CI nothing may be left out.
   * @param {string} what
   * @param {string} why
   */
  leaveOut(what, why) {
    this.notRun.push(`${what} (${why})`);
    if (process.env['CI'] === 'true') this.fail(what, 'CI runs everything');
  }

  /**
   * Prints the closing lines, with all that is known of each failure; the last one is `N passed, N failed, N skipped`.
   * @returns {number} the exit code
   */
  close() {
    for (const each of this.notRun) say('not run', each);
    for (const each of describeFailures(this.failures)) say('FAILED', each);
    for (const each of this.problems) say('FAILED', each);
    console.log(`${this.passed} passed, ${this.failed} failed, ${this.skipped} skipped`);
    return this.failed === 0 && this.passed > 0 ? 0 : 1;
  }
}

/**
 * What had failed in processes that did not come to their end.
 * @param {string} folder
 * @returns {import('./failures.mjs').Failure[]}
 */
function readPartial(folder) {
  const files = readdirSync(folder, { recursive: true, encoding: 'utf8' }).map((file) => join(folder, file));
  const ended = new Set(files.filter((file) => file.endsWith('.json')));
  const partial = files.filter((file) => file.endsWith('.partial') && !ended.has(file.replace(/partial$/, 'json')));
  return partial.flatMap((file) => JSON.parse(readFileSync(file, 'utf8')));
}

/**
 * @param {string} folder
 * @returns {RunTally[]}
 */
function readTallies(folder) {
  const files = readdirSync(folder, { recursive: true, encoding: 'utf8' }).filter((file) => file.endsWith('.json'));
  return files.map((file) => JSON.parse(readFileSync(join(folder, file), 'utf8')));
}
