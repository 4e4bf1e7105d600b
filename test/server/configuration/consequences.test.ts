import assert from 'node:assert/strict';
import type { NatsError } from 'nats';
import { textOfWarning } from '../../../src/engine/jobs/run/planNotes';
import { isServerVersionAtLeast } from '../../../src/engine/util/serverVersion';
import { useTempDir } from '../../support/disk/tempDir';
import { useConfigurationRuns } from '../../support/engine/configurationRun';
import { plainSettings, restoreRequest, runRestore } from '../../support/engine/engineRun';
import { backUpStream } from '../../support/engine/replaceRun';
import { eventually } from '../../support/eventually';
import { eachServer } from '../../support/servers/eachServer';
import { deleteStream, withClient } from '../../support/streams/sampleStreams';

/** Each test checks a warning of the plan, and then that the server behaves as the warning states. */
eachServer('the consequences in a configuration plan', (server, version) => {
  const runs = useConfigurationRuns(() => plainSettings(server().url));
  const temp = useTempDir();
  const isLegacy = !isServerVersionAtLeast(version, 10);
  const consumer = { durable_name: 'C', ack_policy: 'explicit' };

  const publish = (...subjects: string[]) =>
    withClient(server().url, async (nc) => {
      for (const subject of subjects) await nc.jetstream().publish(subject);
    });
  const waitForMessages = (stream: string, count: number) =>
    eventually(async () => assert.equal((await runs.api.streamInfo(stream)).state.messages, count));

  /** Returns the subjects of a stream's messages, once the last one has this subject. */
  const listCopies = (stream: string, lastSubject: string) =>
    eventually(() =>
      withClient(server().url, async (_, { streams }) => {
        const { state } = await streams.info(stream);
        const sequences = Array.from({ length: state.messages }, (_each, index) => state.first_seq + index);
        const messages = await Promise.all(sequences.map((seq) => streams.getMessage(stream, { seq })));
        assert.equal(messages.at(-1)?.subject, lastSubject);
        return messages.map(({ subject }) => subject);
      }),
    );

  /** Creates a stream with two messages on `<name>.a` and one on `<name>.b`. */
  async function createFilled(name: string, extra = {}) {
    const config = { name, subjects: [`${name}.*`], ...extra };
    assert.equal(await runs.change(config), '');
    await publish(`${name}.a`, `${name}.b`, `${name}.a`);
    return config;
  }

  /** Creates a stream that sources `<origin>.a`, and returns a function that changes that source. */
  async function createSourcing(origin: string) {
    await createFilled(origin);
    const change = (source: object) => runs.change({ name: `${origin}_COPY`, sources: [{ name: origin, ...source }] });
    assert.equal(await change({ filter_subject: `${origin}.a` }), '');
    await waitForMessages(`${origin}_COPY`, 2);
    return change;
  }

  it('include that a source with a wider filter continues at its position @versions @quick', async () => {
    const change = await createSourcing('WIDE');
    assert.match(
      await change({ filter_subject: 'WIDE.*' }),
      isLegacy ? /keeps its position/ : /continues after the last/,
    );
    await publish('WIDE.c');
    assert.deepEqual(await listCopies('WIDE_COPY', 'WIDE.c'), ['WIDE.a', 'WIDE.a', 'WIDE.c']);
  });

  it('include that a source with a new transform continues at its position', async function () {
    if (isLegacy) this.skip();
    const change = await createSourcing('MAP');
    assert.match(await change({ subject_transforms: [{ src: 'MAP.a', dest: 'mapped' }] }), /continues after the last/);
    await publish('MAP.a');
    assert.deepEqual(await listCopies('MAP_COPY', 'mapped'), ['MAP.a', 'MAP.a', 'mapped']);
  });

  it('include that a changed source copies a second time from a start that the file sets', async function () {
    if (isLegacy) this.skip();
    const change = await createSourcing('AGAIN');
    assert.match(await change({ opt_start_seq: 2 }), /^Messages from AGAIN are copied a second/);
    await waitForMessages('AGAIN_COPY', 4);
  });

  it('lose no job of a lagging source whose filter is widened @versions', async function () {
    if (isLegacy) this.skip();
    await createFilled('LAG');
    await publish('LAG.a', 'LAG.a');
    const full = { name: 'LAG_COPY', retention: 'workqueue', discard: 'new', max_msgs: 2 };
    await runs.change({ ...full, sources: [{ name: 'LAG', filter_subject: 'LAG.a' }] });
    await waitForMessages('LAG_COPY', 2);
    await runs.change({ ...full, max_msgs: -1, sources: [{ name: 'LAG' }] });
    await publish('LAG.c');
    assert.deepEqual(await listCopies('LAG_COPY', 'LAG.c'), ['LAG.a', 'LAG.a', 'LAG.a', 'LAG.a', 'LAG.c']);
  });

  it('repeat no job of a drained queue whose source is widened @versions', async function () {
    if (isLegacy) this.skip();
    const change = await createSourcing('DRAINED');
    await runs.api.purgeStream('DRAINED_COPY', {});
    await change({});
    await publish('DRAINED.c');
    assert.deepEqual(await listCopies('DRAINED_COPY', 'DRAINED.c'), ['DRAINED.c']);
  });

  it('include that a source copies messages a second time if it has had its filter before @versions', async function () {
    if (isLegacy) this.skip();
    const change = await createSourcing('BACK');
    await change({});
    await publish('BACK.a', 'BACK.c');
    await listCopies('BACK_COPY', 'BACK.c');
    assert.match(await change({ filter_subject: 'BACK.a' }), /had this filter before.* twice/);
    assert.deepEqual((await listCopies('BACK_COPY', 'BACK.a')).slice(2), ['BACK.a', 'BACK.c', 'BACK.a']);
  });

  it('do not include duplicates if the new filter selects other subjects', async function () {
    if (isLegacy) this.skip();
    const change = await createSourcing('OTHER');
    assert.equal(await change({ filter_subject: 'OTHER.b' }), '');
    await waitForMessages('OTHER_COPY', 3);
  });

  it('include that a new start position does not move an existing source', async () => {
    const change = await createSourcing('START');
    assert.match(await change({ filter_subject: 'START.a', opt_start_seq: 100 }), /keeps its position/);
    await publish('START.a');
    await waitForMessages('START_COPY', 3);
  });

  it('include that a new source empties a work queue', async () => {
    await createFilled('QUEUE', { retention: 'workqueue' });
    const warnings = await runs.change({ name: 'QUEUE_COPY', sources: [{ name: 'QUEUE' }] });
    assert.match(warnings, /Reading the work queue QUEUE removes its messages/);
    await waitForMessages('QUEUE_COPY', 3);
    await waitForMessages('QUEUE', 0);
  });

  it('include the subjects that are no longer stored', async () => {
    const config = await createFilled('NARROW');
    assert.equal(await runs.change({ ...config, subjects: ['NARROW.>'] }), '');
    assert.match(await runs.change({ ...config, subjects: ['NARROW.a'] }), /no longer stores .* NARROW\.>/);
    await assert.rejects(publish('NARROW.b'), /503/);
  });

  it('include that a full stream rejects new messages', async () => {
    const config = await createFilled('FULL');
    assert.equal(await runs.change({ ...config, max_msgs: 3 }), '');
    assert.match(await runs.change({ ...config, max_msgs: 3, discard: 'new' }), /reject new messages.*max_msgs/);
    await assert.rejects(publish('FULL.a'), (error: NatsError) =>
      /maximum messages/.test(error.api_error?.description ?? ''),
    );
  });

  it("include that consumers inherit the stream's inactive_threshold", async function () {
    if (isLegacy) this.skip();
    const config = await createFilled('IDLE');
    await runs.change(config, consumer);
    const limited = { ...config, consumer_limits: { inactive_threshold: 3600e9 } };
    assert.match(await runs.change(limited), /Consumer C inherits .* deletes/);
    assert.match(await runs.change(limited, { ...consumer, durable_name: 'D' }), /inherits .* deletes/);
    await runs.api.updateConsumer('IDLE', consumer);
    for (const { config: stored } of await runs.api.listConsumers('IDLE'))
      assert.equal(stored['inactive_threshold'], 3600e9);
  });

  it("include the earlier messages that a consumer's wider filter skips", async () => {
    const config = await createFilled('SKIP');
    await runs.change(config, { ...consumer, filter_subject: 'SKIP.a' });
    await withClient(server().url, async (nc) => {
      const reader = await nc.jetstream().consumers.get('SKIP', 'C');
      for (let count = 0; count < 2; count += 1) await (await reader.next())?.ackAck();
    });
    assert.match(await runs.change(config, consumer), /keeps its position/);
    assert.equal((await runs.api.findConsumer('SKIP', 'C'))?.position.pending, 0);
  });

  it('appear in a restore that updates the existing stream', async () => {
    const config = await createFilled('BACK');
    const set = await backUpStream(server().url, 'BACK', temp());
    await runs.change({ ...config, subjects: ['BACK.*', 'added'] });
    const { plan } = await runRestore(restoreRequest(plainSettings(server().url), set, { existing: 'update' }));
    assert.deepEqual(plan.streams[0]?.warnings.map(textOfWarning), [
      'The stream no longer stores all messages published to added.',
    ]);
  });

  it('do not include a difference that appears only in the first reply after a restore', async () => {
    const config = await createFilled('REPLY');
    await runs.change(config, consumer);
    const set = await backUpStream(server().url, 'REPLY', temp());
    await deleteStream(server().url, 'REPLY');
    await runRestore(restoreRequest(plainSettings(server().url), set));
    const { applied } = await runs.apply(await runs.plan(config, { ...consumer, max_deliver: 5 }));
    assert.deepEqual(applied[0]?.differences, []);
    assert.equal((await runs.api.findConsumer('REPLY', 'C'))?.config['max_deliver'], 5);
  });
});
