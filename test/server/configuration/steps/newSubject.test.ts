import assert from 'node:assert/strict';
import { mkdirSync, writeFileSync } from 'node:fs';
import { connect, consumerOpts, type JetStreamManager, type NatsConnection } from 'nats';
import { applyConfiguration, planConfiguration } from '../../../../src/engine/jobs/recreate/configurationOperations';
import type { JsonObject } from '../../../../src/engine/model';
import { isServerVersionAtLeast } from '../../../../src/engine/util/serverVersion';
import { useTempDir } from '../../../support/disk/tempDir';
import { finishRun, plainSettings } from '../../../support/engine/engineRun';
import { eventually } from '../../../support/eventually';
import { eachServerTiered } from '../../../support/servers/eachServer';
import { startRelay } from '../../../support/servers/network/relay';
import { requestApi } from '../../../support/streams/consumerClients';

eachServerTiered('a commit that adds a subject to a stream and its consumer @versions', (server, version) => {
  const temp = useTempDir();
  const queue = { name: 'JOBS', subjects: ['jobs.old'], retention: 'workqueue' };
  const widerQueue = { ...queue, subjects: ['jobs.old', 'jobs.new'] };
  const worker = { durable_name: 'worker', ack_policy: 'explicit', filter_subject: 'jobs.old' };
  const widerWorker = { ...worker, filter_subject: 'jobs.*' };
  let nc: NatsConnection;
  let jsm: JetStreamManager;
  let published: number;

  beforeEach(async () => {
    nc = await connect({ servers: server().url });
    jsm = await nc.jetstreamManager();
    published = 0;
  });
  afterEach(async () => {
    await jsm.streams.delete('JOBS');
    await nc.close();
  });

  async function create(stream: JsonObject, ...consumers: (typeof worker)[]): Promise<void> {
    await requestApi(nc, 'STREAM.CREATE.JOBS', stream);
    for (const config of consumers)
      await requestApi(nc, `CONSUMER.DURABLE.CREATE.JOBS.${config.durable_name}`, { stream_name: 'JOBS', config });
  }

  /** Plans the files, and returns a function that applies them while a publisher tries `jobs.new` before each request. */
  async function plan(stream: JsonObject, ...consumers: JsonObject[]) {
    const source = temp(crypto.randomUUID());
    mkdirSync(source);
    writeFileSync(`${source}/stream_JOBS.json`, JSON.stringify(stream));
    for (const each of consumers)
      writeFileSync(`${source}/stream_JOBS_consumer_${each['durable_name'] as string}.json`, JSON.stringify(each));
    const request = { settings: plainSettings(server().url), source, updateStreams: true };
    const { result: planned } = await finishRun((ctx) => planConfiguration(request, ctx));
    const publish = () =>
      nc
        .jetstream()
        .publish('jobs.new', '', { expect: { streamName: 'JOBS' } })
        .then(
          () => (published += 1),
          () => undefined,
        );
    return async () => {
      const relay = await startRelay({ target: new URL(server().url).host, hold: publish });
      const target = { settings: plainSettings(relay.url), confirmed: [], undoFolder: temp('undo') };
      const { result } = await finishRun((ctx) => applyConfiguration(target, planned, ctx)).finally(() => relay.cut());
      return result.failed.map(({ error }) => error.message).join('\n');
    };
  }

  const apply = async (...files: Parameters<typeof plan>) => await (await plan(...files))();

  async function assertEveryJobIsPending(): Promise<void> {
    assert.ok(published > 0);
    assert.equal((await jsm.streams.info('JOBS')).state.messages, published);
    // The server signals a message to its consumers after it has acknowledged it.
    await eventually(async () => assert.equal((await jsm.consumers.info('JOBS', 'worker')).num_pending, published));
  }

  if (!isServerVersionAtLeast(version, 10)) {
    it('updates the stream first, because the server checks the filter against its subjects', async () => {
      await create({ ...queue, subjects: ['jobs.old.*'] }, { ...worker, filter_subject: 'jobs.old.*' });
      assert.equal(await apply({ ...queue, subjects: ['jobs.>'] }, { ...worker, filter_subject: 'jobs.>' }), '');
    });
    return;
  }

  it('gives the consumer of a work queue every job of a waiting publisher @quick', async () => {
    await create(queue, worker);
    assert.equal(await apply(widerQueue, widerWorker), '');
    await assertEveryJobIsPending();
  });

  it('keeps the first messages of an interest stream', async () => {
    await create({ ...queue, retention: 'interest' }, worker);
    const listed = { ...worker, filter_subject: '', filter_subjects: widerQueue.subjects };
    assert.equal(await apply({ ...widerQueue, retention: 'interest' }, listed), '');
    await assertEveryJobIsPending();
  });

  it('is finished by a second apply if the update of the stream has failed', async () => {
    await create(queue, worker);
    const applyFirst = await plan(widerQueue, widerWorker);
    await jsm.streams.add({ name: 'OTHER', subjects: ['jobs.new'] });
    assert.match(await applyFirst(), /^[^\n]*stream JOBS[^\n]*overlap[^\n]*$/i);
    await jsm.streams.delete('OTHER');
    assert.equal(await apply(widerQueue, widerWorker), '');
    await assertEveryJobIsPending();
  });

  it('gives it every job if the consumer has another change too @quick', async () => {
    await create(queue, worker);
    assert.equal(await apply(widerQueue, { ...widerWorker, description: 'new' }), '');
    await assertEveryJobIsPending();
  });

  it('creates the consumer of an interest stream before it adds the subject @quick', async () => {
    await create({ ...queue, retention: 'interest' });
    assert.equal(await apply({ ...widerQueue, retention: 'interest' }, widerWorker), '');
    await assertEveryJobIsPending();
  });

  it('adds no subject to an interest stream if the plan rejects its consumer @quick', async () => {
    const stream = { ...queue, retention: 'interest' };
    await create(stream, worker);
    const invalid = {
      ...worker,
      durable_name: 'second',
      filter_subject: 'jobs.new',
      max_deliver: 1,
      backoff: [1e9, 2e9],
    };
    assert.match(await apply({ ...stream, subjects: widerQueue.subjects }, worker, invalid), /would discard/);
    assert.deepEqual((await jsm.streams.info('JOBS')).config.subjects, queue.subjects);
  });

  it('adds no subject to an interest stream if the creation of its consumer fails @quick', async () => {
    const stream = { ...queue, retention: 'interest', max_consumers: 1 };
    await create(stream);
    const applyFiles = await plan({ ...stream, subjects: widerQueue.subjects }, widerWorker);
    await jsm.consumers.add('JOBS', { durable_name: 'other', filter_subject: 'jobs.old' });
    assert.match(await applyFiles(), /would discard/);
    assert.equal(published, 0);
    assert.deepEqual((await jsm.streams.info('JOBS')).config.subjects, queue.subjects);
  });

  it('creates no interest stream if the plan rejects its consumer @quick', async () => {
    const invalid = { ...widerWorker, max_deliver: 1, backoff: [1e9, 2e9] };
    assert.match(await apply({ ...widerQueue, retention: 'interest' }, invalid), /would discard/);
    assert.equal(published, 0);
    await assert.rejects(jsm.streams.info('JOBS'), /not found/);
    assert.equal(await apply({ ...widerQueue, retention: 'interest' }, widerWorker), '');
  });

  it('opens a new interest stream only once it has its consumer @quick', async () => {
    assert.equal(await apply({ ...widerQueue, retention: 'interest' }, widerWorker), '');
    await nc.jetstream().publish('jobs.new', '');
    published += 1;
    await assertEveryJobIsPending();
  });

  it('keeps the first messages of a subject that replaces another one @quick', async () => {
    await create({ ...queue, retention: 'interest' }, worker);
    const renamed = { ...queue, retention: 'interest', subjects: ['jobs.new'] };
    assert.equal(await apply(renamed, { ...worker, filter_subject: 'jobs.new' }), '');
    await assertEveryJobIsPending();
  });

  it('keeps the later messages of an interest stream if the filter is removed @quick', async () => {
    const unfiltered = { ...worker, filter_subject: undefined };
    const stream = { ...widerQueue, retention: 'interest' };
    await create(stream, worker);
    for (const description of ['first', 'second']) {
      assert.equal(await apply(stream, { ...unfiltered, description }), '');
      const { seq } = await nc.jetstream().publish('jobs.new', '');
      assert.equal((await jsm.streams.getMessage('JOBS', { seq })).seq, seq);
    }
  });

  it("lets a worker bind with the stream's subject after the filter is removed, and signals it @quick", async () => {
    const stream = { name: 'JOBS', subjects: ['jobs.>'] };
    await create(stream, worker);
    assert.equal(await apply(stream, { ...worker, filter_subject: undefined }), '');
    await jsm.streams.purge('JOBS');
    const subscription = await nc
      .jetstream()
      .pullSubscribe('jobs.>', consumerOpts().bind('JOBS', 'worker').manualAck());
    subscription.pull({ batch: 1 });
    await eventually(async () => assert.equal((await jsm.consumers.info('JOBS', 'worker')).num_waiting, 1));
    await nc.jetstream().publish('jobs.late', '');
    await eventually(() => assert.equal(subscription.getReceived(), 1));
  });

  for (const wildcard of [{ filter_subject: '>' }, { filter_subject: '', filter_subjects: ['>'] }])
    it(`keeps the spelling ${JSON.stringify(wildcard)} of a consumer whose file has no filter`, async () => {
      await create(queue, { ...worker, ...wildcard });
      assert.equal(await apply(queue, { ...worker, filter_subject: undefined, description: 'new' }), '');
      const { config } = await jsm.consumers.info('JOBS', 'worker');
      assert.deepEqual(
        [config.filter_subject ?? '', config.filter_subjects],
        [wildcard.filter_subject, wildcard.filter_subjects],
      );
    });

  it('waits for a consumer that releases the filter @quick', async () => {
    const other = { ...worker, durable_name: 'other', filter_subject: 'jobs.later' };
    await create(queue, worker, other);
    const moved = { ...other, filter_subject: 'spare' };
    assert.equal(await apply({ ...queue, subjects: ['jobs.old', 'jobs.later'] }, widerWorker, moved), '');
  });

  it('switches to interest retention as planned if the consumer gains a subject that a transform stores @quick', async () => {
    const transforming = { name: 'JOBS', subjects: ['in.*'], subject_transform: { src: 'in.>', dest: 'jobs.>' } };
    await create(transforming, worker, { ...worker, durable_name: 'other', filter_subject: 'jobs.new' });
    for (const subject of ['in.new', 'in.old']) await nc.jetstream().publish(subject, '');
    await (await nc.jetstream().consumers.get('JOBS', 'worker')).next();
    assert.equal(await apply({ ...transforming, retention: 'interest' }, widerWorker), '');
    assert.equal((await jsm.streams.info('JOBS')).state.messages, 2);
  });

  it('keeps the first messages of a stream that also switches to interest retention', async () => {
    await create({ ...queue, retention: 'limits' }, worker);
    assert.equal(await apply({ ...widerQueue, retention: 'interest' }, widerWorker), '');
    await assertEveryJobIsPending();
  });

  it('does not let the consumer inherit a limit that the same commit removes @quick', async () => {
    await create(queue, worker);
    await requestApi(nc, 'STREAM.UPDATE.JOBS', { ...queue, consumer_limits: { inactive_threshold: 3600e9 } });
    assert.equal(await apply({ ...queue, subjects: ['jobs.old', 'jobs.later'] }, widerWorker), '');
    assert.equal((await jsm.consumers.info('JOBS', 'worker')).config.inactive_threshold, undefined);
  });
});
