import assert from 'node:assert/strict';
import { EventEmitter, workspace } from 'vscode';
import { BackupError, readCatalog, type StreamListing } from '../../../src/engine';
import { connectForRun } from '../../../src/engine/jobs/server/connectForRun';
import { identifyDeployment } from '../../../src/engine/jobs/server/knownServer';
import { JetStreamApi } from '../../../src/engine/nats/api/jetstreamApi';
import { neverAborted } from '../../../src/engine/util/async/abort';
import { DataLosses } from '../../../src/extension/services/backups/dataLosses';
import { RefreshRequests } from '../../../src/extension/services/refreshRequests';
import { useCleanUp } from '../../support/disk/cleanUp';
import { useTempDir } from '../../support/disk/tempDir';
import { plainSettings } from '../../support/engine/engineRun';
import { eventually } from '../../support/eventually';
import { startNatsServer } from '../../support/servers/natsServer';
import { natsServerVersions } from '../../support/servers/tools';
import { writeSet } from '../../unit/catalog/catalogSets';

describe('the tracking of data loss @quick', () => {
  const cleanUp = useCleanUp();
  const temp = useTempDir();

  /** Tracks an empty server whose backup has a stream. The test controls what can be read, and what is running. */
  async function startTracking() {
    const server = cleanUp(await startNatsServer({ version: natsServerVersions.at(-1) ?? '' }), (each) => each.stop());
    const connection = cleanUp(await connectForRun(plainSettings(server.url), neverAborted), (each) => each.close());
    const api = await JetStreamApi.open(connection);
    const deployment = identifyDeployment(api);
    await writeSet(temp('backups'), Date.now() - 60_000, { A: { first: 1, last: 500 } });
    const catalog = await readCatalog(temp('backups'), 'test');
    const state = { isReachable: true, isReadable: true, changes: [] as Promise<unknown>[], catalogReads: 0 };
    const warnings: string[] = [];
    const use = (_: string, request: (each: typeof api) => Promise<unknown>) =>
      state.isReachable ? request(api) : Promise.reject(new BackupError('connectionRefused', 'Refused.'));
    const unread = [{ url: temp('backups'), error: new BackupError('timeout', 'Timed out.') }];
    const never = new EventEmitter<never>().event;
    const requests = new RefreshRequests();
    const losses = new DataLosses({
      contexts: { onDidChange: never, canAutoConnect: () => Promise.resolve(true) },
      connections: { use, useInBackground: use, stateOf: () => ({ kind: 'closed' }) },
      backupSets: {
        onDidChange: never,
        readCatalog: async () => {
          const result = state.isReadable
            ? { catalog, unread: [] }
            : { catalog: await readCatalog(temp('none'), 'test'), unread };
          state.catalogReads += 1;
          return result;
        },
      },
      lastBackups: { onDidReadCatalog: never, catalogOf: () => catalog },
      operations: { onDidChangeClosedStreams: never, closedStreamsOf: () => new Map() },
      transfers: { listPendingChanges: () => state.changes },
      notifier: { warn: (text: string) => warnings.push(text) },
      log: { error: (_: string, error: unknown) => warnings.push(String(error)) },
      requests,
    } as unknown as ConstructorParameters<typeof DataLosses>[0]);
    cleanUp(losses, (each) => Promise.resolve(each.dispose()));
    const list = (fields: Partial<StreamListing> = {}) =>
      losses.recordListing(
        'test',
        { streams: [], missing: [], offline: [], ...fields },
        { time: Date.now(), deployment },
      );
    /** Requests refreshes until one that started after this call has ended. */
    const settle = async () => {
      const reads = state.catalogReads;
      await eventually(() => {
        losses.refresh('test');
        assert.ok(state.catalogReads >= reads + 3);
      });
    };
    return { losses, state, warnings, requests, list, settle, names: () => [...losses.of('test').keys()] };
  }

  it('notifies the user once of a loss that a listing shows', async () => {
    const { list, settle, names, warnings } = await startTracking();
    await list();
    await eventually(() => assert.deepEqual(names(), ['A']));
    await list();
    await settle();
    assert.deepEqual(warnings, [
      '1 stream lost data in test: A. The last good backups from before the loss have 500 messages.',
    ]);
  });

  it('notifies the user once of a loss that another view finds before a listing', async () => {
    const { list, settle, warnings } = await startTracking();
    await settle();
    await list();
    await settle();
    assert.equal(warnings.length, 1);
  });

  it('shows no loss of a disposable context, but still finds it on request', async () => {
    const setContexts = async (patterns?: string[]) =>
      await workspace.getConfiguration('jetstream').update('disposableContexts', patterns, true);
    cleanUp(await setContexts(['te*']), () => setContexts());
    const { losses, list, settle, names, warnings } = await startTracking();
    await list();
    await settle();
    assert.deepEqual([names(), warnings, losses.listContexts()], [[], [], []]);
    assert.equal((await losses.check('test')).length, 1);
  });

  it('leaves the notification to the backup that found the loss', async () => {
    const { list, settle, names, warnings, requests } = await startTracking();
    requests.request({ lossContexts: ['test'] });
    await list();
    await settle();
    assert.deepEqual([names(), warnings], [['A'], []]);
  });

  it('keeps a known loss while the server or the location cannot be read', async () => {
    const { losses, state, settle, names } = await startTracking();
    await losses.check('test');
    state.isReachable = false;
    await settle();
    assert.deepEqual(names(), ['A']);
    Object.assign(state, { isReachable: true, isReadable: false });
    await losses.check('test');
    assert.deepEqual(names(), ['A']);
  });

  it('reports no loss until a deletion in the context has ended', async () => {
    const { state, list, names } = await startTracking();
    let endDeletion = () => undefined as void;
    let isAwaited = false;
    const deletion = new Promise<void>((resolve) => (endDeletion = resolve));
    const then: typeof deletion.then = (...handlers) => {
      isAwaited = true;
      return deletion.then(...handlers);
    };
    state.changes = [{ then } as Promise<void>];
    await list();
    await eventually(() => assert.ok(isAwaited));
    assert.deepEqual([names(), state.catalogReads], [[], 0]);
    state.changes = [];
    endDeletion();
    await eventually(() => assert.deepEqual(names(), ['A']));
  });
});
