import assert from 'node:assert/strict';
import { RetentionPolicy, StorageType } from 'nats';
import { useCleanUp } from '../../support/disk/cleanUp';
import { useToolSite, type ToolSite } from '../../support/history/toolSite';
import { startRelay, type Relay } from '../../support/servers/network/relay';
import { writeContextFiles } from '../../support/vscode/contextFiles';

describe('the printed step', () => {
  const cleanUp = useCleanUp();
  let site: ToolSite;
  useToolSite((started) => (site = started));

  it('repeats a repair that a dropped connection rolled back', async () => {
    let hasDropped = false;
    const dropFirstUpload = (bytes: Buffer) => {
      // The permission check publishes to the same subject, but without the signature of an S2 stream.
      if (hasDropped || !/PUB \$JS\.SNAPSHOT\.RESTORE\..*S2sTwO/s.test(bytes.toString('latin1'))) return undefined;
      hasDropped = true;
      relay.dropConnections();
      return undefined;
    };
    const relay: Relay = await startRelay({ target: `${site.server.host}:${site.server.port}`, hold: dropFirstUpload });
    cleanUp(relay, (each) => each.cut());
    writeContextFiles(site.folder, { prod: { url: relay.url } });
    await site.create('ORDERS', 30);
    await site.backUp();
    await site.purge('ORDERS');
    await site.publish('ORDERS', 5);
    const output = await site.run(3, 'repair', '--yes', '--confirm', 'ORDERS');
    assert.deepEqual(await site.countMessages(), { ORDERS: 5 });
    assert.doesNotMatch(output, /--accept-reset/);
    await site.runPrinted(0, output, 'repair', '--confirm', 'ORDERS');
    assert.deepEqual(await site.countMessages(), { ORDERS: 35 });
  });

  it('is absent after a restart of memory streams that were empty in their backup', async () => {
    const createStreams = async (count: number) => {
      await site.create('TYPING', count, { storage: StorageType.Memory, max_age: 100e6 });
      await site.create('JOBS', count, { storage: StorageType.Memory, retention: RetentionPolicy.Workqueue });
      await site.addConsumer('JOBS');
    };
    await createStreams(3);
    await site.waitUntilEmpty('TYPING');
    await site.backUp();
    await site.drain('JOBS');
    await site.backUp();
    await site.restart();
    await createStreams(0);
    for (const command of ['backup', 'status', 'repair'])
      assert.doesNotMatch(await site.run(0, command), /lost|jetstream-backup repair/);
  });
});
