import assert from 'node:assert/strict';
import { AckPolicy, nanos } from 'nats';
import { textOfWarning } from '../../../../src/engine/jobs/run/planNotes';
import { backupConfiguration } from '../../../../src/engine/jobs/configuration/backupConfiguration';
import { assessBackup } from '../../../../src/engine/jobs/backup/assessBackup';
import { useSuiteTempDir } from '../../../support/disk/tempDir';
import {
  backupRequest,
  finishRun,
  plainSettings,
  restoreRequest,
  runBackup,
  runRestore,
} from '../../../support/engine/engineRun';
import { eventually } from '../../../support/eventually';
import { waitTimeoutMs } from '../../../support/waitTimeout';
import { eachCluster } from '../../../support/servers/cluster';
import { withNatsServer } from '../../../support/servers/natsServer';
import { withClient } from '../../../support/streams/sampleStreams';

eachCluster('the backup of a stream with a consumer whose only server is down', (cluster, version) => {
  const folder = useSuiteTempDir();
  const settings = () => plainSettings(cluster().url);
  const backUp = async (stream: string, data: boolean) =>
    (await runBackup(backupRequest(settings(), folder('backups'), { streams: [stream], data }))).result;
  const exportFiles = async () => {
    const request = { settings: settings(), directory: folder('config'), removeGone: true };
    return (await finishRun((ctx) => backupConfiguration(request, ctx))).result;
  };

  /** Creates an R3 stream with one R1 consumer on n3. The servers choose the placement, so it may take several tries. */
  const createStream = (name: string, durable: boolean) =>
    withClient(cluster().url, async (_, jsm) => {
      await jsm.streams.add({ name, subjects: [name], num_replicas: 3 });
      const kind = durable ? { durable_name: 'OFFLINE' } : { inactive_threshold: nanos(3_600_000) };
      for (;;) {
        const consumer = await jsm.consumers.add(name, { ...kind, ack_policy: AckPolicy.Explicit, num_replicas: 1 });
        if (consumer.cluster?.leader === 'n3') return;
        await jsm.consumers.delete(name, consumer.name);
      }
    });

  before(async () => {
    await createStream('ORDERS', true);
    await createStream('ALONE', true);
    await createStream('WATCHED', false);
    await withClient(cluster().url, async (nc, jsm) => {
      await jsm.consumers.add('ORDERS', { durable_name: 'ONLINE', ack_policy: AckPolicy.Explicit });
      for (let id = 1; id <= 5; id += 1) await nc.jetstream().publish('ORDERS', `order ${id}`);
      await (await (await nc.jetstream().consumers.get('ORDERS', 'ONLINE')).next())?.ackAck();
    });
    assert.equal((await exportFiles()).written.length, 6);
    await cluster().servers[2]?.end();
    await eventually(() =>
      withClient(cluster().url, async (_, jsm) => {
        for (const name of ['ORDERS', 'ALONE', 'WATCHED']) assert.ok((await jsm.streams.info(name)).cluster?.leader);
        assert.ok((await jsm.consumers.info('ORDERS', 'ONLINE')).cluster?.leader);
        assert.equal((await jsm.streams.list().next()).length, 3);
      }),
    );
  });

  it('is incomplete, names the consumer, and restores the messages and the other consumers', async () => {
    const result = await backUp('ORDERS', true);
    assert.equal(assessBackup(result).status, 'incomplete');
    assert.deepEqual([result.streams[0]?.outcome, result.streams[0]?.messages], ['backedUp', 5]);
    assert.match(assessBackup(result).details.join('\n'), /is missing consumer OFFLINE, because it did not respond/);
    await withNatsServer({ version }, async ({ url }) => {
      const request = restoreRequest(plainSettings(url), result.directory ?? '', { overrides: { replicas: 1 } });
      const { plan, result: restored } = await runRestore(request);
      assert.match(plan.streams[0]?.warnings.map(textOfWarning).join('\n') ?? '', /is missing consumer OFFLINE/);
      assert.equal(restored.streams[0]?.outcome, 'restored', restored.streams[0]?.error?.message);
      await withClient(url, async (nc) => {
        const consumer = await nc.jetstream().consumers.get('ORDERS', 'ONLINE');
        assert.equal((await consumer.next({ expires: waitTimeoutMs }))?.seq, 2);
      });
    });
  });

  it('is incomplete even if only the configuration is backed up', async () => {
    const result = await backUp('ALONE', false);
    assert.equal(assessBackup(result).status, 'incomplete');
    assert.match(result.streams[0]?.error?.message ?? '', /is missing consumer OFFLINE/);
  });

  it('is complete if that consumer is ephemeral', async () => {
    const result = await backUp('WATCHED', true);
    assert.equal(assessBackup(result).status, 'ok', assessBackup(result).details.join('\n'));
    assert.deepEqual(result.streams[0]?.missingConsumers, []);
  });

  it('does not remove the configuration file of the offline consumer', async () => {
    const { gone, removed, failed } = await exportFiles();
    assert.deepEqual([gone, removed], [[], []]);
    assert.deepEqual(failed.map(({ stream, consumer }) => `${stream} ${consumer}`).sort(), [
      'ALONE OFFLINE',
      'ORDERS OFFLINE',
    ]);
  });
});
