import { readdirSync, readFileSync } from 'node:fs';
import { join, relative, sep } from 'node:path';
import { root } from '../launch.mjs';
import { listTests } from './listTests.mjs';
import seconds from './seconds.json' with { type: 'json' };
import { runTestProcess } from './testProcess.mjs';

/**
 * @typedef {object} MochaRun
 * @property {string | undefined} grep
 * @property {NodeJS.ProcessEnv} env Environment, including JETSTREAM_TEST_TALLY, the folder in which the tests write
 * their results.
 * @property {import('./lanes.mjs').Lanes} scheduler
 */

/**
 * Runs the tests of a folder under test/ in plain Node. If its `.mocharc.json` sets `jobs`, up to that many files run
 * concurrently, each in its own process.
 * @param {string} name
 * @param {MochaRun} run
 * @returns {Promise<string[]>} Problems other than failed tests.
 */
export async function runMocha(name, { scheduler, grep, env }) {
  const folder = join('out', 'test', name);
  const { jobs, timeout } = JSON.parse(readFileSync(join(root, 'test', name, '.mocharc.json'), 'utf8'));
  const run = (/** @type {string} */ title, /** @type {string} */ files) =>
    scheduler.run(estimatedSecondsOf(title), () =>
      runTestProcess({ title, args: buildMochaArguments({ files, timeout, grep }), env }),
    );
  if (jobs === undefined) return await run(name, join(folder, '**', '*.test.js'));
  const files = (await listTestFiles(name, grep, env))
    .map((file) => ({ file, title: `${name}/${file.slice(0, -'.test.js'.length).replaceAll(sep, '/')}` }))
    .sort((a, b) => estimatedSecondsOf(b.title) - estimatedSecondsOf(a.title));
  /** @type {string[]} */
  const problems = [];
  const worker = async () => {
    for (let next = files.shift(); next !== undefined; next = files.shift()) {
      problems.push(...(await run(next.title, join(folder, next.file))));
    }
  };
  await Promise.all(Array.from({ length: jobs }, worker));
  return problems;
}

/**
 * Returns the test files of a folder. With `grep`, returns only files that have a matching test, to avoid starting
 * needless processes.
 * @param {string} name
 * @param {string | undefined} grep
 * @param {NodeJS.ProcessEnv} env
 */
async function listTestFiles(name, grep, env) {
  const folder = join(root, 'out', 'test', name);
  if (grep === undefined) {
    const files = readdirSync(folder, { recursive: true, encoding: 'utf8' }).filter((file) =>
      file.endsWith('.test.js'),
    );
    if (files.length === 0) throw new Error(`there are no tests in ${folder}`);
    return files;
  }
  const matchingTests = (await listTests(name, env)).filter(({ fullTitle }) => new RegExp(grep).test(fullTitle));
  return [...new Set(matchingTests.map(({ file }) => relative(folder, file)))];
}

/** @param {string} title */
function estimatedSecondsOf(title) {
  return /** @type {Record<string, number>} */ (seconds)[title] ?? 0;
}

/**
 * @param {{ files: string, timeout: number, grep: string | undefined }} options `files` is a path or a glob. `timeout`
 * is the per-test timeout in milliseconds.
 */
function buildMochaArguments({ files, timeout, grep }) {
  return [
    ...['--enable-source-maps', join(root, 'node_modules', 'mocha', 'bin', 'mocha.js'), '--no-config'],
    ...['--timeout', String(timeout), '--reporter', 'out/test/support/tallyReporter.js', '--forbid-only'],
    ...(grep === undefined ? [] : ['--grep', grep]),
    files,
  ];
}
