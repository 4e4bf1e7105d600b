import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type * as Store from '../../../scripts/testRun/resultStore.mjs';
import type * as Tallies from '../../../scripts/testRun/tally.mjs';
import type * as TestFiles from '../../../scripts/testRun/testFiles.mjs';
import type * as TestProcess from '../../../scripts/testRun/testProcess.mjs';
import { useTempDir } from '../../support/disk/tempDir';
import { scriptModule } from '../../support/scriptModule';
import { repositoryRoot } from '../../support/servers/tools';
import { skipUnderWine } from '../../support/skipUnderWine';

describe('the results of a test process @full', () => {
  const temp = useTempDir();
  const passing = "describe('a', () => { it('passes', () => {}); it('is skipped'); });";

  /** Runs the sources as test files in one process. */
  async function runFiles(...sources: string[]) {
    const { runTestProcess } = await scriptModule<typeof TestProcess>('testRun/testProcess.mjs');
    const { testFileNameOf } = await scriptModule<typeof TestFiles>('testRun/testFiles.mjs');
    const paths = sources.map((source, index) => {
      writeFileSync(temp(`${index}.test.js`), source);
      return temp(`${index}.test.js`);
    });
    const mocha = join(repositoryRoot, 'node_modules', 'mocha', 'bin', 'mocha.js');
    const selection = ['--grep', '^(?!.*unselected)'];
    const args = [mocha, '--no-config', '--reporter', 'out/test/support/tallyReporter.js', ...selection, ...paths];
    return (await runTestProcess(paths.map(testFileNameOf), args, {})).results;
  }

  /** Returns the passes and the titles of the failures of each file. */
  async function run(...sources: string[]) {
    const results = await runFiles(...sources);
    return results.map(({ passed, failures }) => [passed, ...failures.map(({ title }) => title)]);
  }

  it('blame a failed test on its file alone', async () => {
    const failing = "describe('b', () => it('fails', () => { throw new Error('no'); }));";

    assert.deepEqual(await run(passing, failing), [[1], [0, 'b fails']]);
  });

  it('locate a failure in the TypeScript source', async () => {
    const helper = JSON.stringify(require.resolve('../../support/servers/streamFolderOf'));

    const [result] = await runFiles(`describe('b', () => it('fails', () => require(${helper}).streamFolderOf()));`);

    assert.match(result?.failures[0]?.error ?? '', /test.support.servers.streamFolderOf\.ts:5:/);
  });

  it('fail every file if a root hook prevents its tests', async () => {
    const results = await run(passing, `before(() => { throw new Error('no'); }); ${passing}`);

    const failed = [0, '"before all" hook in "{root}"'];
    assert.deepEqual(results, [failed, failed]);
  });

  it('fail each file whose tests did not run because an uncaught error aborted the run', async () => {
    const aborting = `describe('b', () => it('throws later', (done) => {
      done();
      process.nextTick(() => { throw new Error('no'); });
    }));`;

    assert.deepEqual(await run(passing, aborting, passing), [[1], [1, 'b throws later'], [0, 'The test run']]);
  });

  it('do not fail a file for tests that are not selected, or that a hook skips', async () => {
    const unselected = "describe('b', () => it('is unselected', () => {}));";
    const skipped = `describe('c', () => { before(function () { this.skip(); }); ${passing} });`;

    assert.deepEqual(await run(passing, unselected, skipped), [[1], [0], [0]]);
  });

  it('fail every file if the process exits with 0 before the end', async () => {
    const results = await run(passing, "describe('b', () => it('exits', () => process.exit(0)));");

    const failed = [0, 'The test process'];
    assert.deepEqual(results, [failed, failed]);
  });

  it('fail if the process crashes after the last test', async () => {
    const results = await run(`process.once('beforeExit', () => process.kill(process.pid, 'SIGKILL')); ${passing}`);

    assert.deepEqual(results, [[1, 'The test process']]);
  });
});

describe('the stored results of the full tier', () => {
  const temp = useTempDir();
  const pass = { name: 'server/a', passed: 1, skipped: [], failures: [], seconds: 1, cpuSeconds: 1, programs: [] };
  const failure = { ...pass, failures: [{ title: 'a', error: 'no', evidence: '' }] };
  const loadStore = async () => (await scriptModule<typeof Store>('testRun/resultStore.mjs')).ResultStore;

  it('count only the latest attempt as a pass, and remember an earlier failure', async () => {
    const store = new (await loadStore())(temp());
    const states = [pass, failure, pass].map((result) => {
      store.add(result);
      return [store.findPass('server/a'), store.isFlaky('server/a')];
    });

    assert.deepEqual(states, [
      [pass, false],
      [undefined, false],
      [pass, true],
    ]);
    assert.equal(store.findPass('server/b'), undefined);
  });

  it('of tests in VS Code belong to the folder or to the contents of one VSIX', async () => {
    const ResultStore = await loadStore();
    const openFor = (contents: string) => {
      writeFileSync(temp('a.vsix'), contents);
      return new ResultStore(temp(), temp('a.vsix'));
    };
    const names = ['host/a', 'clicks/a', 'server/a'];
    const listPasses = (store: Store.ResultStore) => names.filter((name) => store.findPass(name) !== undefined);
    for (const name of names) openFor('first').add({ ...pass, name });

    assert.deepEqual(listPasses(openFor('first')), names);
    assert.deepEqual(listPasses(openFor('second')), ['server/a']);
    assert.deepEqual(listPasses(new ResultStore(temp())), ['server/a']);
  });

  it('belong to one commit without uncommitted changes', async function () {
    skipUnderWine(this, 'git');
    const ResultStore = await loadStore();
    const identity = ['-c', 'user.name=test', '-c', 'user.email=test@example.com', '-c', 'commit.gpgsign=false'];
    const git = (...args: string[]) => execFileSync('git', [...identity, ...args], { cwd: temp(), stdio: 'pipe' });
    const commit = () => (git('add', '.'), git('commit', '-m', 'test'));
    git('init');
    writeFileSync(temp('.gitignore'), 'test-results\n');
    commit();
    (await ResultStore.ofCheckout(temp()))?.add(pass);
    assert.deepEqual((await ResultStore.ofCheckout(temp()))?.findPass('server/a'), pass);

    writeFileSync(temp('new.ts'), '');
    assert.equal(await ResultStore.ofCheckout(temp()), undefined);

    commit();
    assert.deepEqual((await ResultStore.ofCheckout(temp()))?.attemptsAt('server/a'), []);
  });
});

describe('the summary of a test run', () => {
  /** Returns the exit code and the last two lines of a run in which one test passed. */
  async function summarize(required: Tallies.RequiredTests, record: (tally: Tallies.Tally) => void) {
    const { Tally } = await scriptModule<typeof Tallies>('testRun/tally.mjs');
    const tally = new Tally();
    tally.required = required;
    tally.results.push({
      name: 'unit/a',
      passed: 1,
      skipped: [],
      failures: [],
      seconds: 1,
      cpuSeconds: 1,
      programs: [],
    });
    record(tally);
    const { exitCode, statuses, lastLine } = tally.summarize();
    return [exitCode, statuses.at(-1)?.[0], lastLine];
  }
  const failed = [1, 'INCOMPLETE', '1 passed, 1 failed, 0 skipped'];
  const incomplete = [0, 'INCOMPLETE', '1 passed, 0 failed, 0 skipped'];

  it('does not call a complete run incomplete', async () => {
    assert.deepEqual(await summarize('all', () => {}), [0, 'slowest', '1 passed, 0 failed, 0 skipped']);
  });

  it('fails for a missing program or level unless only the available tests are required', async () => {
    const lackProgram = (tally: Tallies.Tally) => tally.recordMissingProgram('tests on 2.9.10', 'no download');
    const lackLevel = (tally: Tallies.Tally) => tally.recordMissingLevel({ name: 'clicks' }, 'no browser');

    for (const record of [lackProgram, lackLevel]) {
      assert.deepEqual(await summarize('supported', record), failed);
      assert.deepEqual(await summarize('available', record), incomplete);
    }
  });

  it('fails for a level that the platform does not support only if all tests are required', async () => {
    const record = (tally: Tallies.Tally) => tally.recordMissingLevel({ name: 'windows', isSupported: false }, 'macOS');

    assert.deepEqual(await summarize('supported', record), incomplete);
    assert.deepEqual(await summarize('all', record), failed);
  });
});
