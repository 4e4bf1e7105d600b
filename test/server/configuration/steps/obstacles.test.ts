import assert from 'node:assert/strict';
import type { NatsConnection } from 'nats';
import { applyConfiguration, planConfiguration } from '../../../../src/engine/jobs/recreate/configurationOperations';
import { assessApply } from '../../../../src/engine/jobs/configuration/assessConfiguration';
import type { ConfigurationPlan } from '../../../../src/engine/jobs/configuration/plan/plan';
import type { StreamConfig } from '../../../../src/engine/model';
import { useTempDir } from '../../../support/disk/tempDir';
import { writeFiles } from '../../../support/disk/writeFiles';
import { rejectionsOf, useConfigurationRuns } from '../../../support/engine/configurationRun';
import { finishRun, plainSettings } from '../../../support/engine/engineRun';
import { startCluster, type Cluster } from '../../../support/servers/cluster';
import { startRelay } from '../../../support/servers/network/relay';
import { connectTestClient } from '../../../support/servers/testClient';
import { newestVersion } from '../../../support/servers/tools';
import { watchRequests } from '../../../support/servers/watchRequests';

const accounts = `accounts { APP { jetstream: { max_file: 3000000, max_mem: -1 }, users: [
  { user: app, password: app },
  { user: creator, password: creator, permissions: { publish: { deny: "$JS.API.STREAM.UPDATE.*" } } },
  { user: blind, password: blind, permissions: { publish: { deny: ["$JS.API.CONSUMER.LIST.*", "$SYS.>"] } } },
] } }
no_auth_user: app`;

describe('the steps of an apply @quick', () => {
  let cluster: Cluster;
  let client: NatsConnection;
  before(async () => {
    cluster = await startCluster({ version: newestVersion, size: 2, config: `server_tags: [a]\n${accounts}` });
    client = await connectTestClient({ servers: cluster.url });
  });
  const settingsOf = (user: string, url = cluster.url) => ({
    ...plainSettings(url),
    credentials: { user, password: user },
  });
  const runs = useConfigurationRuns(() => settingsOf('app'));
  const blind = useConfigurationRuns(() => settingsOf('blind'));
  const creator = useConfigurationRuns(() => settingsOf('creator'));
  const temp = useTempDir();
  after(async () => {
    await client.close();
    await cluster.stop();
  });

  const worker = { durable_name: 'worker', ack_policy: 'explicit' };
  const placement = { tags: ['a'] };

  async function apply(plan: ConfigurationPlan, settings = settingsOf('app'), signal?: AbortSignal) {
    const request = { settings, confirmed: [], undoFolder: temp('undo') };
    return (await finishRun((ctx) => applyConfiguration(request, plan, ctx), signal)).result.failed;
  }

  /** Applies a plan, and runs `interfere` before the first request that follows the stream's limits retention. */
  async function applyDisturbed(plan: ConfigurationPlan, interfere: () => Promise<unknown>, signal?: AbortSignal) {
    let hasLimits = false;
    let interference: Promise<unknown> | undefined;
    const hold = (bytes: Buffer) => {
      if (hasLimits && bytes.includes('CONSUMER.LIST')) return (interference ??= interfere());
      hasLimits ||= bytes.includes('unfinished-apply');
      return undefined;
    };
    const relay = await startRelay({ target: new URL(cluster.url).host, hold });
    return await apply(plan, settingsOf('app', relay.url), signal).finally(() => relay.cut());
  }

  it('do not create a closed stream that the user may not open', async () => {
    const plan = await creator.plan({ name: 'DENIED', retention: 'interest' }, worker);
    assert.equal((await apply(plan, settingsOf('creator')))[0]?.error.code, 'permissionDenied');
    assert.equal(await runs.api.findStream('DENIED'), undefined);
  });

  it('are refused if the user may not see the consumers to wait for', async () => {
    const stream = { name: 'UNSEEN', retention: 'interest' };
    await runs.change(stream, worker);
    assert.match(
      rejectionsOf(await blind.plan({ ...stream, placement })),
      /must wait for the replicas of its consumers/,
    );
  });

  it("are refused if one of them would exceed the account's storage", async () => {
    await runs.change({ name: 'LARGE', max_bytes: 2e6 });
    const plan = await runs.plan({ name: 'LARGE', max_bytes: 1e6, num_replicas: 2, retention: 'interest' });
    assert.match(rejectionsOf(plan), /keep its max_bytes until the last step/);
  });

  it('are refused if a size limit would evict the backlog on the new replicas', async () => {
    const stream = { name: 'LIMITED', retention: 'interest', num_replicas: 2, max_msgs: 10 };
    await runs.change(stream);
    assert.match(
      rejectionsOf(await runs.plan({ ...stream, placement })),
      /could lose its backlog if it moved with max_msgs/,
    );
    assert.equal(rejectionsOf(await runs.plan({ ...stream, placement, max_msgs: -1 })), '');
  });

  it('have a warning, but are not refused, if a stream needs more replicas than servers are online', async () => {
    const isWarned = async (config: StreamConfig) => {
      const plan = await runs.plan(config);
      assert.equal(rejectionsOf(plan), '');
      return plan.items.some(({ change }) => change.warnings.some((text) => text.includes('too few servers online')));
    };
    assert.ok(await isWarned({ name: 'WIDE', num_replicas: 5 }));
    await runs.change({ name: 'WIDE' });
    assert.ok(await isWarned({ name: 'WIDE', num_replicas: 5 }));
    // A third server may be down.
    assert.ok(!(await isWarned({ name: 'WIDE', num_replicas: 3 })));
    assert.ok(!(await isWarned({ name: 'FAR', num_replicas: 5, placement: { cluster: 'other' } })));
  });

  it('have no warning about the number of servers if the user may not query them', async () => {
    const { items } = await blind.plan({ name: 'UNKNOWN', num_replicas: 5 });
    assert.deepEqual([items[0]?.change.action, items[0]?.change.warnings], ['create', []]);
  });

  it('delete no message before a step that fails, and report the change that remains', async () => {
    await runs.change({ name: 'PARTLY', num_replicas: 2 });
    for (const payload of ['first', 'second']) await client.jetstream().publish('PARTLY', payload);
    const plan = await runs.plan({ name: 'PARTLY', max_msgs: 1, placement: { tags: ['none'] } });
    const request = {
      settings: settingsOf('app'),
      confirmed: ['PARTLY'],
      backUpFirst: false,
      undoFolder: temp('undo'),
    };
    const { result } = await finishRun((ctx) => applyConfiguration(request, plan, ctx));
    assert.match(result.failed[0]?.error.message ?? '', /10005.*earlier steps have changed num_replicas/);
    assert.equal(assessApply(result).status, 'incomplete');
    assert.equal((await runs.api.streamInfo('PARTLY')).state.messages, 2);
  });

  it('hand a subject over only when its receiver is ready', async () => {
    await runs.change({ name: 'GIVER', subjects: ['GIVER', 'moved'] });
    await runs.change({ name: 'TAKER', retention: 'interest' }, worker);
    writeFiles(temp('handover'), {
      'stream_GIVER.json': { name: 'GIVER' },
      'stream_TAKER.json': { name: 'TAKER', retention: 'interest', subjects: ['TAKER', 'moved'], placement },
    });
    const request = { settings: settingsOf('app'), source: temp('handover'), updateStreams: true };
    const { result: plan } = await finishRun((ctx) => planConfiguration(request, ctx));
    const { subjects, connection } = await watchRequests(cluster.url);
    assert.deepEqual(await apply(plan), []);
    await connection.drain();
    const updates = subjects.filter((subject) => subject.startsWith('STREAM.UPDATE'));
    assert.deepEqual(updates.slice(-2), ['STREAM.UPDATE.GIVER', 'STREAM.UPDATE.TAKER']);
  });

  it('stop if an application updates the stream between two of them', async () => {
    const stream = { name: 'DECLARED', retention: 'interest' };
    await runs.change(stream, worker);
    const failed = await applyDisturbed(await runs.plan({ ...stream, placement }), () => runs.api.updateStream(stream));
    assert.equal(failed[0]?.error.code, 'changedMeanwhile');
    assert.equal((await runs.api.streamInfo('DECLARED')).config.placement, undefined);
  });

  it('keep limits retention after a cancellation, until an apply of the previous file sets it back', async () => {
    const stream = { name: 'CANCELED', retention: 'interest' };
    await runs.change(stream, worker);
    await client.jetstream().publish('CANCELED');
    const controller = new AbortController();
    const cancel = () => Promise.resolve(controller.abort());
    const failed = await applyDisturbed(await runs.plan({ ...stream, placement }), cancel, controller.signal);
    assert.match(failed[0]?.error.message ?? '', /canceled.*Apply the same configuration again/);
    assert.equal((await runs.api.streamInfo('CANCELED')).config.retention, 'limits');
    await runs.change(stream);
    const { config, state } = await runs.api.streamInfo('CANCELED');
    assert.deepEqual([config.retention, state.messages], ['interest', 1]);
  });
});
