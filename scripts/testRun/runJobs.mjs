import { join } from 'node:path';
import { root } from '../launch.mjs';
import { logStatus } from '../tools/say.mjs';
import { listTests } from './listTests.mjs';
import { watchLoad } from './watchLoad.mjs';
import { Scheduler, splitIntoPhases } from './scheduler.mjs';
import { compiledPathOf, testFileNameOf } from './testFiles.mjs';
import { runTestProcess } from './testProcess.mjs';

/**
 * @typedef {import('./planJobs.mjs').Job} Job
 * @typedef {object} JobRun
 * @property {(job: Job) => Promise<NodeJS.ProcessEnv | undefined>} prepare Returns undefined if the job cannot run.
 * @property {(result: import('./testProcess.mjs').FileResult) => void} onResult
 */

/**
 * Runs each job as soon as its programs are ready and the scheduler admits it.
 * @param {Job[]} jobs
 * @param {JobRun} run
 */
export async function runJobs(jobs, { prepare, onResult }) {
  const scheduler = new Scheduler();
  watchLoad((isOverloaded) => scheduler.reportLoad(isOverloaded));
  const runJob = async (/** @type {Job} */ job) => {
    const env = await prepare(job);
    if (env === undefined) return;
    const start = job.level.name === 'host' ? runInVscode : runInNode;
    const { results, output } = await scheduler.run(job, () => start(job, env));
    // The output is printed in one block, because other processes run concurrently.
    console.log(output.trimEnd());
    logStatus(job.title, `${results.reduce((sum, { seconds }) => sum + seconds, 0).toFixed(1)} s`);
    for (const result of results) onResult(result);
  };
  for (const phase of splitIntoPhases(jobs)) {
    const levels = [...Map.groupBy(phase, ({ level }) => level).values()];
    await Promise.all(levels.map(async (each) => Promise.all((await dropFilesWithoutTests(each)).map(runJob))));
  }
}

/**
 * Avoids loading the files in which no title matches `--grep`.
 * @param {Job[]} jobs Jobs of one level.
 */
async function dropFilesWithoutTests(jobs) {
  const [first] = jobs;
  // Host tests load only inside VS Code. The plan has already selected the files of the quick tier.
  if (first?.grep === undefined || first.grep === first.level.quickPattern) return jobs;
  if (jobs.length === 1 || first.level.name === 'host') return jobs;
  const pattern = new RegExp(first.grep);
  const tests = (await listTests(first.level.name)).filter(({ fullTitle }) => pattern.test(fullTitle));
  const filesWithTests = new Set(tests.map(({ file }) => testFileNameOf(file)));
  return jobs
    .map((job) => ({ ...job, files: job.files.filter((name) => filesWithTests.has(name)) }))
    .filter(({ files }) => files.length > 0);
}

/**
 * @param {Job} job
 * @param {NodeJS.ProcessEnv} env
 */
function runInNode(job, env) {
  const args = [
    ...[join(root, 'node_modules', 'mocha', 'bin', 'mocha.js'), '--no-config'],
    ...['--timeout', String(job.level.timeout), '--reporter', 'out/test/support/tallyReporter.js', '--forbid-only'],
    ...(job.reusesThreads ? ['--require', './out/test/support/reuse/reuseThreads.js'] : []),
    ...(job.omitsRepeats ? ['--require', './out/test/support/omitRepeats.js'] : []),
    ...(job.grep === undefined ? [] : ['--grep', job.grep]),
    ...job.files.map(compiledPathOf),
  ];
  return runTestProcess(job.files, args, { ...env, JETSTREAM_TEST_TIER: job.tier });
}

/**
 * @param {Job} job
 * @param {NodeJS.ProcessEnv} env
 */
function runInVscode(job, env) {
  const selection = {
    JETSTREAM_TEST_FILES: job.files.join(','),
    JETSTREAM_TEST_GREP: job.grep,
    JETSTREAM_TEST_LOG_NAME: job.title.replaceAll('/', '-'),
  };
  return runTestProcess(job.files, [join(root, 'scripts', 'testRun', 'hostTests.mjs')], { ...env, ...selection });
}
