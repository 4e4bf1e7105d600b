import assert from 'node:assert/strict';
import { readdirSync, writeFileSync } from 'node:fs';
import { formatConfiguration } from '../../../src/engine/config/text/canonicalJson';
import { backupConfiguration } from '../../../src/engine/jobs/configuration/backupConfiguration';
import { compareConfiguration } from '../../../src/engine/jobs/configuration/compare/compareLive';
import { planConfiguration } from '../../../src/engine/jobs/recreate/configurationOperations';
import { isServerVersionAtLeast } from '../../../src/engine/util/serverVersion';
import { useTempDir } from '../../support/disk/tempDir';
import { useConfigurationRuns } from '../../support/engine/configurationRun';
import { finishRun, plainSettings } from '../../support/engine/engineRun';
import { eventually } from '../../support/eventually';
import { eachServer } from '../../support/servers/eachServer';
import { MqttClient, mqttConfig } from '../../support/servers/mqttClient';

eachServer('consumers that the server creates for sources and mirrors', (server, version) => {
  const temp = useTempDir();
  const settings = () => plainSettings(server().url);
  const runs = useConfigurationRuns(settings);
  const streamFiles = ['stream_COPY.json', 'stream_EVENTS.json', 'stream_MIRROR.json', 'stream_QUEUE.json'];
  const queue = { name: 'QUEUE', retention: 'workqueue' };
  const request = (source = temp('config')) => ({ settings: settings(), source, updateStreams: true });
  const exportFiles = async (removeGone = false) =>
    (
      await finishRun((ctx) =>
        backupConfiguration({ settings: settings(), directory: temp('config'), removeGone }, ctx),
      )
    ).result;

  before(async function () {
    // Earlier servers use only ephemeral consumers.
    if (!isServerVersionAtLeast(version, 14)) this.skip();
    await runs.api.createStream(queue);
    await runs.api.createStream({ name: 'EVENTS', retention: 'interest' });
    await runs.api.createStream({ name: 'COPY', sources: [{ name: 'QUEUE' }] });
    await runs.api.createStream({ name: 'MIRROR', mirror: { name: 'EVENTS' } });
    for (const origin of ['QUEUE', 'EVENTS'])
      await eventually(async () => assert.equal((await runs.api.listConsumers(origin)).length, 1));
  });

  /** Exports the files, and adds the file that an earlier release wrote for the server's consumer. */
  async function exportAsEarlierRelease(): Promise<string> {
    await exportFiles();
    const [owned] = await runs.api.listConsumers('QUEUE');
    assert.ok(owned);
    const name = `stream_QUEUE_consumer_${owned.name}.json`;
    // The deliver subject changes whenever the server restarts.
    writeFileSync(
      temp('config', name),
      formatConfiguration('consumer', { ...owned.config, deliver_subject: '$JS.S.earlier' }),
    );
    return name;
  }

  it('are not exported', async () => {
    assert.deepEqual((await exportFiles()).written, streamFiles);
  });

  it('are not drift and are not planned, even if they have a file', async () => {
    await exportAsEarlierRelease();
    const { pairs, problems } = (await finishRun((ctx) => compareConfiguration(request(), ctx))).result;
    assert.deepEqual([pairs.map(({ compared }) => compared.state), problems], [Array(4).fill('same'), []]);
    const { items } = (await finishRun((ctx) => planConfiguration(request(), ctx))).result;
    assert.deepEqual(
      items.map(({ change }) => change.action),
      Array(4).fill('unchanged'),
    );
  });

  it('cannot be applied from their file, with an error that names the cause', async () => {
    const file = temp('config', await exportAsEarlierRelease());
    for (const each of [request(file), { ...request(), file }])
      await assert.rejects(
        finishRun((ctx) => planConfiguration(each, ctx)),
        /JS_SRC_.* the server manages/,
      );
  });

  it('have their files reported as obsolete and removed on request', async () => {
    const name = await exportAsEarlierRelease();
    assert.equal((await exportFiles()).gone[0]?.name, name);
    assert.deepEqual((await exportFiles(true)).removed, [name]);
    assert.deepEqual(readdirSync(temp('config')).sort(), streamFiles);
  });

  it("do not block a work queue's own consumer", async () => {
    await runs.change({ ...queue, max_consumers: 1 }, { durable_name: 'WORKER', ack_policy: 'explicit' });
  });
});

eachServer(
  'consumers that the server creates for MQTT',
  (server) => {
    const temp = useTempDir();
    const settings = () => plainSettings(server().url);
    const runs = useConfigurationRuns(settings);

    it("are not exported, unlike a user's consumer of the same stream", async () => {
      const client = await MqttClient.connect(server(), 'sensor');
      await client.subscribe('temperature', 2).finally(() => client.close());
      assert.equal((await runs.api.listConsumers('$MQTT_msgs')).length, 1);
      await runs.api.createConsumer('$MQTT_msgs', { durable_name: 'AUDIT', ack_policy: 'explicit' });
      const { result } = await finishRun((ctx) =>
        backupConfiguration({ settings: settings(), directory: temp() }, ctx),
      );
      const consumerNames = result.written.flatMap((name) => name.split('_consumer_').slice(1));
      assert.deepEqual(consumerNames, ['AUDIT.json']);
    });
  },
  { config: mqttConfig },
);
