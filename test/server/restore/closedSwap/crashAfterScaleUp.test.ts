import assert from 'node:assert/strict';
import { RetentionPolicy } from 'nats';
import { backlog, describeServers, useSwapSite } from '../../../support/application/useSwapSite';
import { eventually } from '../../../support/eventually';
import type { NatsServer } from '../../../support/servers/natsServer';
import { newestV1Version } from '../../../support/servers/tools';
import { deleteStream, withClient } from '../../../support/streams/sampleStreams';

for (const version of ['2.12.15', newestV1Version])
  describe(`a work queue that was uploaded with one replica on ${describeServers(version, 3)} @versions`, () => {
    let restarted: NatsServer[] = [];
    afterEach(() => Promise.all(restarted.splice(0).map((server) => server.stop())));
    const site = useSwapSite(version, 3);

    it('keeps its jobs if all servers crash, and the server that received the upload does not return', async () => {
      await site.createBacklog({ retention: RetentionPolicy.Workqueue });
      await site.tool.run(0, 'backup', ...site.target());
      const { messages } = (await site.readInfo()).state;
      assert.ok(messages >= backlog.length);
      await deleteStream(site.url(), 'ORDERS');
      let receiver: string | undefined;
      const readReceiver = async () => (receiver = (await site.readInfo()).cluster?.leader);
      const { ended } = site.startHeld(['repair', '--stream', 'ORDERS'], (step) =>
        step === 'before the replication' ? readReceiver() : undefined,
      );
      const { code, out, log } = await ended;
      assert.equal(code, 0, out + log);
      const others = site.servers().filter((_, index) => `n${index + 1}` !== receiver);
      assert.equal(others.length, 2, 'the stream was not scaled up');

      for (const server of site.servers()) server.signal('SIGKILL');
      await Promise.all(site.servers().map((server) => server.end()));
      restarted = await Promise.all(others.map((server) => server.restart()));

      await eventually(async () => {
        const { state, cluster } = await withClient(restarted[0]!.url, (_, jsm) => jsm.streams.info('ORDERS'));
        assert.ok(cluster?.leader, 'the stream has no leader');
        assert.equal(state.messages, messages);
      });
    });
  });

describe(`a work queue that was uploaded with one replica on ${describeServers('2.12.3', 3)} @versions`, () => {
  let restarted: NatsServer[] = [];
  afterEach(() => Promise.all(restarted.splice(0).map((server) => server.stop())));
  const site = useSwapSite('2.12.3', 3);

  it('keeps its creation time in a restart, because that identifies the stream and its cluster', async () => {
    await site.createBacklog({ retention: RetentionPolicy.Workqueue });
    await site.tool.run(0, 'backup', ...site.target());
    await site.run(0, 'restore', '--existing', 'replace');
    const before = await site.readInfo();

    await Promise.all(site.servers().map((server) => server.end()));
    restarted = await Promise.all(site.servers().map((server) => server.restart()));

    const after = await eventually(async () => {
      const info = await site.readInfo();
      assert.ok(info.cluster?.leader, 'the stream has no leader');
      return info;
    });
    assert.equal(after.created, before.created);
  });
});
