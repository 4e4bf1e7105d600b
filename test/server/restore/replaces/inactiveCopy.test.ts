import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { AckPolicy, headers, RetentionPolicy, type NatsConnection } from 'nats';
import type { RestoreRequest } from '../../../../src/engine/jobs/restore/plan/restorePlan';
import { useTempDir } from '../../../support/disk/tempDir';
import { backupRequest, plainSettings, restoreRequest, runBackup, runRestore } from '../../../support/engine/engineRun';
import { eventually } from '../../../support/eventually';
import { eachCluster } from '../../../support/servers/cluster';
import { eachServer } from '../../../support/servers/eachServer';
import { natsServerVersions } from '../../../support/servers/tools';
import { deleteStream, readStream, withClient } from '../../../support/streams/sampleStreams';

const defineCopyTests = (replicas: number) => (server: () => { url: string }, version: string) => {
  const temp = useTempDir();
  // Five seconds after a restore, a 2.15.2 cluster adds the restored consumers again to any stream of that name that lacks them.
  let copyCount = 0;
  let copyName = '';
  beforeEach(() => (copyName = `COPY${++copyCount}`));
  afterEach(async () => {
    for (const stream of await withClient(server().url, (_, jsm) => jsm.streams.names().next())) {
      await deleteStream(server().url, stream);
    }
  });

  async function backUp() {
    const settings = plainSettings(server().url);
    const { directory = '' } = (await runBackup(backupRequest(settings, temp('sets')))).result;
    return async (extra: Partial<RestoreRequest>) => {
      const copy = { renameTo: copyName, overrides: { config: { subjects: ['copy.>'] } } };
      const [result] = (await runRestore(restoreRequest(settings, directory, { ...copy, ...extra }))).result.streams;
      assert.equal(result?.outcome, 'restored', result?.error?.message);
      return result;
    };
  }

  /** Backs up a stream with one job, which a worker then finishes. The worker stays subscribed. */
  async function backUpThenFinishJob(nc: NatsConnection, retention = RetentionPolicy.Workqueue) {
    const jsm = await nc.jetstreamManager();
    await jsm.streams.add({ name: 'JOBS', subjects: ['jobs.>'], retention, num_replicas: replicas });
    await jsm.consumers.add('JOBS', {
      durable_name: 'WORKER',
      deliver_subject: 'work',
      ack_policy: AckPolicy.Explicit,
    });
    await nc.jetstream().publish('jobs.1', 'job');
    const restoreCopy = await backUp();
    const deliveries: string[] = [];
    nc.subscribe('work', {
      callback: (_, message) => {
        deliveries.push(message.string());
        message.respond();
      },
    });
    await eventually(async () => assert.equal((await jsm.streams.info('JOBS')).state.messages, 0));
    return { jsm, restoreCopy, deliveries };
  }

  for (const retention of [RetentionPolicy.Workqueue, RetentionPolicy.Interest]) {
    it(`does not redeliver a finished job if it is inactive, with ${retention} retention`, async () => {
      await withClient(server().url, async (nc) => {
        const { jsm, restoreCopy, deliveries } = await backUpThenFinishJob(nc, retention);
        const { compared, warnings } = await restoreCopy({ inactive: 'copiesInSameAccount' });
        const { config, push_bound: isBound } = await jsm.consumers.info(copyName, 'WORKER');
        assert.deepEqual([config.deliver_subject, isBound], [`_INACTIVE.${copyName}.work`, undefined]);
        assert.deepEqual([deliveries, (await jsm.streams.info(copyName)).state.messages], [['job'], 1]);
        assert.equal(compared, 'equal');
        assert.equal(
          warnings?.[0],
          `${copyName} is restored as an inactive stream: push consumer WORKER does not deliver to work.`,
        );
      });
    });
  }

  for (const feed of ['mirror', 'source']) {
    it(`has no ${feed} that could consume jobs from a work queue if it is inactive`, async () => {
      await withClient(server().url, async (nc, jsm) => {
        await jsm.streams.add({ name: 'JOBS', subjects: ['jobs.>'], retention: RetentionPolicy.Workqueue });
        const origin = feed === 'mirror' ? { mirror: { name: 'JOBS' } } : { sources: [{ name: 'JOBS' }] };
        await jsm.streams.add({ name: 'READER', ...origin });
        await nc.jetstream().publish('jobs.1', 'job');
        await eventually(async () => assert.equal((await jsm.streams.info('READER')).state.messages, 1));
        const restoreCopy = await backUp();
        const { warnings } = await restoreCopy({ streams: ['READER'], overrides: {}, inactive: true });
        assert.equal(warnings?.[0], `${copyName} is restored as an inactive stream: it no longer reads from JOBS.`);
        const { config, state } = await jsm.streams.info(copyName);
        assert.deepEqual([config.mirror, config.sources, state.messages], [undefined, undefined, 1]);
      });
    });
  }

  it('keeps its push consumer by default, with a warning in the result', async () => {
    await withClient(server().url, async (nc) => {
      const { restoreCopy, deliveries } = await backUpThenFinishJob(nc);
      const { warnings } = await restoreCopy({});
      assert.match(warnings?.[0] ?? '', /Push consumer WORKER of COPY\d+ still delivers to work/);
      // In a cluster, the consumer's leader may start before its replica of the stream has caught up. The server does not
      // wake a consumer after a catch-up, so the restored job is then delivered only when the next message arrives.
      await nc.jetstream().publish('copy.2', 'next');
      await eventually(() => assert.ok(deliveries.includes('next'), `deliveries: ${deliveries.join(', ')}`));
      assert.deepEqual(deliveries, ['job', 'job', 'next']);
    });
  });

  it('keeps all messages and pull consumers of a large archive if it is inactive', async () => {
    await withClient(server().url, async (nc, jsm) => {
      await jsm.streams.add({ name: 'JOBS', subjects: ['jobs.>'], num_replicas: replicas });
      await jsm.consumers.add('JOBS', { durable_name: 'PULL', ack_policy: AckPolicy.Explicit });
      await jsm.consumers.add('JOBS', { durable_name: 'PUSH', deliver_subject: 'work', ack_policy: AckPolicy.All });
      for (let id = 0; id < 8; id += 1) await nc.jetstream().publish(`jobs.${id}`, randomBytes(400_000));
      const { differences } = await (await backUp())({ inactive: true });
      assert.deepEqual(differences, []);
      assert.deepEqual(
        (await readStream(server().url, copyName)).messages,
        (await readStream(server().url, 'JOBS')).messages,
      );
      assert.equal((await jsm.consumers.info(copyName, 'PULL')).config.deliver_subject, undefined);
    });
  });

  it('runs its message schedules and republishes messages only if it is active', async function () {
    if (version === natsServerVersions[0]) this.skip();
    await withClient(server().url, async (nc, jsm) => {
      const outputs = { allow_msg_schedules: true, republish: { src: '>', dest: 'out.>' } };
      await jsm.streams.add({ name: 'JOBS', subjects: ['jobs.>'], num_replicas: replicas, ...outputs });
      const schedule = headers();
      // A one-time schedule could fire, and so be removed, before the backup.
      schedule.set('Nats-Schedule', '@every 1s');
      schedule.set('Nats-Schedule-Target', 'jobs.due');
      await nc.jetstream().publish('jobs.schedule', 'job', { headers: schedule });
      const firedSubscription = nc.subscribe('out.jobs.due', { callback: () => undefined });
      const restoreCopy = await backUp();
      await eventually(() => assert.ok(firedSubscription.getReceived() > 0));
      // Without the original, a copy can keep the subjects that its schedule and republish refer to.
      await deleteStream(server().url, 'JOBS');

      const inactive = await restoreCopy({
        inactive: 'copiesInSameAccount',
        overrides: { config: { subjects: ['a.>'] } },
      });
      assert.match(inactive.warnings?.[0] ?? '', /inactive stream: republish is removed, message schedules are off/);
      const { last_seq: restoredSeq } = (await jsm.streams.info(copyName)).state;
      const active = await restoreCopy({ renameTo: 'ACTIVE', overrides: {} });
      assert.match(
        active.warnings?.join(' ') ?? '',
        /republishes new messages to out\.>.*schedules in ACTIVE will fire/,
      );
      const firedCount = firedSubscription.getReceived();
      await eventually(() => assert.ok(firedSubscription.getReceived() >= firedCount + 3));
      const { config, state } = await jsm.streams.info(copyName);
      assert.deepEqual([config.republish, state.last_seq], [undefined, restoredSeq]);
    });
  });
};

eachServer('a copy under a new name', defineCopyTests(1));
describe('with three replicas', () => eachCluster('a copy under a new name', defineCopyTests(3)));
