import assert from 'node:assert/strict';
import { AckPolicy, DiscardPolicy, RetentionPolicy } from 'nats';
import type { RepairResult } from '../../../src/engine';
import { useToolSite, type ToolSite } from '../../support/history/toolSite';
import { withClient } from '../../support/streams/sampleStreams';

describe('the order of a repair', () => {
  let site: ToolSite;
  useToolSite((started) => (site = started));
  const queue = { retention: RetentionPolicy.Workqueue };
  const tooSmall = { max_msgs: 2, discard: DiscardPolicy.New };
  const repair = ['repair', '--yes', '--confirm', 'JOBS', '--confirm', 'RECORDS'];
  beforeEach(async () => {
    await site.create('JOBS', 5, queue);
    await site.create('RECORDS', 5);
  });

  /** Runs `body` while a client is subscribed to a consumer of JOBS. */
  const withWorker = (body: () => Promise<unknown>) =>
    withClient(site.server.url, async (nc, jsm) => {
      nc.subscribe('work');
      await jsm.consumers.add('JOBS', {
        durable_name: 'push',
        deliver_subject: 'work',
        ack_policy: AckPolicy.Explicit,
      });
      await body();
    });

  async function wipeAndRecreate(recordsConfig: object): Promise<void> {
    await site.backUp();
    await site.wipe();
    await site.create('JOBS', 1, queue);
    await site.create('RECORDS', 1, recordsConfig);
  }

  it('is state, consumed streams and queues, with each mirror behind its origin', async () => {
    await site.create('LOG', 5);
    await site.addConsumer('LOG');
    await site.create('COPY', 0, { mirror: { name: 'LOG' } });
    await wipeAndRecreate({});
    const uploads: string[] = [];
    await withClient(site.server.url, async (nc) => {
      const prefix = '$JS.EVENT.ADVISORY.STREAM.RESTORE_COMPLETE.';
      nc.subscribe(`${prefix}*`, { callback: (_, { subject }) => void uploads.push(subject.slice(prefix.length)) });
      await nc.flush();
      await site.run(0, ...repair);
      await nc.flush();
    });
    assert.deepEqual(uploads, ['RECORDS', 'LOG', 'COPY', 'JOBS']);
  });

  it('leaves a queue for the next run if its state fails while a consumer is in use', async () => {
    await wipeAndRecreate(tooSmall);
    await withWorker(async () => {
      const { streams } = await site.runForResult<RepairResult>(3, ...repair);
      assert.equal(streams.find(({ name }) => name === 'JOBS')?.error?.code, 'postponed');
      assert.deepEqual(await site.countMessages(), { JOBS: 1, RECORDS: 1 });
      await site.update('RECORDS', { max_msgs: -1 });
      await site.run(0, ...repair);
    });
    assert.deepEqual(await site.countMessages(), { JOBS: 6, RECORDS: 6 });
  });

  it('repairs a queue despite a failure if no consumer is in use', async () => {
    await wipeAndRecreate(tooSmall);
    await site.addConsumer('JOBS');
    await site.run(3, ...repair);
    assert.deepEqual(await site.countMessages(), { JOBS: 6, RECORDS: 1 });
  });

  it('repairs a queue that is in use if only another queue fails', async () => {
    await wipeAndRecreate({ ...tooSmall, ...queue });
    await withWorker(() => site.run(3, ...repair));
    assert.deepEqual(await site.countMessages(), { JOBS: 6, RECORDS: 1 });
  });
});
