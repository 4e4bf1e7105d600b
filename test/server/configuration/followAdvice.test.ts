import assert from 'node:assert/strict';
import type { ConsumerConfig, JsonObject, StreamConfig } from '../../../src/engine/model';
import { isServerVersionAtLeast } from '../../../src/engine/util/serverVersion';
import { useTempDir } from '../../support/disk/tempDir';
import { rejectionsOf, useConfigurationRuns } from '../../support/engine/configurationRun';
import { plainSettings } from '../../support/engine/engineRun';
import { backUpForReplace } from '../../support/engine/replaceRun';
import { eventually } from '../../support/eventually';
import { eachServer } from '../../support/servers/eachServer';
import { withClient } from '../../support/streams/sampleStreams';

/** Each test provokes a rejection, checks the plan's advice, and follows it. */
eachServer('the advice of a configuration plan', (server, version) => {
  const temp = useTempDir();
  const runs = useConfigurationRuns(() => plainSettings(server().url));
  const isAtLeast = (minor: number, patch = 0) => isServerVersionAtLeast(version, minor, patch);
  const consumer = { durable_name: 'C', ack_policy: 'explicit' };
  let streamCount = 0;

  const assertAdvice = async (advice: RegExp, stream: StreamConfig, ...consumers: ConsumerConfig[]) =>
    assert.match(rejectionsOf(await runs.plan(stream, ...consumers)), advice);
  const publish = (subject: string) => withClient(server().url, (nc) => nc.jetstream().publish(subject));
  const waitForMessages = (stream: string, count: number) =>
    eventually(async () => assert.equal((await runs.api.streamInfo(stream)).state.messages, count));

  function newStream(fields: JsonObject = {}): StreamConfig {
    const name = `S${(streamCount += 1)}`;
    return { name, subjects: [name], ...fields };
  }

  /** Creates a stream with one consumer and one message. */
  async function createFilled(fields: JsonObject = {}): Promise<StreamConfig> {
    const stream = newStream(fields);
    await runs.change(stream, consumer);
    await publish(stream.name);
    return stream;
  }

  async function replaceWith({ name }: StreamConfig, config: JsonObject): Promise<void> {
    const { planned, run } = await (await backUpForReplace(server().url, name, temp(name)))({ overrides: { config } });
    assert.equal(planned.action, 'replace', planned.error?.message);
    const { outcome, error } = await run();
    assert.equal(outcome, 'restored', error?.message);
  }

  const immutableChanges: [from: JsonObject, to: JsonObject, sinceMinor?: number][] = [
    [{ storage: 'file' }, { storage: 'memory' }],
    [{ storage: 'memory' }, { storage: 'file' }],
    [{ retention: 'limits' }, { retention: 'workqueue' }],
    [{ retention: 'workqueue' }, { retention: 'limits' }],
    [{ storage: 'memory' }, { retention: 'workqueue' }],
    [{}, { persist_mode: 'async' }, 12],
  ];
  for (const [from, to, sinceMinor = 9] of immutableChanges) {
    it(`changes ${JSON.stringify(from)} to ${JSON.stringify(to)} and keeps the messages`, async function () {
      if (!isAtLeast(sinceMinor)) this.skip();
      const stream = await createFilled(from);
      const advice = rejectionsOf(await runs.plan({ ...stream, ...to }));
      let changed: StreamConfig = { ...stream, ...to };
      if (/Recreating the stream can change it/.test(advice)) {
        await runs.recreate(changed);
      } else {
        assert.match(advice, /with this stream as its source/);
        changed = { ...changed, name: `${stream.name}_NEW`, sources: [{ name: stream.name }] };
        await runs.change({ ...changed, subjects: [] });
        await runs.change({ ...stream, subjects: [`${stream.name}.unused`] });
        await runs.change(changed, consumer);
      }
      await publish(stream.name);
      await waitForMessages(changed.name, 2);
      assert.equal((await runs.plan(changed)).items[0]?.change.action, 'unchanged');
    });
  }

  it('turns a mirror into a regular stream before 2.12 @versions', async function () {
    if (isAtLeast(12)) this.skip();
    const { name } = await createFilled();
    const promoted = newStream();
    await runs.change({ name: promoted.name, mirror: { name } });
    await waitForMessages(promoted.name, 1);
    await assertAdvice(/restore it/, promoted);
    await replaceWith(promoted, { mirror: null, subjects: [promoted.name] });
    await publish(promoted.name);
    await waitForMessages(promoted.name, 2);
  });

  /** A stream with sources cannot be recreated, so the plan gives a recipe instead. */
  const sources = [{ name: 'ORIGIN' }];

  it("changes a work queue consumer's fixed field and keeps the messages", async () => {
    const stream = await createFilled({ retention: 'workqueue', sources });
    const changed = { ...consumer, max_waiting: 5 };
    await assertAdvice(/Delete and recreate the consumer[^,]*$/, stream, changed);
    await runs.api.deleteConsumer(stream.name, 'C');
    await runs.change(stream, changed);
    await waitForMessages(stream.name, 1);
  });

  it("changes an interest stream consumer's fixed field and keeps the messages", async () => {
    const stream = await createFilled({ retention: 'interest', sources });
    await assertAdvice(/different name before you delete/, stream, { ...consumer, max_waiting: 5 });
    await runs.change(stream, { ...consumer, max_waiting: 5, durable_name: 'D' });
    await runs.api.deleteConsumer(stream.name, 'C');
    const message = await withClient(server().url, async (nc) =>
      (await nc.jetstream().consumers.get(stream.name, 'D')).next(),
    );
    assert.equal(message?.seq, 1);
  });

  it('makes room for a consumer on a stream that has reached max_consumers @versions', async () => {
    const stream = await createFilled({ max_consumers: 1 });
    const second = { ...consumer, durable_name: 'D' };
    await assertAdvice(isAtLeast(12, 5) ? /Increase max_consumers\./ : /Delete another consumer\./, stream, second);
    if (!isAtLeast(12, 5)) await runs.api.deleteConsumer(stream.name, 'C');
    await runs.change(isAtLeast(12, 5) ? { ...stream, max_consumers: 2 } : stream, second);
  });

  it('creates a consumer without acknowledgments that would inherit max_ack_pending', async function () {
    if (!isAtLeast(10)) this.skip();
    const stream = newStream({ consumer_limits: { max_ack_pending: 10 } });
    const push = { ...consumer, ack_policy: 'none', deliver_subject: 'to' };
    await assertAdvice(/Set max_ack_pending to -1/, stream, push);
    await runs.change(stream, { ...push, max_ack_pending: -1 });
  });

  it('updates a counter stream whose delete markers imply allow_msg_ttl', async function () {
    if (!isAtLeast(12)) this.skip();
    const stream = newStream({ allow_msg_counter: true });
    await runs.change(stream);
    await assertAdvice(/Remove subject_delete_marker_ttl/, { ...stream, subject_delete_marker_ttl: 60e9 });
  });

  it('creates a sealed stream in two steps', async () => {
    await assertAdvice(/Create it unsealed/, newStream({ sealed: true }));
    const stream = await createFilled();
    await runs.apply(await runs.plan({ ...stream, sealed: true }), stream.name);
  });

  it("lowers consumer_limits after the consumers' own values", async function () {
    if (!isAtLeast(10)) this.skip();
    const stream = await createFilled();
    const limited = { ...stream, consumer_limits: { max_ack_pending: 10 } };
    await assertAdvice(/Lower that value first/, limited);
    await runs.change(stream, { ...consumer, max_ack_pending: 10 });
    await runs.change(limited);
  });

  it('takes over a subject after the other stream has released it', async () => {
    const owner = await createFilled();
    const next = newStream({ subjects: [owner.name] });
    await assertAdvice(/change that stream first/, next);
    await runs.change({ ...owner, subjects: ['released'] });
    await runs.change(next);
  });

  it("enables mirror_direct through the origin's allow_direct", async () => {
    const origin = await createFilled();
    const mirror = { name: `${origin.name}_MIRROR`, mirror: { name: origin.name }, mirror_direct: true };
    assert.match((await runs.plan(mirror)).items[0]?.change.changes[0]?.reason ?? '', /Set allow_direct on stream/);
    await runs.change({ ...origin, allow_direct: true });
    await runs.change(mirror);
    assert.equal((await runs.api.streamInfo(mirror.name)).config['mirror_direct'], true);
  });
});
