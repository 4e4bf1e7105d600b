import assert from 'node:assert/strict';
import { AckPolicy, DeliverPolicy, RetentionPolicy, StorageType, type ConsumerConfig, type StreamConfig } from 'nats';
import { planRestore } from '../../../../src/engine/jobs/restore/plan/planRestore';
import { restore } from '../../../../src/engine/jobs/restore/restore';
import { serverRules } from '../../../../src/engine/nats/api/serverRules';
import { eachServerTiered } from '../../../support/servers/eachServer';
import {
  backupRequest,
  finishRun,
  plainSettings,
  restoreRequest,
  runBackup,
  runRestore,
} from '../../../support/engine/engineRun';
import { waitTimeoutMs } from '../../../support/waitTimeout';
import { readStream, withClient } from '../../../support/streams/sampleStreams';
import { useTempDir } from '../../../support/disk/tempDir';
import { hasArchiveV2 } from '../../../support/servers/tools';

/** Tests consumers that are missing from a snapshot, such as memory storage consumers, which V1 archives omit. */
eachServerTiered('a consumer that the snapshot omits', (server, version) => {
  const folder = useTempDir();
  const settings = () => plainSettings(server().url);

  /** Creates a stream of 40 messages with one in-memory consumer that has acknowledged ten of the first twenty. */
  const createStream = (config: Partial<StreamConfig> & { name: string }) =>
    withClient(server().url, async (nc, jsm) => {
      const { name } = config;
      await jsm.streams.add({ subjects: [`${name}.*`], storage: StorageType.File, ...config });
      await jsm.consumers.add(name, { durable_name: 'MEM', ack_policy: AckPolicy.Explicit, mem_storage: true });
      for (let id = 1; id <= 20; id += 1) await nc.jetstream().publish(`${name}.${id % 3}`, `body ${id}`);
      const consumer = await nc.jetstream().consumers.get(name, 'MEM');
      for await (const message of await consumer.fetch({ max_messages: 10, expires: waitTimeoutMs }))
        await message.ackAck();
      for (let id = 21; id <= 40; id += 1) await nc.jetstream().publish(`${name}.${id % 3}`, `body ${id}`);
    });

  /** Backs up, deletes and restores the stream. Returns the first sequence that the consumer delivers afterward. */
  async function restoreAndReadNextSequence(
    name: string,
    shouldKeepDeliverPolicy = serverRules(version).supportsConsumerReset,
  ): Promise<number | undefined> {
    const { result } = await runBackup(backupRequest(settings(), folder('backups'), { streams: [name] }));
    assert.deepEqual(result.streams[0]?.missingConsumers, hasArchiveV2(version) ? [] : ['MEM']);
    const before = await readStream(server().url, name);
    await withClient(server().url, (_, jsm) => jsm.streams.delete(name));
    const restored = await runRestore(restoreRequest(settings(), result.directory ?? ''));
    assert.equal(restored.result.streams[0]?.outcome, 'restored', restored.result.streams[0]?.error?.message);
    assert.deepEqual(restored.result.streams[0].differences, [], restored.messages.join('\n'));
    const after = await readStream(server().url, name);
    assert.deepEqual(after.messages, before.messages);
    return await withClient(server().url, async (nc) => {
      const consumer = await nc.jetstream().consumers.get(name, 'MEM');
      const { config } = await consumer.info();
      assert.equal(config.mem_storage, true);
      if (shouldKeepDeliverPolicy) assert.equal(config.deliver_policy, 'all');
      return (await consumer.next({ expires: waitTimeoutMs }))?.seq;
    });
  }

  it('resumes after its last acknowledged message @quick', async () => {
    await createStream({ name: 'PLAIN' });
    assert.equal(await restoreAndReadNextSequence('PLAIN'), 11);
  });

  it('resumes at the oldest message if a limit removed undelivered messages', async () => {
    await createStream({ name: 'LIMITED', max_msgs: 15 });
    assert.equal(await restoreAndReadNextSequence('LIMITED'), 26);
  });

  it('resumes with the remaining messages of a work queue', async () => {
    await createStream({ name: 'WORK', retention: RetentionPolicy.Workqueue });
    assert.equal(await restoreAndReadNextSequence('WORK'), 11);
  });

  it('resumes after its last acknowledged message in a stream with interest retention', async () => {
    await createStream({ name: 'INTEREST', retention: RetentionPolicy.Interest });
    assert.equal(await restoreAndReadNextSequence('INTEREST'), 11);
  });

  it('receives no messages that were published before it was created if its deliver policy is "new"', async () => {
    await withClient(server().url, async (nc, jsm) => {
      await jsm.streams.add({ name: 'NEWS', subjects: ['NEWS.*'], storage: StorageType.File });
      for (let id = 1; id <= 40; id += 1) await nc.jetstream().publish(`NEWS.${id}`, `body ${id}`);
      const config = { ack_policy: AckPolicy.Explicit, deliver_policy: DeliverPolicy.New, mem_storage: true };
      await jsm.consumers.add('NEWS', { durable_name: 'MEM', ...config });
      await nc.jetstream().publish('NEWS.41', 'body 41');
    });
    assert.equal(await restoreAndReadNextSequence('NEWS', false), 41);
  });

  /**
   * Restores 40 messages with a consumer that was created, and possibly used, after the snapshot. Returns the first
   * sequence that the consumer delivers.
   */
  async function restoreWithLateConsumer(name: string, overrides: Partial<ConsumerConfig>, deliveredCount: bigint) {
    await withClient(server().url, async (nc, jsm) => {
      await jsm.streams.add({ name, subjects: [`${name}.*`], storage: StorageType.File });
      for (let id = 1; id <= 40; id += 1) await nc.jetstream().publish(`${name}.${id}`, `body ${id}`);
    });
    const { result } = await runBackup(backupRequest(settings(), folder('backups'), { streams: [name] }));
    await withClient(server().url, (_, jsm) => jsm.streams.delete(name));
    const request = restoreRequest(settings(), result.directory ?? '');
    const { result: plan } = await finishRun((ctx) => planRestore(request, ctx));
    const [planned] = plan.streams;
    assert.ok(planned?.upload);
    const sequencePair = { consumer: deliveredCount, stream: 40n };
    const config = { durable_name: 'LATER', ack_policy: 'explicit', ...overrides };
    const position = { delivered: sequencePair, ackFloor: sequencePair, ackPending: 0, redelivered: 0 };
    planned.expected.consumers = 1;
    planned.upload.source.missingConsumers = [{ name: 'LATER', config, position }];
    const [stream] = (await finishRun((ctx) => restore(request, plan, ctx))).result.streams;
    assert.deepEqual([stream?.compared, stream?.differences], ['equal', []]);
    return await withClient(server().url, async (nc) => {
      await nc.jetstream().publish(`${name}.41`, 'published after the restore');
      return (await (await nc.jetstream().consumers.get(name, 'LATER')).next({ expires: waitTimeoutMs }))?.seq;
    });
  }

  it('starts according to its configuration if it was never used', async () => {
    assert.equal(await restoreWithLateConsumer('UNUSED', {}, 0n), 1);
  });

  it('skips no messages published after a restore if it was used from a start past the end of the backup', async () => {
    const start = { deliver_policy: DeliverPolicy.StartSequence, opt_start_seq: 60 };
    assert.equal(await restoreWithLateConsumer('USED', start, 2n), 41);
  });
});
