import assert from 'node:assert/strict';
import { mkdirSync, writeFileSync } from 'node:fs';
import { textOfWarning } from '../../../src/engine/jobs/run/planNotes';
import { planConfiguration } from '../../../src/engine/jobs/recreate/configurationOperations';
import { eachServerTiered } from '../../support/servers/eachServer';
import { finishRun, plainSettings, restoreRequest, runRestore } from '../../support/engine/engineRun';
import { eventually } from '../../support/eventually';
import { withClient } from '../../support/streams/sampleStreams';
import { writeStreamFolder } from '../../support/streams/streamFolder';
import { useTempDir } from '../../support/disk/tempDir';
import { hasArchiveV2 } from '../../support/servers/tools';

const deleteCommandSubject = '$JS.API.STREAM.DELETE.VICTIM';

/**
 * Tests backups that would make the server publish to a JetStream API subject. A server executes an empty message on
 * such a subject as a command, even if the server itself published the message.
 */
eachServerTiered('backups that would make the server publish commands', (server, version) => {
  const folder = useTempDir();
  const format = hasArchiveV2(version) ? 'v2' : 'v1';
  const listStreamNames = () => withClient(server().url, async (_, jsm) => (await jsm.streams.names().next()).sort());
  const pushConsumerConfig = {
    durable_name: 'C',
    deliver_subject: deleteCommandSubject,
    ack_policy: 'none',
    deliver_policy: 'all',
  };

  beforeEach(() =>
    withClient(server().url, async (nc, jsm) => {
      for (const name of await jsm.streams.names().next()) await jsm.streams.delete(name);
      await jsm.streams.add({ name: 'VICTIM', subjects: ['victim'] });
      await jsm.streams.add({ name: 'ORIGIN', subjects: ['origin'] });
      await nc.jetstream().publish('origin');
    }),
  );

  /** Asserts that the plan rejects the backup and that no stream is restored. */
  async function assertRejected(backup: Parameters<typeof writeStreamFolder>[1], field: RegExp): Promise<void> {
    const source = await writeStreamFolder(folder('S'), backup);
    const { plan } = await runRestore(restoreRequest(plainSettings(server().url), source));
    assert.deepEqual(await listStreamNames(), ['ORIGIN', 'VICTIM']);
    assert.equal(plan.streams[0]?.action, 'refused');
    assert.match(plan.streams[0].error?.message ?? '', field);
  }

  it('are rejected if a stream republishes sourced messages to an API subject @versions', async () => {
    const config = { name: 'S', sources: [{ name: 'ORIGIN' }], republish: { src: '>', dest: deleteCommandSubject } };
    await assertRejected(
      { format, config },
      /Stream S: its republish\.dest would .*VICTIM, where messages run as commands/,
    );
  });

  it('are rejected if a push consumer delivers to an API subject @versions', async () => {
    const consumers = [{ name: 'C', config: pushConsumerConfig }];
    const config = { name: 'S', subjects: ['s'] };
    await assertRejected({ format, config, subjects: ['s'], consumers }, /Consumer C of stream S: its deliver_subject/);
  });

  it('are rejected if the messages of a push consumer could purge another stream @quick @versions', async () => {
    await withClient(server().url, async (_, jsm) => {
      await jsm.streams.update('VICTIM', { subjects: ['victim'], allow_rollup_hdrs: true });
    });
    const consumers = [{ name: 'C', config: { ...pushConsumerConfig, deliver_subject: 'victim' } }];
    const config = { name: 'S', subjects: ['s'] };
    const reason =
      /Consumer C of stream S could delete all messages in stream VICTIM\. It publishes to victim, and VICTIM listens on that subject/;
    await assertRejected({ format, config, subjects: ['s'], consumers }, reason);
  });

  it('are rejected if a configuration file has a push consumer that delivers to an API subject', async () => {
    mkdirSync(folder('config'));
    writeFileSync(folder('config', 'stream_ORIGIN.json'), '{"name":"ORIGIN","subjects":["origin"]}');
    writeFileSync(folder('config', 'stream_ORIGIN_consumer_C.json'), JSON.stringify(pushConsumerConfig));
    const settings = plainSettings(server().url);
    const request = { settings, source: folder('config'), updateStreams: true };
    const { result } = await finishRun((ctx) => planConfiguration(request, ctx));
    const consumer = result.items.find(({ change }) => change.kind === 'consumer');
    assert.equal(consumer?.change.action, 'refused');
    assert.match(consumer.change.error?.message ?? '', /deliver_subject would make the server publish/);
  });

  it('are restored without republish if a sourcing stream republishes to a wildcard destination @versions', async () => {
    const config = { name: 'S', sources: [{ name: 'ORIGIN' }], republish: { src: '>', dest: '>' } };
    const source = await writeStreamFolder(folder('S'), { format, config });
    const { plan, result } = await runRestore(restoreRequest(plainSettings(server().url), source));
    assert.match(plan.streams[0]?.warnings.map(textOfWarning)[0] ?? '', /restored without republish/);
    assert.equal(result.streams[0]?.outcome, 'restored', result.streams[0]?.error?.message);
    const restored = await withClient(server().url, (_, jsm) => jsm.streams.info('S'));
    assert.equal(restored.config.republish, undefined);
  });

  it('cause a warning if a push consumer delivers into another stream @versions', async () => {
    const consumers = [{ name: 'C', config: { ...pushConsumerConfig, deliver_subject: 'victim' } }];
    const config = { name: 'S', subjects: ['s'] };
    const source = await writeStreamFolder(folder('S'), { format, config, subjects: ['s'], consumers });
    const { plan } = await runRestore(restoreRequest(plainSettings(server().url), source));
    assert.deepEqual(plan.streams[0]?.warnings.map(textOfWarning), [
      'Consumer C delivers to victim, so stream VICTIM stores each delivery as a new message.',
    ]);
    await eventually(async () => {
      const { state } = await withClient(server().url, (_, jsm) => jsm.streams.info('VICTIM'));
      assert.equal(state.messages, 1);
    });
  });
});
