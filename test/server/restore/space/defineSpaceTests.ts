import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { rollBackToPoint } from '../../../../src/engine/jobs/restore/rollBackToPoint';
import type { StreamRestoreResult } from '../../../../src/engine/results/runResults';
import { isServerVersionAtLeast } from '../../../../src/engine/util/serverVersion';
import { finishRun } from '../../../support/engine/engineRun';
import { buildDeleteStreamRequest, runReplace } from '../../../support/engine/replaceRun';
import { withClient } from '../../../support/streams/sampleStreams';
import {
  assertRestored,
  countsArchive,
  messagesPerMebibyte,
  useSmallStore,
} from '../../../support/engine/useSmallStore';
import { natsServerVersions } from '../../../support/servers/tools';

/** Defines the tests of a server's storage limit that apply to both a standalone server and a cluster. */
export function defineSpaceTests(version: string, replicas?: number) {
  const store = useSmallStore(version, replicas);
  const liftedValue = countsArchive(version) ? -1 : undefined;
  // Server 2.9 does not compare an archive with the reservations.
  const itIfChecked = isServerVersionAtLeast(version, 10) ? it : it.skip;
  const isQuick = replicas === undefined && version === natsServerVersions.find(countsArchive);
  beforeEach(() => store.start());

  async function rollBackTo(size: number): Promise<StreamRestoreResult> {
    const target = buildDeleteStreamRequest(store.url(), 'ORDERS', store.folder('safe'));
    const request = {
      ...target,
      stream: 'ORDERS',
      confirmed: ['ORDERS'],
      until: { seq: BigInt(size * messagesPerMebibyte) },
    };
    return (await finishRun((ctx) => rollBackToPoint(request, ctx))).result.streams[0] ?? assert.fail();
  }

  function assertRejectedBeforeBackup({ error, replaced }: StreamRestoreResult, text: RegExp): void {
    assert.match(error?.message ?? '', text);
    assert.deepEqual([error?.serverCode, replaced?.steps ?? []], [10047, []]);
  }

  it(`replaces a stream whose max_bytes and archive do not fit together${isQuick ? ' @quick' : ''}`, async () => {
    await store.create(12, 5);
    const source = await store.backUp();
    await store.publish(1);
    assert.equal(assertRestored(await store.restore(source)), liftedValue);
    await store.assertHolds(12, 5);
  });

  it('restores that stream to an empty server of the same size', async () => {
    await store.create(12, 5);
    const source = await store.backUp();
    await store.start();
    assert.equal(
      assertRestored(await store.restore(source, { existing: 'fail', confirmedDeletions: [] })),
      liftedValue,
    );
    await store.assertHolds(12, 5);
  });

  it('does not lift max_bytes if the archive fits next to it', async () => {
    await store.create(12, 3);
    assert.equal(assertRestored(await store.restore(await store.backUp())), undefined);
    await store.assertHolds(12, 3);
  });

  it('replaces a stream with max_bytes if another account reserves all remaining storage @versions', async () => {
    await store.create(12, 5);
    await store.reserveElsewhere(4);
    assertRestored(await store.restore(await store.backUp()));
    await store.assertHolds(12, 5);
  });

  it('replaces a stream without max_bytes that fills most of the server', async () => {
    await store.create(0, 10);
    assertRestored(await store.restore(await store.backUp()));
    await store.assertHolds(0, 10);
  });

  it('rolls back a failed replace of a stream whose max_bytes and archive do not fit together', async () => {
    await store.create(12, 1);
    // Continuing the sequences would read the archive again, and find its damage before the deletion.
    const replace = await store.plan(await store.backUp(), { nextSequence: 'backup' });
    await store.publish(5);
    writeFileSync(replace.plan.streams[0]?.upload?.source.archivePath ?? '', 'damaged after the plan');
    const { replaced } = await runReplace(replace);
    assert.equal(replaced?.now, 'putBack', JSON.stringify(replaced));
    await store.assertHolds(12, 6);
  });

  it('rolls a stream back to a point in time if its max_bytes and archive do not fit together', async () => {
    await store.create(12, 6);
    assert.equal(assertRestored(await rollBackTo(5)), liftedValue);
    await store.assertHolds(12, 5);
  });

  it('keeps the stream if the max_bytes of its backup no longer fits', async () => {
    await store.create(12, 1);
    const source = await store.backUp();
    await withClient(store.url(), (_, jsm) => jsm.streams.update('ORDERS', { max_bytes: 6 * 1024 * 1024 }));
    await store.reserveElsewhere(8);
    assertRejectedBeforeBackup(await store.restore(source), /^Stream ORDERS needs 12.* MiB .*max_file_store/);
    await store.assertHolds(6, 1);
  });

  itIfChecked(
    'keeps the stream if another account has reserved the storage for the restore since the plan',
    async () => {
      await store.create(0, 5);
      const replace = await store.plan(await store.backUp());
      await store.reserveElsewhere(13);
      assertRejectedBeforeBackup(await runReplace(replace), /^Stream ORDERS needs 5.* MiB/);
      await store.assertHolds(0, 5);
    },
  );

  itIfChecked('keeps the stream if the restore fits but its rollback does not', async () => {
    await store.create(0, 1);
    const source = await store.backUp();
    await store.publish(4);
    await store.reserveElsewhere(13);
    for (const result of [await store.restore(source), await rollBackTo(1)])
      assertRejectedBeforeBackup(result, /a rollback to its current contents would not fit/);
    await store.assertHolds(0, 5);
    await store.reserveElsewhere(10);
    assertRestored(await store.restore(source));
  });

  it('keeps the stream if only the removed messages in its safety backup do not fit', async function () {
    if (!countsArchive(version)) this.skip();
    await store.create(0, 0.5);
    const source = await store.backUp();
    await store.publish(1);
    await withClient(store.url(), async (_, jsm) => {
      for (let seq = 1; seq <= messagesPerMebibyte; seq += 1) await jsm.streams.deleteMessage('ORDERS', seq, false);
    });
    await store.reserveElsewhere(15);
    const { error, replaced } = await store.restore(source);
    assert.match(error?.message ?? '', /a rollback .* needs 1.5 MiB/);
    assert.equal(replaced?.now, 'asItWas');
    await store.assertHolds(0, 0.5);
  });

  return store;
}
