import assert from 'node:assert/strict';
import { DeliverPolicy, RetentionPolicy, StorageType, StoreCompression, type StreamConfig } from 'nats';
import { drainConsumer } from '../../support/application/checkAftermath';
import { describeServers, mergeCommand } from '../../support/application/useSwapSite';
import { eventually } from '../../support/eventually';
import { newestV1Version, newestVersion } from '../../support/servers/tools';
import { deleteStream } from '../../support/streams/sampleStreams';
import { matrixUnless } from '../../support/tiers';
import { work, type Fate } from '../../support/twins/twinHistory';
import { twinOperations, useTwinSite } from '../../support/twins/useTwinSite';

// The last acknowledgment moves the ack floor onto a failed job.
const fates: Fate[] = ['fail', 'ackLast', 'fail', 'fail', 'ack', 'fail', 'fail'];
const failed = ['job 0', 'job 2', 'job 3', 'job 5', 'job 6'];

function useFailedJobs(version: string, replicas: number) {
  const site = useTwinSite(version, replicas);
  const worker = { durable_name: 'worker', deliver_policy: DeliverPolicy.All, max_deliver: 2, ack_wait: 60e9 };
  return {
    ...site,
    async create(config: Partial<StreamConfig>) {
      await site.declare({ retention: RetentionPolicy.Workqueue, ...config }, worker);
      await site.connect(async (nc) => {
        const js = nc.jetstream();
        for (const id of fates.keys())
          await eventually(() => js.publish('ORDERS.job', `job ${id}`, { msgID: String(id) }));
        // Only the next request makes the server count the last job as failed.
        await work(nc, 'ORDERS', worker, [...fates, 'ack']);
        await js.publish('ORDERS.lost', 'waiting');
      });
      await eventually(async () => assert.deepEqual(await site.readPayloads('ORDERS'), [...failed, 'waiting']));
    },
    async assertKept() {
      await site.reload();
      assert.deepEqual(await site.readPayloads('ORDERS'), [...failed, 'waiting']);
      assert.deepEqual(await drainConsumer(site.url(), 'ORDERS', 'worker'), ['waiting']);
    },
  };
}

for (const version of [newestV1Version, newestVersion])
  for (const [replicas, retention] of [
    [1, RetentionPolicy.Workqueue],
    [1, RetentionPolicy.Interest],
    [3, RetentionPolicy.Workqueue],
  ] as const)
    describe(`the failed jobs of a stream with ${retention} retention on ${describeServers(version, replicas)} @versions`, () => {
      const site = useFailedJobs(version, replicas);

      for (const operation of twinOperations) {
        const isQuick =
          version === newestVersion &&
          operation === 'restore' &&
          (replicas > 1 || retention === RetentionPolicy.Interest);
        const tag = isQuick ? ' @quick' : matrixUnless(replicas === 1 || version === newestVersion);
        it(`are kept and not delivered after a ${operation}${tag}`, async () => {
          await site.create({ retention });
          await site.undergo(operation);
          await site.assertKept();
        });
      }
    });

describe(`the failed jobs of a work queue on a cluster of nats-server ${newestVersion}`, () => {
  const site = useFailedJobs(newestVersion, 3);

  for (const config of [{ storage: StorageType.Memory }, { compression: StoreCompression.S2 }, { num_replicas: 1 }])
    it(`are restored with ${JSON.stringify(config)}`, async () => {
      await site.create(config);
      await site.undergo('restore');
      await site.assertKept();
    });

  async function loseWithoutTemporaryFolder(config: Partial<StreamConfig>): Promise<void> {
    await site.create(config);
    await site.tool.run(0, 'backup', ...site.target());
    await deleteStream(site.url(), 'ORDERS');
    site.tool.env['TMPDIR'] = site.tool.folder('missing');
  }

  it('are kept by the conversion if the archive cannot be copied', async () => {
    await loseWithoutTemporaryFolder({});
    await site.run(0, 'restore');
    await site.assertKept();
  });

  it('are reported as lost if the archive can be neither copied nor converted', async () => {
    await loseWithoutTemporaryFolder({ compression: StoreCompression.S2 });

    const { out } = await site.run(3, 'restore');

    assert.match(out, /messages is 1 instead of 6[^]*max_deliver/);
    assert.deepEqual(await site.readPayloads('ORDERS'), ['waiting']);
  });
});

describe(`the failed job at the ack floor on nats-server ${newestV1Version}`, () => {
  const site = useFailedJobs(newestV1Version, 1);

  it('is named as at risk if the archive cannot be copied', async () => {
    await site.create({});
    await site.tool.run(0, 'backup', ...site.target());
    await deleteStream(site.url(), 'ORDERS');
    site.tool.env['TMPDIR'] = site.tool.folder('missing');

    assert.match((await site.run(0, 'restore')).out, /can lose jobs that have reached max_deliver/);
    // The server removes it at its next start, as it does without a restore.
    assert.deepEqual(await site.readPayloads('ORDERS'), [...failed, 'waiting']);
  });
});

describe(`the failed jobs of an interest stream on nats-server ${newestVersion}`, () => {
  const site = useFailedJobs(newestVersion, 1);

  it('get their retention back if a killed restore is completed with a merge', async () => {
    await site.create({ retention: RetentionPolicy.Interest });
    await site.tool.run(0, 'backup', ...site.target());
    await deleteStream(site.url(), 'ORDERS');
    await site.kill(['restore'], 'directly after the upload');
    // A kill during a long upload leaves only the first messages.
    await site.connect(async (_, jsm) => jsm.streams.deleteMessage('ORDERS', (await site.readInfo()).state.last_seq));
    const { out } = await site.run(0, ...mergeCommand);
    assert.match(out, /still has retention limits instead of interest[^]*--resolve finish/);
    await site.run(0, 'restore', '--resolve', 'finish');
    await site.assertOpen();
    await site.assertKept();
  });

  it('are not announced as deleted when a killed restore gets its retention back', async () => {
    await site.create({ retention: RetentionPolicy.Interest });
    await site.tool.run(0, 'backup', ...site.target());
    await deleteStream(site.url(), 'ORDERS');
    await site.kill(['restore'], 'directly after the upload');
    const { out, log } = await site.tool.run(0, 'restore', '--resolve', 'finish', '--yes', ...site.target());
    assert.match(out + log, /set retention of ORDERS to interest/);
    assert.doesNotMatch(out + log, /deletes/);
    await site.assertKept();
  });

  it('are restored after max_deliver has been lifted', async () => {
    await site.create({ retention: RetentionPolicy.Interest });
    await site.connect((_, jsm) => jsm.consumers.update('ORDERS', 'worker', { max_deliver: -1 }));
    await site.undergo('restore');
    await site.assertKept();
  });
});
