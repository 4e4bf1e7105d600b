import { join } from 'node:path';
import { root } from '../launch.mjs';
import { logStatus } from '../tools/say.mjs';
import { listTests } from './listTests.mjs';
import { compiledPathOf, testFileNameOf } from './testFiles.mjs';
import { runTestProcess } from './testProcess.mjs';

/**
 * @typedef {import('./planJobs.mjs').Job} Job
 * @typedef {object} JobRun
 * @property {import('./lanes.mjs').Lanes} scheduler
 * @property {NodeJS.ProcessEnv} env
 * @property {(result: import('./testProcess.mjs').FileResult) => void} onResult
 */

/**
 * Runs the jobs of one level, as many at once as the level and the scheduler allow.
 * @param {import('./levels.mjs').Level} level
 * @param {Job[]} jobs Jobs, longest first.
 * @param {JobRun} run
 */
export async function runJobs(level, jobs, { scheduler, env, onResult }) {
  const queue = await dropJobsWithoutTests(jobs, env);
  const runJob = level.name === 'host' ? runInVscode : runInNode;
  const work = async () => {
    for (let job = queue.shift(); job !== undefined; job = queue.shift()) {
      const { results, output } = await scheduler.run(job.seconds, () => runJob(job, env));
      // The output is printed in one block, because other processes run concurrently.
      console.log(output.trimEnd());
      logStatus(job.title, `${results.reduce((sum, { seconds }) => sum + seconds, 0).toFixed(1)} s`);
      for (const result of results) onResult(result);
    }
  };
  await Promise.all(Array.from({ length: level.concurrentFiles ?? 1 }, work));
}

/**
 * Avoids starting a process for each file in which no title matches.
 * @param {Job[]} jobs Jobs of one level.
 * @param {NodeJS.ProcessEnv} env
 */
async function dropJobsWithoutTests(jobs, env) {
  const [first] = jobs;
  // Host tests load only inside VS Code.
  if (first?.grep === undefined || jobs.length === 1 || first.level.name === 'host') return [...jobs];
  const pattern = new RegExp(first.grep);
  const tests = (await listTests(first.level.name, env)).filter(({ fullTitle }) => pattern.test(fullTitle));
  const filesWithTests = new Set(tests.map(({ file }) => testFileNameOf(file)));
  return jobs.filter(({ files }) => files.some((name) => filesWithTests.has(name)));
}

/**
 * @param {Job} job
 * @param {NodeJS.ProcessEnv} env
 */
function runInNode(job, env) {
  const args = [
    ...[join(root, 'node_modules', 'mocha', 'bin', 'mocha.js'), '--no-config'],
    ...['--timeout', String(job.level.timeout), '--reporter', 'out/test/support/tallyReporter.js', '--forbid-only'],
    ...(job.tier === 'quick' ? ['--require', './out/test/support/enlargeYoungGeneration.js'] : []),
    ...(job.omitsRepeats ? ['--require', './out/test/support/omitRepeats.js'] : []),
    ...(job.grep === undefined ? [] : ['--grep', job.grep]),
    ...job.files.map(compiledPathOf),
  ];
  return runTestProcess(job.files, args, env);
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
