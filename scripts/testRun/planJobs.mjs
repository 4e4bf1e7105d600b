import { posix } from 'node:path';
import { levels } from './levels.mjs';
import { listTestFiles } from './testFiles.mjs';

/**
 * The work of one test process.
 * @typedef {object} Job
 * @property {string} title
 * @property {import('./levels.mjs').Level} level
 * @property {import('./options.mjs').Tier} tier
 * @property {boolean} omitsRepeats Whether a case runs only on the server versions that test/support/serverMatrix.ts selects.
 * @property {string[]} files Names of the test files.
 * @property {string | undefined} grep Regular expression that selects tests by their full title.
 * @property {number} seconds Estimated duration.
 */

/** Assumed duration of a file that has its own process and no recorded duration. */
const defaultSeconds = 10;

/** Duration up to which the quick tier runs shorter files in one process, because each process must load the engine. */
const batchSeconds = 60;

/**
 * Returns the jobs of a run, longest first. Throws if an area has no tests.
 * @param {Pick<import('./options.mjs').TestOptions, 'tier' | 'isWholeMatrix' | 'areas' | 'grep' | 'shard'>} options
 * @param {Record<string, number>} seconds Recorded duration of each file.
 * @returns {Job[]}
 */
export function planJobs({ tier, isWholeMatrix, areas, grep, shard }, seconds) {
  const jobs = levels
    .filter((level) => tier === 'full' || level.quickPattern !== undefined)
    .flatMap((level) => {
      const files = listTestFiles(level.name).filter((name) => areas.length === 0 || areas.some(isAreaOf(name)));
      const pattern = grep ?? (tier === 'quick' ? level.quickPattern : undefined);
      const processes = splitIntoProcesses(level, tier, files, seconds);
      return (tier === 'quick' ? batchShortFiles(processes) : processes).map((job) => ({
        ...job,
        level,
        tier,
        omitsRepeats: level.name === 'server' && tier === 'full' && !isWholeMatrix,
        grep: pattern,
      }));
    })
    .sort((a, b) => b.seconds - a.seconds);
  const emptyArea = areas.find((area) => !jobs.some(({ files }) => files.some((name) => isAreaOf(name)(area))));
  if (emptyArea !== undefined) throw new Error(`the ${tier} tier has no test files in test/${emptyArea}`);
  return shard === undefined ? jobs : selectShard(jobs, shard);
}

/** @param {string} name */
function isAreaOf(name) {
  return (/** @type {string} */ area) => name === area || name.startsWith(`${area}/`);
}

/**
 * @param {import('./levels.mjs').Level} level
 * @param {import('./options.mjs').Tier} tier
 * @param {string[]} files
 * @param {Record<string, number>} seconds
 */
function splitIntoProcesses(level, tier, files, seconds) {
  if (level.concurrentFiles !== undefined)
    return files.map((name) => ({ title: name, files: [name], seconds: seconds[name] ?? defaultSeconds }));
  const titleOf = (/** @type {string} */ name) =>
    tier === 'full' && level.isSplitByFolder ? posix.dirname(name) : level.name;
  return [...new Set(files.map(titleOf))].map((title) => {
    const names = files.filter((name) => titleOf(name) === title);
    return { title, files: names, seconds: names.reduce((sum, name) => sum + (seconds[name] ?? 1), 0) };
  });
}

/**
 * Combines the processes that are known to be short.
 * @param {Pick<Job, 'title' | 'files' | 'seconds'>[]} processes
 */
function batchShortFiles(processes) {
  const batches = processes.filter(({ seconds }) => seconds >= defaultSeconds);
  /** @type {(typeof batches)[number] | undefined} */
  let batch;
  for (const short of processes.filter(({ seconds }) => seconds < defaultSeconds)) {
    if (batch === undefined || batch.seconds + short.seconds > batchSeconds) {
      batch = { ...short, files: [...short.files] };
      batches.push(batch);
      continue;
    }
    batch.files.push(...short.files);
    batch.seconds += short.seconds;
    batch.title = `${batch.files[0]} and ${batch.files.length - 1} more`;
  }
  return batches;
}

/**
 * Gives each job to the shard that has the least work so far. Every machine computes the same shards from one commit.
 * @param {Job[]} jobs Jobs, longest first.
 * @param {import('./options.mjs').Shard} shard
 */
function selectShard(jobs, { index, count }) {
  const loads = Array.from({ length: count }, () => 0);
  return jobs.filter((job) => {
    const leastLoad = Math.min(...loads);
    const position = loads.indexOf(leastLoad);
    loads[position] = leastLoad + job.seconds;
    return position + 1 === index;
  });
}
