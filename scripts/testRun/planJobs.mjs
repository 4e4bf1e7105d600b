import { posix } from 'node:path';
import { isolatedAreas } from './isolatedAreas.mjs';
import { levels } from './levels.mjs';
import { hasQuickTag, listTestFiles } from './testFiles.mjs';

/**
 * The work of one test process.
 * @typedef {object} Job
 * @property {string} title
 * @property {import('./levels.mjs').Level} level
 * @property {import('./options.mjs').Tier} tier
 * @property {boolean} omitsRepeats Whether a case runs only on the server versions that test/support/serverMatrix.ts selects.
 * @property {boolean} reusesThreads Whether operations reuse threads and processes. See test/support/reuse.
 * @property {string[]} files Names of the test files.
 * @property {string | undefined} grep Regular expression that selects tests by their full title.
 * @property {number} seconds Estimated duration.
 * @property {number} cpuShare Number of cores that the job uses on average.
 * @property {string[] | undefined} programs Variables of the NATS programs that the job waits for. Default: all.
 * @typedef {Record<string, import('./timings.mjs').Timing>} Timings
 */

/** Assumed timing of a file that has none recorded. */
const defaultTiming = { seconds: 10, cpu: 10 };

/** Duration up to which shorter files run in one process, because each process must load and compile the engine. */
const batchSeconds = { quick: 45, full: 90 };

/**
 * Returns the jobs of a run, longest first. Throws if an area has no tests.
 * @param {Pick<import('./options.mjs').TestOptions, 'tier' | 'isWholeMatrix' | 'areas' | 'grep' | 'shard'>} options
 * @param {Timings} timings Recorded timing of each file.
 * @returns {Job[]}
 */
export function planJobs({ tier, isWholeMatrix, areas, grep, shard }, timings) {
  const isQuickSelection = tier === 'quick' && grep === undefined;
  const levelsOfTier = levels.filter((level) => tier === 'full' || level.quickPattern !== undefined);
  const allFiles = levelsOfTier.flatMap((level) => listTestFiles(level.name));
  const emptyArea = areas.find((area) => !allFiles.some((name) => isAreaOf(name)(area)));
  if (emptyArea !== undefined) throw new Error(`the ${tier} tier has no test files in test/${emptyArea}`);
  const jobs = levelsOfTier
    .flatMap((level) => {
      const names = listTestFiles(level.name)
        .filter((name) => areas.length === 0 || areas.some(isAreaOf(name)))
        .filter((name) => !isQuickSelection || level.name === 'unit' || hasQuickTag(name));
      return splitIntoProcesses(level, tier, names, timings).map(({ title, files }) => ({
        title,
        files,
        level,
        tier,
        omitsRepeats: level.name === 'server' && (tier === 'full' ? !isWholeMatrix : isQuickSelection),
        reusesThreads: level.hasSharedProcesses === true && !isWholeMatrix && !files.some(isIsolated),
        grep: grep ?? (tier === 'quick' ? level.quickPattern : undefined),
        ...estimateCost(level, files, timings),
        programs: isQuickSelection ? [...new Set(files.flatMap((name) => timings[name]?.programs ?? []))] : undefined,
      }));
    })
    .sort((a, b) => b.seconds - a.seconds);
  return shard === undefined ? jobs : selectShard(jobs, shard);
}

/** @param {string} name */
function isAreaOf(name) {
  return (/** @type {string} */ area) => name === area || name.startsWith(`${area}/`);
}

/** @param {string} name */
function isIsolated(name) {
  return isolatedAreas.some(isAreaOf(name));
}

/**
 * @param {import('./levels.mjs').Level} level
 * @param {import('./options.mjs').Tier} tier
 * @param {string[]} files
 * @param {Timings} timings
 * @returns {Pick<Job, 'title' | 'files'>[]}
 */
function splitIntoProcesses(level, tier, files, timings) {
  if (level.name === 'host') {
    const folders = Map.groupBy(files, (name) => (tier === 'full' ? posix.dirname(name) : level.name));
    return [...folders].map(([title, names]) => ({ title, files: names }));
  }
  const batches = level.hasSharedProcesses
    ? batchFiles(files, timings, batchSeconds[tier])
    : files.map((name) => [name]);
  return batches.map((names) => ({
    title: names.length > 1 ? `${names[0]} and ${names.length - 1} more` : String(names[0]),
    files: names,
  }));
}

/**
 * Combines the recorded files that are short and need the same programs.
 * @param {string[]} files
 * @param {Timings} timings
 * @param {number} maxSeconds
 */
function batchFiles(files, timings, maxSeconds) {
  /** @type {string[][]} */
  const batches = [];
  /** @type {Map<string, { names: string[], seconds: number }>} */
  const openBatches = new Map();
  for (const name of files) {
    const { seconds = Infinity, programs = [] } = timings[name] ?? {};
    const batch = openBatches.get(String(programs));
    if (seconds > maxSeconds / 2 || isIsolated(name)) {
      batches.push([name]);
    } else if (batch !== undefined && batch.seconds + seconds <= maxSeconds) {
      batch.names.push(name);
      batch.seconds += seconds;
    } else {
      const names = [name];
      batches.push(names);
      openBatches.set(String(programs), { names, seconds });
    }
  }
  return batches;
}

/**
 * @param {import('./levels.mjs').Level} level
 * @param {string[]} files
 * @param {Timings} timings
 * @returns {Pick<Job, 'seconds' | 'cpuShare'>}
 */
function estimateCost(level, files, timings) {
  const recorded = files.flatMap((name) => timings[name] ?? []);
  const known = recorded.length > 0 ? recorded : [defaultTiming];
  const seconds = known.reduce((sum, timing) => sum + timing.seconds, 0);
  const cpu = known.reduce((sum, timing) => sum + timing.cpu, 0);
  // The browsers, and the server of Wine, are no descendants that a test process can measure.
  return { seconds, cpuShare: level.hasSharedProcesses ? Math.min(cpu / seconds, 1) : 1 };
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
