import assert from 'node:assert/strict';
import { connect, type NatsConnection, type StreamInfo } from 'nats';
import { applyConfiguration } from '../../../src/engine/jobs/configuration/apply';
import { planStreamChange } from '../../../src/engine/jobs/configuration/plan/planStreamChange';
import { scaleReplicas } from '../../../src/engine/jobs/recovery/peers/scaleReplicas';
import type { JsonObject } from '../../../src/engine/model';
import { useConfigurationTool } from '../../support/cli/useConfigurationTool';
import { useConfigurationRuns } from '../../support/engine/configurationRun';
import { finishRun, plainSettings } from '../../support/engine/engineRun';
import { startCluster, type Cluster } from '../../support/servers/cluster';
import { newestVersion } from '../../support/servers/tools';
import { requestApi } from '../../support/streams/consumerClients';

describe('an update that can give an interest stream new replicas', () => {
  let cluster: Cluster;
  let nc: NatsConnection;
  before(async () => {
    cluster = await startCluster({
      version: newestVersion,
      size: 2,
      config: (server) => `server_tags: [a, b, ${server}]`,
    });
    nc = await connect({ servers: cluster.url });
  });
  const settings = () => plainSettings(cluster.url);
  const runs = useConfigurationRuns(settings);
  const tool = useConfigurationTool();
  after(async () => {
    await nc.close();
    await cluster.stop();
  });
  beforeEach(() => tool.select(cluster.url));

  const moveAdvice = /can lose its messages.*three separate applies/;
  const readConfig = async (name: string) => (await runs.api.streamInfo(name)).config;

  async function create(name: string, fields: JsonObject = {}) {
    const config = { name, retention: 'interest' as const, ...fields };
    await requestApi(nc, `STREAM.CREATE.${name}`, config);
    return config;
  }

  async function planChange(stream: string, change: JsonObject) {
    const request = { settings: settings(), streams: [stream], change };
    return (await finishRun((ctx) => planStreamChange(request, ctx))).result;
  }

  it('needs a confirmation for a new placement, even of an empty stream whose server has the tag @quick', async () => {
    await create('EMPTY');
    const plan = await planChange('EMPTY', { placement: { tags: ['a'] } });
    const request = { settings: settings(), confirmed: [], undoFolder: tool.folder('undo') };
    const { failed } = (await finishRun((ctx) => applyConfiguration(request, plan, ctx))).result;
    assert.equal(failed[0]?.error.code, 'confirmationRequired');
    assert.match(failed[0].error.message, moveAdvice);
    assert.equal((await readConfig('EMPTY')).placement, undefined);
  });

  it('moves the stream after a confirmation, and promises no backup @quick', async () => {
    tool.write({ 'stream_SAVED.json': { ...(await create('SAVED')), placement: { tags: ['a'] } } });
    const backUp = ['--backup-first', '--directory', 'backups'];
    const { out, log } = await tool.run(2, 'apply', 'nats', '--update-streams', '--yes', ...backUp);
    assert.match(out, moveAdvice);
    assert.match(out + log, /Moving 1 stream can lose messages.*add --confirm SAVED/);
    const applied = await tool.apply(0, ...backUp, '--confirm', 'SAVED');
    assert.doesNotMatch(out + log + applied, /delete|backed up first|bring back|were saved/i);
  });

  it('fails the check of a dry run, which prints the confirmation as a risk', async () => {
    tool.write({ 'stream_CHECKED.json': { ...(await create('CHECKED')), placement: { cluster: cluster.name } } });
    assert.match(await tool.plan(2, '--check'), /To apply all changes although messages of CHECKED can be lost/);
  });

  it('needs the confirmation in a restore too @quick', async () => {
    await create('UPDATED');
    await tool.run(0, 'backup', '--stream', 'UPDATED', '--directory', 'backups');
    const restore = ['restore', 'latest', '--directory', 'backups', '--existing', 'update', '--tag', 'a', '--yes'];
    const { out, log } = await tool.run(2, ...restore);
    assert.match(out, moveAdvice);
    assert.match(out + log, /Moving 1 stream can lose messages.*add --confirm UPDATED/);
  });

  it('sends the live placement if the file lists the tags in another order @quick', async () => {
    const config = await create('ORDERED', { placement: { tags: ['a', 'b'] } });
    assert.equal(await runs.change({ ...config, description: 'new', placement: { tags: ['b', 'a'] } }), '');
    assert.deepEqual((await readConfig('ORDERED')).placement, { tags: ['a', 'b'] });
  });

  it('neither moves the stream nor warns if the file has an empty placement @quick', async () => {
    for (const config of [await create('ABSENT'), await create('REMOVED', { placement: { tags: ['a'] } })]) {
      assert.equal(await runs.change({ ...config, description: 'new', placement: { cluster: '', tags: [] } }), '');
      const { config: stored, cluster: group } = await requestApi<StreamInfo>(nc, `STREAM.INFO.${config.name}`);
      assert.deepEqual([stored.placement, group && 'desired' in group], [undefined, false]);
    }
  });

  it('needs no confirmation with another retention @quick', async () => {
    for (const retention of ['limits', 'workqueue']) {
      await create(retention, { retention });
      const { items } = await planChange(retention, { placement: { tags: ['a'] } });
      assert.deepEqual([items[0]?.change.unsafeMove, items[0]?.change.warnings], [undefined, []]);
    }
  });

  it('needs no warning if the stream is recreated, even for the change of a consumer', async () => {
    const config = await create('RECREATED', { placement: { tags: ['n1'] } });
    const consumer = { durable_name: 'worker', ack_policy: 'explicit' };
    await requestApi(nc, 'CONSUMER.DURABLE.CREATE.RECREATED.worker', { stream_name: 'RECREATED', config: consumer });
    await nc.jetstream().publish('RECREATED');
    tool.write({
      'stream_RECREATED.json': { ...config, placement: { cluster: cluster.name, tags: [] } },
      'stream_RECREATED_consumer_worker.json': { ...consumer, max_waiting: 7 },
    });
    const out = await tool.apply(0, '--recreate', '--confirm', 'RECREATED', '--directory', 'backups');
    assert.doesNotMatch(out, /can lose/);
    const { state, cluster: group } = await requestApi<StreamInfo>(nc, 'STREAM.INFO.RECREATED');
    assert.deepEqual([state.messages, group && 'desired' in group], [1, false]);
  });

  it('sends the live mirror too if the file spells it differently @quick', async () => {
    const mirror = { name: 'ELSEWHERE', opt_start_time: '2026-01-01T00:00:00Z' };
    const config = await create('COPY', { retention: 'limits', mirror });
    const respelled = { ...mirror, opt_start_time: '2026-01-01T02:00:00+02:00', subject_transforms: [] };
    await runs.change({ ...config, description: 'new', mirror: respelled });
  });

  it('is only a warning in scaleReplicas @quick', async () => {
    await create('SCALED');
    const request = { settings: settings(), streams: ['SCALED'], replicas: 2, confirmed: [] };
    const { result, messages } = await finishRun((ctx) =>
      scaleReplicas({ ...request, undoFolder: tool.folder('undo') }, ctx),
    );
    assert.equal(result.streams[0]?.outcome, 'current');
    for (const text of [result.streams[0].warning, messages.join()])
      assert.match(text ?? '', /Stop the publishers of SCALED/);
  });
});
