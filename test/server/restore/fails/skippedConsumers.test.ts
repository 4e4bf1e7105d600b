import assert from 'node:assert/strict';
import { listPrintedCommands, useConfigurationTool } from '../../../support/cli/useConfigurationTool';
import { useCleanUp } from '../../../support/disk/cleanUp';
import { startNatsServer } from '../../../support/servers/natsServer';
import { startRelay } from '../../../support/servers/network/relay';
import { newestV1Version } from '../../../support/servers/tools';
import {
  consume,
  createConsumer,
  createNumberedStream,
  deleteConsumer,
} from '../../../support/streams/consumerClients';
import { deleteStream } from '../../../support/streams/sampleStreams';

describe(`a stream with a memory consumer that a restore skips on nats-server ${newestV1Version}`, () => {
  const cleanUp = useCleanUp();
  const tool = useConfigurationTool();
  const restore = (url: string) => ['restore', '--server', url, '--name', 'test', '--yes'];
  let url: string;

  beforeEach(async () => {
    ({ url } = cleanUp(await startNatsServer({ version: newestV1Version }), (each) => each.stop()));
    await createNumberedStream(url, 'ORDERS', 10);
    await createConsumer(url, 'ORDERS', 'worker', { mem_storage: true });
    await createConsumer(url, 'ORDERS', 'audit');
    await consume(url, 'ORDERS', 'worker', 4);
    await tool.run(0, 'backup', '--server', url, '--name', 'test');
  });

  for (const [step, request] of [
    ['creation @quick', /CONSUMER\.[A-Z.]*CREATE\.ORDERS\.worker/],
    ['move', /CONSUMER\.RESET\.ORDERS\.worker/],
  ] as const)
    it(`is reported with the command that completes it after a kill before the consumer's ${step}`, async () => {
      await deleteStream(url, 'ORDERS');
      const hold = (bytes: Buffer) => {
        if (!request.test(bytes.toString('latin1'))) return undefined;
        killed.child.kill('SIGKILL');
        return new Promise(() => undefined);
      };
      const relay = cleanUp(await startRelay({ target: new URL(url).host, hold }), (each) => each.cut());
      const killed = tool.start(...restore(relay.url));
      assert.equal((await killed.ended).code, null);

      const { out, log } = await tool.run(3, ...restore(url), '--existing', 'skip');

      assert.match(out, /ORDERS: The skipped stream lacks these consumers .*: worker\./);
      for (const line of new Set(listPrintedCommands(out + log))) await tool.runInShell(`${line} --yes`);
      assert.deepEqual(await consume(url, 'ORDERS', 'worker', 1), [5]);
      await tool.run(0, ...restore(url), '--existing', 'skip');
    });

  it('gets only a warning if it has lost that consumer after a finished restore', async () => {
    await deleteStream(url, 'ORDERS');
    await tool.run(0, ...restore(url));
    await deleteConsumer(url, 'ORDERS', 'worker');
    assert.match((await tool.run(0, ...restore(url), '--existing', 'skip')).out, /lacks these consumers/);
  });

  it('is not reported if it has that consumer, and lacks one of the archive', async () => {
    await deleteConsumer(url, 'ORDERS', 'audit');
    const { out, log } = await tool.run(0, ...restore(url), '--existing', 'skip');
    assert.doesNotMatch(out + log, /lacks/);
  });

  it('is not reported if it lacks one that can expire', async () => {
    await createConsumer(url, 'ORDERS', 'session', { mem_storage: true, inactive_threshold: 3600e9 });
    await tool.run(0, 'backup', '--server', url, '--name', 'test');
    await deleteConsumer(url, 'ORDERS', 'session');
    const { out, log } = await tool.run(0, ...restore(url), '--existing', 'skip');
    assert.doesNotMatch(out + log, /lacks/);
  });
});
