import assert from 'node:assert/strict';
import { AckPolicy, RetentionPolicy } from 'nats';
import { drainConsumer } from '../../support/application/checkAftermath';
import { useCleanUp } from '../../support/disk/cleanUp';
import { numbered } from '../../support/engine/useMergeSite';
import { useTool } from '../../support/engine/useTool';
import { startNatsServer } from '../../support/servers/natsServer';
import { startRelay } from '../../support/servers/network/relay';
import { newestVersion } from '../../support/servers/tools';
import { withClient } from '../../support/streams/sampleStreams';

describe('a repair that is canceled before it has merged a queue whose workers are running', () => {
  const cleanUp = useCleanUp();
  const tool = useTool();
  const lostJobs = numbered('lost', 15);

  const declare = (url: string) =>
    withClient(url, async (nc, jsm) => {
      await jsm.streams.add({ name: 'ORDERS' });
      await jsm.streams.add({ name: 'JOBS', retention: RetentionPolicy.Workqueue });
      await jsm.consumers.add('JOBS', { durable_name: 'worker', ack_policy: AckPolicy.Explicit });
      await nc.jetstream().publish('ORDERS', 'order');
    });
  const publishJobs = (url: string, payloads: string[]) =>
    withClient(url, async (nc) => {
      for (const payload of payloads) await nc.jetstream().publish('JOBS', payload);
    });
  const finishJobs = async (url: string, count: number) => {
    await publishJobs(url, numbered('new', count));
    await drainConsumer(url, 'JOBS', 'worker');
  };

  for (const [moment, request] of Object.entries({
    'its pause': /STREAM\.UPDATE\.JOBS [^]*"name":"JOBS"/,
    'the end of its safety backup': /Received .* "JOBS"/,
    'its upload': /STREAM\.RESTORE\.JOBS \S+ [1-9]/,
  }))
    it(`keeps the loss open after a cancellation at ${moment}, until the next repair`, async () => {
      const { url } = cleanUp(await startNatsServer({ version: newestVersion }), (each) => each.stop());
      let cancel: (() => void) | undefined;
      const hold = (bytes: Buffer) => void (request.test(bytes.toString('latin1')) && cancel?.());
      const relay = cleanUp(await startRelay({ target: new URL(url).host, hold }), (each) => each.cut());
      const location = ['--name', 'test', '--directory', tool.folder('sets')];
      const target = ['--server', relay.url, ...location];
      const repair = ['repair', '--yes', '--confirm', '*', ...target];
      await declare(url);
      await publishJobs(url, lostJobs);
      await tool.run(0, 'backup', ...target);
      await withClient(url, (_, jsm) => Promise.all(['ORDERS', 'JOBS'].map((name) => jsm.streams.delete(name))));
      await declare(url);
      await finishJobs(url, 2);
      // A dry run records nothing.
      await tool.run(0, 'repair', '--dry-run', ...target);
      await tool.run(0, 'status', ...location);

      const { child, ended } = tool.start(...repair);
      cancel = () => {
        cancel = undefined;
        child.kill('SIGINT');
      };
      child.stderr.on('data', hold);
      const canceled = await ended;
      assert.notEqual(canceled.code, 0, canceled.out);
      assert.doesNotMatch(canceled.out, /--existing replace/);
      await finishJobs(url, 30);

      assert.match((await tool.run(0, 'backup', ...target)).log, /JOBS/);
      await tool.run(7, 'status', ...location);
      await tool.run(0, 'prune', '--keep-last', '1', '--yes', ...location);
      await tool.run(0, ...repair);
      assert.deepEqual(await drainConsumer(url, 'JOBS', 'worker'), lostJobs);
      await tool.run(0, 'backup', ...target);
      await tool.run(0, 'status', ...location);
    });
});
