import assert from 'node:assert/strict';
import { existsSync, readdirSync } from 'node:fs';
import { readCatalog } from '../../../../src/engine';
import { findOperations } from '../../../../src/engine/jobs/journal/findOperations';
import { planPointInTime } from '../../../../src/engine/jobs/restore/planPointInTime';
import { rollBackToPoint, type RollBackRequest } from '../../../../src/engine/jobs/restore/rollBackToPoint';
import type { OperationContext } from '../../../../src/engine/jobs/run/operationContext';
import { textOfWarning } from '../../../../src/engine/jobs/run/planNotes';
import { useTempDir } from '../../../support/disk/tempDir';
import {
  backupRequest,
  finishRun,
  plainSettings,
  restoreRequest,
  runBackup,
  runRestore,
} from '../../../support/engine/engineRun';
import { backUpStream } from '../../../support/engine/replaceRun';
import { eventually } from '../../../support/eventually';
import { eachCluster } from '../../../support/servers/cluster';
import { eachServerTiered } from '../../../support/servers/eachServer';
import { createOrdersWithGarbage } from '../../../support/streams/ordersWithGarbage';
import { deleteStream, readStream, withClient } from '../../../support/streams/sampleStreams';

function useRollback(url: () => string) {
  const temp = useTempDir();
  const request = (extra: Partial<RollBackRequest>): RollBackRequest => ({
    settings: plainSettings(url()),
    parallel: 1,
    toolVersion: '0.0.0',
    safetyFolder: temp('sets'),
    stream: 'ORDERS',
    until: { seq: 10n },
    confirmed: ['ORDERS'],
    ...extra,
  });
  return {
    temp,
    start: (ctx: OperationContext) => rollBackToPoint(request({}), ctx),
    plan: async (extra = {}) => (await finishRun((ctx) => planPointInTime(request(extra), ctx))).result,
    run: async (extra = {}) => (await finishRun((ctx) => rollBackToPoint(request(extra), ctx))).result,
    publish: (body: string) => withClient(url(), (nc) => nc.jetstream().publish('orders.eu', body)),
    listSets: () =>
      (existsSync(temp('sets', 'test')) ? readdirSync(temp('sets', 'test')) : []).filter((name) => /^\d/.test(name)),
  };
}

/** Receives the messages that a consumer has not delivered yet, and returns their sequences. */
function receivePending(url: string, name: string): Promise<number[]> {
  return withClient(url, async (nc) => {
    const consumer = await nc.jetstream().consumers.get('ORDERS', name);
    // In a cluster, nothing is pending until the consumer's replica of the stream has caught up.
    await eventually(async () => assert.ok((await consumer.info()).num_pending > 0, `${name} has nothing pending`));
    const sequences = [];
    for await (const message of await consumer.fetch({ max_messages: 100, expires: 1000 })) sequences.push(message.seq);
    return sequences;
  });
}

function itRollsBack(url: () => string, replicas: number, { plan, run, publish }: ReturnType<typeof useRollback>) {
  it('drops the messages after a time, and keeps all others and the consumers @quick', async () => {
    const until = { time: await createOrdersWithGarbage(url(), replicas) };
    const before = await readStream(url(), 'ORDERS');
    const { kept, dropped, server } = await plan({ until });
    assert.deepEqual([kept, dropped], [9, 5]);

    const [result] = (await run({ until, server, maxDropped: dropped })).streams;
    assert.deepEqual([result?.error, result?.compared, result?.differences], [undefined, 'equal', []]);
    assert.deepEqual(result?.filtered, { kept: 9, dropped: 5 });
    const after = await readStream(url(), 'ORDERS');
    assert.deepEqual(after.messages, before.messages.slice(0, 9));
    assert.deepEqual(
      after.consumers.map(({ ackFloor }) => ackFloor),
      before.consumers.map(({ ackFloor }) => ackFloor),
    );
    assert.equal((await publish('next')).seq, 16);
    assert.deepEqual(await receivePending(url(), 'BEHIND'), [4, 5, 6, 7, 8, 9, 10, 16]);
    assert.deepEqual(
      (await receivePending(url(), 'AHEAD')).filter((seq) => seq > 10),
      [16],
    );
  });
}

eachCluster('rolling a stream back @full', (cluster) => {
  const url = () => cluster().servers[0]?.url ?? '';
  itRollsBack(url, 3, useRollback(url));
});

eachServerTiered('rolling a stream back', (server) => {
  const url = () => server().url;
  const rollback = useRollback(url);
  const { temp, start, plan, run, publish, listSets } = rollback;
  itRollsBack(url, 1, rollback);

  describe('in detail', () => {
    beforeEach(() => createOrdersWithGarbage(url()));

    it('plans without changing the stream or keeping a backup', async () => {
      const before = await readStream(url(), 'ORDERS');
      const text = (await plan()).warnings.map(textOfWarning).join('\n');
      assert.match(
        text,
        /Consumer AHEAD \(at sequence 15, 5 unacknowledged messages dropped\) keeps its position\. It may already/,
      );
      assert.match(text, /Consumer BEHIND \(at sequence 2\) keeps its position and skips the dropped messages/);
      assert.doesNotMatch(text, /moves forward|moves back|acknowledged messages? above/);
      assert.doesNotMatch(text, /existing stream will be deleted/);
      assert.match(text, /new messages start at 16/);
      assert.match(text, /overwritten, deleted or expired before the backup cannot come back/);
      assert.deepEqual(await readStream(url(), 'ORDERS'), before);
      assert.deepEqual(listSets(), []);
    });

    it('keeps the dropped messages in its safety backup', async () => {
      const before = await readStream(url(), 'ORDERS');
      const [result] = (await run()).streams;
      assert.deepEqual((await findOperations(temp('sets'))).operations, []);
      await deleteStream(url(), 'ORDERS');
      await runRestore(restoreRequest(plainSettings(url()), result?.replaced?.savedIn ?? ''));
      assert.deepEqual((await readStream(url(), 'ORDERS')).messages, before.messages);
    });

    it('changes nothing and returns a new plan if more messages arrived after the plan', async () => {
      const { dropped } = await plan();
      await publish('late');
      const before = await readStream(url(), 'ORDERS');
      const {
        streams: [result],
        newPlan,
      } = await run({ maxDropped: dropped });
      assert.deepEqual(
        [result?.outcome, result?.error?.code, result?.replaced?.now],
        ['failed', 'changedMeanwhile', 'asItWas'],
      );
      assert.deepEqual([newPlan?.kept, newPlan?.dropped], [9, 6]);
      assert.deepEqual(await readStream(url(), 'ORDERS'), before);
      assert.deepEqual(listSets(), []);
      assert.equal((await run({ maxDropped: 6, server: newPlan?.server })).streams[0]?.outcome, 'restored');
    });

    it('keeps the safety backup if another client deletes the stream before the rollback does', async () => {
      const before = await readStream(url(), 'ORDERS');
      let deletion: Promise<unknown> | undefined;
      const run = await finishRun(start, undefined, (event) => {
        // The first verification follows the safety backup.
        if (event.kind === 'progress' && event.progress.phase === 'verify') deletion ??= deleteStream(url(), 'ORDERS');
      });
      const [result] = run.result.streams;
      await deletion;
      assert.deepEqual([result?.outcome, result?.replaced?.now], ['failed', 'unknown']);
      await runRestore(restoreRequest(plainSettings(url()), result?.replaced?.savedIn ?? ''));
      assert.deepEqual((await readStream(url(), 'ORDERS')).messages, before.messages);
    });

    it('warns if the stream forbids removing messages', async () => {
      await withClient(url(), (_, jsm) => jsm.streams.update('ORDERS', { max_msgs: -1, deny_purge: true }));
      assert.match(textOfWarning((await plan()).warnings[0] ?? ''), /forbids removing messages \(deny_purge/);
    });

    it('can drop every message without reusing a sequence', async () => {
      const [result] = (await run({ until: { seq: 0n } })).streams;
      assert.deepEqual(
        [result?.error, result?.differences, result?.filtered],
        [undefined, [], { kept: 0, dropped: 14 }],
      );
      assert.equal((await publish('next')).seq, 16);
    });

    it('is not reported as a reset by the next backup', async () => {
      await backUpStream(url(), 'ORDERS', temp('sets'));
      await run({ until: { seq: 1n } });
      await runBackup(backupRequest(plainSettings(url()), temp('sets'), { streams: ['ORDERS'] }));
      assert.deepEqual((await readCatalog(temp('sets'), 'test')).histories.get('ORDERS')?.resets, []);
    });

    it('is rejected without the confirmation, or if no message follows the point', async () => {
      const before = await readStream(url(), 'ORDERS');
      await assert.rejects(run({ confirmed: [] }), { code: 'confirmationRequired' });
      await assert.rejects(plan({ until: { seq: 15n } }), /nothing to roll back/);
      assert.match((await run({ until: { seq: 99n } })).streams[0]?.error?.message ?? '', /nothing to roll back/);
      assert.deepEqual(await readStream(url(), 'ORDERS'), before);
      assert.deepEqual(listSets(), []);
    });

    it('names the streams that keep the dropped messages, and is rejected for those streams', async () => {
      await withClient(url(), async (_, jsm) => {
        await jsm.streams.add({ name: 'MIRROR', mirror: { name: 'ORDERS' } });
        await jsm.streams.add({ name: 'ALL', sources: [{ name: 'ORDERS' }] });
      });
      try {
        await eventually(async () => assert.equal((await readStream(url(), 'MIRROR')).messages.length, 14));
        assert.match(
          (await plan()).warnings.map(textOfWarning).join('\n'),
          /already copied to ALL and MIRROR stay there/,
        );
        assert.match((await run()).streams[0]?.nextSteps?.join('\n') ?? '', /already copied to ALL and MIRROR/);
        await assert.rejects(plan({ stream: 'MIRROR' }), /it is a mirror and must hold the same messages/);
        await assert.rejects(run({ stream: 'ALL', confirmed: ['ALL'] }), /it has sources and would fetch/);
      } finally {
        for (const name of ['MIRROR', 'ALL']) await deleteStream(url(), name);
      }
    });

    it('is rejected for buckets', async () => {
      await withClient(url(), async (nc) => {
        await nc.jetstream().views.kv('settings');
        await nc.jetstream().views.os('files');
      });
      await assert.rejects(plan({ stream: 'KV_settings' }), /Restore individual keys, or an earlier backup/);
      await assert.rejects(plan({ stream: 'OBJ_files' }), /Restore individual objects, or an earlier backup/);
    });
  });
});
