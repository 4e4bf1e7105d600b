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

  it("include the messages that a source's wider filter copies a second time @versions", async () => {
    const change = await createSourcing('WIDE');
    const warnings = await change({ filter_subject: 'WIDE.*' });
    assert.match(warnings, isLegacy ? /Earlier messages .* are not copied/ : /^Messages from WIDE are copied a second/);
    await publish('WIDE.c');
    await waitForMessages('WIDE_COPY', isLegacy ? 3 : 6);
  });

  it("include the messages that a source's new transform copies a second time", async function () {
    if (isLegacy) this.skip();
    const change = await createSourcing('MAP');
    assert.match(await change({ subject_transforms: [{ src: 'MAP.a', dest: 'mapped' }] }), /a second time/);
    await waitForMessages('MAP_COPY', 4);
  });

  it('do not include duplicates if the new filter selects other subjects', async function () {
    if (isLegacy) this.skip();
    const change = await createSourcing('OTHER');
    assert.equal(await change({ filter_subject: 'OTHER.b' }), '');
    await waitForMessages('OTHER_COPY', 3);
  });

  it('do not include duplicates if the changed source starts after the last message, as advised', async function () {
    if (isLegacy) this.skip();
    const change = await createSourcing('NEXT');
    const widened = await runs.plan({ name: 'NEXT_COPY', sources: [{ name: 'NEXT' }] });
    assert.match(widened.items[0]?.change.warnings[0] ?? '', /set its opt_start_seq to 4\./);
    assert.equal(await change({ opt_start_seq: 4 }), '');
    await publish('NEXT.c');
    await waitForMessages('NEXT_COPY', 3);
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
