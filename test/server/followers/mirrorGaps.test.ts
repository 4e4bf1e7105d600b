import assert from 'node:assert/strict';
import { AckPolicy, RetentionPolicy, type StreamConfig } from 'nats';
import { readFollower } from '../../support/application/followers';
import { useApplicationTool } from '../../support/application/useApplicationTool';
import { backupRequest, plainSettings, restoreRequest, runBackup, runRestore } from '../../support/engine/engineRun';
import { eventually } from '../../support/eventually';
import { startCluster, type Cluster } from '../../support/servers/cluster';
import { newestV1Version } from '../../support/servers/tools';
import { range } from '../../support/streams/consumerClients';
import { deleteStream, withClient } from '../../support/streams/sampleStreams';

/** A sequence that is just too far for a replicated mirror. */
const far = 600_000;

describe(`a replicated mirror of a stream that skips sequences on nats-server ${newestV1Version}`, () => {
  const tool = useApplicationTool();
  let cluster: Cluster;
  before(async () => (cluster = await startCluster({ version: newestV1Version, size: 2 })));
  after(() => cluster.stop());
  const deleteAll = () =>
    withClient(cluster.url, async (_, jsm) => {
      for (const name of await jsm.streams.names().next()) await jsm.streams.delete(name);
    });
  afterEach(deleteAll);

  const create = (config: Partial<StreamConfig>) => withClient(cluster.url, (_, jsm) => jsm.streams.add(config));
  const createMirror = (fields: object = {}) =>
    create({ name: 'COPY', num_replicas: 2, mirror: { name: 'ORDERS', ...fields } });
  const readState = (name: string) => withClient(cluster.url, async (_, jsm) => (await jsm.streams.info(name)).state);
  const publish = (subject: string, numbers: number[]) =>
    withClient(cluster.url, async (nc) => {
      for (const number of numbers) await eventually(() => nc.jetstream().publish(subject, String(number)));
    });
  const restore = async (exitCode: number, ...args: string[]) => {
    const { out, log } = await tool.run(exitCode, ...tool.restoreArguments(cluster.url, '--confirm', 'COPY', ...args));
    return out + log;
  };

  async function createOrigin(mirrorFields?: object): Promise<void> {
    await create({ name: 'ORDERS' });
    await createMirror(mirrorFields);
    await publish('ORDERS', range(1, 10));
    await readFollower(cluster.url, 'COPY', '10');
  }

  describe('if a busy queue sources the missing stream', () => {
    async function loseOrigin(...backupArguments: string[]): Promise<void> {
      await createOrigin();
      const sources = [{ name: 'ORDERS' }];
      await create({ name: 'JOBS', retention: RetentionPolicy.Workqueue, first_seq: far, sources });
      await eventually(async () => assert.equal((await readState('JOBS')).messages, 10));
      await withClient(cluster.url, async (_, jsm) => {
        await jsm.consumers.add('JOBS', { durable_name: 'worker', ack_policy: AckPolicy.Explicit });
        await jsm.streams.purge('JOBS');
      });
      await create({ name: 'OTHER' });
      await tool.backUp(cluster.url, ...backupArguments);
      await deleteStream(cluster.url, 'ORDERS');
      await deleteStream(cluster.url, 'OTHER');
    }

    it('is not stalled, because the messages that the queue had at the backup do not count', async () => {
      await loseOrigin('--parallel', '1');
      await restore(0, '--stream', 'ORDERS');
      assert.equal((await readState('ORDERS')).last_seq, 10);
    });

    it('makes the plan refuse only that stream if the backup lacks the queue', async () => {
      await loseOrigin('--exclude', 'JOBS');
      const output = await restore(3, '--stream', 'ORDERS', '--stream', 'OTHER');
      assert.match(output, /ORDERS would skip 600,009 sequences.*Give COPY one replica.*--next-sequence/);
      await assert.rejects(readState('ORDERS'), /not found/);
      await readState('OTHER');
    });
  });

  it('does not skip the many messages that a repair takes from another mirror', async () => {
    const count = 510_000;
    await createOrigin();
    await tool.backUp(cluster.url);
    await deleteStream(cluster.url, 'COPY');
    await create({ name: 'SPARE', mirror: { name: 'ORDERS' } });
    await withClient(cluster.url, async (nc) => {
      for (let sent = 10; sent < count; sent++)
        if (sent % 1000 === 999) await nc.jetstream().publish('ORDERS');
        else nc.publish('ORDERS');
    });
    await eventually(async () => assert.equal((await readState('SPARE')).messages, count));
    await deleteStream(cluster.url, 'ORDERS');

    await tool.run(0, 'repair', ...tool.restoreArguments(cluster.url).slice(1));

    await eventually(async () => assert.ok((await readState('COPY')).last_seq > 1000));
    const { messages, last_seq: end } = await readState('COPY');
    assert.equal(messages, end);
  });

  describe('that is replaced after its origin has reached a far sequence', () => {
    /** Saves the mirror with 10 messages and the origin with 20, and lets both reach a far sequence. */
    async function backUpAndContinue(mirrorFields?: object): Promise<void> {
      await createOrigin(mirrorFields);
      await tool.backUp(cluster.url, '--stream', 'COPY');
      await publish('ORDERS', range(11, 20));
      await tool.backUp(cluster.url, '--stream', 'ORDERS');
      await recreateFar(mirrorFields);
    }

    async function recreateFar(mirrorFields?: object): Promise<void> {
      await deleteAll();
      await create({ name: 'ORDERS', first_seq: far });
      await publish('ORDERS', [0]);
      await createMirror(mirrorFields);
      await readFollower(cluster.url, 'COPY', '0');
    }

    it("gets the origin's end, and the messages that it had not copied at its backup", async () => {
      await backUpAndContinue();
      await restore(0, '--existing', 'replace');
      const { messages, last_seq: end } = await readState('COPY');
      assert.deepEqual([messages, end], [20, far]);
      await publish('ORDERS', [21]);
      assert.deepEqual(await readFollower(cluster.url, 'COPY', '21'), range(1, 21).map(String));
    });

    it('is refused if it is replaced alone, and catches up with one replica', async () => {
      await backUpAndContinue();
      const alone = ['--existing', 'replace', '--stream', 'COPY'];
      assert.match(
        await restore(1, ...alone),
        /ORDERS has no message for 599,989 later sequences\. Restore it with one replica/,
      );
      await restore(0, ...alone, '--replicas', '1');
      assert.deepEqual(await readFollower(cluster.url, 'COPY', '0'), [...range(1, 10), 0].map(String));
    });

    it('is left unchanged if the replace of the origin fails', async () => {
      await createOrigin();
      const { result: set } = await runBackup(backupRequest(plainSettings(cluster.url), tool.folder('sets')));
      await recreateFar();
      const request = restoreRequest(plainSettings(cluster.url), set.directory ?? '');
      const replace = { existing: 'replace' as const, confirmedDeletions: ['COPY'], safetyFolder: tool.folder('sets') };
      const { result } = await runRestore({ ...request, ...replace });
      assert.match(result.streams[1]?.error?.message ?? '', /only together with its origin ORDERS/);
      assert.equal((await readState('COPY')).messages, 1);
    });

    it('is refused if it has a filter and was behind', async () => {
      await backUpAndContinue({ filter_subject: 'ORDERS' });
      assert.match(await restore(3, '--existing', 'replace'), /Restore COPY with one replica/);
      assert.deepEqual([(await readState('ORDERS')).messages, (await readState('COPY')).messages], [20, 1]);
    });

    it('is left unchanged if the plan refuses the origin', async () => {
      await createOrigin();
      await tool.backUp(cluster.url);
      await recreateFar();
      await withClient(cluster.url, (_, jsm) => jsm.streams.update('ORDERS', { subjects: ['moved'] }));
      await create({ name: 'TAKEN', subjects: ['ORDERS'] });
      assert.match(await restore(1, '--existing', 'replace'), /only together with its origin ORDERS/);
      assert.equal((await readState('COPY')).messages, 1);
    });
  });
});
