import assert from 'node:assert/strict';
import { AckPolicy, type JetStreamManager } from 'nats';
import { backupConfiguration } from '../../../src/engine/jobs/configuration/backupConfiguration';
import { compareConfiguration } from '../../../src/engine/jobs/configuration/compare/compareLive';
import { removeFromStreams, type Removal } from '../../../src/engine/jobs/delete/removeFromStreams';
import { readLiveMessages } from '../../../src/engine/jobs/messages/liveMessages';
import { assessRecovery } from '../../../src/engine/jobs/recovery/risks/assessRecovery';
import { applyConfiguration, planConfiguration } from '../../../src/engine/jobs/recreate/configurationOperations';
import type { OperationContext } from '../../../src/engine/jobs/run/operationContext';
import { JetStreamApi } from '../../../src/engine/nats/api/jetstreamApi';
import { connectServer } from '../../../src/engine/nats/connection/connect';
import { useTempDir } from '../../support/disk/tempDir';
import { runConsumerRun } from '../../support/engine/consumerRun';
import {
  backupRequest,
  createContext,
  finishRun,
  plainSettings,
  restoreRequest,
  runBackup,
  runRestore,
} from '../../support/engine/engineRun';
import { backUpStream, buildDeleteStreamRequest, planReplace, runReplace } from '../../support/engine/replaceRun';
import { useBuckets } from '../../support/engine/useBuckets';
import {
  documentedRoles,
  documentedSubscriptions,
  extractQuotedSubjects,
  permissionsSectionOf,
  publishSubjectsOf,
} from '../../support/servers/documentedRoles';
import { eachServer } from '../../support/servers/eachServer';
import { consume, deleteConsumer } from '../../support/streams/consumerClients';
import { withClient } from '../../support/streams/sampleStreams';

const signal = new AbortController().signal;

const users = documentedRoles.map((operation) => ({
  user: operation,
  password: 'secret',
  permissions: { publish: publishSubjectsOf(operation), subscribe: documentedSubscriptions },
}));

/**
 * Server configuration with one user for each operation in docs/reference/permissions.md. The test setup connects without
 * credentials, as `admin`.
 */
const config = `
  authorization { users: ${JSON.stringify([{ user: 'admin', password: 'secret' }, ...users], null, 2)} }
  no_auth_user: admin`;

describe('docs/reference/permissions.md', () => {
  it('gives the example user the permissions of an incremental backup', () => {
    const example = extractQuotedSubjects(permissionsSectionOf('Example: a backup user'));
    assert.deepEqual(
      example.sort(),
      [...documentedSubscriptions, ...publishSubjectsOf('Back up incrementally')].sort(),
    );
  });
});

eachServer(
  'a user with only the documented permissions',
  (server) => {
    const tempDir = useTempDir();
    const buckets = useBuckets(() => server().url);
    const stream = 'ORDERS';
    const asAdmin = (action: (jsm: JetStreamManager) => Promise<unknown>) =>
      withClient(server().url, (_, jsm) => action(jsm));
    const backUpAsAdmin = () => backUpStream(server().url, stream, tempDir('sets'));
    const settingsFor = (user: string) => ({
      ...plainSettings(server().url),
      credentials: { user, password: 'secret' },
    });

    /**
     * Defines a test that runs an operation with its documented permissions. The test fails if the server denies any
     * request, even one whose failure the engine tolerates.
     */
    function itPermitsOperation(
      operation: string,
      run: (settings: ReturnType<typeof settingsFor>) => Promise<void>,
    ): void {
      it(`can ${operation.toLowerCase()}`, async () => {
        const logStart = server().log().length;
        await run(settingsFor(operation));
        const log = server().log().slice(logStart).split('\n');
        assert.deepEqual(
          log.filter((line) => line.includes('Violation')),
          [],
        );
      });
    }

    beforeEach(async () => {
      await withClient(server().url, async (nc, jsm) => {
        for await (const name of jsm.streams.names()) await jsm.streams.delete(name);
        await jsm.streams.add({ name: stream, subjects: ['orders.*'] });
        await jsm.consumers.add(stream, { durable_name: 'worker', ack_policy: AckPolicy.Explicit });
        // Random data makes the archive span several chunks, which must be acknowledged.
        for (let index = 0; index < 20; index++) {
          await nc.jetstream().publish('orders.new', crypto.getRandomValues(new Uint8Array(60_000)));
        }
      });
    });

    itPermitsOperation('Export or compare configuration', async (settings) => {
      const source = tempDir('config');
      await finishRun((ctx) => backupConfiguration({ settings, directory: source }, ctx), signal);
      const { result } = await finishRun((ctx) => compareConfiguration({ settings, source }, ctx), signal);
      assert.deepEqual(result.problems, []);
      assert.deepEqual(
        result.pairs.map(({ compared }) => compared.state),
        ['same', 'same'],
      );
    });

    for (const [operation, kind] of [
      ['Restore keys', 'kv'],
      ['Restore objects', 'object'],
    ] as const) {
      itPermitsOperation(operation, async (settings) => {
        const bucket = await buckets.create(kind);
        const put = (value: string) =>
          kind === 'kv' ? buckets.nats('kv', 'put', bucket.name, 'a', value) : buckets.putObject(bucket, 'a', value);
        await put('good');
        const source = await buckets.backUp(bucket);
        await put('bad');
        const { entries } = await buckets.restore(await buckets.plan(source, bucket, ['a'], { settings }));
        assert.equal(entries[0]?.outcome, 'restored');
      });
    }

    itPermitsOperation('Restore consumers', async (settings) => {
      await consume(server().url, stream, 'worker', 5);
      const { directory: source } = (await runBackup(backupRequest(plainSettings(server().url), tempDir()))).result;
      await deleteConsumer(server().url, stream, 'worker');
      for (const until of [undefined, { seq: 2n }]) {
        const run = {
          settings,
          stream,
          consumers: ['worker'],
          source,
          until,
          startSequence: true,
          contextFolder: tempDir(),
        };
        assert.equal((await runConsumerRun(run, createContext())).consumers[0]?.error, undefined);
      }
      assert.deepEqual(await consume(server().url, stream, 'worker', 1), [3]);
    });

    itPermitsOperation('Browse and assess', async (settings) => {
      const connection = await connectServer(settings, { purpose: 'shared' });
      try {
        const api = await JetStreamApi.open(connection);
        await api.accountInfo();
        await api.listStreams();
        await api.listConsumers(stream);
        assert.equal((await api.findConsumer(stream, 'worker'))?.name, 'worker');
        assert.equal((await readLiveMessages(api, stream, { limit: 5 })).messages.length, 5);
      } finally {
        await connection.close();
      }
      const { result } = await finishRun((ctx) => assessRecovery({ settings }, ctx), signal);
      assert.deepEqual(
        result.streams.map(({ name }) => name),
        [stream],
      );
    });

    itPermitsOperation('Back up', async (settings) => {
      const [saved] = (await runBackup(backupRequest(settings, tempDir('sets')))).result.streams;
      assert.deepEqual([saved?.outcome, saved?.error, saved?.messages], ['backedUp', undefined, 20]);
    });

    itPermitsOperation('Back up incrementally', async (settings) => {
      const backUp = () => runBackup(backupRequest(settings, tempDir('sets'), { incremental: true }));
      await backUp();
      await withClient(server().url, (nc) => nc.jetstream().publish('orders.new', 'new'));
      const [saved] = (await backUp()).result.streams;
      assert.deepEqual(saved?.increment, { messages: 1 }, saved?.fullBecause);
    });

    itPermitsOperation('Apply configuration', async (settings) => {
      const source = await backUpAsAdmin();
      const apply = async () => {
        const request = { settings, source, updateStreams: true, askServer: true };
        const plan = (await finishRun((ctx) => planConfiguration(request, ctx), signal)).result;
        const run = (ctx: OperationContext) =>
          applyConfiguration({ settings, confirmed: [stream], undoFolder: tempDir('undo') }, plan, ctx);
        const { applied, failed } = (await finishRun(run, signal)).result;
        assert.deepEqual([applied.length, failed], [2, []]);
      };
      await asAdmin(async (jsm) => {
        await jsm.streams.update(stream, { description: 'changed' });
        await jsm.consumers.update(stream, 'worker', { description: 'changed' });
      });
      await apply();
      await asAdmin((jsm) => jsm.streams.delete(stream));
      await apply();
    });

    itPermitsOperation('Restore', async (settings) => {
      const source = await backUpAsAdmin();
      await asAdmin((jsm) => jsm.streams.delete(stream));
      const [restored] = (await runRestore(restoreRequest(settings, source, { askServer: true }))).result.streams;
      assert.deepEqual([restored?.outcome, restored?.error], ['restored', undefined]);
    });

    itPermitsOperation('Replace', async (settings) => {
      const folders = { source: await backUpAsAdmin(), safetyFolder: tempDir('safety') };
      await withClient(server().url, (nc) => nc.jetstream().publish('orders.new'));
      const restored = await runReplace(
        await planReplace(server().url, stream, folders, { settings, askServer: true }),
      );
      assert.deepEqual([restored.outcome, restored.error], ['restored', undefined]);
    });

    itPermitsOperation('Recreate', async (settings) => {
      const source = await backUpAsAdmin();
      const overrides = { config: { retention: 'workqueue' } };
      const request = { settings, source, overrides, updateStreams: true, recreate: true, askServer: true };
      const plan = await planConfiguration(request, createContext());
      const safety = { safetyFolder: tempDir('safety'), parallel: 1, toolVersion: 'test' };
      const { recreated, failed } = await applyConfiguration(
        { settings, confirmed: [stream], undoFolder: tempDir('undo'), safety },
        plan,
        createContext(),
      );
      assert.deepEqual([recreated?.map(({ error }) => error), failed], [[undefined], []]);
    });

    itPermitsOperation('Delete and purge', async (settings) => {
      const removals: Removal[] = [
        { kind: 'message', seq: 3n },
        { kind: 'consumer', consumer: 'worker' },
        { kind: 'messages' },
        { kind: 'stream' },
      ];
      for (const removal of removals) {
        const request = { ...buildDeleteStreamRequest(server().url, stream, tempDir('safety')), settings, removal };
        const [removed] = (await finishRun((ctx) => removeFromStreams(request, ctx), signal)).result.streams;
        assert.deepEqual([removed?.outcome, removed?.warnings], ['removed', undefined], JSON.stringify(removed));
      }
    });
  },
  { config },
);
