import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { AckPolicy } from 'nats';
import { textOfWarning } from '../../../src/engine/jobs/run/planNotes';
import { createSafetyBackup } from '../../../src/engine/jobs/safety/createSafetyBackup';
import { removeFromStreams } from '../../../src/engine/jobs/delete/removeFromStreams';
import { assessBackup } from '../../../src/engine/jobs/backup/assessBackup';
import { describeKnownServer } from '../../../src/engine/jobs/server/knownServer';
import { useCleanUp } from '../../support/disk/cleanUp';
import { useTempDir } from '../../support/disk/tempDir';
import {
  backupRequest,
  createContext,
  finishRun,
  plainSettings,
  restoreRequest,
  runBackup,
  runRestore,
} from '../../support/engine/engineRun';
import { backUpStream, buildDeleteStreamRequest, planReplace, readPayloads } from '../../support/engine/replaceRun';
import { startCluster } from '../../support/servers/cluster';
import { eachServerTiered } from '../../support/servers/eachServer';
import { runNatsCliOrThrow } from '../../support/servers/natsCli';
import { hasArchiveV2, natsServerVersions } from '../../support/servers/tools';
import { deleteStream, withClient } from '../../support/streams/sampleStreams';

const signal = new AbortController().signal;
const natsCliSubjects = [
  ...['$JS.API.STREAM.INFO.ORDERS', '$JS.API.STREAM.SNAPSHOT.ORDERS', '$JS.SNAPSHOT.ACK.ORDERS.>'],
  ...['$JS.API.STREAM.RESTORE.ORDERS', '$JS.SNAPSHOT.RESTORE.ORDERS.>'],
];
const deletingSubjects = ['DELETE', 'PURGE', 'UPDATE'].map((operation) => `$JS.API.STREAM.${operation}.ORDERS`);
const users = Object.entries({ minimal: natsCliSubjects, deleter: [...natsCliSubjects, ...deletingSubjects] }).map(
  ([user, publish]) => ({ user, password: 'secret', permissions: { publish, subscribe: ['_INBOX.>'] } }),
);
const config = `
  authorization { users: ${JSON.stringify([{ user: 'admin', password: 'secret' }, ...users], null, 2)} }
  no_auth_user: admin`;
const payloads = ['one', 'two', 'three'];

const settingsOf = (url: string, user = 'minimal') => ({
  ...plainSettings(url),
  credentials: { user, password: 'secret' },
});

async function createOrders(url: string, replicas = 1): Promise<void> {
  await withClient(url, async (nc, jsm) => {
    for await (const name of jsm.streams.names()) await jsm.streams.delete(name);
    await jsm.streams.add({ name: 'ORDERS', subjects: ['orders'], num_replicas: replicas });
    await jsm.consumers.add('ORDERS', { durable_name: 'worker', ack_policy: AckPolicy.Explicit });
    for (const payload of payloads) await nc.jetstream().publish('orders', payload);
  });
}

eachServerTiered(
  'a user with only the permissions that the NATS CLI needs for one stream',
  (server, version) => {
    const temp = useTempDir();
    const backUp = async (extra = {}) =>
      (await runBackup(backupRequest(settingsOf(server().url), temp('sets'), { streams: ['ORDERS'], ...extra })))
        .result;
    const restoreAsMinimal = async (source: string) =>
      await runRestore(restoreRequest(settingsOf(server().url), source));
    beforeEach(() => createOrders(server().url));

    it('can back up and restore with the NATS CLI', async () => {
      const login = ['--server', server().url, '--user', 'minimal', '--password', 'secret'];
      await runNatsCliOrThrow([...login, 'backup', 'stream', 'ORDERS', temp('cli'), '--no-progress']);
      await deleteStream(server().url, 'ORDERS');
      await runNatsCliOrThrow([...login, 'stream', 'restore', temp('cli'), '--no-progress']);
    });

    it('gets a complete backup that names the skipped check', async () => {
      const result = await backUp();
      const { status, details } = assessBackup(result);
      assert.equal(status, 'ok', details.join());
      assert.match(details.join(), /were counted, but .*CONSUMER\.LIST\.ORDERS/);
      assert.ok(existsSync(join(result.directory ?? '', 'config', 'stream_ORDERS_consumer_worker.json')));
    });

    it('gets an incomplete backup if the snapshot omits a consumer @versions', async function () {
      if (hasArchiveV2(version)) this.skip();
      const inMemory = { durable_name: 'cache', ack_policy: AckPolicy.Explicit, mem_storage: true };
      await withClient(server().url, (_, jsm) => jsm.consumers.add('ORDERS', inMemory));
      const { status, details } = assessBackup(await backUp());
      assert.equal(status, 'incomplete');
      assert.match(details.join(), /the backup has 1 consumer, and the stream's leader reports 2/);
    });

    it('cannot back up only the configuration, which would lack the consumers', async () => {
      assert.equal((await backUp({ data: false })).streams[0]?.error?.code, 'permissionDenied');
    });

    it('restores the stream, with a plan and a result that name the skipped checks', async () => {
      const { directory = '' } = await backUp();
      await deleteStream(server().url, 'ORDERS');
      const { plan, result } = await restoreAsMinimal(directory);
      assert.match(
        plan.streams[0]?.warnings.map(textOfWarning).join() ?? '',
        /limits were not checked.*other streams were not checked/,
      );
      assert.match(describeKnownServer(plan.server), /^a standalone server at 127\.0\.0\.1:\d+ as user minimal$/);
      const [restored] = result.streams;
      assert.deepEqual([restored?.outcome, restored?.compared], ['restored', 'notCompared'], restored?.error?.message);
      assert.match(restored?.notComparedBecause ?? '', /Only its messages were checked/);
      assert.deepEqual(await readPayloads(server().url, 'ORDERS'), payloads);
    });

    it('does not restore over the existing stream', async () => {
      const { plan } = await restoreAsMinimal((await backUp()).directory ?? '');
      assert.equal(plan.streams[0]?.error?.code, 'streamExists');
    });

    it('cannot replace, purge or delete the stream, because a safety backup skips no check @quick', async () => {
      const { url } = server();
      const settings = settingsOf(url, 'deleter');
      const folders = { source: await backUpStream(url, 'ORDERS', temp('sets')), safetyFolder: temp('safety') };
      await assert.rejects(planReplace(url, 'ORDERS', folders, { settings }), { code: 'permissionDenied' });
      const request = { ...buildDeleteStreamRequest(url, 'ORDERS', temp('safety')), settings };
      const safetyBackup = createSafetyBackup(request, 'ORDERS', 'purge', createContext(signal));
      await assert.rejects(safetyBackup, { code: 'permissionDenied' });
      for (const kind of ['stream', 'messages'] as const) {
        const { result } = await finishRun((ctx) => removeFromStreams({ ...request, removal: { kind } }, ctx), signal);
        assert.equal(result.streams[0]?.error?.code, 'permissionDenied');
      }
      assert.deepEqual(await readPayloads(url, 'ORDERS'), payloads);
    });
  },
  { config },
);

describe('a user with only the permissions that the NATS CLI needs, in a cluster', () => {
  const cleanUp = useCleanUp();
  const temp = useTempDir();

  for (const version of natsServerVersions) {
    it(`backs up and restores the stream on nats-server ${version}`, async () => {
      const { url } = cleanUp(await startCluster({ version, config }), (each) => each.stop());
      await createOrders(url, 3);
      const { result } = await runBackup(backupRequest(settingsOf(url), temp('sets'), { streams: ['ORDERS'] }));
      assert.match(result.streams[0]?.notComparedBecause ?? '', /consumers may be missing/);
      await deleteStream(url, 'ORDERS');
      const [restored] = (await runRestore(restoreRequest(settingsOf(url), result.directory ?? ''))).result.streams;
      assert.deepEqual([restored?.outcome, restored?.actual?.messages], ['restored', 3], restored?.error?.message);
    });
  }
});
