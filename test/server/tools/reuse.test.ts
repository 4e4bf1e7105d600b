import assert from 'node:assert/strict';
import { once } from 'node:events';
import { connect, createServer, type AddressInfo } from 'node:net';
import { backupRequest, plainSettings, runBackup } from '../../support/engine/engineRun';
import { useTool } from '../../support/engine/useTool';
import { reuse } from '../../support/reuse/reuse';
import { eachServerOf } from '../../support/servers/eachServer';
import { newestVersion } from '../../support/servers/tools';
import { withClient } from '../../support/streams/sampleStreams';

eachServerOf([newestVersion], 'the reuse of threads and processes in tests @quick', (server) => {
  const tool = useTool();
  before(async function () {
    if (!reuse.isEnabled) this.skip();
    await withClient(server().url, async (nc, jsm) => {
      await jsm.streams.add({ name: 'ORDERS' });
      await nc.jetstream().publish('ORDERS', 'order');
    });
  });

  it('starts no thread for a second operation, and closes the connections of each', async () => {
    const closings: Promise<unknown>[] = [];
    const proxy = createServer((client) => {
      closings.push(once(client, 'close').catch(() => undefined));
      const upstream = connect(server().port, server().host);
      client.pipe(upstream).pipe(client);
      for (const socket of [client, upstream])
        socket.on('error', () => [client, upstream].map((each) => each.destroy()));
    }).listen(0, '127.0.0.1');
    await once(proxy, 'listening');
    const settings = plainSettings(`nats://127.0.0.1:${(proxy.unref().address() as AddressInfo).port}`);
    await runBackup(backupRequest(settings, tool.folder('first')));
    let threads = 0;
    const count = () => (threads += 1);
    process.on('worker', count);

    await runBackup(backupRequest(settings, tool.folder('second'))).finally(() => process.off('worker', count));

    assert.deepEqual([threads, closings.length], [0, 4]);
    await Promise.all(closings);
    proxy.close();
  });

  it('gives the result of a new process after a command that had a secret and a warning', async () => {
    const word = 'Zebra-7-crossing';
    const backUp = ['backup', '--server', server().url, '--user', 'app', '--password', word, '--exclude', 'NONE'];
    await tool.run(0, ...backUp, '--directory', 'sets', '--name', 'prod');
    const verify = ['verify', word, '--json'];

    const reused = await tool.runUnchecked(...verify);

    assert.ok(reused.out.includes(word), reused.out);
    assert.deepEqual(reused, await tool.start(...verify).ended);
  });
});
