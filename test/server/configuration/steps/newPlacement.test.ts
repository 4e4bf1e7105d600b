import assert from 'node:assert/strict';
import type { NatsConnection, StreamInfo } from 'nats';
import { applyConfiguration } from '../../../../src/engine/jobs/recreate/configurationOperations';
import { isSent } from '../../../../src/engine/jobs/configuration/plan/plan';
import { planStreamChange } from '../../../../src/engine/jobs/configuration/plan/planStreamChange';
import { scaleReplicas } from '../../../../src/engine/jobs/recovery/peers/scaleReplicas';
import type { JsonObject } from '../../../../src/engine/model';
import { useConfigurationTool } from '../../../support/cli/useConfigurationTool';
import { rejectionsOf, useConfigurationRuns } from '../../../support/engine/configurationRun';
import { finishRun, plainSettings } from '../../../support/engine/engineRun';
import { startCluster, type Cluster } from '../../../support/servers/cluster';
import { connectTestClient } from '../../../support/servers/testClient';
import { newestVersion } from '../../../support/servers/tools';
import { watchRequests } from '../../../support/servers/watchRequests';
import { requestApi } from '../../../support/streams/consumerClients';

describe('an update that can give an interest stream new replicas', () => {
  let cluster: Cluster;
  let nc: NatsConnection;
  before(async () => {
    cluster = await startCluster({
      version: newestVersion,
      size: 2,
      config: (server) => `server_tags: [a, b, ${server}]`,
    });
    nc = await connectTestClient({ servers: cluster.url });
  });
  const settings = () => plainSettings(cluster.url);
  const runs = useConfigurationRuns(settings);
  const tool = useConfigurationTool();
  after(async () => {
    await nc.close();
    await cluster.stop();
  });
  beforeEach(() => tool.select(cluster.url));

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

  const limited = { max_msgs: 1000 };
  const placement = { tags: ['a'] };

  it('needs a confirmation to pause a stream with a size limit @quick', async () => {
    await create('LIMITED', limited);
    const plan = await planChange('LIMITED', { placement });
    const request = { settings: settings(), confirmed: [], undoFolder: tool.folder('undo') };
    const { failed } = (await finishRun((ctx) => applyConfiguration(request, plan, ctx))).result;
    assert.equal(failed[0]?.error.code, 'confirmationRequired');
    assert.equal((await readConfig('LIMITED')).retention, 'interest');
  });

  it('needs that confirmation in a restore too', async () => {
    await create('UPDATED', limited);
    await tool.run(0, 'backup', '--stream', 'UPDATED', '--directory', 'backups');
    const restore = ['restore', 'latest', '--directory', 'backups', '--existing', 'update', '--tag', 'a', '--yes'];
    const { out, log } = await tool.run(2, ...restore);
    assert.match(out, /Pause the publishers/);
    assert.match(out + log, /pauses the publishers of 1 stream.*add --confirm UPDATED/);
    await tool.run(0, ...restore, '--confirm', 'UPDATED');
    const { retention, subjects, placement: stored } = await readConfig('UPDATED');
    assert.deepEqual([retention, subjects, stored], ['interest', ['UPDATED'], placement]);
  });

  it('is refused for a follower with a limit that cannot be lifted, because it cannot be paused @quick', async () => {
    await create('FOLLOWER', { ...limited, max_msgs_per_subject: 5, sources: [{ name: 'ELSEWHERE' }] });
    assert.match(rejectionsOf(await planChange('FOLLOWER', { placement })), /cannot be paused/);
  });

  it('is refused if the file of a consumer would no longer fit the stream @quick', async () => {
    const config = await create('CONFLICT');
    const worker = { durable_name: 'worker', ack_policy: 'explicit', num_replicas: 1 };
    await runs.change(config, worker);
    for (const consumer of [worker, { ...worker, description: 'new' }]) {
      const plan = await runs.plan({ ...config, num_replicas: 2 }, consumer);
      assert.match(rejectionsOf(plan), /num_replicas of these consumers would no longer fit it: worker/);
      assert.deepEqual(plan.items.filter(isSent), []);
    }
  });

  it('leaves the stream as it was if no server has the tag @quick', async () => {
    const config = await create('UNPLACED', limited);
    const before = await readConfig('UNPLACED');
    tool.write({ 'stream_UNPLACED.json': { ...config, description: 'new', placement: { tags: ['none'] } } });
    assert.match(
      await tool
        .run(1, 'apply', 'nats', '--update-streams', '--yes', '--confirm', 'UNPLACED')
        .then(({ out, log }) => out + log),
      /10005/,
    );
    assert.deepEqual(await readConfig('UNPLACED'), before);
  });

  it('sends the live placement if the file lists the tags in another order', async () => {
    const config = await create('ORDERED', { placement: { tags: ['a', 'b'] } });
    assert.equal(await runs.change({ ...config, description: 'new', placement: { tags: ['b', 'a'] } }), '');
    assert.deepEqual((await readConfig('ORDERED')).placement, { tags: ['a', 'b'] });
  });

  it('neither moves the stream nor warns if the file has an empty placement', async () => {
    for (const config of [await create('ABSENT'), await create('REMOVED', { placement: { tags: ['a'] } })]) {
      assert.equal(await runs.change({ ...config, description: 'new', placement: { cluster: '', tags: [] } }), '');
      const { config: stored, cluster: group } = await requestApi<StreamInfo>(nc, `STREAM.INFO.${config.name}`);
      assert.deepEqual([stored.placement, group && 'desired' in group], [undefined, false]);
    }
  });

  it('is one request with another retention, and the result says that the move continues @quick', async () => {
    for (const retention of ['limits', 'workqueue'])
      tool.write({
        [`stream_${retention}.json`]: { ...(await create(retention, { ...limited, retention })), placement },
      });
    const out = await tool.apply(0);
    assert.doesNotMatch(out, /Step 1/);
    assert.match(out, /continues to create the new replicas of limits.*workqueue/);
  });

  it('needs no steps if the stream is recreated, even for the change of a consumer', async () => {
    const config = await create('RECREATED', { placement: { tags: ['n1'] } });
    const consumer = { durable_name: 'worker', ack_policy: 'explicit' };
    await requestApi(nc, 'CONSUMER.DURABLE.CREATE.RECREATED.worker', { stream_name: 'RECREATED', config: consumer });
    await nc.jetstream().publish('RECREATED');
    tool.write({
      'stream_RECREATED.json': { ...config, placement: { cluster: cluster.name, tags: [] } },
      'stream_RECREATED_consumer_worker.json': { ...consumer, max_waiting: 7 },
    });
    const out = await tool.apply(0, '--recreate', '--confirm', 'RECREATED', '--directory', 'backups');
    assert.doesNotMatch(out, /Step 1/);
    const { state, cluster: group } = await requestApi<StreamInfo>(nc, 'STREAM.INFO.RECREATED');
    assert.deepEqual([state.messages, group && 'desired' in group], [1, false]);
  });

  it('sends the live mirror too if the file spells it differently', async () => {
    const mirror = { name: 'ELSEWHERE', opt_start_time: '2026-01-01T00:00:00Z' };
    const config = await create('COPY', { retention: 'limits', mirror });
    const respelled = { ...mirror, opt_start_time: '2026-01-01T02:00:00+02:00', subject_transforms: [] };
    await runs.change({ ...config, description: 'new', mirror: respelled });
  });

  it('takes the same steps in scaleReplicas', async () => {
    await create('SCALED');
    const updates = await watchRequests(cluster.url);
    const request = { settings: settings(), streams: ['SCALED'], replicas: 2, confirmed: [] };
    const { result } = await finishRun((ctx) => scaleReplicas({ ...request, undoFolder: tool.folder('undo') }, ctx));
    await updates.connection.close();
    assert.deepEqual(result.streams, [{ name: 'SCALED', outcome: 'current', replicas: 2, current: 2 }]);
    assert.ok(updates.subjects.filter((subject) => subject === 'STREAM.UPDATE.SCALED').length >= 4);
  });
});
