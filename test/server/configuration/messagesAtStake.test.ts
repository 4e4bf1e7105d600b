import assert from 'node:assert/strict';
import { setTimeout } from 'node:timers/promises';
import { connectForRun } from '../../../src/engine/jobs/server/connectForRun';
import { countMessagesAtRisk } from '../../../src/engine/jobs/configuration/plan/messagesAtRisk';
import type { MessagesAtStake } from '../../../src/engine/results/configurationResults';
import type { StreamConfig } from '../../../src/engine/model';
import { JetStreamApi } from '../../../src/engine/nats/api/jetstreamApi';
import { isServerVersionAtLeast } from '../../../src/engine/util/serverVersion';
import { eachServerTiered } from '../../support/servers/eachServer';
import { plainSettings } from '../../support/engine/engineRun';
import { eventually } from '../../support/eventually';
import { withNatsServer } from '../../support/servers/natsServer';
import { waitTimeoutMs } from '../../support/waitTimeout';
import { withClient } from '../../support/streams/sampleStreams';
import { useTempDir } from '../../support/disk/tempDir';

const neverAborted = new AbortController().signal;
const subjects = ['S.>'];
/** Sequences that are deleted from the interior of the stream, which has 100 messages on 7 subjects. */
const deletedSequences = [3, 4, 50, 77];

eachServerTiered('messagesAtStake', (server, version) => {
  const temp = useTempDir();
  let api: JetStreamApi;
  before(async () => {
    api = await JetStreamApi.open(await connectForRun(plainSettings(server().url), neverAborted));
  });
  after(() => api.connection.close());
  afterEach(async () => {
    for (const name of await api.streamNames()) await api.deleteStream(name);
  });

  async function createFilledStream(config: Partial<StreamConfig>, count = 100): Promise<void> {
    // Retry, because a server can reply `error creating store` right after a stream of the same name was deleted.
    await eventually(() => api.createStream({ name: 'S', subjects, ...config }));
    await publish(count);
    await withClient(server().url, async (_, jsm) => {
      for (const seq of deletedSequences.filter((each) => each <= count)) await jsm.streams.deleteMessage('S', seq);
    });
  }

  const publish = (count: number) =>
    withClient(server().url, async (nc) => {
      for (let id = 0; id < count; id += 1) await nc.jetstream().publish(`S.${id % 7}`, 'x'.repeat(100));
    });

  /** Applies a change, and returns the prediction and the number of messages that were actually deleted. */
  async function applyChange(
    change: Partial<StreamConfig>,
  ): Promise<{ predicted: MessagesAtStake | undefined; removed: number }> {
    const info = await api.streamInfo('S');
    const desired: StreamConfig = { ...info.config, ...change };
    const predicted = await countMessagesAtRisk(api, info, desired);
    await api.updateStream(desired);
    const expected = info.state.messages - (predicted?.messages ?? 0);
    return { predicted, removed: info.state.messages - (await awaitStableCount(expected)) };
  }

  /**
   * Returns the message count once it is stable, because some messages are deleted shortly after the server replies.
   * Waits much longer if the count is not the expected one, because a busy server may not have started deleting yet.
   */
  async function awaitStableCount(expected: number): Promise<number> {
    let messages = -1;
    let since = Date.now();
    return await eventually(async () => {
      const { state } = await api.streamInfo('S');
      if (state.messages !== messages) [messages, since] = [state.messages, Date.now()];
      assert.ok(Date.now() - since > (messages === expected ? 250 : 3000));
      return messages;
    });
  }

  async function assertExactPrediction(
    config: Partial<StreamConfig>,
    change: Partial<StreamConfig>,
    expected: number,
  ): Promise<void> {
    await createFilledStream(config);
    const { predicted, removed } = await applyChange(change);
    assert.equal(removed, expected);
    assert.equal(predicted?.messages ?? 0, expected, predicted?.reason);
    if (expected > 0) assert.equal(predicted?.exact, true);
  }

  const storedCount = 100 - deletedSequences.length;
  for (const storage of ['file', 'memory'] as const) {
    describe(`with ${storage} storage`, () => {
      it('counts the messages above max_msgs', () =>
        assertExactPrediction({ storage }, { max_msgs: 10 }, storedCount - 10));

      it('counts no messages if the new limit is above the current count', () =>
        assertExactPrediction({ storage, max_msgs: 5000 }, { max_msgs: 500 }, 0));

      it('counts the messages above max_msgs only on nats-server 2.9 if the discard policy is "new" @versions', () =>
        assertExactPrediction(
          { storage, discard: 'new' },
          { max_msgs: 10 },
          isServerVersionAtLeast(version, 10) ? 0 : storedCount - 10,
        ));

      it('counts the messages above max_msgs if the discard policy changes from "new" to "old"', async () => {
        await createFilledStream({ storage, discard: 'new' });
        const first = await applyChange({ max_msgs: 10 });
        const second = await applyChange({ max_msgs: 10, discard: 'old' });
        assert.equal(first.removed + second.removed, storedCount - 10);
        assert.equal(second.predicted?.messages ?? 0, second.removed);
      });

      it('counts the messages above a lowered max_msgs_per_subject', () =>
        assertExactPrediction({ storage, max_msgs_per_subject: 50 }, { max_msgs_per_subject: 2 }, storedCount - 14));

      it('counts the messages above a newly set max_msgs_per_subject, which servers before 2.12 delete on later publishes @versions', async () => {
        if (isServerVersionAtLeast(version, 12))
          return await assertExactPrediction({ storage }, { max_msgs_per_subject: 2 }, storedCount - 14);
        await createFilledStream({ storage });
        const { predicted, removed } = await applyChange({ max_msgs_per_subject: 2 });
        assert.equal(removed, 0);
        assert.equal(predicted?.messages, storedCount - 14);
        assert.match(predicted.reason, /^later, when each subject receives its next message/);
        await publish(7);
        // With file storage each new message evicts one old message. With memory storage it evicts all that exceed the
        // limit.
        const remaining = storage === 'file' ? storedCount : 14;
        assert.equal(await awaitStableCount(remaining), remaining);
      });

      it('sends no request if the stream info is sufficient', async () => {
        await createFilledStream({ storage, max_msgs_per_subject: 500 });
        const info = await api.streamInfo('S');
        const closedApi = await JetStreamApi.open(await connectForRun(plainSettings(server().url), neverAborted));
        await closedApi.connection.close();
        const predict = (change: Partial<StreamConfig>) =>
          countMessagesAtRisk(closedApi, info, { ...info.config, ...change });
        assert.equal((await predict({ max_msgs: 10 }))?.exact, true);
        assert.equal((await predict({ max_bytes: 10 }))?.exact, false);
        const harmlessChange = { max_age: 3600e9, max_msgs_per_subject: storedCount };
        assert.equal(await predict(harmlessChange), undefined);
        assert.match((await predict({ max_msgs_per_subject: 1 }))?.reason ?? '', /counting failed/);
      });

      it('returns an upper bound for the messages above max_bytes', async () => {
        await createFilledStream({ storage });
        const { bytes } = (await api.streamInfo('S')).state;
        const { predicted, removed } = await applyChange({ max_bytes: Math.floor(bytes / 2) });
        assert.equal(predicted?.exact, false);
        assert.ok(predicted.messages >= removed, `${predicted?.messages} predicted, ${removed} removed`);
        assert.ok(removed >= 40, `${removed} removed`);
      });

      it('counts all messages on 2.14 and later if a stream without consumers changes to interest retention (2.9 rejects the change) @versions', async () => {
        if (isServerVersionAtLeast(version, 10))
          return await assertExactPrediction(
            { storage },
            { retention: 'interest' },
            isServerVersionAtLeast(version, 14) ? storedCount : 0,
          );
        await createFilledStream({ storage });
        await assert.rejects(applyChange({ retention: 'interest' }), { serverCode: 10052 });
        assert.equal(await awaitStableCount(storedCount), storedCount);
      });

      it('counts no messages if unrelated fields change', () =>
        assertExactPrediction(
          { storage },
          { description: 'x', deny_delete: true, max_msg_size: 10, duplicate_window: 1e9 },
          0,
        ));

      it('counts no messages if the stream is sealed', () =>
        assertExactPrediction({ storage, max_age: 3600e9 }, { sealed: true, max_age: 0 }, 0));
    });
  }

  it('counts the messages above a newly set max_msgs_per_subject that servers before 2.12 delete on restart @versions', async function () {
    if (isServerVersionAtLeast(version, 12)) this.skip();
    const storeDirectory = temp('store');
    const config: StreamConfig = { name: 'S', subjects };
    const messages = async (body: (serverApi: JetStreamApi, url: string) => Promise<void>) =>
      await withNatsServer({ version, storeDirectory }, async ({ url }) => {
        const serverApi = await JetStreamApi.open(await connectForRun(plainSettings(url), neverAborted));
        try {
          await body(serverApi, url);
          return (await serverApi.streamInfo('S')).state.messages;
        } finally {
          await serverApi.connection.close();
        }
      });
    const before = await messages(async (serverApi, url) => {
      await serverApi.createStream(config);
      await withClient(url, async (nc) => {
        for (let id = 0; id < 20; id += 1) await nc.jetstream().publish(`S.${id % 2}`);
      });
      const limited = { ...config, max_msgs_per_subject: 3 };
      const predicted = await countMessagesAtRisk(serverApi, await serverApi.streamInfo('S'), limited);
      assert.equal(predicted?.messages, 14);
      await serverApi.updateStream(limited);
    });
    assert.equal(before, 20);
    assert.equal(await messages(() => Promise.resolve()), 6);
  });

  it('counts the messages older than max_age, excluding interior deletes @quick', async () => {
    // The age limit falls between the two batches. On a slow machine the newer batch can expire too, so retry with a
    // longer pause.
    for (let pause = 3000; ; pause *= 2) {
      await createFilledStream({}, 60);
      await setTimeout(pause);
      const published = Date.now();
      await publish(40);
      const age = Math.round(pause * 0.9);
      const { predicted, removed } = await applyChange({ max_age: age * 1e6, duplicate_window: 1e9 });
      if (Date.now() - published < age) {
        assert.equal(predicted?.exact, true);
        assert.equal(predicted?.messages, 57);
        assert.equal(removed, 57);
        assert.match(predicted.reason, /is exceeded by 57 messages/);
        return;
      }
      assert.ok(pause < 30_000, 'the machine is too slow for this test');
      await api.deleteStream('S');
    }
  });

  it('returns an upper bound if several limits are lowered together', async () => {
    await createFilledStream({ max_msgs_per_subject: 50 });
    const { predicted, removed } = await applyChange({ max_msgs: 50, max_msgs_per_subject: 5 });
    assert.equal(predicted?.exact, false);
    assert.ok(
      (predicted?.messages ?? 0) >= removed && removed > 0,
      `${predicted?.messages} predicted, ${removed} removed`,
    );
  });

  it('returns an upper bound for the messages that all consumers have acknowledged if retention changes to interest @versions', async () => {
    await createFilledStream({});
    await withClient(server().url, async (nc, jsm) => {
      await jsm.consumers.add('S', { durable_name: 'C', ack_policy: 'all' as never });
      const consumer = await nc.jetstream().consumers.get('S', 'C');
      for await (const message of await consumer.fetch({ max_messages: 30, expires: waitTimeoutMs })) {
        if (message.info.streamSequence >= 32) await message.ackAck();
      }
    });
    if (!isServerVersionAtLeast(version, 10))
      return await assert.rejects(applyChange({ retention: 'interest' }), { serverCode: 10052 });
    const { predicted, removed } = await applyChange({ retention: 'interest' });
    assert.equal(predicted?.exact, false);
    assert.equal(predicted?.messages, removed);
    assert.equal(removed, 30);
  });

  it('counts across all subjects of a stream with 1,500 subjects', async () => {
    await api.createStream({ name: 'S', subjects, max_msgs_per_subject: 5 });
    await withClient(server().url, async (nc) => {
      for (let id = 0; id < 3000; id += 1) nc.publish(`S.${id % 1500}`);
      await nc.flush();
    });
    await eventually(async () => assert.equal((await api.streamInfo('S')).state.messages, 3000));
    const { predicted, removed } = await applyChange({ max_msgs_per_subject: 1 });
    assert.deepEqual([predicted?.messages, predicted?.exact, removed], [1500, true, 1500]);
  });
});
