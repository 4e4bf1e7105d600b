import assert from 'node:assert/strict';
import { dirname } from 'node:path';
import type * as Isolation from '../../../scripts/testRun/isolatedAreas.mjs';
import type * as ListTests from '../../../scripts/testRun/listTests.mjs';
import type * as Options from '../../../scripts/testRun/options.mjs';
import type * as PlanJobs from '../../../scripts/testRun/planJobs.mjs';
import type * as Schedulers from '../../../scripts/testRun/scheduler.mjs';
import type * as TestFiles from '../../../scripts/testRun/testFiles.mjs';
import type * as Timings from '../../../scripts/testRun/timings.mjs';
import { releaseCommits } from '../../releases/releaseArchives';
import { scriptModule } from '../../support/scriptModule';
import { newestVersion } from '../../support/servers/tools';
import { isTaggedQuick, serverFileNameOf } from '../../support/serverMatrix';

async function plan(...args: string[]) {
  const { parseTestOptions } = await scriptModule<typeof Options>('testRun/options.mjs');
  const { planJobs } = await scriptModule<typeof PlanJobs>('testRun/planJobs.mjs');
  const options = parseTestOptions(args);
  return planJobs(options, (await readTimings())[options.tier]);
}

const readTimings = async () => (await scriptModule<typeof Timings>('testRun/timings.mjs')).readTimings();
const filesOf = (jobs: PlanJobs.Job[]) => jobs.flatMap(({ files }) => files).sort();

describe('the plan of a test run', () => {
  it('puts every file into exactly one shard, and balances the shards', async () => {
    const shards = await Promise.all(['1/3', '2/3', '3/3'].map((shard) => plan('--full', '--shard', shard)));

    assert.deepEqual(filesOf(shards.flat()), filesOf(await plan('--full')));
    const loads = shards.map((jobs) => jobs.reduce((sum, { seconds }) => sum + seconds, 0));
    assert.ok(Math.max(...loads) < 1.1 * Math.min(...loads), String(loads));
  });

  it('runs short files together, and loses none of them', async () => {
    const { listTestFiles } = await scriptModule<typeof TestFiles>('testRun/testFiles.mjs');

    for (const args of [['unit'], ['server', '--full']]) {
      const jobs = await plan(...args);
      assert.deepEqual(filesOf(jobs), listTestFiles(args[0]!));
      assert.ok(jobs.length > 1 && jobs.some(({ files }) => files.length > 1));
    }
  });

  it('has every server file with a quick test in the quick tier, even if a helper adds the tag @full', async () => {
    const { listTests } = await scriptModule<typeof ListTests>('testRun/listTests.mjs');
    const planned = new Set(filesOf(await plan('server')));

    const tests = (await listTests('server')).map(({ file, fullTitle }) => ({
      file: serverFileNameOf(file),
      fullTitle,
    }));

    const missing = tests.filter((test) => isTaggedQuick(test) && !planned.has(`server/${test.file}`));
    assert.deepEqual(missing, [], 'Mention the tag in the source of these files.');
  });

  it('gives each file of an isolated area a process of its own, in which nothing is reused', async () => {
    const { isolatedAreas } = await scriptModule<typeof Isolation>('testRun/isolatedAreas.mjs');

    for (const { files, reusesThreads } of await plan('--full', ...isolatedAreas))
      assert.deepEqual([files.length, reusesThreads], [1, false], files[0]);
  });

  it('lets a quick job wait only for the programs of its files', async () => {
    const programsOf = async (...args: string[]) => (await plan(...args)).map(({ programs }) => programs);
    const newest = `NATS_SERVER_${newestVersion.replaceAll('.', '_')}`;

    assert.deepEqual(await programsOf('server/configuration/deletedCounts'), [[newest]]);
    assert.deepEqual(await programsOf('--full', 'server/configuration/deletedCounts'), [undefined]);
  });

  for (const [tier, args] of [
    ['quick', []],
    ['full', ['--full']],
  ] as const) {
    it(`fits into the budget of the ${tier} tier on two cores`, async () => {
      const { estimateSeconds } = await scriptModule<typeof Schedulers>('testRun/scheduler.mjs');
      const { budgetSeconds } = await scriptModule<typeof Timings>('testRun/timings.mjs');

      const seconds = estimateSeconds(await plan(...args), 2);

      const advice = 'Make the slowest files faster, or move tests to a slower tier. Then use --record-timings.';
      assert.ok(seconds <= budgetSeconds[tier], `It needs ${seconds.toFixed()} s of ${budgetSeconds[tier]}. ${advice}`);
    });
  }

  it('gives each folder of host tests its own process only in the full tier', async () => {
    const [quick, full] = await Promise.all([plan('host'), plan('--full', 'host')]);

    assert.equal(quick.length, 1);
    for (const { title, files } of full) assert.deepEqual([...new Set(files.map((name) => dirname(name)))], [title]);
  });

  it('omits repeats on other server versions, and reuses threads, unless it runs the whole matrix', async () => {
    const plans = await Promise.all(
      [[], ['--full'], ['--full', '--matrix']].map((args) => plan('server/merge', ...args)),
    );

    assert.deepEqual(
      plans.map(([job]) => [job?.omitsRepeats, job?.reusesThreads]),
      [
        [true, true],
        [true, true],
        [false, false],
      ],
    );
  });

  it('selects folders and files by whole names', async () => {
    const jobs = await plan('test/server/restore/replaces/replace.test.ts', 'server/extract/');

    assert.deepEqual(filesOf(jobs), ['server/extract/extract', 'server/restore/replaces/replace']);
  });

  it('rejects an area without tests and a shard that does not exist, instead of passing', async () => {
    await assert.rejects(plan('unit', 'server/restor'), /no test files in test\/server\/restor$/);
    for (const shard of ['0/2', '3/2', '2']) await assert.rejects(plan('--shard', shard), /--shard/);
  });

  it('makes a unit test quick by default, and other tests only by their tag', async () => {
    const titles = ['a suite a test', 'a suite a test @quick', 'a suite @quick a test @full'];
    const select = async (...args: string[]) => {
      const [job] = await plan(...args);
      return titles.map((title) => new RegExp(job?.grep ?? '').test(title));
    };

    assert.deepEqual(await select('unit'), [true, true, false]);
    for (const level of ['server', 'host']) assert.deepEqual(await select(level), [false, true, false]);
    assert.deepEqual(await select('--full', 'server'), [true, true, true]);
  });

  it('verifies every release in the quick tier, and restores only the oldest and the newest @full', async () => {
    const { listTests } = await scriptModule<typeof ListTests>('testRun/listTests.mjs');
    const [job] = await plan('server/compatibility');
    const titles = (await listTests('server/compatibility')).map(({ fullTitle }) => fullTitle);
    const isQuick = (title: string) => new RegExp(job?.grep ?? '').test(title);
    const listReleases = (pattern: RegExp) =>
      releaseCommits.filter((commit) =>
        titles.some((each) => isQuick(each) && pattern.test(each) && each.includes(commit)),
      );

    assert.ok(titles.filter((title) => /pass(es)? verification/.test(title)).every(isQuick));
    assert.deepEqual(listReleases(/pass verification/), releaseCommits);
    assert.deepEqual(listReleases(/restore every message/), [releaseCommits[0], releaseCommits.at(-1)]);
    assert.deepEqual(listReleases(/interrupted operation/), [releaseCommits.at(-1)]);
  });

  it('has recorded timings only for the files of each tier', async () => {
    const { quick, full } = await readTimings();

    for (const [recorded, jobs] of [
      [quick, await plan()],
      [full, await plan('--full')],
    ] as const) {
      const files = new Set(filesOf(jobs));
      const missing = Object.keys(recorded).filter((name) => !files.has(name));
      assert.deepEqual(missing, [], 'If these files have left the tier on purpose, remove them from seconds.json.');
    }
  });
});
