import assert from 'node:assert/strict';
import { RetentionPolicy, type ConsumerConfig, type StreamSource } from 'nats';
import { awaitConnection, readFollower } from '../../support/application/followers';
import { describeServers, mergeCommand, useSwapSite } from '../../support/application/useSwapSite';
import { eventually } from '../../support/eventually';
import { hasArchiveV2, newestV1Version, newestVersion } from '../../support/servers/tools';
import { deleteStream, withClient } from '../../support/streams/sampleStreams';
import { matrixUnless } from '../../support/tiers';

const replaceCommand = ['restore', '--stream', 'ORDERS', '--existing', 'replace'];

function useSourceWithConsumer(version: string, replicas: number) {
  const site = useSwapSite(version, replicas);
  const publish = (payload: string) =>
    withClient(site.url(), (nc) => eventually(() => nc.jetstream().publish('ORDERS.new', payload)));
  const publishAndCopy = (payload: string) => publish(payload).then(() => readFollower(site.url(), 'ARCHIVE', payload));
  const backUp = () => site.tool.run(0, 'backup', ...site.target());
  const restore = async (...args: string[]) => (await site.run(0, 'restore', '--stream', 'ORDERS', ...args)).out;

  async function createOrigin(retention = RetentionPolicy.Limits, consumer: Partial<ConsumerConfig> = {}) {
    await site.declare({ retention });
    const feed = { durable_name: 'feed', deliver_subject: 'fed', ack_policy: 'flow_control', ...consumer };
    await withClient(site.url(), (_, jsm) => jsm.consumers.add('ORDERS', feed as Partial<ConsumerConfig>));
    await publish('saved');
  }

  /** Creates the sourcing stream, and waits until it has acknowledged the first message. */
  const createArchive = () =>
    withClient(site.url(), async (_, jsm) => {
      const source = { name: 'ORDERS', consumer: { name: 'feed', deliver_subject: 'fed' } } as StreamSource;
      await jsm.streams.add({ name: 'ARCHIVE', sources: [source] });
      await eventually(async () => assert.equal((await jsm.consumers.info('ORDERS', 'feed')).ack_floor.stream_seq, 1));
    });

  /** Leaves the sourcing stream one message ahead of the backup. */
  async function copyPastBackup(...options: Parameters<typeof createOrigin>) {
    await createOrigin(...options);
    await createArchive();
    await backUp();
    await publishAndCopy('later');
  }

  const assertContinued = async () => assert.deepEqual(await publishAndCopy('new'), ['saved', 'later', 'new']);
  return { ...site, backUp, restore, createOrigin, createArchive, copyPastBackup, publishAndCopy, assertContinued };
}

for (const version of [newestV1Version, newestVersion])
  for (const replicas of [1, 3])
    describe(`a source with a user's consumer on ${describeServers(version, replicas)}`, () => {
      const site = useSourceWithConsumer(version, replicas);

      it('skips no new message after a replace', async () => {
        await site.copyPastBackup();
        const { out } = await site.run(0, ...replaceCommand);
        await site.assertContinued();
        assert.doesNotMatch(out, /opt_start_seq|stop the clients/);
        assert.equal(out.includes('ack floor a second time'), hasArchiveV2(version));
      });

      it(`may reset that consumer before an interest stream is compared${matrixUnless(replicas === 1)}`, async () => {
        await site.copyPastBackup(RetentionPolicy.Interest);
        const { code, out, log } = await site.startHeld(replaceCommand, (step) =>
          step === 'directly after the upload' ? awaitConnection(site.url(), ['ARCHIVE']) : undefined,
        ).ended;
        assert.equal(code, 0, out + log);
        assert.equal((await site.readInfo()).state.messages, 1);
        await site.assertContinued();
      });
    });

// Servers 2.15.2 and 2.14.9 discard new messages if a source stays subscribed, so they show whether the waits work.
describe("the plan for a source with a user's consumer on nats-server 2.15.2", () => {
  const site = useSourceWithConsumer('2.15.2', 1);

  it('has no warning about reused sequences, which the source copies', async () => {
    await site.copyPastBackup();
    await deleteStream(site.url(), 'ORDERS');
    const out = await site.restore();
    await site.assertContinued();
    assert.doesNotMatch(out, /ARCHIVE (will|may|has)/);
  });

  it('keeps a missing origin closed until the source has reconnected, even after a cancellation', async () => {
    await site.copyPastBackup();
    await deleteStream(site.url(), 'ORDERS');
    const { child, ended } = site.start(['restore', '--stream', 'ORDERS'], () => undefined);
    const logged = (text: string) =>
      new Promise<void>((resolve) => child.stderr?.on('data', (bytes) => String(bytes).includes(text) && resolve()));
    await logged('to disconnect');
    await assert.rejects(site.declare(), /overlap/);
    await logged('to reconnect');
    child.kill('SIGINT');
    await ended;

    const { sources } = await withClient(site.url(), (_, jsm) => jsm.streams.info('ARCHIVE'));
    const silenceNs = sources?.[0]?.active ?? -1;
    assert.ok(silenceNs > 0 && silenceNs < 20e9, 'ARCHIVE has not reconnected');
    await site.assertContinued();
  });

  it('waits for a follower that it cannot see, but not for an inactive copy', async () => {
    await site.createOrigin();
    await site.backUp();
    await deleteStream(site.url(), 'ORDERS');
    assert.match(await site.restore('--dry-run'), /must wait 30 more seconds/);
    assert.doesNotMatch(await site.restore('--dry-run', '--rename-to', 'COPY'), /must wait/);
  });

  it('names a consumer that the backup lacks', async () => {
    await site.copyPastBackup();
    await withClient(site.url(), (_, jsm) => jsm.consumers.delete('ORDERS', 'feed'));
    await site.backUp();
    await deleteStream(site.url(), 'ORDERS');
    assert.match(await site.restore('--dry-run'), /ARCHIVE cannot copy ORDERS until consumer feed exists/);
  });

  it('states the longer outage of a merge', async () => {
    await site.copyPastBackup();
    await withClient(site.url(), (_, jsm) => jsm.streams.deleteMessage('ORDERS', 1));
    const { out } = await site.run(0, ...mergeCommand, '--stream', 'ORDERS');
    await site.assertContinued();
    assert.match(out, /Publishers of ORDERS must wait 30 more seconds/);
  });
});

describe("the plan for a source with a user's consumer on nats-server 2.14.9", () => {
  const site = useSourceWithConsumer('2.14.9', 1);

  it('waits for a consumer that the snapshot omits', async () => {
    await site.copyPastBackup(RetentionPolicy.Limits, { mem_storage: true });
    const { out } = await site.run(0, ...replaceCommand);
    await site.assertContinued();
    assert.doesNotMatch(out, /cannot copy/);
  });

  it('continues the sequences of a missing origin, so that the source skips nothing', async () => {
    await site.copyPastBackup();
    await deleteStream(site.url(), 'ORDERS');
    assert.doesNotMatch(await site.restore(), /will never receive/);
    await site.assertContinued();
  });
});

// Server 2.15.2 sometimes skips the repeats; see `withFollowerWaits`.
describe(`the plan for a source with a user's consumer on nats-server ${newestVersion}`, () => {
  const site = useSourceWithConsumer(newestVersion, 1);

  for (const retention of [RetentionPolicy.Limits, RetentionPolicy.Interest])
    it(`lets the source of a stream with ${retention} retention stay subscribed if the sequences continue`, async () => {
      await site.copyPastBackup(retention);
      const { out } = await site.run(0, ...replaceCommand);
      await site.assertContinued();
      assert.match(out, /must wait 8 more seconds/);
    });

  it('lets the source stay subscribed during a merge', async () => {
    await site.copyPastBackup();
    await withClient(site.url(), (_, jsm) => jsm.streams.deleteMessage('ORDERS', 1));
    const { out } = await site.run(0, ...mergeCommand, '--stream', 'ORDERS');
    await site.assertContinued();
    assert.match(out, /must wait 8 more seconds/);
  });

  it('disconnects a source with a long heartbeat interval before sequences are reused', async () => {
    await site.copyPastBackup(RetentionPolicy.Limits, { idle_heartbeat: 10e9 });
    const out = await site.restore('--existing', 'replace', '--next-sequence', 'backup');
    await site.assertContinued();
    assert.match(out, /must wait 59 more seconds/);
  });

  it('keeps the whole wait for a source that is ahead of a recreated origin', async () => {
    await site.copyPastBackup();
    await deleteStream(site.url(), 'ORDERS');
    await site.declare();
    assert.match((await site.run(0, ...replaceCommand, '--dry-run')).out, /must wait 30 more seconds/);
  });

  it('keeps the whole wait for a follower that it cannot see', async () => {
    await site.createOrigin();
    await site.backUp();
    assert.match((await site.run(0, ...replaceCommand, '--dry-run')).out, /must wait 30 more seconds/);
  });

  it('predicts the repeats of a consumer that was behind in the backup', async () => {
    await site.createOrigin();
    await site.backUp();
    await site.createArchive();
    await deleteStream(site.url(), 'ORDERS');
    const out = await site.restore();
    assert.deepEqual(await site.publishAndCopy('new'), ['saved', 'saved', 'new']);
    assert.match(out, /ARCHIVE may copy some messages of ORDERS again/);
  });
});
