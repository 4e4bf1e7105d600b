// `seconds.json` holds the duration of each test file in each tier. The runner starts the longest jobs first and
// balances shards with it.
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { root } from '../launch.mjs';

/** @typedef {Record<import('./options.mjs').Tier, Record<string, number>>} Timings */

const timingsFile = join(root, 'scripts', 'testRun', 'seconds.json');

/** @returns {Timings} */
export function readTimings() {
  return JSON.parse(readFileSync(timingsFile, 'utf8'));
}

/**
 * Stores the durations of the files in which tests passed.
 * @param {import('./options.mjs').Tier} tier
 * @param {import('./testProcess.mjs').FileResult[]} results
 * @param {boolean} isWholeTier Whether the results cover the tier, so that other entries are obsolete.
 */
export function recordTimings(tier, results, isWholeTier) {
  const timings = readTimings();
  const seconds = new Map(isWholeTier ? [] : Object.entries(timings[tier]));
  for (const result of results) {
    if (result.passed > 0) seconds.set(result.name, Math.round(result.seconds));
  }
  timings[tier] = Object.fromEntries([...seconds].sort(([a], [b]) => (a < b ? -1 : 1)));
  writeFileSync(timingsFile, `${JSON.stringify(timings, null, 2)}\n`);
}
