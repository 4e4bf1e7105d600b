import assert from 'node:assert/strict';
import { DeliverPolicy, RetentionPolicy } from 'nats';
import { drainBacklog, drainConsumer } from '../../../support/application/checkAftermath';
import { backlog, describeServers, mergeCommand, useSwapSite } from '../../../support/application/useSwapSite';
import { buildDeniedUserConfig } from '../../../support/servers/limitedAccounts';
import { newestV1Version, newestVersion } from '../../../support/servers/tools';
import { deleteStream, withClient } from '../../../support/streams/sampleStreams';

/** A user who may not delete a fence cannot restore a missing stream closed. */
const withoutDeletion = buildDeniedUserConfig('restore', '$JS.API.STREAM.DELETE.*');
const interest = [{ retention: RetentionPolicy.Interest }, { deliver_policy: DeliverPolicy.All }] as const;

describe('the swap of an interest stream that nats-server 2.9.10 cannot close', () => {
  const site = useSwapSite('2.9.10', 1);

  for (const [operation, command, tag] of [
    ['replace', ['restore', '--existing', 'replace'], ' @quick'],
    ['merge', mergeCommand, ''],
  ] as const)
    it(`is rejected as a ${operation} while messages are arriving${tag}`, async () => {
      await site.loseBacklog(...interest);
      const { created } = await site.readInfo();
      const app = await site.startApplication('only retries', true);
      await app.ledger.awaitWrites(1);
      const { out } = await site.run(1, ...command);
      assert.match(out, /Stream ORDERS is receiving messages.* Stop its publishers/);
      assert.equal((await site.readInfo()).created, created);
    });

  it('runs once the publishers have stopped', async () => {
    await site.loseBacklog(...interest);
    await withClient(site.url(), (nc) => nc.jetstream().publish('ORDERS.late', 'late'));
    await site.run(0, 'restore', '--existing', 'replace');
    assert.deepEqual(await drainConsumer(site.url(), 'ORDERS', 'worker'), backlog);
  });
});

for (const [version, replicas] of [
  [newestV1Version, 1],
  [newestVersion, 3],
] as const)
  describe(`the open restore of a missing interest stream on ${describeServers(version, replicas)} @versions`, () => {
    const site = useSwapSite(version, replicas, withoutDeletion);
    const restore = (exitCode: number) =>
      site.tool.run(
        exitCode,
        'restore',
        '--server',
        site.url().replace('//', '//restore:secret@'),
        ...site.location(),
        '--yes',
      );

    beforeEach(async () => {
      await site.createBacklog(...interest);
      // A standalone server opens the stream before it loads its consumers, so more of them widen the gap.
      await withClient(site.url(), async (_, jsm) => {
        const { config } = await jsm.consumers.info('ORDERS', 'worker');
        for (let index = 0; index < (replicas === 1 ? 200 : 0); index += 1) {
          const name = `other${index}`;
          await jsm.consumers.add('ORDERS', { ...config, name, durable_name: name, filter_subject: 'ORDERS.other' });
        }
      });
      await site.tool.run(0, 'backup', ...site.target());
      await deleteStream(site.url(), 'ORDERS');
    });

    it('exits with 3 if messages arrive before the consumers', async () => {
      let isPublishing = true;
      const publishing = withClient(site.url(), async (nc) => {
        // A request that gets no reply during an election could outlast the whole upload.
        while (isPublishing) {
          nc.publish('ORDERS.live', 'live');
          await nc.flush();
        }
      });
      const { out } = await restore(3).finally(() => (isPublishing = false));
      await publishing;
      assert.match(out, /Stream ORDERS may have lost up to [\d,]+ acknowledged messages?, from sequence 31/);
    });

    it('succeeds if no message arrives', async () => {
      await restore(0);
      assert.deepEqual(await drainBacklog(site.url(), 'ORDERS', 'worker', backlog.length), backlog);
    });
  });
