import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { textOfWarning } from '../../../src/engine/jobs/run/planNotes';
import {
  assessBackup,
  assessConsumerRestore,
  planConfiguration,
  planRestore,
  type ConsumerMove,
} from '../../../src/engine';
import type { BackupRequest } from '../../../src/engine/jobs/backup/backupRequest';
import { JetStreamApi } from '../../../src/engine/nats/api/jetstreamApi';
import { useTempDir } from '../../support/disk/tempDir';
import { planConsumerRun, runConsumerRun, type ConsumerRun } from '../../support/engine/consumerRun';
import {
  backupRequest,
  createContext,
  plainSettings,
  restoreRequest,
  runBackup,
  runRestore,
} from '../../support/engine/engineRun';
import { eventually } from '../../support/eventually';
import { eachServerTiered } from '../../support/servers/eachServer';
import { withNatsServer } from '../../support/servers/natsServer';
import {
  consume,
  createConsumer,
  createNumberedStream,
  deleteConsumer,
  publishNumbered,
  range,
  readConsumer,
  requestApi,
  startWaitingClient,
} from '../../support/streams/consumerClients';
import { deleteStream, readStream, withClient } from '../../support/streams/sampleStreams';

const effectOf = (move: ConsumerMove | undefined) =>
  move && [move.action, move.previousSeq, move.nextSeq, move.redelivered, move.skipped, move.removed, move.isExact];

eachServerTiered('restoring consumers', (server, version) => {
  const folder = useTempDir();
  const canReset = !version.startsWith('2.9.');
  const whenResettable = canReset ? it : it.skip;
  let stream = '';
  let streams = 0;
  let url = '';
  beforeEach(() => {
    stream = `S${++streams}`;
    url = server().url;
  });
  const request = (extra: Partial<ConsumerRun>): ConsumerRun => ({
    settings: plainSettings(url),
    stream,
    consumers: ['worker'],
    contextFolder: folder('test'),
    ...extra,
  });
  const plan = async (extra: Partial<ConsumerRun> = {}) =>
    (await planConsumerRun(request(extra), createContext())).preview;
  const restore = (extra: Partial<ConsumerRun> = {}, meanwhile?: () => Promise<unknown>) =>
    runConsumerRun(request(extra), createContext(), meanwhile);
  const backUp = async (extra: Partial<BackupRequest> = {}) =>
    (await runBackup(backupRequest(plainSettings(url), folder(), { streams: [stream], ...extra }))).result;
  const next = async (name = 'worker') => (await consume(url, stream, name, 1))[0];
  const countMessages = async () => (await withClient(url, (_, jsm) => jsm.streams.info(stream))).state.messages;

  /** Backs up a stream of 60 messages whose consumer has acknowledged 40. */
  async function backUpWorker(consumer: object = {}, config: object = {}) {
    await createNumberedStream(url, stream, 0, config);
    await createConsumer(url, stream, 'worker', consumer);
    await publishNumbered(url, stream, 60);
    await consume(url, stream, 'worker', 40);
    return (await backUp()).directory!;
  }

  whenResettable('rewinds a consumer, changes nothing else, and can return to the saved position @quick', async () => {
    const source = await backUpWorker();
    await createConsumer(url, stream, 'other');
    await consume(url, stream, 'other', 5);
    await publishNumbered(url, stream, 10);
    await consume(url, stream, 'worker', 25);
    await withClient(url, (_, jsm) => jsm.streams.deleteMessage(stream, 50));
    const before = await readStream(url, stream);
    assert.deepEqual(effectOf((await plan()).consumers[0]), ['reset', '66', '41', 24, 0, 1, true]);
    assert.deepEqual(await readStream(url, stream), before);

    const result = await restore({ consumers: ['*'] });
    assert.equal(result.source, source);
    assert.match(
      assessConsumerRestore(result).details.join('\n'),
      /no longer has 1 message from sequence 41 on[^]*not changed: other/,
    );
    const after = await readStream(url, stream);
    assert.deepEqual([after.messages, after.consumers[0]], [before.messages, before.consumers[0]]);
    await createConsumer(url, stream, 'worker');
    assert.equal(await next(), 41);
    assert.match(readFileSync(join(result.savedIn!, 'positions.txt'), 'utf8'), /^worker 65$/m);
    assert.deepEqual(effectOf((await restore({ until: { seq: 65n } })).consumers[0]), [
      'reset',
      '42',
      '66',
      0,
      23,
      1,
      true,
    ]);
    assert.equal(await next(), 66);
  });

  for (const pushSubject of [undefined, 'deliveries']) {
    whenResettable(
      `sends a waiting ${pushSubject ? 'push' : 'pull'} client nothing from before the position`,
      async () => {
        const config = { deliver_subject: pushSubject, max_ack_pending: 40 };
        await backUpWorker(config);
        await deleteConsumer(url, stream, 'worker');
        await withClient(url, async (nc) => {
          const client = await startWaitingClient(nc, stream, 'worker', pushSubject);
          try {
            assert.deepEqual(effectOf((await restore()).consumers[0]), ['create', undefined, '41', 20, 0, 0, true]);
            await client.waitFor(60);
            assert.deepEqual(client.received, range(41, 60));
          } finally {
            client.stop();
          }
        });
        await createConsumer(url, stream, 'worker', config);
      },
    );
  }

  it('reports a consumer that is gone once, and finds it in an older backup', async () => {
    const source = await backUpWorker();
    await deleteConsumer(url, stream, 'worker');
    const result = await backUp();
    assert.deepEqual(result.deletedConsumers, [{ stream, consumers: ['worker'], directory: source }]);
    assert.equal(assessBackup(result).status, 'ok');
    assert.match(assessBackup(result).details.join(), /Consumer worker of stream S\d+ no longer exists/);
    assert.equal((await backUp()).deletedConsumers, undefined);
    const planned = await plan();
    assert.equal(planned.source, source);
    assert.match(planned.notes.join(), /An older backup is used/);
    await createConsumer(url, stream, 'other');
    await backUp();
    assert.match((await plan({ consumers: ['*'] })).notes.join(), /only other backups have them: worker\./);
    await assert.rejects(plan({ consumers: ['typo'] }), /No good backup of stream S\d+ in test has a consumer typo/);
  });

  it('finds the consumers of a set whose manifest has no positions', async () => {
    const source = await backUpWorker();
    const manifest = join(source, 'manifest.json');
    writeFileSync(manifest, readFileSync(manifest, 'utf8').replace('"consumerPositions"', '"unknownField"'));
    await deleteConsumer(url, stream, 'worker');
    assert.deepEqual((await backUp({ consumers: false })).deletedConsumers, undefined);
    assert.deepEqual((await backUp({ data: false })).deletedConsumers?.[0]?.consumers, ['worker']);
    assert.equal((await plan()).consumers[0]?.nextSeq, '41');
  });

  whenResettable('keeps the position of a reset consumer in full and incremental backups', async () => {
    await backUpWorker();
    const chain = { incremental: true, ignoresIncrementSize: true };
    await restore({ until: { seq: 20n } });
    const full = (await backUp(chain)).directory!;
    await publishNumbered(url, stream, 1);
    const increment = await backUp(chain);
    assert.ok(increment.streams[0]?.increment);
    await deleteConsumer(url, stream, 'worker');
    for (const source of [full, increment.directory!]) {
      assert.equal((await plan({ source })).consumers[0]?.nextSeq, '21');
      await withNatsServer({ version }, async (target) => {
        await runRestore(restoreRequest(plainSettings(target.url), source));
        assert.deepEqual(await consume(target.url, stream, 'worker', 1), [21]);
      });
    }
  });

  it('positions a consumer just after a time without a backup, and counts only the messages of its filter @versions', async () => {
    await createNumberedStream(url, stream, 20);
    await createConsumer(url, stream, 'worker', { filter_subject: `${stream}.even` });
    await consume(url, stream, 'worker', 9);
    const until = { time: (await readStream(url, stream)).messages[7]!.time };
    const result = await restore({ until, startSequence: !canReset });
    assert.deepEqual(effectOf(result.consumers[0]), [
      canReset ? 'reset' : 'recreateWithStart',
      '19',
      '9',
      5,
      0,
      0,
      true,
    ]);
    assert.equal(result.source, undefined);
    assert.equal(await next(), 10);
    await assert.rejects(plan({ until: { seq: 21n } }), /ends at sequence 20/);
    await assert.rejects(plan({ until: { time: '2100-01-01T00:00:00Z' } }), /is in the future/);
  });

  it('gives a consumer a start sequence only on request if it cannot be reset @versions', async () => {
    await backUpWorker(canReset ? { deliver_policy: 'new' } : {});
    await deleteConsumer(url, stream, 'worker');
    const refused = await restore();
    assert.equal(assessConsumerRestore(refused).status, 'failed');
    assert.equal(refused.consumers[0]?.error?.option, 'startSequence');
    assert.match(
      refused.consumers[0].error.message,
      canReset ? /deliver policy new.* will then fail/ : /needs nats-server 2\.14.* will then fail/,
    );
    await assert.rejects(readConsumer(url, stream, 'worker'), /consumer not found/);
    assert.equal((await restore({ startSequence: true })).consumers[0]?.action, 'createWithStart');
    assert.equal(await next(), 41);
  });

  whenResettable('keeps a start sequence or time, and rejects a position before it', async () => {
    await createNumberedStream(url, stream, 60);
    const time = (await readStream(url, stream)).messages[9]!.time;
    await createConsumer(url, stream, 'bySeq', { deliver_policy: 'by_start_sequence', opt_start_seq: 10 });
    await createConsumer(url, stream, 'byTime', { deliver_policy: 'by_start_time', opt_start_time: time });
    for (const name of ['bySeq', 'byTime']) await consume(url, stream, name, 5);
    await backUp();
    for (const name of ['bySeq', 'byTime']) await deleteConsumer(url, stream, name);
    assert.equal(assessConsumerRestore(await restore({ consumers: ['by*'] })).status, 'ok');
    assert.deepEqual([await next('bySeq'), await next('byTime')], [15, 15]);
    for (const { error } of (await plan({ consumers: ['by*'], until: { seq: 3n } })).consumers)
      assert.match(error?.message ?? '', /starts at sequence 10/);
    await withClient(url, (_, jsm) => jsm.streams.purge(stream, { seq: 13 }));
    assert.equal(assessConsumerRestore(await restore({ consumers: ['by*'], until: { seq: 3n } })).status, 'ok');
    assert.deepEqual([await next('bySeq'), await next('byTime')], [13, 13]);
  });

  for (const retention of ['workqueue', 'interest']) {
    whenResettable(
      `skips messages of a stream with ${retention} retention only if its name is confirmed @quick`,
      async () => {
        await backUpWorker({}, { retention });
        await eventually(async () => assert.equal(await countMessages(), 20));
        const until = { seq: 50n };
        const [move] = (await plan({ until })).consumers;
        assert.deepEqual([move?.skipped, move?.deletesMessages], [10, true]);
        await assert.rejects(restore({ until }), { code: 'confirmationRequired' });
        assert.equal(await countMessages(), 20);
        await restore({ until, confirmed: [stream] });
        assert.equal(await next(), 51);
      },
    );
  }

  whenResettable('needs the confirmation to pass messages that have used up their deliveries', async () => {
    await createNumberedStream(url, stream, 0, { retention: 'interest' });
    await createConsumer(url, stream, 'worker', { max_deliver: 1, ack_wait: 1e8 });
    await publishNumbered(url, stream, 10);
    await withClient(url, async (nc) => {
      const reader = await nc.jetstream().consumers.get(stream, 'worker');
      await eventually(async () => {
        for await (const message of await reader.fetch({ max_messages: 20, expires: 1000 })) message.nak();
        const { delivered, num_ack_pending: pending } = await reader.info();
        assert.deepEqual([delivered.stream_seq, pending], [10, 0]);
      });
    });
    await assert.rejects(restore({ until: { seq: 5n } }), { code: 'confirmationRequired' });
    assert.equal(await countMessages(), 10);
    await restore({ until: { seq: 0n } });
    assert.equal(await next(), 1);
  });

  whenResettable('moves a consumer that is beyond the end of its stream', async () => {
    await backUpWorker();
    await withClient(url, (nc) => requestApi(nc, `CONSUMER.RESET.${stream}.worker`, { seq: 100 }));
    assert.deepEqual(effectOf((await restore({ until: { seq: 60n } })).consumers[0])?.slice(0, 3), [
      'reset',
      '100',
      '61',
    ]);
    await publishNumbered(url, stream, 1);
    assert.equal(await next(), 61);
  });

  whenResettable('moves a consumer that the application creates just before the restore does', async () => {
    await backUpWorker();
    await deleteConsumer(url, stream, 'worker');
    const create = Reflect.get(JetStreamApi.prototype, 'createConsumer');
    JetStreamApi.prototype.createConsumer = async function (...args) {
      await createConsumer(url, stream, 'worker');
      return await create.apply(this, args);
    };
    const result = await restore().finally(() => (JetStreamApi.prototype.createConsumer = create));
    assert.equal(result.consumers[0]?.error, undefined);
    assert.equal(await next(), 41);
  });

  it('does not delete a consumer that the application created after a plan with a start sequence', async () => {
    await backUpWorker({ deliver_policy: 'new' });
    await deleteConsumer(url, stream, 'worker');
    const result = await restore({ startSequence: true }, () =>
      createConsumer(url, stream, 'worker', { deliver_policy: 'new' }),
    );
    assert.equal(result.consumers[0]?.error?.code, 'changedMeanwhile');
    assert.equal((await readConsumer(url, stream, 'worker')).config.deliver_policy, 'new');
  });

  whenResettable('keeps the position of a reset consumer that the archive may lack', async () => {
    await backUpWorker({ mem_storage: true });
    await restore({ until: { seq: 20n } });
    const source = (await backUp()).directory!;
    await deleteStream(url, stream);
    const { result } = await runRestore(restoreRequest(plainSettings(url), source));
    assert.equal(result.streams[0]?.compared, 'equal');
    assert.equal(await next(), 21);
  });

  it('creates a missing consumer of a work queue with the remaining messages', async () => {
    await backUpWorker({}, { retention: 'workqueue' });
    await consume(url, stream, 'worker', 5);
    await eventually(async () => assert.equal(await countMessages(), 15));
    await deleteConsumer(url, stream, 'worker');
    assert.deepEqual(effectOf((await restore()).consumers[0]), ['create', undefined, '41', 15, 0, 5, true]);
    assert.equal(await next(), 46);
  });

  it('rejects the positions if the stream was recreated, or rolled back and refilled', async () => {
    await createNumberedStream(url, stream, 30);
    const early = (await backUp()).directory!;
    await createConsumer(url, stream, 'worker');
    await publishNumbered(url, stream, 30);
    await consume(url, stream, 'worker', 40);
    const source = (await backUp()).directory!;
    await deleteStream(url, stream);
    await runRestore(restoreRequest(plainSettings(url), early));
    await assert.rejects(plan({ source }), /do not apply to stream S\d+, because it ends at sequence 30/);
    await publishNumbered(url, stream, 40);
    await assert.rejects(plan({ source }), /because sequence 60 is now a different message/);
    await withClient(url, (_, jsm) => jsm.streams.deleteMessage(stream, 60));
    await assert.rejects(plan(), /because sequence 31 is now a different message/);
    await deleteStream(url, stream);
    await assert.rejects(plan(), { code: 'streamNotFound' });
    await createNumberedStream(url, stream, 70);
    await assert.rejects(plan(), /because sequence 1 is now a different message/);
  });

  it('applies the positions to a renamed copy in another deployment @versions', async () => {
    const source = await backUpWorker();
    await withNatsServer({ version }, async (target) => {
      const settings = plainSettings(target.url);
      await runRestore(restoreRequest(settings, source, { renameTo: 'COPY' }));
      await deleteConsumer(target.url, 'COPY', 'worker');
      await restore({ settings, source, renameTo: 'COPY', startSequence: !canReset });
      assert.deepEqual(await consume(target.url, 'COPY', 'worker', 1), [41]);
    });
  });

  whenResettable('moves a consumer that the application created after the plan', async () => {
    await backUpWorker();
    await deleteConsumer(url, stream, 'worker');
    const result = await restore({}, () => createConsumer(url, stream, 'worker'));
    assert.deepEqual(effectOf(result.consumers[0]), ['reset', '1', '41', 0, 40, 0, true]);
    assert.equal(await next(), 41);
  });

  whenResettable('changes nothing if the stream is recreated after the plan', async () => {
    await backUpWorker();
    await deleteConsumer(url, stream, 'worker');
    const recreate = () => deleteStream(url, stream).then(() => createNumberedStream(url, stream, 70));
    await assert.rejects(restore({}, recreate), { code: 'changedMeanwhile' });
    assert.deepEqual((await readStream(url, stream)).consumers, []);
  });

  whenResettable('finishes a restore that left a consumer paused, and keeps a pause that was backed up', async () => {
    await backUpWorker();
    const pause = { pause_until: '2150-01-01T00:00:00Z' };
    await createConsumer(url, stream, 'paused', pause);
    await restore({ consumers: ['paused'], until: { seq: 7n } });
    await backUp();
    for (const name of ['worker', 'paused']) await deleteConsumer(url, stream, name);
    await createConsumer(url, stream, 'worker', { pause_until: '2200-01-01T00:00:00Z' });
    await backUp();
    await restore({ consumers: ['*'] });
    assert.equal(await next(), 41);
    const { config, delivered } = await readConsumer(url, stream, 'paused');
    assert.deepEqual([config.pause_until, delivered.stream_seq], [pause.pause_until, 7]);
  });

  it('says where delivery starts if a configuration plan or an update creates a consumer', async () => {
    const source = await backUpWorker();
    await deleteConsumer(url, stream, 'worker');
    const expected = `Delivery starts at the stream's first message, sequence 1. To continue at its position in the backup ${source}, restore the consumer instead.`;
    const { items } = await planConfiguration(
      { settings: plainSettings(url), source, updateStreams: false },
      createContext(),
    );
    assert.deepEqual(items.at(-1)?.change.warnings, [expected]);
    assert.deepEqual(items.at(-1)?.change.steps, [
      { kind: 'restoreConsumer', stream, consumer: 'worker', source, needsStartSequence: true },
    ]);
    const update = await planRestore(
      restoreRequest(plainSettings(url), source, { existing: 'update' }),
      createContext(),
    );
    assert.deepEqual(update.streams[0]?.warnings.map(textOfWarning), [`Consumer worker: ${expected}`]);
  });
});
