import assert from 'node:assert/strict';
import type { BackupResult, RestoreResult, SalvageResult } from '../../../src/engine';
import { useToolSite, type ToolSite } from '../../support/history/toolSite';
import { readStreams } from '../../support/salvage/storeSite';
import { intermediateServerVersions } from '../../support/servers/tools';
import { useServerVersion } from '../../support/servers/useServerVersion';
import { consume, createConsumer, deleteConsumer } from '../../support/streams/consumerClients';
import { damageStoredText } from '../../support/streams/damageMessage';
import { createSampleStreams, readStream, withClient } from '../../support/streams/sampleStreams';

for (const version of intermediateServerVersions) {
  describe(`the command-line tool on nats-server ${version}`, () => {
    let site: ToolSite;
    useServerVersion(version);
    useToolSite((started) => (site = started), version);
    const readAccount = (url = site.server.url) => readStreams(url, ['EVENTS', 'KV_settings', 'ORDERS']);
    const publish = (body: string) => withClient(site.server.url, (nc) => nc.jetstream().publish('orders.late', body));
    const consumeOrders = (count: number) => consume(site.server.url, 'ORDERS', 'billing', count);

    it('completes a cycle of backup, increment, restore, replace, consumer restore and salvage', async () => {
      await createSampleStreams(site.server.url);
      await createConsumer(site.server.url, 'ORDERS', 'billing');
      const scratch = await restoreElsewhere(await site.backUp('--incremental'));
      assert.deepEqual(await readAccount(scratch), await readAccount());
      await backUpIncrement();
      await restoreAfterWipe();
      await replaceOrders();
      await rewindConsumer();
      await salvageDamagedStore();
    });

    /** Restores a set into an empty server, and returns the URL of that server. */
    async function restoreElsewhere(set: string): Promise<string> {
      const { url } = await site.startScratchServer();
      await site.run(0, 'restore', set, '--no-context', '--server', url, '--yes');
      return url;
    }

    async function backUpIncrement(): Promise<void> {
      // This consumer has pending acks, and an increment records only the ack floor.
      await deleteConsumer(site.server.url, 'ORDERS', 'NEW');
      await publish('in the increment');
      await withClient(site.server.url, (_, jsm) => jsm.streams.deleteMessage('ORDERS', 300));
      await consumeOrders(10);
      const { streams } = await site.runForResult<BackupResult>(0, 'backup', '--incremental');
      assert.deepEqual(streams.find(({ name }) => name === 'ORDERS')?.increment, { messages: 1 });
      await site.run(0, 'verify');
    }

    async function restoreAfterWipe(): Promise<void> {
      const backedUp = await readAccount();
      await site.wipe();
      await site.run(0, 'restore', '--yes');
      assert.deepEqual(await readAccount(), backedUp);
    }

    async function replaceOrders(): Promise<void> {
      const backedUp = await readAccount();
      await publish('in the safety backup');
      const original = await readStream(site.server.url, 'ORDERS');
      const flags = ['--stream', 'ORDERS', '--existing', 'replace', '--confirm', 'ORDERS', '--yes'];
      const { streams } = await site.runForResult<RestoreResult>(0, 'restore', ...flags);
      const continued = { ...backedUp['ORDERS'], lastSeq: original.lastSeq };
      assert.deepEqual(await readAccount(), { ...backedUp, ORDERS: continued });
      const url = await restoreElsewhere(streams[0]?.replaced?.savedIn ?? '');
      assert.deepEqual(await readStream(url, 'ORDERS'), original);
    }

    async function rewindConsumer(): Promise<void> {
      assert.deepEqual(await consumeOrders(2), [11, 12]);
      await site.run(0, 'restore', '--stream', 'ORDERS', '--consumer', 'billing', '--start-sequence', '--yes');
      assert.deepEqual(await consumeOrders(2), [11, 12]);
    }

    async function salvageDamagedStore(): Promise<void> {
      const damaged = await publish('to be damaged');
      await publish('after the damage');
      const expected = await readAccount();
      const orders = expected['ORDERS']!;
      orders.messages = orders.messages.filter(({ seq }) => seq !== damaged.seq);
      for (const consumer of orders.consumers) consumer.pending -= 1;
      await site.server.end();
      damageStoredText(site.server.storeDirectory, 'ORDERS', 'to be damaged');
      const { directory = '' } = await site.runForResult<SalvageResult>(3, 'salvage', site.server.storeDirectory);
      await site.wipe();
      await site.run(0, 'restore', directory, '--yes');
      assert.deepEqual(await readAccount(), expected);
    }
  });
}
