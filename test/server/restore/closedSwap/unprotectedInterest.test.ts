import assert from 'node:assert/strict';
import { AckPolicy, DeliverPolicy, RetentionPolicy } from 'nats';
import { drainBacklog, drainConsumer } from '../../../support/application/checkAftermath';
import { describeServers, useSwapSite } from '../../../support/application/useSwapSite';
import { numbered } from '../../../support/engine/useMergeSite';
import { eventually } from '../../../support/eventually';
import { newestV1Version, newestVersion } from '../../../support/servers/tools';
import { moveLeader } from '../../../support/streams/moveLeader';
import { deleteStream, withClient } from '../../../support/streams/sampleStreams';

for (const [version, replicas] of [
  [newestV1Version, 1],
  [newestV1Version, 3],
  [newestVersion, 3],
] as const)
  describe(`the restore of a filtered interest mirror whose copies reach its limit on ${describeServers(version, replicas)} @versions`, () => {
    const site = useSwapSite(version, replicas);
    const publish = (subject: string, payloads: string[]) =>
      withClient(site.url(), async (nc) => {
        for (const payload of payloads)
          await eventually(() => nc.jetstream().publish(subject, payload, { msgID: payload }));
      });
    const awaitCopies = (count: number) =>
      withClient(site.url(), (_, jsm) =>
        eventually(async () => assert.equal((await jsm.streams.info('MIRROR')).state.last_seq, count)),
      );
    const backlog = numbered('old', 20);
    const newer = numbered('new', 5);

    it(`warns, and keeps every message with the limit that its plan advises${replicas === 1 ? ' @quick' : ''}`, async () => {
      await withClient(site.url(), async (_, jsm) => {
        await jsm.streams.add({ name: 'ORDERS', subjects: ['ORDERS.*'] });
        const mirror = { name: 'MIRROR', mirror: { name: 'ORDERS' }, num_replicas: replicas, max_msgs: 50 };
        await jsm.streams.add({ ...mirror, retention: RetentionPolicy.Interest });
        // A standalone server is only at risk with more than 20 consumers.
        for (const name of ['worker', ...numbered('other', replicas === 1 ? 20 : 0)])
          await jsm.consumers.add('MIRROR', {
            durable_name: name.replace(' ', ''),
            ack_policy: AckPolicy.Explicit,
            filter_subject: name === 'worker' ? 'ORDERS.eu' : 'ORDERS.other',
          });
      });
      await publish('ORDERS.eu', backlog);
      await awaitCopies(20);
      await site.tool.run(0, 'backup', ...site.target());
      await deleteStream(site.url(), 'MIRROR');
      await publish('ORDERS.us', numbered('unwanted', 60));
      await publish('ORDERS.eu', newer);

      const { out } = await site.run(0, 'restore', '--stream', 'MIRROR');
      assert.equal(out.match(/consumers of MIRROR can skip all messages/g)?.length, 2, out);
      assert.doesNotMatch(out, /uploaded with retention limits/);
      await awaitCopies(85);
      assert.deepEqual((await drainConsumer(site.url(), 'MIRROR', 'worker')).slice(0, 20), backlog);

      await deleteStream(site.url(), 'MIRROR');
      const config = /--config set to (\S+)\. /.exec(out)?.[1] ?? '';
      const advised = await site.run(0, 'restore', '--stream', 'MIRROR', '--config', config);
      assert.match(advised.out, /uploaded with retention limits/);
      assert.doesNotMatch(advised.out, /can skip/);
      await awaitCopies(85);
      if (replicas > 1)
        await withClient(site.url(), async (nc) => {
          await moveLeader(nc, 'STREAM', 'MIRROR');
          await moveLeader(nc, 'CONSUMER', 'MIRROR.worker');
        });
      assert.deepEqual(await drainBacklog(site.url(), 'MIRROR', 'worker', 25), [...backlog, ...newer]);
    });
  });

for (const version of [newestV1Version, newestVersion])
  describe(`the restore of a replicated interest stream while a server is down on ${describeServers(version, 3)} @versions`, () => {
    const site = useSwapSite(version, 3);

    /** Returns the output of the restore, in which the plan precedes the result. */
    async function restoreWithoutServer(config: { hasOtherStream: boolean }): Promise<string> {
      await site.createBacklog({ retention: RetentionPolicy.Interest }, { deliver_policy: DeliverPolicy.All });
      await site.tool.run(0, 'backup', ...site.target());
      await deleteStream(site.url(), 'ORDERS');
      await withClient(site.url(), async (nc) => {
        // The timeout is short, because a request during an election gets no reply.
        const jsm = await nc.jetstreamManager({ timeout: 2000 });
        if (config.hasOtherStream) await jsm.streams.add({ name: 'OTHER', num_replicas: 3 });
        await site.servers()[2]?.end();
        await eventually(() => jsm.streams.add({ name: 'SINGLE' }));
        if (config.hasOtherStream)
          await eventually(async () =>
            assert.ok((await jsm.streams.info('OTHER')).cluster?.replicas?.some(({ offline }) => offline)),
          );
      });
      return (await site.run(0, 'restore')).out;
    }

    it(`names that server in the plan and the result${version === newestV1Version ? ' @quick' : ''}`, async () => {
      const out = await restoreWithoutServer({ hasOtherStream: true });
      assert.match(
        out,
        /Server n3 is offline.*\. If it gets a replica of ORDERS[^]*Server n3 is offline.*\. Its replica of ORDERS/,
      );
    });

    it('names that server in the result even if no other stream reveals it to the plan', async () => {
      const out = await restoreWithoutServer({ hasOtherStream: false });
      assert.match(out, /Server n3 is offline.*\. Its replica of ORDERS/);
    });
  });
