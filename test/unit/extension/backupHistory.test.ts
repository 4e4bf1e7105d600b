import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { CatalogReader, HistoryReader, planRepair } from '../../../src/engine';
import { readCatalog } from '../../../src/engine/catalog/catalogReader';
import { buildHistoryView } from '../../../src/extension/commands/history/buildHistoryView';
import { HistoryState } from '../../../src/extension/commands/history/historyState';
import { parseHistoryMessage } from '../../../src/extension/commands/history/parseHistoryMessage';
import { findPointBackup, toCommandArguments } from '../../../src/extension/commands/history/pointActions';
import { parseSelection } from '../../../src/extension/commands/options/selection';
import { describeSet } from '../../../src/extension/views/backups/describeBackup';
import { useTempDir } from '../../support/disk/tempDir';
import { dayMs, writeSet, type FakeStream } from '../catalog/catalogSets';
import { daysAgo, recordDrill, recordRun, truncateArchive } from '../jobs/history/historyFixtures';

describe('the view model of the backup history', () => {
  const temp = useTempDir();
  const A = { first: 1, last: 50 };
  const recreated = { first: 1, last: 2, created: daysAgo(4) };

  async function load(errors: string[] = [], maxAgeMs?: number, isDisposable = false) {
    const state = new HistoryState();
    const reload = async () =>
      state.setHistory(await new HistoryReader('test').read({ locations: [{ path: temp() }], maxAgeMs, isDisposable }));
    await reload();
    const view = () => buildHistoryView('test', state, { phase: 'done', time: daysAgo(0), errors }, daysAgo(0));
    return { state, view, reload };
  }
  const readHeadline = async (...args: Parameters<typeof load>) =>
    Object.values((await load(...args)).view().headline ?? {});

  it('never reports success or an empty history while a location is unread', async () => {
    const unknown = [
      'unverified',
      'The result of the last backup is unknown, because a backup location has not been read.',
    ];
    assert.deepEqual(await readHeadline(['Access denied.']), unknown);
    await writeSet(temp(), daysAgo(0.25), { A });
    assert.deepEqual(await readHeadline(['Access denied.']), unknown);
    assert.deepEqual(await readHeadline(), ['good', 'The last backup succeeded 6 h ago.']);
  });

  it('shows a data loss, and selects the last backup from before it', async () => {
    const before = await writeSet(temp(), daysAgo(2), { A });
    await writeSet(temp(), daysAgo(0.5), { A: { ...recreated, created: daysAgo(1) } });
    const { state, view } = await load();
    state.lost = await planRepair(await readCatalog(temp(), 'test'));
    const { loss, facts, notes, details } = view();
    assert.deepEqual(
      [loss, notes],
      [{ title: '1 stream lost data', streams: 'A', button: 'Restore Lost Streams…' }, []],
    );
    assert.deepEqual([facts[1]?.label, facts[1]?.event?.id], ['Last good backup before the loss', before]);
    assert.deepEqual([details?.point.event, details?.actions.some(({ isPrimary }) => isPrimary)], [before, false]);
  });

  it('shows the loss of a disposable context as accepted, and selects the latest backup', async () => {
    await writeSet(temp(), daysAgo(2), { A });
    const latest = await writeSet(temp(), daysAgo(0.5), { A: { ...recreated, created: daysAgo(1) } });
    const { headline, notes, details, timeline } = (await load([], undefined, true)).view();
    assert.deepEqual([headline?.mark, notes, details?.point.event], ['good', [], latest]);
    assert.deepEqual(
      timeline?.events.map(({ mark }) => mark),
      ['good', 'acceptedReset', 'good'],
    );
  });

  it('omits older safety backups, except the only copy of a stream', async () => {
    const sets = [
      await writeSet(temp(), daysAgo(9), { A }),
      await writeSet(temp(), daysAgo(8), { B: A }, { safety: 'delete' }),
    ];
    for (const days of [5, 4, 3, 2, 1]) sets.push(await writeSet(temp(), daysAgo(days), { A }, { safety: 'replace' }));
    const { timeline, notes } = (await load()).view();
    assert.deepEqual(
      timeline?.events.map(({ id }) => id),
      sets.toSpliced(2, 2),
    );
    assert.equal(notes.at(-1)?.text, 'The Backups view also has 2 older safety backups.');
  });

  describe('after a backup of another server', () => {
    const own = { ...A, created: daysAgo(10) };
    const backUp = (days: number, streams: Record<string, FakeStream>) =>
      writeSet(temp(), daysAgo(days), streams, { isDeferred: true, hasCreationTimes: true });
    const listMarks = async () => (await load()).view().timeline?.events.map(({ mark }) => mark);
    beforeEach(async () => {
      await backUp(0.75, { A: own, B: own });
      await backUp(0.5, { A: { first: 1, last: 200, created: daysAgo(20) } });
    });

    it('shows a mismatch instead of a data loss', async () => {
      const view = (await load()).view();
      assert.equal(view.headline?.text, 'The last backup ran 12 h ago and seems to be from another server.');
      assert.doesNotMatch(JSON.stringify(view), /lost data|data loss|the loss/i);
    });

    it('still shows a mismatch after a backup of the right server', async () => {
      await backUp(0.25, { A: own, B: own });
      assert.deepEqual(await listMarks(), ['good', 'mismatch', 'mismatch', 'good']);
    });

    it('shows a data loss if the right server lacks a stream too', async () => {
      await backUp(0.25, { A: own });
      assert.ok((await listMarks())?.includes('reset'));
    });
  });

  it('does not count the drill of a safety backup as the last drill', async () => {
    await writeSet(temp(), daysAgo(2), { A });
    await recordDrill(await writeSet(temp(), daysAgo(1), { A }, { safety: 'replace' }), daysAgo(0.5));
    assert.equal((await load()).view().facts.find(({ label }) => label === 'Last drill')?.text, 'None');
  });

  it('gives a backup the same size as the Backups view', async () => {
    const set = await writeSet(temp(), daysAgo(1), { A, B: A });
    const summary = await new CatalogReader().sets.summaryOf(set);
    const [contents = ''] = (await load()).view().details?.lines ?? [];
    assert.ok(summary.bytes > 0);
    assert.equal(contents, describeSet(summary));
  });

  describe('@full', () => {
    it('states the outcome of the last run and the worst open problem', async () => {
      assert.deepEqual(await readHeadline(), ['incomplete', 'test has no backups yet.']);
      await writeSet(temp(), daysAgo(5), { A });
      assert.deepEqual(await readHeadline([], dayMs), [
        'incomplete',
        'The last backup succeeded 5 days ago, but a backup of A is overdue.',
      ]);
      await recordRun(temp(), daysAgo(4), 1, 'No connection.');
      assert.deepEqual(await readHeadline(), ['failed', 'The last backup failed 4 days ago.']);
      await writeSet(temp(), daysAgo(3), { A: recreated });
      assert.deepEqual(await readHeadline(), ['reset', 'The last backup succeeded 3 days ago, but A lost data.']);
      truncateArchive(await writeSet(temp(), daysAgo(2), { A: recreated }), 'A');
      assert.deepEqual(await readHeadline(), ['damaged', 'The last backup ran 2 days ago and is damaged.']);
    });

    function editManifest(set: string, change: object): void {
      const path = join(set, 'manifest.json');
      writeFileSync(path, JSON.stringify({ ...(JSON.parse(readFileSync(path, 'utf8')) as object), ...change }));
    }

    it('states that the last backup was limited to the configuration or to selected streams', async () => {
      await writeSet(temp(), daysAgo(9), { A, B: A });
      await writeSet(temp(), daysAgo(3), { A, B: A }, { data: false });
      assert.equal((await readHeadline())[1], 'The last backup succeeded 3 days ago and saved only the configuration.');
      editManifest(await writeSet(temp(), daysAgo(2), { A }), { options: { data: true, streams: ['A'] } });
      assert.equal((await readHeadline())[1], 'The last backup succeeded 2 days ago and saved only selected streams.');
    });

    it('reports the success of a backup that finished after a concurrent run failed', async () => {
      editManifest(await writeSet(temp(), daysAgo(0.25), { A }), { finished: new Date(daysAgo(0.1)).toISOString() });
      await recordRun(temp(), daysAgo(0.2), 1, 'No connection.');
      assert.deepEqual(await readHeadline(), ['good', 'The last backup succeeded 6 h ago.']);
    });

    it('shows message counts, gaps, resets and missed nights', async () => {
      await writeSet(temp(), daysAgo(7), { A: { first: 1, last: 25 } });
      await recordRun(temp(), daysAgo(6), 1, 'No connection.');
      await writeSet(temp(), daysAgo(5), { A });
      await writeSet(temp(), daysAgo(3), { A: recreated });
      const { events = [], streams = [] } = (await load()).view().timeline ?? {};
      assert.deepEqual(
        streams[0]?.cells.map(({ mark, height }) => `${mark} ${height}`),
        ['good 50', 'absent undefined', 'good 100', 'reset undefined', 'good 4'],
      );
      assert.deepEqual(
        events.map(({ isAfterPause }) => isAfterPause === true),
        [false, false, false, false, true],
      );
    });

    it('passes the backup from before a reset to a command as selected rows', async () => {
      const before = await writeSet(temp(), daysAgo(2), { A, B: A, C: A });
      const fresh = { ...recreated, created: daysAgo(1.5) };
      await writeSet(temp(), daysAgo(1), { A: fresh, B: fresh, C: A });
      const { state } = await load();
      const readSources = () => {
        const backup = state.selected && findPointBackup(state.selected);
        return backup && parseSelection(toCommandArguments(backup)).sources;
      };
      state.apply({ kind: 'move', columns: -1, rows: 0 });
      assert.deepEqual(readSources(), [{ source: before, streams: [{ name: 'A' }, { name: 'B' }] }]);
      state.apply({ kind: 'move', columns: 0, rows: 2 });
      assert.deepEqual(readSources(), [{ source: before, streams: [{ name: 'B' }] }]);
      state.apply({ kind: 'move', columns: 0, rows: 1 });
      assert.equal(readSources(), undefined);
      state.apply({ kind: 'select', event: before });
      assert.deepEqual(readSources(), [{ source: before }]);
    });

    it('offers only the actions that a point supports', async () => {
      await writeSet(temp(), daysAgo(3), { A }, { data: false });
      truncateArchive(await writeSet(temp(), daysAgo(2), { A }), 'A');
      await recordRun(temp(), daysAgo(1), 1, 'No connection.');
      const { state, view } = await load();
      const offered = [0, -1, -1].map((columns) => {
        state.apply({ kind: 'move', columns, rows: 0 });
        return view().details?.actions.map(({ name }) => name);
      });
      assert.deepEqual(offered, [
        [],
        ['restore', 'browse', 'compareWithLive', 'compareBackups', 'verify'],
        ['restoreConfiguration', 'compareWithLive', 'compareBackups'],
      ]);
    });

    it('turns the pages with the selection, and keeps it when a backup is added', async () => {
      const streams = Object.fromEntries(Array.from({ length: 14 }, (_, index) => [`S${index + 10}`, A]));
      const oldest = await writeSet(temp(), daysAgo(9), streams);
      for (const days of [8, 7, 6, 5]) await recordRun(temp(), daysAgo(days), 1, 'No connection.');
      const { state, view, reload } = await load();
      const readRanges = () => [view().timeline?.labels.range, view().timeline?.list?.labels.range];
      state.apply({ kind: 'resize', columns: 4 });
      assert.deepEqual(readRanges(), ['2–5 of 5', '1–12 of 14']);
      state.apply({ kind: 'move', columns: -4, rows: 13 });
      assert.deepEqual(readRanges(), ['1–1 of 5', '13–14 of 14']);
      await writeSet(temp(), daysAgo(1), { ...streams, S23: recreated });
      await reload();
      assert.deepEqual(view().details?.point, { event: oldest, stream: 'S22' });
      state.apply({ kind: 'list', query: 's2', hasOnlyWarnings: true, page: 7 });
      assert.deepEqual(
        view().timeline?.streams.map(({ name }) => name),
        ['S23'],
      );
    });

    it('escapes invisible characters and redacts secrets', async () => {
      await writeSet(temp(), daysAgo(2), { 'A\u202eB': A });
      await recordRun(temp(), daysAgo(1), 1, 'Could not connect to nats://user:hunter2@example.invalid');
      const view = (await load()).view();
      assert.equal(view.timeline?.streams[0]?.name, 'A\\u202eB');
      assert.match(JSON.stringify(view), /example\.invalid/);
      assert.doesNotMatch(JSON.stringify(view), /hunter2/);
    });

    it('ignores malformed messages and points that do not exist', async () => {
      const set = await writeSet(temp(), daysAgo(1), { A });
      const malformed = [
        ...[null, { kind: 'move', columns: 0.5, rows: 0 }, { kind: 'select', event: set, stream: 1 }],
        { kind: 'action', action: 'constructor', event: set },
      ];
      assert.deepEqual(
        malformed.flatMap((each) => parseHistoryMessage(each) ?? []),
        [],
      );
      const { state } = await load();
      assert.deepEqual(
        [state.find({ event: temp() }), state.find({ event: set, stream: 'B' })],
        [undefined, undefined],
      );
    });
  });
});
