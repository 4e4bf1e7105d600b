import assert from 'node:assert/strict';
import { readdirSync } from 'node:fs';
import type { JetStreamManager, NatsConnection } from 'nats';
import { discardRestorePlan } from '../../../../src/engine/jobs/restore/plan/restorePlan';
import type { ReplaceRequest } from '../../../../src/engine/jobs/restore/replace/replaceStream';
import { listRemainingSteps } from '../../../../src/engine/jobs/restore/restoreOutline';
import { withApi } from '../../../../src/engine/jobs/server/withApi';
import { listNotedStreams, RunningRestores } from '../../../../src/extension/services/runs/runningRestores';
import { createBackup } from '../../../support/disk/backupSetFixtures';
import { useTempDir } from '../../../support/disk/tempDir';
import { plainSettings } from '../../../support/engine/engineRun';
import { planReplace, runReplace } from '../../../support/engine/replaceRun';
import { eachServerTiered } from '../../../support/servers/eachServer';
import { withClient } from '../../../support/streams/sampleStreams';

type Memento = ConstructorParameters<typeof RunningRestores>[0];

/** Creates a storage for one value. The one in `extensionState` loads only in VS Code. */
function createMemento(): Memento {
  let stored: unknown;
  return {
    keys: () => [],
    get: (_: string, defaultValue?: unknown) => stored ?? defaultValue,
    update: (_: string, value: unknown) => Promise.resolve(void (stored = value)),
  } as Memento;
}

eachServerTiered("a window's note of an interrupted restore", (server) => {
  const temp = useTempDir();
  const change = (body: (nc: NatsConnection, jsm: JetStreamManager) => Promise<unknown>) =>
    withClient(server().url, body);
  const publish = (stream: string) => change((nc) => nc.jetstream().publish(stream));
  let source: string;

  /** Backs up streams with one message, and adds another. */
  async function prepare(streams: string[]): Promise<void> {
    await change((_, jsm) => Promise.all(streams.map((name) => jsm.streams.add({ name }))));
    for (const stream of streams) await publish(stream);
    source = await createBackup(server().url, 'test', temp('sets'));
    for (const stream of streams) await publish(stream);
  }

  const plan = (streams: string[], extra: Partial<ReplaceRequest> = {}) => {
    const options = { streams, confirmedDeletions: streams, parallel: 1, ...extra };
    return planReplace(server().url, '', { source, safetyFolder: temp('safety') }, options);
  };

  /** Returns the notes of a window that was closed before the first change of a restore. */
  async function interruptAtStart(streams: string[], extra?: Partial<ReplaceRequest>): Promise<RunningRestores> {
    const storage = createMemento();
    const closing = new RunningRestores(storage, temp('progress'));
    closing.close();
    const planned = await plan(streams, extra);
    await closing.track(planned.plan, () => discardRestorePlan(planned.plan));
    return new RunningRestores(storage, temp('progress'));
  }

  async function readActions(
    { interrupted: [note] }: RunningRestores,
    mayChoose = true,
  ): Promise<Record<string, unknown>> {
    const target = { settings: plainSettings(server().url) };
    const listing = await withApi(target, new AbortController().signal, (api) => api.listStreams());
    const { steps } = listRemainingSteps(note ?? assert.fail('there is no note'), listing, mayChoose);
    return Object.fromEntries(steps.flatMap(({ streams, existing }) => streams.map((name) => [name, existing])));
  }

  afterEach(() =>
    change(async (_, jsm) => {
      for (const name of await jsm.streams.names().next()) await jsm.streams.delete(name);
    }),
  );

  it('chooses a replace only for the unreached streams that are unchanged @quick', async () => {
    const streams = ['A_DONE', 'BUSY', 'EDITED', 'RESTORED', 'UNREACHED'];
    await prepare(streams);
    const storage = createMemento();
    const closing = new RunningRestores(storage, temp('progress'));
    const abort = new AbortController();
    const planned = await plan(streams);
    await closing.track(planned.plan, (record) => {
      const onReplaced = (stream: string) => {
        record(stream);
        closing.close();
        abort.abort();
      };
      return runReplace({ ...planned, request: { ...planned.request, onReplaced } }, abort.signal);
    });
    await publish('BUSY');
    await change((_, jsm) => jsm.streams.update('EDITED', { description: 'deployed' }));
    await runReplace(await plan(['RESTORED']));

    const notes = new RunningRestores(storage, temp('progress'));
    const [note] = notes.interrupted;
    assert.deepEqual([...(await notes.readFinished(note!))], ['A_DONE']);
    assert.deepEqual(await readActions(notes), {
      A_DONE: 'fail',
      BUSY: 'fail',
      EDITED: 'fail',
      RESTORED: 'fail',
      UNREACHED: 'replace',
    });
    await notes.forget(note!);
    assert.deepEqual(readdirSync(temp('progress')), []);
  });

  it('chooses a merge for an unreached stream of a merge', async () => {
    await prepare(['ORDERS']);
    await change((_, jsm) => jsm.streams.deleteMessage('ORDERS', 1));
    const notes = await interruptAtStart(['ORDERS'], { existing: 'merge', nextSequence: undefined });
    assert.deepEqual(await readActions(notes), { ORDERS: 'merge' });
  });

  it('chooses no replace for a stream that was to replace another one', async () => {
    await prepare(['ORDERS', 'COPY']);
    const extra = { renameTo: 'COPY', overrides: { config: { subjects: ['COPY'] } } };
    assert.deepEqual(await readActions(await interruptAtStart(['ORDERS'], extra)), { ORDERS: 'fail' });
  });

  it('chooses no merge in a protected context for a missing stream that exists by now @quick', async () => {
    await prepare(['ORDERS']);
    await change((_, jsm) => jsm.streams.delete('ORDERS'));
    const notes = await interruptAtStart(['ORDERS']);
    await change((_, jsm) => jsm.streams.add({ name: 'ORDERS' }));
    assert.deepEqual(await readActions(notes), { ORDERS: 'merge' });
    assert.deepEqual(await readActions(notes, false), { ORDERS: 'fail' });
  });

  it('keeps a note and its progress if the window closes during an update of its storage @quick', async () => {
    await prepare(['ORDERS']);
    const { plan: planned } = await plan(['ORDERS']);
    await discardRestorePlan(planned);
    const storage = createMemento();
    /** Opens a window that is closed after one update of its storage. VS Code rejects all later ones. */
    const openWindow = () => {
      let updates = 0;
      const update = (key: string, value: unknown) =>
        ++updates > 1 ? Promise.reject(new Error('Canceled')) : storage.update(key, value);
      const notes = new RunningRestores({ ...storage, update }, temp('progress'));
      notes.close();
      return notes;
    };
    await openWindow().track(planned, () => Promise.resolve());
    const repeating = openWindow();
    await repeating.track(planned, (record) => Promise.resolve(record('ORDERS')));
    await repeating.removeStreams(planned.context, ['ORDERS']);

    const notes = openWindow();
    assert.deepEqual(notes.interrupted.map(listNotedStreams), [['ORDERS']]);
    assert.deepEqual([...(await notes.readFinished(notes.interrupted[0]!))], ['ORDERS']);
  });

  it('loses only the streams of a later restore, even if that fails', async () => {
    await prepare(['EVENTS', 'ORDERS']);
    const notes = await interruptAtStart(['EVENTS', 'ORDERS']);
    const later = await plan(['ORDERS']);
    await assert.rejects(notes.track(later.plan, () => Promise.reject(new Error('failed'))));
    await discardRestorePlan(later.plan);
    assert.deepEqual(notes.interrupted.map(listNotedStreams), [['EVENTS']]);
    assert.ok(notes.has(notes.interrupted[0]!));
  });
});
