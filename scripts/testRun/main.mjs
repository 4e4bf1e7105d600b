import { tmpdir } from 'node:os';
import { join, relative } from 'node:path';
import { pathToFileURL } from 'node:url';
import { root } from '../launch.mjs';
import { logStatus, messageOf } from '../tools/say.mjs';
import { build } from './build.mjs';
import { Environments } from './environments.mjs';
import { parseTestOptions } from './options.mjs';
import { planJobs } from './planJobs.mjs';
import { ResultStore } from './resultStore.mjs';
import { runJobs } from './runJobs.mjs';
import { findMemoryFolder, useScratchFolder } from './scratchFolder.mjs';
import { Tally } from './tally.mjs';
import { budgetSeconds, readTimings, recordTimings } from './timings.mjs';

/**
 * @typedef {import('./options.mjs').TestOptions} TestOptions
 * @typedef {import('./planJobs.mjs').Job} Job
 */

const tally = new Tally();
try {
  await runTests(parseTestOptions(process.argv.slice(2)));
} catch (error) {
  tally.fail('npm test', messageOf(error));
}
const exitCode = tally.printSummary();
// Exit explicitly, so that downloads still in progress after a failure print nothing after the summary line.
process.stdout.write('', () => process.exit(exitCode));

/** @param {TestOptions} options */
async function runTests(options) {
  const { tier } = options;
  useScratchFolder(options.isWholeMatrix ? undefined : findMemoryFolder());
  // Hundreds of processes load the same modules, so let them share the compiled code.
  process.env['NODE_COMPILE_CACHE'] = join(tmpdir(), 'compile-cache');
  tally.required = selectRequiredTests(options);
  const planned = planJobs(options, readTimings()[tier]);
  const store = await openStore(options);
  const jobs = store !== undefined && options.resume ? takeStoredPasses(planned, store) : planned;
  await runLevels(jobs, options, (result) => {
    tally.results.push(result);
    // A file can pass with fewer tests if a program is missing, so such a result says nothing about the commit.
    if (!tally.isProgramMissing) store?.add(result);
  });

  for (const { name } of tally.results.filter((result) => store?.isFlaky(result.name)))
    tally.warnings.push(`${name} failed and then passed on this commit. See ${store?.pathOf(name)}.`);
  const seconds = Math.round(process.uptime());
  logStatus(`${tier} tier`, `${seconds} s`);
  if (process.env['CI'] === 'true' && tier === 'quick' && seconds > budgetSeconds.quick)
    tally.warnings.push(
      `The run took ${seconds} s, and the budget of the quick tier is ${budgetSeconds.quick} s. Unless the machine ` +
        'was busy or tools were being installed, make the slowest files faster or move tests to the full tier.',
    );
  if (options.recordTimings) {
    const isWholeTier = options.areas.length === 0 && options.shard === undefined;
    recordTimings(tier, tally.results, isWholeTier);
  }
}

/**
 * @param {TestOptions} options
 * @returns {import('./tally.mjs').RequiredTests}
 */
function selectRequiredTests({ tier, grep }) {
  if (process.env['CI'] === 'true') return 'all';
  return tier === 'full' && grep === undefined ? 'supported' : 'available';
}

/**
 * Returns the store for the results, if the run gives the results of whole files on a commit.
 * @param {TestOptions} options
 */
async function openStore({ tier, isWholeMatrix, grep, resume, vsix }) {
  if (tier !== 'full' || grep !== undefined) return undefined;
  const store = await ResultStore.ofCheckout(root, vsix, isWholeMatrix ? 'matrix' : 'full');
  if (store === undefined && resume)
    throw new Error('--resume needs a git checkout without uncommitted changes, because results belong to a commit');
  logStatus('results', store ? relative(root, store.folder) : 'not stored, because the files differ from the commit');
  return store;
}

/**
 * Counts the files that have already passed, and returns the jobs for the other files.
 * @param {Job[]} jobs
 * @param {ResultStore} store
 * @returns {Job[]}
 */
function takeStoredPasses(jobs, store) {
  const passes = jobs.flatMap(({ files }) => files.flatMap((name) => store.findPass(name) ?? []));
  tally.results.push(...passes);
  logStatus('resume', `${passes.length} files have already passed`);
  const passedFiles = new Set(passes.map(({ name }) => name));
  return jobs
    .map((job) => ({ ...job, files: job.files.filter((name) => !passedFiles.has(name)) }))
    .filter(({ files }) => files.length > 0);
}

/**
 * @param {Job[]} jobs
 * @param {TestOptions} options
 * @param {import('./runJobs.mjs').JobRun['onResult']} onResult
 */
async function runLevels(jobs, options, onResult) {
  if (jobs.length === 0) return;
  const environments = new Environments(options, tally);
  // The programs download while TypeScript compiles.
  for (const job of jobs) void environments.prepare(job);
  await build();
  const s3Env = jobs.some(({ level }) => level.name !== 'unit') ? await shareS3Server() : {};
  const prepare = async (/** @type {Job} */ job) => {
    const env = await environments.prepare(job);
    return env && { ...env, ...s3Env };
  };
  await runJobs(jobs, { prepare, onResult });
}

/** @returns {Promise<NodeJS.ProcessEnv>} */
async function shareS3Server() {
  const module = join(root, 'out', 'test', 'support', 'storage', 'sharedSeaweedFs.js');
  const { shareSeaweedFs } = await import(pathToFileURL(module).href);
  return shareSeaweedFs();
}
