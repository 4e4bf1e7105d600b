// `seconds.json` holds the duration and the CPU time of each test file in each tier. The runner orders and admits jobs,
// and balances shards, with it.
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { root } from '../launch.mjs';

/**
 * @typedef {object} Timing
 * @property {number} seconds
 * @property {number} cpu CPU seconds of the test process and its descendants.
 * @property {string[]} [programs] Variables of the NATS programs that the file uses. Only the quick tier records them.
 * @typedef {Record<import('./options.mjs').Tier, Record<string, Timing>>} Timings
 */

/** Seconds within which each tier must finish on two idle cores, with the programs cached. */
export const budgetSeconds = { quick: 240, full: 160 * 60 };

const timingsFile = join(root, 'scripts', 'testRun', 'seconds.json');

/** @returns {Timings} */
export function readTimings() {
  return JSON.parse(readFileSync(timingsFile, 'utf8'));
}

/**
 * Stores the timings of the files in which no test failed.
 * @param {import('./options.mjs').Tier} tier
 * @param {import('./testProcess.mjs').FileResult[]} results
 * @param {boolean} isWholeTier Whether the results cover the tier, so that other entries are obsolete.
 */
export function recordTimings(tier, results, isWholeTier) {
  const timings = readTimings();
  const names = new Set(results.map(({ name }) => name));
  const recorded = new Map(Object.entries(timings[tier]).filter(([name]) => !isWholeTier || names.has(name)));
  const round = (/** @type {number} */ seconds) => Math.max(0.1, Math.round(seconds * 10) / 10);
  for (const { name, failures, seconds, cpuSeconds, programs } of results) {
    const needs = tier === 'quick' && programs.length > 0 && { programs: programs.toSorted() };
    if (failures.length === 0) recorded.set(name, { seconds: round(seconds), cpu: round(cpuSeconds), ...needs });
  }
  timings[tier] = Object.fromEntries([...recorded].sort(([a], [b]) => (a < b ? -1 : 1)));
  const oneLinePerFile = JSON.stringify(timings, null, 2).replace(/\{\s+"seconds"[^}]*\}/g, (timing) =>
    timing.replace(/\s+/g, ' ').replace('[ ', '[').replace(' ]', ']'),
  );
  writeFileSync(timingsFile, `${oneLinePerFile}\n`);
}
