import assert from 'node:assert/strict';
import { cpSync, mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import {
  checkStatus,
  HistoryReader,
  readCatalog,
  type BackupHistory,
  type HistoryRequest,
} from '../../../../src/engine';
import { acceptResets } from '../../../../src/engine/catalog/acceptResets';
import { readJobs } from '../../../../src/engine/catalog/jobs/jobLog';
import { recordFailedRun } from '../../../../src/engine/catalog/jobs/failedRuns';
import { decodeDeployment } from '../../../../src/engine/catalog/judgement/deployment';
import { appendRestoreRecord } from '../../../../src/engine/catalog/logs/restoreLog';
import { markOf } from '../../../../src/extension/commands/history/describeEvent';
import { useTempDir } from '../../../support/disk/tempDir';
import { dayMs, writeSet } from '../../catalog/catalogSets';
import { daysAgo, recordDrill, recordRun, truncateArchive } from './historyFixtures';

describe('HistoryReader', () => {
  const temp = useTempDir();
  const A = { first: 1, last: 50 };
  const recreated = { first: 1, last: 2, created: Date.UTC(2026, 5, 1) };
  const read = (request: Partial<HistoryRequest> = {}, reader = new HistoryReader('test')) =>
    reader.read({ locations: [{ path: temp() }], ...request });
  const twoLocations = () => ({ locations: [{ path: temp('one') }, { path: temp('two') }] });
  const listStates = ({ events }: BackupHistory) =>
    events.map((event) => {
      if (event.kind === 'set') return event.safety ?? event.condition;
      if (event.kind === 'reset') return event.state === 'open' ? 'reset' : `${event.state} reset`;
      if (event.kind === 'restore') return event.summary;
      return event.kind === 'drill' ? `drill ${event.outcome}` : event.problem;
    });

  it('keeps a data loss after its repair', async () => {
    await writeSet(temp(), daysAgo(3), { A });
    await writeSet(temp(), daysAgo(2), { A: recreated });
    await writeSet(temp(), daysAgo(1), { A });
    assert.ok(listStates(await read()).includes('repaired reset'));
  });

  const restore = { time: Math.round(daysAgo(1)), summary: 'Restored.', target: decodeDeployment({}), streams: [] };

  it('lists a failed restore once if two locations record it, and skips damaged records', async () => {
    const streams = [{ name: 'A', source: '', effect: '', problem: 'The server is full.' }];
    for (const name of ['one', 'two']) {
      await writeSet(temp(name), daysAgo(2), { A });
      await appendRestoreRecord(temp(name, 'test'), { ...restore, streams });
      writeFileSync(temp(name, 'test', '.catalog', 'restores', '1-a.json'), name === 'one' ? '{' : '{"streams":1}');
    }
    const { events } = await read(twoLocations());
    assert.deepEqual(
      events.map((event) => markOf(event)),
      ['good', 'good', 'restoreFailed'],
    );
  });

  it('keeps the last 50 restores, even if they end concurrently', async () => {
    await writeSet(temp(), daysAgo(2), { A });
    const times = Array.from({ length: 52 }, (_, index) => restore.time + index);
    await Promise.all(times.map((time) => appendRestoreRecord(temp('test'), { ...restore, time })));
    assert.deepEqual(
      (await read()).events.slice(1).map(({ time }) => time),
      times.slice(2),
    );
  });

  it('lists every kind of event in order, as plain data', async () => {
    const first = await writeSet(temp(), daysAgo(9), { A });
    await recordDrill(first, daysAgo(8.5));
    await recordRun(temp(), daysAgo(8), 1, 'The job could not connect.');
    await recordFailedRun({ directory: temp(), context: 'test' }, { ended: daysAgo(7), problem: 'The disk is full.' });
    await writeSet(temp(), daysAgo(6), { A: { ...A, isPartial: true } });
    await writeSet(temp(), daysAgo(5), { A }, { safety: 'purge' });
    const drilled = await writeSet(temp(), daysAgo(4), { A });
    await recordDrill(drilled, daysAgo(3), { A: 'The server rejected it.' });
    const last = await writeSet(temp(), daysAgo(1), { A: recreated });
    await recordRun(temp(), daysAgo(1) + 1, 0);

    const history = await read();
    assert.deepEqual(listStates(history), [
      ...['good', 'drill passed', 'The job could not connect.', 'The disk is full.', 'incomplete', 'purge'],
      ...['damaged', 'drill failed', 'reset', 'good'],
    ]);
    assert.deepEqual(
      [history.lastRun?.id, history.lastGoodBackup?.id, history.lastDrill?.outcome],
      [last, last, 'failed'],
    );
    const points = history.streams[0]?.points ?? [];
    assert.equal(points.find(({ event }) => event === drilled)?.problem, 'It failed a drill. The server rejected it.');
    assert.equal(points.find(({ condition }) => condition === 'reset')?.directory, first);
    assert.deepEqual(structuredClone(history), history);
  });

  describe('@full', () => {
    const situations: [status: string, situation: string, arrange: (newest: string) => unknown][] = [
      ['ok', 'a good backup', () => undefined],
      ['damaged', 'a truncated archive', (set) => truncateArchive(set, 'A')],
      ['damaged', 'an unreadable manifest', (set) => writeFileSync(join(set, 'manifest.json'), '{')],
      ['damaged', 'a failed drill', (set) => recordDrill(set, daysAgo(0.1), { A: 'It differs.' })],
      ['reset', 'a reset', () => writeSet(temp(), daysAgo(0.1), { A: recreated })],
      ['overdue', 'an old backup', (set) => rmSync(set, { recursive: true })],
      ['incomplete', 'a failed job', () => recordRun(temp(), daysAgo(0.1), 1, 'No connection.')],
      ['incomplete', 'a partial stream', () => writeSet(temp(), daysAgo(0.1), { A: { ...A, isPartial: true } })],
    ];
    for (const [expected, situation, arrange] of situations) {
      it(`agrees with status about ${situation}`, async () => {
        await writeSet(temp(), daysAgo(3), { A });
        await arrange(await writeSet(temp(), daysAgo(0.5), { A }));
        const outcome = await checkStatus({ location: temp(), context: 'test', maxAgeMs: dayMs });
        assert.ok('result' in outcome);
        const history = await read({ maxAgeMs: dayMs });
        assert.deepEqual([history.status, outcome.status], [expected, expected]);
        assert.deepEqual(
          history.streams.map(({ state, problems }) => [state, problems]),
          outcome.result.streams.map(({ state, problems }) => [state, problems]),
        );
      });
    }

    it('does not let a later backup in another location hide a failure', async () => {
      await recordRun(temp('one'), daysAgo(1), 1, 'Access denied.');
      await writeSet(temp('two'), daysAgo(0.5), { A });
      const { status, problems } = await read(twoLocations());
      assert.equal(status, 'incomplete');
      assert.match(problems.join(), /Access denied/);
    });

    it('is good if one location has a recent backup and the other has only old and safety backups', async () => {
      await writeSet(temp('one'), daysAgo(30), { A });
      await writeSet(temp('one'), daysAgo(0.1), { A }, { safety: 'delete' });
      const recent = await writeSet(temp('two'), daysAgo(0.5), { A });
      const { status, lastRun } = await read({ ...twoLocations(), maxAgeMs: dayMs });
      assert.deepEqual([status, lastRun?.id], ['ok', recent]);
    });

    it('finds a reset between backups in different locations', async () => {
      await writeSet(temp('one'), daysAgo(2), { A });
      await writeSet(temp('two'), daysAgo(1), { A: recreated });
      assert.equal((await read(twoLocations())).status, 'reset');
    });

    it('keeps an accepted reset in the timeline', async () => {
      await writeSet(temp(), daysAgo(2), { A, B: A });
      await writeSet(temp(), daysAgo(1), { A: recreated, B: recreated });
      assert.deepEqual(listStates(await read()), ['good', 'reset', 'good']);
      await acceptResets(await readCatalog(temp(), 'test'), new Map(['A', 'B'].map((name) => [name, undefined])));
      const history = await read();
      assert.deepEqual([history.status, listStates(history)], ['ok', ['good', 'accepted reset', 'good']]);
    });

    for (const cause of ['isPartial', 'wasNotCompared'])
      it(`lists a run with a stream that ${cause === 'isPartial' ? 'is partial' : 'was not compared'} once, although it has a set and a record`, async () => {
        await writeSet(temp(), daysAgo(1), { A: { ...A, [cause]: true } });
        await recordRun(temp(), daysAgo(1) + 20, 3, 'The backup is incomplete.');
        const { events } = await read();
        assert.deepEqual(
          events.map((event) => event.kind === 'set' && event.problems),
          [['The backup is incomplete.']],
        );
      });

    it('keeps the last 50 failures of a job after it succeeds', async () => {
      for (let run = 0; run < 52; run++) await recordRun(temp(), daysAgo(60 - run), 1, `Failure ${run}`);
      await recordRun(temp(), daysAgo(1), 0);
      const states = listStates(await read());
      assert.deepEqual([states.length, states[0], states.at(-1)], [50, 'Failure 2', 'Failure 51']);
      assert.equal((await readJobs(temp('test'), 'test'))[0]?.lastRun.exitCode, 0);
    });

    it('reports a location that cannot be read, and still reads the others', async () => {
      mkdirSync(temp('one'));
      writeFileSync(temp('one', 'test'), 'not a folder');
      await writeSet(temp('two'), daysAgo(1), { A });
      const history = await read(twoLocations());
      assert.deepEqual(
        [history.unreadLocations.map(({ path }) => path), listStates(history)],
        [[temp('one')], ['good']],
      );
    });

    it('finds damage in an older set by checking all sets, and remembers it', async () => {
      truncateArchive(await writeSet(temp(), daysAgo(2), { A }), 'A');
      await writeSet(temp(), daysAgo(1), { A });
      const reader = new HistoryReader('test');
      assert.deepEqual(listStates(await read({}, reader)), ['good', 'good']);
      assert.deepEqual(listStates(await read({ checksAllSets: true }, reader)), ['damaged', 'good']);
      assert.deepEqual(listStates(await read({}, reader)), ['damaged', 'good']);
    });

    it('reads a location again only if its version has changed', async () => {
      const reader = new HistoryReader('test');
      const countEvents = async (version: number) =>
        (await read({ locations: [{ path: temp(), version }] }, reader)).events.length;
      assert.equal(await countEvents(1), 0);
      await writeSet(temp(), daysAgo(1), { A });
      assert.deepEqual([await countEvents(1), await countEvents(2)], [0, 1]);
    });

    it('includes a copied set, and does not repeat the sets of a location', async () => {
      const set = await writeSet(temp('one'), daysAgo(1), { A });
      cpSync(set, temp('copy'), { recursive: true });
      const { events } = await read({ ...twoLocations(), otherSets: [set, temp('copy')] });
      assert.deepEqual(
        events.map(({ id }) => id),
        [set, temp('copy')],
      );
    });

    it('does not take a configuration backup or a set from the future for the last good backup', async () => {
      const good = await writeSet(temp(), daysAgo(2), { A });
      const configuration = await writeSet(temp(), daysAgo(1), { A }, { data: false });
      await writeSet(temp(), daysAgo(-1), { A });
      const { lastRun, lastGoodBackup } = await read();
      assert.deepEqual([lastRun?.id, lastGoodBackup?.id], [configuration, good]);
    });
  });
});
