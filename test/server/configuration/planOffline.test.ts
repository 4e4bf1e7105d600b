import assert from 'node:assert/strict';
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { applyConfiguration, planConfiguration } from '../../../src/engine/jobs/recreate/configurationOperations';
import { backupConfiguration } from '../../../src/engine/jobs/configuration/backupConfiguration';
import type { ConfigurationPlan } from '../../../src/engine/jobs/configuration/plan/plan';
import { connectForRun } from '../../../src/engine/jobs/server/connectForRun';
import { planStreamChange } from '../../../src/engine/jobs/configuration/plan/planStreamChange';
import type { ConnectionSettings, JsonObject } from '../../../src/engine/model';
import { JetStreamApi } from '../../../src/engine/nats/api/jetstreamApi';
import { startCluster, type Cluster } from '../../support/servers/cluster';
import { finishRun, plainSettings } from '../../support/engine/engineRun';
import { eventually } from '../../support/eventually';
import { useSuiteTempDir } from '../../support/disk/tempDir';
import { natsServerVersions } from '../../support/servers/tools';

const neverAborted = new AbortController().signal;
const version = natsServerVersions.at(-1) ?? '';

describe(`configuration plans while one server of a nats-server ${version} cluster is down`, () => {
  const temp = useSuiteTempDir();
  let cluster: Cluster | undefined;
  let settings: ConnectionSettings;
  let api: JetStreamApi;
  /**
   * Test streams and consumers. `alone` is only on the killed server, `pair` is on that server and one other, and
   * `three` is on all servers. `lost` is a consumer of `three` on the killed server, and `found` is one on another
   * server.
   */
  const names = { alone: 'ALONE', pair: '', three: 'THREE', lost: '', found: '' };

  before(async () => {
    cluster = await startCluster({ version });
    const { servers } = cluster;
    const setupApi = await JetStreamApi.open(await connectForRun(plainSettings(cluster.url), neverAborted));
    const { cluster: initialPlacement } = await setupApi.createStream({ name: names.alone, subjects: ['alone'] });
    await eventually(() => setupApi.createConsumer(names.alone, createConsumerConfig('C')));
    const serverToKill = initialPlacement?.leader ?? '';
    names.pair = await createUntilPlaced(
      (name) => setupApi.createStream({ name: `PAIR${name}`, subjects: [`pair.${name}`], num_replicas: 2 }),
      ({ cluster: placement }) =>
        [placement?.leader, ...(placement?.replicas ?? []).map((each) => each.name)].includes(serverToKill),
    ).then(({ config }) => config.name);
    await setupApi.createStream({ name: names.three, subjects: ['three'], num_replicas: 3 });
    const createSingleReplicaConsumer = (name: string) =>
      eventually(() => setupApi.createConsumer(names.three, { ...createConsumerConfig(`C${name}`), num_replicas: 1 }));
    names.lost = (
      await createUntilPlaced(
        createSingleReplicaConsumer,
        ({ cluster: placement }) => placement?.leader === serverToKill,
      )
    ).name;
    names.found = (
      await createUntilPlaced(
        (name) => createSingleReplicaConsumer(`X${name}`),
        ({ cluster: placement }) => placement?.leader !== serverToKill,
      )
    ).name;
    await setupApi.connection.close();

    const index = Number(serverToKill.slice(1)) - 1;
    settings = plainSettings(servers[(index + 1) % servers.length]?.url ?? '');
    await backUp();
    for (const file of readdirSync(temp('config'))) {
      const config = JSON.parse(readFileSync(temp('config', file), 'utf8')) as JsonObject;
      writeFileSync(temp('config', file), JSON.stringify({ ...config, description: 'changed' }));
    }
    servers[index]?.signal('SIGKILL');
    api = await JetStreamApi.open(await connectForRun(settings, neverAborted));
    await eventually(async () => {
      const { streams, missing } = await api.listStreams();
      assert.deepEqual(missing, [names.alone]);
      const pair = streams.find(({ config }) => config.name === names.pair);
      assert.equal(pair?.cluster?.leader ?? '', '');
      const leader = streams.find(({ config }) => config.name === names.three)?.cluster?.leader;
      assert.ok(leader !== undefined && leader !== serverToKill);
      assert.deepEqual((await api.readConsumerListing(names.three)).missing.includes(names.lost), true);
    });
  });
  after(async () => {
    await api.connection.close();
    await cluster?.stop();
  });

  function createConsumerConfig(durable: string) {
    return { durable_name: durable, ack_policy: 'explicit' };
  }

  /** Creates streams or consumers until one has the required placement, because the cluster chooses the servers. */
  async function createUntilPlaced<T>(
    createSingleReplicaConsumer: (name: string) => Promise<T>,
    hasPlacement: (result: T) => boolean,
  ): Promise<T> {
    for (let id = 0; id < 30; id += 1) {
      const result = await createSingleReplicaConsumer(String(id));
      if (hasPlacement(result)) return result;
    }
    throw new Error('none of 30 attempts had the required placement');
  }

  const backUp = async () =>
    (await finishRun((ctx) => backupConfiguration({ settings, directory: temp('config') }, ctx))).result;
  const plan = async (): Promise<ConfigurationPlan> => {
    const request = { settings, source: temp('config'), updateStreams: true };
    return (await finishRun((ctx) => planConfiguration(request, ctx))).result;
  };
  const findPlannedChange = (result: ConfigurationPlan, stream: string, durable?: string) =>
    result.items.find(({ change }) => change.stream === stream && change.consumer === durable)?.change;

  it('reject unreachable streams and consumers with a cause and advice, and include the reachable ones', async () => {
    const result = await plan();
    const rejected: [name: string, stream: string, durable: string | undefined, text: RegExp][] = [
      ['offline', names.alone, undefined, /^Stream ALONE: no server replied.*Start its servers, then try again/],
      ['consumer of an offline stream', names.alone, 'C', /^Stream ALONE: no server replied/],
      ['without leader', names.pair, undefined, /has no leader.* Start its other servers \(n\d/],
      ['consumer offline', names.three, names.lost, /^Consumer C\d+ of stream THREE: no server replied/],
    ];
    for (const [caseName, stream, durable, text] of rejected) {
      const item = findPlannedChange(result, stream, durable);
      assert.equal(item?.action, 'refused', caseName);
      assert.equal(item.error?.code, 'timeout');
      assert.match(item.error.message, text);
    }
    assert.equal(findPlannedChange(result, names.three)?.action, 'update');
    assert.equal(findPlannedChange(result, names.three, names.found)?.action, 'update');
    await assert.rejects(api.updateStream({ name: names.alone, subjects: ['alone'], description: 'x' }));
  });

  it('apply the changes to the reachable streams and consumers', async () => {
    const result = await plan();
    const request = { settings, confirmed: [], undoFolder: temp('undo') };
    const { applied, failed } = (await finishRun((ctx) => applyConfiguration(request, result, ctx))).result;
    const appliedNames = applied.map(({ stream, consumer: durable }) => durable ?? stream);
    assert.ok(appliedNames.includes(names.three) && appliedNames.includes(names.found), appliedNames.join());
    assert.deepEqual(
      failed.map(({ action }) => action).filter((action) => action !== 'refused'),
      [],
      JSON.stringify(failed),
    );
    assert.equal((await api.streamInfo(names.three)).config['description'], 'changed');
  });

  it('accept a bulk change only for the reachable streams', async () => {
    const request = { settings, streams: [names.alone, names.pair, names.three], change: { max_msgs: 7 } };
    const result = (await finishRun((ctx) => planStreamChange(request, ctx))).result;
    assert.deepEqual(
      result.items.map(({ change }) => [change.stream, change.action]),
      [
        [names.alone, 'refused'],
        [names.pair, 'refused'],
        [names.three, 'update'],
      ],
    );
  });

  it('does not report unreachable streams and consumers as deleted in a configuration backup', async () => {
    const before = readdirSync(temp('config'));
    const { gone, failed } = await backUp();
    assert.deepEqual(gone, []);
    assert.deepEqual(readdirSync(temp('config')), before);
    const failures = failed.map(({ stream, consumer: durable }) => durable ?? stream);
    assert.ok(failures.includes(names.alone) && failures.includes(names.lost), failures.join());
  });
});
