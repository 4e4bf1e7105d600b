import assert from 'node:assert/strict';
import { DeliverPolicy, RetentionPolicy } from 'nats';
import { describeServers, useSwapSite } from '../../../support/application/useSwapSite';
import { eventually } from '../../../support/eventually';
import { newestV1Version, newestVersion } from '../../../support/servers/tools';
import { deleteStream, withClient } from '../../../support/streams/sampleStreams';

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
