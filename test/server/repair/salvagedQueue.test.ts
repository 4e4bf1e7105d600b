import assert from 'node:assert/strict';
import { cpSync, rmSync } from 'node:fs';
import { useLossSite } from '../../support/cli/useLossSite';
import { readPayloads } from '../../support/engine/replaceRun';
import { newestV1Version, newestVersion } from '../../support/servers/tools';
import { consume, createConsumer, createNumberedStream, publishNumbered } from '../../support/streams/consumerClients';
import { deleteStream, withClient } from '../../support/streams/sampleStreams';

for (const version of [newestV1Version, newestVersion])
  describe(`a repair from salvaged files that share no message with the backup, on nats-server ${version} @versions`, () => {
    const site = useLossSite();
    const repair = ['repair', '--yes', '--confirm', '*'];
    const createQueue = async (count: number) => {
      await createNumberedStream(site.url(), 'JOBS', count, { retention: 'workqueue' });
      await createConsumer(site.url(), 'JOBS', 'worker');
    };
    const put = (value: string) =>
      withClient(site.url(), async (nc) => await (await nc.jetstream().views.kv('STATE')).put('key', value));
    beforeEach(() => site.startServer({ version }));

    async function wipeAndSalvage(): Promise<void> {
      await site.restart((store) => {
        cpSync(store, site.folder('volume'), { recursive: true });
        rmSync(store, { recursive: true });
      });
      await site.run(0, 'salvage', 'volume');
    }

    async function assertClosed(): Promise<void> {
      assert.match(await site.print(0, ...repair), /Nothing was changed/);
      await site.run(0, 'backup');
      await site.run(0, 'status');
    }

    for (const isUsed of [false, true])
      it(`closes the loss of a ${isUsed ? 'recreated' : 'missing'} queue${version === newestVersion && !isUsed ? ' @quick' : ''}`, async () => {
        await createQueue(20);
        await site.run(0, 'backup');
        await consume(site.url(), 'JOBS', 'worker', 20);
        await publishNumbered(site.url(), 'JOBS', 5);
        await wipeAndSalvage();
        if (isUsed) await createQueue(1);
        await site.run(0, ...repair);
        await assertClosed();
        assert.equal((await readPayloads(site.url(), 'JOBS')).length, isUsed ? 6 : 5);
      });

    it('closes the loss of a missing bucket', async () => {
      await put('old');
      await site.run(0, 'backup');
      await put('new');
      await wipeAndSalvage();
      await site.run(0, ...repair);
      await assertClosed();
      assert.deepEqual(await readPayloads(site.url(), 'KV_STATE'), ['new']);
    });

    it('keeps the loss open if the files are those of a later stream of that name', async () => {
      await createQueue(20);
      await site.run(0, 'backup');
      await deleteStream(site.url(), 'JOBS');
      await site.runUnchecked('backup');
      await createQueue(25);
      await consume(site.url(), 'JOBS', 'worker', 22);
      await wipeAndSalvage();
      const { result } = await site.runWithJson<{ directory: string }>(0, 'salvage', 'volume');
      await site.run(0, 'restore', result.directory, '--yes');
      await site.runUnchecked('backup');
      await site.run(7, 'status');
    });
  });
