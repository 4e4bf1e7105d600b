import assert from 'node:assert/strict';
import { AckPolicy } from 'nats';
import { textOfWarning } from '../../../../src/engine/jobs/run/planNotes';
import { useTempDir } from '../../../support/disk/tempDir';
import { backUpForReplace, backUpStream, planReplace, runReplace } from '../../../support/engine/replaceRun';
import { eventually } from '../../../support/eventually';
import { eachCluster } from '../../../support/servers/cluster';
import { eachServerTiered } from '../../../support/servers/eachServer';
import { withNatsServer } from '../../../support/servers/natsServer';
import { deleteStream, withClient } from '../../../support/streams/sampleStreams';

const createOrdersStream = (url: string, replicas = 1) =>
  withClient(url, async (_, jsm) => {
    await jsm.streams.add({ name: 'ORDERS', subjects: ['orders'], num_replicas: replicas });
    await jsm.consumers.add('ORDERS', { durable_name: 'BILLING', ack_policy: AckPolicy.All });
  });
const publish = (url: string, count: number) =>
  withClient(url, (nc) => Promise.all(Array.from({ length: count }, () => nc.jetstream().publish('orders', 'order'))));
const acknowledge = (url: string, count: number) =>
  withClient(url, async (nc, jsm) => {
    const consumer = await nc.jetstream().consumers.get('ORDERS', 'BILLING');
    const messages = [];
    for await (const message of await consumer.fetch({ max_messages: count })) messages.push(message);
    await messages.at(-1)?.ackAck();
    await eventually(async () => assert.equal((await jsm.consumers.info('ORDERS', 'BILLING')).num_ack_pending, 0));
  });

eachServerTiered('the plan of a replace', (server) => {
  const temp = useTempDir();
  beforeEach(async () => {
    await createOrdersStream(server().url);
    await publish(server().url, 300);
    await acknowledge(server().url, 150);
  });
  afterEach(() => deleteStream(server().url, 'ORDERS'));
  const backUp = () => backUpForReplace(server().url, 'ORDERS', temp());
  const deleteMessages = (...sequences: number[]) =>
    withClient(server().url, (_, jsm) => Promise.all(sequences.map((seq) => jsm.streams.deleteMessage('ORDERS', seq))));

  it('counts the messages of a recreated stream as newer than the backup @quick', async () => {
    const plan = await backUp();
    await deleteStream(server().url, 'ORDERS');
    await createOrdersStream(server().url);
    await publish(server().url, 200);
    const { planned } = await plan();
    const warnings = planned.warnings.map(textOfWarning);
    const [messages, consumer] = warnings;
    assert.deepEqual([planned.replaces?.changedConsumers, planned.replaces?.rewoundConsumers], [1, 0]);
    assert.match(messages ?? '', /up to 200 messages that are newer than the backup.*recreated or rewound/);
    assert.match(consumer ?? '', /BILLING is reset from ack floor 0 to 150: up to 150 messages/);
  });

  it('counts every message as removed if a larger and more recent backup is from another server @quick', async () => {
    const source = await withNatsServer({ version: server().version }, async ({ url }) => {
      await createOrdersStream(url);
      await publish(url, 1);
      // The times of the two streams overlap.
      await publish(server().url, 1);
      await publish(url, 400);
      return await backUpStream(url, 'ORDERS', temp('other'));
    });
    const plan = () => planReplace(server().url, 'ORDERS', { source, safetyFolder: temp('safety') });
    const [planned] = (await plan()).plan.streams;
    assert.equal(planned?.replaces?.lostMessages, 301);
    assert.match(textOfWarning(planned.warnings[0] ?? ''), /its 301 messages, which the backup may not have/);
    await publish(server().url, 2);
    assert.equal((await runReplace(await plan())).replaced?.setAsideMessages, 303);
  });

  it('counts no message as kept if the stream and the backup only began alike', async () => {
    const planCommon = await backUp();
    await publish(server().url, 20);
    const planBranch = await backUp();
    await (await planCommon()).run();
    await publish(server().url, 50);
    const plan = await backUp();
    await (await planBranch()).run();
    assert.equal((await plan()).planned.replaces?.lostMessages, 320);
  });

  it('counts only the messages that were deleted later if the stream is an earlier state of the backup', async () => {
    const planEarlier = await backUp();
    await publish(server().url, 50);
    const planComplete = await backUp();
    await withClient(server().url, (_, jsm) => jsm.streams.deleteMessage('ORDERS', 200));
    const planWithGap = await backUp();
    await (await planEarlier()).run();
    assert.equal((await planComplete()).planned.replaces?.lostMessages, 0);
    assert.equal((await planWithGap()).planned.replaces?.lostMessages, 1);
  });

  it('does not count the gaps that an earlier state shares with the backup, or has not reached', async () => {
    await deleteMessages(10, 20);
    const planEarlier = await backUp();
    await publish(server().url, 50);
    await deleteMessages(30, 310, 320);
    const planLater = await backUp();
    await (await planEarlier()).run();
    // Server 2.9.10 does not list the skipped sequences, so every gap of the backup counts.
    assert.equal((await planLater()).planned.replaces?.lostMessages, server().version === '2.9.10' ? 5 : 1);
  });

  it('counts the messages in the gaps of a backup that has as many messages as the stream', async () => {
    const planCommon = await backUp();
    await deleteMessages(10, 20, 30);
    const plan = await backUp();
    await (await planCommon()).run();
    await deleteMessages(30, 40, 50);
    assert.equal((await plan()).planned.replaces?.lostMessages, 2);
  });

  it("counts only the newer messages if the backup's first and last messages have been removed since", async () => {
    const plan = await backUp();
    await publish(server().url, 5);
    for (const seq of [1, 300]) await withClient(server().url, (_, jsm) => jsm.streams.deleteMessage('ORDERS', seq));
    assert.equal((await (await plan()).run()).replaced?.setAsideMessages, 5);
  });

  it('is followed by a result that also counts the messages that arrived after it', async () => {
    const plan = await backUp();
    await publish(server().url, 5);
    const { run } = await plan();
    await publish(server().url, 2);
    assert.equal((await run()).replaced?.setAsideMessages, 7);
    assert.equal((await (await plan()).run()).replaced?.setAsideMessages, undefined);
  });

  it('counts as newer every message that was published after an older backup was restored', async () => {
    const planOlder = await backUp();
    await publish(server().url, 100);
    const planNewer = await backUp();
    assert.equal((await (await planOlder()).run()).outcome, 'restored');
    await publish(server().url, 130);
    assert.match(
      (await planNewer()).planned.warnings.map(textOfWarning)[0] ?? '',
      /its 430 messages, including up to 130 messages/,
    );
  });

  it('reports a consumer whose ack floor moves back and a consumer that is deleted', async () => {
    const plan = await backUp();
    await acknowledge(server().url, 100);
    await withClient(server().url, (_, jsm) =>
      jsm.consumers.add('ORDERS', { durable_name: 'NEW', ack_policy: AckPolicy.Explicit }),
    );
    assert.deepEqual((await plan()).planned.warnings.map(textOfWarning).slice(0, 3), [
      'The existing stream will be deleted with its 300 messages. None is newer than the backup.',
      'Consumer BILLING moves back from ack floor 250 to 150: up to 100 acknowledged messages will be delivered again.',
      'Consumers that are not in the backup will be deleted: NEW.',
    ]);
  });

  it('warns that messages acknowledged above the ack floor will be redelivered', async () => {
    const stuckConsumerConfig = { durable_name: 'STUCK', ack_policy: AckPolicy.Explicit };
    await withClient(server().url, (_, jsm) => jsm.consumers.add('ORDERS', stuckConsumerConfig));
    const plan = await backUp();
    await withClient(server().url, async (nc) => {
      const consumer = await nc.jetstream().consumers.get('ORDERS', 'STUCK');
      for await (const message of await consumer.fetch({ max_messages: 20 })) {
        if (message.seq > 1) await message.ackAck();
      }
    });
    const { planned } = await plan();
    const warnings = planned.warnings.map(textOfWarning);
    assert.match(warnings[1] ?? '', /STUCK keeps ack floor 0, but up to 20 acknowledged messages above it/);
    assert.deepEqual([planned.replaces?.changedConsumers, planned.replaces?.rewoundConsumers], [1, 1]);
  });

  it('does not count a consumer that moves forward or is deleted as rewound', async () => {
    const plan = await backUp();
    await withClient(server().url, async (_, jsm) => {
      await jsm.consumers.delete('ORDERS', 'BILLING');
      for (const name of ['BILLING', 'NEW'])
        await jsm.consumers.add('ORDERS', { durable_name: name, ack_policy: AckPolicy.Explicit });
    });
    const { planned } = await plan();
    const warnings = planned.warnings.map(textOfWarning);
    assert.match(warnings[1] ?? '', /BILLING moves forward from ack floor 0 to 150/);
    assert.deepEqual([planned.replaces?.changedConsumers, planned.replaces?.rewoundConsumers], [2, 0]);
    assert.equal(planned.replaces?.deletedConsumers, 1);
  });

  it('warns that the existing stream is a different one if the backup is of an unrelated stream with the same name', async () => {
    const plan = await withNatsServer({ version: server().version }, async ({ url }) => {
      await createOrdersStream(url);
      await publish(url, 10);
      const source = await backUpStream(url, 'ORDERS', temp('other'));
      return (await planReplace(server().url, 'ORDERS', { source, safetyFolder: temp('safe') })).plan;
    });
    assert.match(plan.streams[0]?.warnings.map(textOfWarning)[0] ?? '', /its 300 messages\. It is a different stream/);
  });

  it('does not mention a consumer that keeps its position', async () => {
    const plan = await backUp();
    await publish(server().url, 1);
    const warnings = (await plan()).planned.warnings.map(textOfWarning).join(' ');
    assert.match(warnings, /including 1 message that is newer than the backup/);
    assert.doesNotMatch(warnings, /BILLING|rewound/);
  });
});

eachCluster('a replace with a placement that does not fit', (cluster) => {
  const temp = useTempDir();
  beforeEach(() => createOrdersStream(cluster().url, 3));
  afterEach(() => deleteStream(cluster().url, 'ORDERS'));

  it('is rejected by the plan if it needs more servers than the cluster has', async () => {
    const plan = await backUpForReplace(cluster().url, 'ORDERS', temp());
    const { planned } = await plan({ overrides: { replicas: 5 } });
    assert.equal(planned.action, 'refused');
    assert.match(planned.error?.message ?? '', /needs 5 replicas, but cluster \S+ has only 3 servers online/);
  });

  it('fails before the deletion if only the cluster can evaluate the placement', async () => {
    const plan = await backUpForReplace(cluster().url, 'ORDERS', temp());
    const { error, replaced } = await (await plan({ overrides: { tags: ['nowhere'] } })).run();
    assert.deepEqual([error?.serverCode, replaced?.now], [10005, 'asItWas']);
  });

  it('succeeds and leaves no probe stream behind if the probe shows that the placement fits', async () => {
    const plan = await backUpForReplace(cluster().url, 'ORDERS', temp());
    const { planned, run } = await plan({ overrides: { cluster: cluster().name } });
    assert.equal(planned.needsPlacementProbe, true);
    assert.equal((await run()).outcome, 'restored');
    assert.deepEqual(await withClient(cluster().url, (_, jsm) => jsm.streams.names().next()), ['ORDERS']);
  });
});
