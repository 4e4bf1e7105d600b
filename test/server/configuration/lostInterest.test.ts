import assert from 'node:assert/strict';
import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { applyConfiguration, planConfiguration } from '../../../src/engine/jobs/recreate/configurationOperations';
import type { ConfigurationPlan } from '../../../src/engine/jobs/configuration/plan/plan';
import { connectForRun } from '../../../src/engine/jobs/server/connectForRun';
import type { ConsumerConfig, JsonObject } from '../../../src/engine/model';
import { JetStreamApi } from '../../../src/engine/nats/api/jetstreamApi';
import { isServerVersionAtLeast } from '../../../src/engine/util/serverVersion';
import { finishRun, plainSettings } from '../../support/engine/engineRun';
import { useTempDir } from '../../support/disk/tempDir';
import { eventually } from '../../support/eventually';
import { eachServerTiered } from '../../support/servers/eachServer';
import { withClient } from '../../support/streams/sampleStreams';

const neverAborted = new AbortController().signal;

/** Each test starts with 10 messages, half on `S.a` and half on `S.b`. */
eachServerTiered('consumer changes that delete messages from an interest stream', (server, version) => {
  const temp = useTempDir();
  const settings = () => plainSettings(server().url);
  let api: JetStreamApi;
  before(async () => {
    api = await JetStreamApi.open(await connectForRun(settings(), neverAborted));
    // Keep one stream in the account, because a server can fail to create a stream right after the last one was
    // deleted.
    await api.createStream({ name: 'KEPT' });
  });
  after(() => api.connection.close());
  afterEach(async function () {
    if (!this.currentTest?.isPending()) await api.deleteStream('S');
  });

  const stream = { name: 'S', subjects: ['S.*'], retention: 'interest' };
  const createConsumerConfig = (name: string, overrides: JsonObject = {}): ConsumerConfig => ({
    durable_name: name,
    ack_policy: 'explicit',
    ...overrides,
  });
  const readMessageCount = async () => (await api.streamInfo('S')).state.messages;

  async function createFilledStream(...consumers: string[]): Promise<void> {
    await eventually(() => api.createStream(stream));
    for (const name of consumers) await api.createConsumer('S', createConsumerConfig(name));
    await withClient(server().url, async (nc) => {
      for (let id = 0; id < 10; id += 1) await nc.jetstream().publish(id % 2 === 0 ? 'S.a' : 'S.b');
    });
  }

  async function planConsumers(...consumers: ConsumerConfig[]): Promise<ConfigurationPlan> {
    const source = temp('config');
    rmSync(source, { recursive: true, force: true });
    mkdirSync(source);
    writeFileSync(join(source, 'stream_S.json'), JSON.stringify(stream));
    for (const each of consumers)
      writeFileSync(join(source, `stream_S_consumer_${each.durable_name}.json`), JSON.stringify(each));
    const request = { settings: settings(), source, updateStreams: true };
    return (await finishRun((ctx) => planConfiguration(request, ctx))).result;
  }

  const predictedDeletions = ({ items }: ConfigurationPlan) =>
    items.flatMap(({ change: { consumer: name, deletes } }) =>
      deletes === undefined ? [] : [[name, deletes.messages, deletes.exact]],
    );

  async function apply(plan: ConfigurationPlan, ...confirmed: string[]): Promise<string[]> {
    const request = { settings: settings(), confirmed, undoFolder: temp('undo'), backUpFirst: false };
    const { failed } = (await finishRun((ctx) => applyConfiguration(request, plan, ctx))).result;
    return failed.map(({ consumer: name, error }) => `${name} ${error.code}`);
  }

  it('report how many messages a narrower filter deletes, and require confirmation @quick @versions', async () => {
    await createFilledStream('C');
    const plan = await planConsumers(createConsumerConfig('C', { filter_subject: 'S.a' }));
    if (isServerVersionAtLeast(version, 10)) {
      assert.deepEqual(predictedDeletions(plan), [['C', 5, true]]);
      assert.deepEqual(await apply(plan), ['C confirmationRequired']);
    } else assert.deepEqual(predictedDeletions(plan), []);
    assert.equal(await readMessageCount(), 10);
    assert.deepEqual(await apply(plan, 'S'), []);
    const remaining = isServerVersionAtLeast(version, 10) ? 5 : 10;
    await eventually(async () => assert.equal(await readMessageCount(), remaining));
  });

  it('count each message once if two consumers stop filtering on the same subject', async function () {
    if (!isServerVersionAtLeast(version, 10)) this.skip();
    await createFilledStream('A', 'B');
    const narrowFilter = { filter_subject: 'S.a' };
    assert.deepEqual(predictedDeletions(await planConsumers(createConsumerConfig('A', narrowFilter))), []);
    const plan = await planConsumers(createConsumerConfig('A', narrowFilter), createConsumerConfig('B', narrowFilter));
    assert.deepEqual(predictedDeletions(plan), [['B', 5, true]]);
    assert.deepEqual(await apply(plan), ['B confirmationRequired']);
    assert.equal(await readMessageCount(), 10);
  });

  it('recount the affected messages immediately before the change is sent @quick', async function () {
    if (!isServerVersionAtLeast(version, 10)) this.skip();
    await createFilledStream('A', 'B');
    const plan = await planConsumers(createConsumerConfig('A', { filter_subject: 'S.a' }));
    await api.updateConsumer('S', createConsumerConfig('B', { filter_subject: 'S.a' }));
    assert.deepEqual(await apply(plan), ['A confirmationRequired']);
    assert.equal(await readMessageCount(), 10);
  });

  it('count the messages that are lost when inactive_threshold deletes the consumer', async () => {
    await createFilledStream('C');
    const plan = await planConsumers(createConsumerConfig('C', { inactive_threshold: 100_000_000 }));
    assert.deepEqual(predictedDeletions(plan), [['C', 10, true]]);
    assert.deepEqual(await apply(plan), ['C confirmationRequired']);
    assert.deepEqual(await apply(plan, 'S'), []);
    await eventually(async () => assert.equal(await readMessageCount(), 0));
  });
});
