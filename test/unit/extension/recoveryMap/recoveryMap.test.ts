import assert from 'node:assert/strict';
import { BackupError, toPlainError } from '../../../../src/engine';
import type { SeenStream } from '../../../../src/engine/results/recoveryResults';
import { assertNonBlocking } from '../../../support/vscode/threadLoad';
import { createStream, createTopology, sampleBackup } from '../../jobs/recovery/pictures';
import { buildLargeReport, buildReport, openMap } from './openMap';

const saved = { lastVerifiedBackup: sampleBackup };

/** Builds the report of a cluster in which n3 is online (`n3`) or offline (`n3-`). */
function buildShop(n3: 'n3' | 'n3-', overrides = {}) {
  return buildReport(createTopology(`n1 n2 ${n3}`, overrides), [
    createStream('n1', { name: 'AUDIT', ...saved }),
    createStream(`n1 n2? ${n3}`, { name: 'ORDERS', ...saved }),
    createStream(n3, { name: 'SAVED', ...saved }),
    createStream(n3, { name: 'UNSAVED' }),
  ]);
}

const rowsWithoutN3 = [
  'UNSAVED: unrecoverable',
  'SAVED: restore from backup',
  'ORDERS: available, no spare server',
  'AUDIT: healthy',
];
const rowsWithN3Offline = ['UNSAVED: offline, no backup', 'SAVED: offline', ...rowsWithoutN3.slice(2)];
const loseN3 = { kind: 'server', id: 'n3', isLost: true };

describe('the Recovery map', () => {
  it('lists the streams at risk first, and counts them in the headline', async () => {
    const { map, readRows } = await openMap(() => buildShop('n3-'));
    assert.deepEqual(readRows(), rowsWithN3Offline);
    const { headline, counts, simulation } = map.buildView();
    assert.deepEqual([headline, simulation], [{ shape: 'error', text: '3 of 4 streams at risk' }, undefined]);
    assert.equal(counts.at(-1)?.text, 'no verified backup: 1');
  });

  it('gives each replica state its own shape and text, and explains them in the legend', async () => {
    const { readStream, readGrid } = await openMap(() => buildShop('n3-'));
    const { replicas, conditions } = readStream('ORDERS');
    assert.deepEqual(
      replicas.map(({ column, shape, text }) => `${column} ${shape} ${text}`),
      ['0 leader leader', '1 lagging lagging', '2 offline offline'],
    );
    assert.deepEqual(
      conditions.map(({ text }) => text),
      ['met', 'met', 'not met', 'not met'],
    );
    const explained = new Set(readGrid().legend.map(({ shape }) => shape));
    assert.ok([...replicas, ...conditions].every(({ shape }) => explained.has(shape)));
  });

  it('marks a short leader and explains the mark, instead of marking the replicas that differ from it', async () => {
    const shortReplicas = [{ server: 'n3', missingMessages: 1, ledConsumers: [] }];
    const stream = createStream('n3 n1 n2', { shortReplicas, differing: ['n1', 'n2'] });
    const { readStream, readGrid } = await openMap(() => buildReport(createTopology('n1 n2 n3'), [stream]));
    assert.deepEqual(
      readStream('S').replicas.map(({ text }) => text),
      ['lacks messages', 'current', 'current'],
    );
    assert.ok(readGrid().legend.some(({ text }) => text === 'lacks messages'));
  });

  it('shows a lost stream that exists only in backups first, and a deleted one last', async () => {
    const reset = { reason: 'it no longer exists', count: 1 };
    const onlyInBackups = [
      { name: 'DELETED', ...saved },
      { name: 'WIPED', lastVerifiedBackup: { ...sampleBackup, reset } },
    ];
    const { map, readRows } = await openMap(() => buildShop('n3-', { onlyInBackups }));
    assert.deepEqual(readRows(), ['WIPED: data loss', ...rowsWithN3Offline, 'DELETED: only in backups']);
    const { headline, actions } = map.buildView();
    assert.equal(headline.text, '1 stream lost data, and 4 of 5 streams are at risk');
    assert.deepEqual(actions[0], { name: 'restoreLostStreams', label: 'Restore Lost Streams…', isPrimary: true });
  });

  it('does not claim that a stream has no backup if a location could not be read', async () => {
    const unreadLocations = [{ location: 's3://a', error: toPlainError(new BackupError('timeout', 'Timed out.')) }];
    const { map, readStream } = await openMap(() => buildShop('n3', { unreadLocations }));
    assert.equal(readStream('UNSAVED').backup.text, 'unknown');
    assert.equal(map.buildView().counts.at(-1)?.text, 'backups unknown: 1');
  });

  it('does not call a cluster without quorum healthy, even if the known streams are', async () => {
    const topology = createTopology('n1', { quorumOfMeta: { held: false } });
    const { map } = await openMap(() => buildReport(topology, [createStream('n1', saved)]));
    assert.deepEqual(map.buildView().headline, { shape: 'error', text: 'The cluster has no quorum' });
  });

  it('does not call a stream healthy whose consumers have positions to restore', async () => {
    const stream = createStream('n1 n2 n3', { resetConsumers: [{ name: 'billing' }] });
    const { map, readRows } = await openMap(() => buildReport(createTopology('n1 n2 n3'), [stream]));
    assert.deepEqual(
      [map.buildView().headline.text, ...readRows()],
      ['1 of 1 stream at risk', 'S: positions to restore'],
    );
  });

  it('marks the last report as outdated if an assessment fails', async () => {
    const { map, recovery } = await openMap(() => buildShop('n3'));
    await recovery.showError(new BackupError('connectionRefused', 'Connection refused.'));
    const { headline, counts, notes, grid } = map.buildView();
    assert.match(headline.text, /^The current state is unknown/);
    assert.deepEqual([counts, notes[0]?.text, grid?.isOutdated], [[], 'Connection refused.', true]);
  });

  it('offers the runbook if the first assessment fails', async () => {
    const { map } = await openMap(() => Promise.reject(new BackupError('connectionRefused', 'Connection refused.')));
    const { headline, actions, grid } = map.buildView();
    assert.deepEqual(
      [headline.text, actions.map(({ label }) => label), grid],
      ['Recovery could not be assessed', ['Refresh', 'Open Runbook'], undefined],
    );
  });

  it('escapes invisible characters in names and sentences', async () => {
    const name = 'A\u202eB';
    const stream = createStream('n1', { name, mirrors: [name], peers: [{ server: name, state: 'current' }] });
    const topology = createTopology('n1', { servers: [{ name, online: true }] });
    const { map } = await openMap(() => buildReport(topology, [stream]));
    await map.handleMessage({ kind: 'stream', id: name });
    await map.handleMessage({ kind: 'server', id: name, isLost: true });
    const displayed = JSON.stringify(map.buildView(), (key, value: unknown) => (key === 'id' ? undefined : value));
    assert.match(displayed, /In this simulation.*A\\\\u202eB/);
    assert.doesNotMatch(displayed, /\u202e/);
  });

  describe('actions', () => {
    it('add replicas to a stream with a single copy', async () => {
      const { map, readStream } = await openMap(() => buildShop('n3'));
      const listActions = async (id: string) => {
        await map.handleMessage({ kind: 'stream', id });
        return readStream(id).details?.actions.map(({ name }) => name);
      };
      assert.deepEqual(await listActions('UNSAVED'), ['backupStream', 'scaleReplicas']);
      assert.deepEqual(await listActions('AUDIT'), ['backupStream', 'scaleReplicas', 'restoreStream']);
    });

    it('restore a lost stream from the backup that the assessment recommends', async () => {
      const { map, actions, readStream } = await openMap(() => buildShop('n3-'));
      await map.handleMessage({ kind: 'stream', id: 'SAVED' });
      assert.deepEqual(readStream('SAVED').details?.actions, [
        { name: 'restoreStream', label: 'Replace with Backup…', isPrimary: true },
        { name: 'openRunbook', label: 'Open Runbook', isPrimary: false },
      ]);
      await map.handleMessage({ kind: 'action', action: 'restoreStream', id: 'SAVED', source: '/other' });
      assert.deepEqual(actions[0]?.target, {
        stream: 'SAVED',
        source: sampleBackup.directory,
        restoreAction: 'replace',
      });
    });

    it('are ignored unless the map offers them', async () => {
      const { map, actions } = await openMap(() => buildShop('n3-'));
      const before = map.buildView();
      for (const message of [
        null,
        { kind: 'action', action: 'deleteStream', id: 'ORDERS' },
        { kind: 'action', action: 'restoreStream', id: 'UNSAVED' },
        { kind: 'action', action: 'backupStream', id: 'MISSING' },
        { kind: 'action', action: 'backupStream' },
        { kind: 'server', id: 'n9', isLost: true },
        { kind: 'list', query: 'A', hasOnlyWarnings: false, page: NaN },
      ]) {
        await map.handleMessage(message);
      }
      assert.deepEqual([actions, map.buildView()], [[], before]);
    });
  });

  describe('simulation', () => {
    it('predicts the statuses of a real loss, but is labeled and offers no repair', async () => {
      const { map, actions, readRows, readStream } = await openMap(() => buildShop('n3'));
      await map.handleMessage(loseN3);
      assert.deepEqual(readRows(), rowsWithoutN3);
      const { headline, simulation, notes } = map.buildView();
      assert.deepEqual(
        [headline.text, simulation?.text, notes, readStream('SAVED').replicas[0]?.text],
        [
          '2 of 4 streams would be unavailable',
          'If n3 were lost. Nothing changes on the servers.',
          [],
          'simulated loss',
        ],
      );
      for (const action of ['restoreStream', 'backupStream'])
        await map.handleMessage({ kind: 'action', action, id: 'SAVED' });
      assert.deepEqual(
        actions.map(({ name }) => name),
        ['backupStream'],
      );
    });

    it('counts a stream that would lose its quorum as unavailable, but not one that would keep it', async () => {
      const simulate = async (...streams: SeenStream[]) => {
        const { map, readRows } = await openMap(() => buildReport(createTopology('n1 n2 n3'), streams));
        await map.handleMessage(loseN3);
        return [map.buildView().headline, ...readRows()];
      };
      const three = createStream('n1 n2 n3', { name: 'ORDERS' });
      assert.deepEqual(await simulate(three, createStream('n1 n3', { name: 'PAIR' })), [
        { shape: 'error', text: '1 of 2 streams would be unavailable' },
        'PAIR: unavailable, no quorum',
        'ORDERS: available, no spare server',
      ]);
      assert.deepEqual((await simulate(three))[0], {
        shape: 'warning',
        text: 'No stream would stop, but 1 of 1 stream would be at risk',
      });
    });

    it('ends with the last of several rapid changes', async () => {
      const { map, recovery } = await openMap(() => buildShop('n3'));
      const messages = [loseN3, { ...loseN3, id: 'n1' }, { ...loseN3, isLost: false }, { ...loseN3, id: 'n2' }];
      await Promise.all(messages.map((message) => map.handleMessage(message)));
      assert.deepEqual([recovery.shown.supposed, map.buildView().isBusy], [['n1', 'n2'], false]);
    });

    it('follows new assessments, and ends if its server is really lost', async () => {
      const { map, poll, readRows } = await openMap(() => buildShop('n3'));
      await map.handleMessage(loseN3);
      await poll(buildReport(createTopology('n1 n2 n3'), [createStream('n3', saved)]));
      assert.deepEqual(readRows(), ['S: restore from backup']);
      await poll(buildShop('n3-'));
      const { simulation, notes } = map.buildView();
      assert.deepEqual([simulation, notes[0]?.text], [undefined, 'Offline now: n3.']);
    });

    it('does not claim that the meta group keeps its quorum without a system context', async () => {
      const { map, readGrid } = await openMap(() =>
        buildShop('n3', { quorumOfMeta: { held: true }, allServers: false }),
      );
      assert.doesNotMatch(readGrid().labels.serverHint, /has quorum/);
      for (const id of ['n2', 'n3']) await map.handleMessage({ ...loseN3, id });
      assert.match(map.buildView().notes[0]?.text ?? '', /^Only a system context shows/);
    });
  });

  it('reports a periodic assessment as significant only if a status has changed', async () => {
    const { poll, changes } = await openMap(() => buildShop('n3'));
    changes.length = 0;
    await poll(buildShop('n3', { at: '2026-12-01T12:00:05Z' }));
    await poll(buildShop('n3-'));
    assert.deepEqual(changes, [false, true]);
  });

  it('reports a moved backup as significant, because the rows of the view restore from its path', async () => {
    const buildWith = (directory: string) =>
      buildReport(createTopology('n1'), [createStream('n1', { lastVerifiedBackup: { ...sampleBackup, directory } })]);
    const { poll, changes } = await openMap(() => buildWith('/backups/old'));
    changes.length = 0;
    await poll(buildWith('/backups/new'));
    assert.deepEqual(changes, [true]);
  });

  for (const outcome of ['report', 'error']) {
    it(`discards the ${outcome} of a periodic assessment that a refresh has overtaken`, async () => {
      const { recovery, poll, readRows } = await openMap(() => buildShop('n3-'));
      let finish: () => void = () => undefined;
      const finished = new Promise<void>((resolve) => (finish = resolve));
      const fail = () => Promise.reject(new BackupError('timeout', 'Timed out.'));
      const polled = poll(finished.then(() => (outcome === 'report' ? buildShop('n3') : fail())));
      await recovery.refresh();
      finish();
      await polled;
      assert.deepEqual(readRows(), rowsWithN3Offline);
    });
  }

  it('shows the quorum of the meta group if a system context reports it', async () => {
    const { readGrid } = await openMap(() => buildShop('n3'));
    assert.match(readGrid().labels.serverHint, /has quorum/);
  });

  describe('of a large account', () => {
    it('filters by stream, server and risk, and keeps the page in range', async () => {
      const { map, readGrid } = await openMap(() => buildLargeReport(240, 24));
      const readRange = async (list: object) => {
        await map.handleMessage({ kind: 'list', query: '', hasOnlyWarnings: false, page: 0, ...list });
        return readGrid().list?.labels.range;
      };
      assert.equal(await readRange({ page: 99 }), '201–240 of 240');
      assert.equal(await readRange({ query: ' stream_0001' }), '1–10 of 10');
      assert.equal(await readRange({ query: 'nats-east-1' }), '1–26 of 26');
      assert.equal(await readRange({ hasOnlyWarnings: true }), '1–24 of 24');
      assert.equal(await readRange({ query: 'missing' }), 'No matching streams');
      map.reveal('STREAM_00239');
      assert.equal(readGrid().streams.find(({ details }) => details)?.name, 'STREAM_00239');
    });

    it('simulates a loss among 10,000 streams without blocking the thread, and sends one page @full', async () => {
      const { map } = await openMap(() => buildLargeReport(10_000, 48));
      const view = await assertNonBlocking('the simulation', async () => {
        await map.handleMessage({ kind: 'server', id: 'nats-east-5', isLost: true });
        return map.buildView();
      });
      assert.equal(view.grid?.streams[0]?.status.text, 'unrecoverable');
      assert.ok(JSON.stringify(view).length < 50_000);
    });
  });
});
