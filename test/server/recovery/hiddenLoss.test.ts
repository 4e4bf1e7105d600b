import assert from 'node:assert/strict';
import type { JetStreamManager, NatsConnection } from 'nats';
import { readCatalog } from '../../../src/engine/catalog/catalogReader';
import { assessRecovery } from '../../../src/engine/jobs/recovery/risks/assessRecovery';
import { useTempDir } from '../../support/disk/tempDir';
import { backupRequest, finishRun, plainSettings, runBackup } from '../../support/engine/engineRun';
import { eachServerTiered } from '../../support/servers/eachServer';
import { withClient } from '../../support/streams/sampleStreams';

eachServerTiered('recovery assessment of a recreated stream', (server) => {
  const folder = useTempDir();

  const publish = async (nc: NatsConnection, count: number) => {
    for (let id = 1; id <= count; id += 1) await nc.jetstream().publish('orders', `order ${id}`);
  };
  const createStream = (jsm: JetStreamManager) => jsm.streams.add({ name: 'ORDERS', subjects: ['orders'] });
  const assess = async () => {
    const settings = plainSettings(server().url);
    const catalog = await readCatalog(folder('backups'), settings.context);
    const { result } = await finishRun((ctx) => assessRecovery({ settings, catalog }, ctx));
    const [stream] = result.streams;
    return `${stream?.verdict}: ${stream?.why}`;
  };

  it("reports a reset even after the new stream passes the backup's last sequence, and after a purge of all messages @quick", async () => {
    await withClient(server().url, async (nc, jsm) => {
      await createStream(jsm);
      await publish(nc, 10);
      const { result } = await runBackup(backupRequest(plainSettings(server().url), folder('backups')));
      assert.equal(result.streams[0]?.outcome, 'backedUp', result.streams[0]?.error?.message);
      await publish(nc, 5);
      await jsm.streams.purge('ORDERS', { seq: 8 });
      assert.match(await assess(), /^healthy/);
      await jsm.streams.purge('ORDERS');
      assert.match(await assess(), /^behindBackup: .*none of the 10 messages/);

      await jsm.streams.delete('ORDERS');
      await createStream(jsm);
      assert.match(await assess(), /^behindBackup: .*ends at sequence 0, but it had reached 10/);
      await publish(nc, 12);
      assert.match(await assess(), /^behindBackup: .*sequence 1 is now a different message/);
    });
  });
});
