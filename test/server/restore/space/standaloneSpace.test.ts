import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { textOfWarning } from '../../../../src/engine/jobs/run/planNotes';
import { planPointInTime } from '../../../../src/engine/jobs/restore/planPointInTime';
import { isServerVersionAtLeast } from '../../../../src/engine/util/serverVersion';
import {
  backupRequest,
  finishRun,
  forceRejectedRestore,
  plainSettings,
  restoreRequest,
  runBackup,
  runRestore,
} from '../../../support/engine/engineRun';
import { buildDeleteStreamRequest } from '../../../support/engine/replaceRun';
import { assertRestored, countsArchive, mebibyte, smallStoreVersions } from '../../../support/engine/useSmallStore';
import { hasArchiveV2 } from '../../../support/servers/tools';
import { deleteStream, withClient } from '../../../support/streams/sampleStreams';
import { defineSpaceTests } from './defineSpaceTests';

for (const version of smallStoreVersions) {
  describe(`a restore with little storage on nats-server ${version}`, () => {
    // One of these tests is @quick. The runner selects this file by that tag in its source.
    const store = defineSpaceTests(version);

    /** Checks that the plan rejects a replace, and that the server would indeed have rejected the upload. */
    async function assertRightlyRejected(source: string, text: RegExp): Promise<void> {
      const { request, plan } = await store.plan(source);
      assert.match(plan.streams[0]?.error?.message ?? '', text);
      await deleteStream(store.url(), 'ORDERS');
      const [forced] = await forceRejectedRestore(request, plan);
      assert.match(forced?.error?.message ?? '', /insufficient (storage )?resources/);
    }

    it('announces the lift in the plan of a read-only context', async () => {
      await store.create(12, 5);
      const settings = { ...plainSettings(store.url()), readOnly: true };
      const [planned] = (await store.plan(await store.backUp(), { settings })).plan.streams;
      assert.equal(
        /uploaded with max_bytes -1/.test(planned?.warnings.map(textOfWarning).join() ?? ''),
        countsArchive(version),
      );
      await store.assertHolds(12, 5);
    });

    it('restores several streams whose reservations nearly fill the server', async () => {
      const names = ['A', 'B', 'C', 'D', 'E'];
      for (const name of names) await store.create(3, 2, { name });
      const { result } = await runBackup(backupRequest(plainSettings(store.url()), store.folder('sets')));
      await store.start();
      const restored = await runRestore(restoreRequest(plainSettings(store.url()), result.directory ?? ''));
      assert.deepEqual(restored.result.streams.map(assertRestored).filter(Boolean), countsArchive(version) ? [-1] : []);
      for (const name of names) assert.equal((await store.read(name)).config.max_bytes, 3 * mebibyte);
    });

    it('replaces a sealed stream whose max_bytes and archive do not fit together', async () => {
      await store.create(12, 5);
      const config = { ...(await store.read()).config, sealed: true };
      await withClient(store.url(), (_, jsm) => jsm.streams.update('ORDERS', config));
      assertRestored(await store.restore(await store.backUp()));
      const { sealed, max_bytes: maxBytes } = (await store.read()).config;
      assert.deepEqual([sealed, maxBytes], [true, 12 * mebibyte]);
    });

    it('restores the stream if the user may not test the free storage', async () => {
      await store.create(12, 5);
      const source = await store.backUp();
      await store.start();
      assertRestored(await store.restore(source, { ...store.asUser('no_create'), confirmedDeletions: [] }));
      await store.assertHolds(12, 5);
      assert.match(
        (await store.plan(source, store.asUser('no_create'))).plan.streams[0]?.warnings.map(textOfWarning).join() ?? '',
        /free storage was not checked/,
      );
    });

    it('does not lift a max_bytes that does not fit if the user may not test the free storage', async () => {
      await store.create(12, 1);
      const source = await store.backUp();
      await store.start();
      await store.reserveElsewhere(8);
      assert.equal((await store.restore(source, store.asUser('no_create'))).error?.serverCode, 10047);
      await assert.rejects(store.read(), /not found/);
    });

    it('restores the stream if the lift cannot be recorded', async () => {
      await store.create(12, 5);
      const source = await store.backUp();
      await store.start();
      writeFileSync(store.folder('file'), '');
      assertRestored(await store.restore(source, { safetyFolder: store.folder('file') }));
      await store.assertHolds(12, 5);
    });

    it('is rejected by the plans if another account reserves the storage and the account is at its stream limit', async function () {
      if (!isServerVersionAtLeast(version, 10)) this.skip();
      await store.start({ limits: 'max_streams: 1' });
      await store.create(0, 5);
      await store.reserveElsewhere(13);
      const cut = {
        ...buildDeleteStreamRequest(store.url(), 'ORDERS', store.folder('safe')),
        stream: 'ORDERS',
        until: { seq: 1n },
      };
      await assert.rejects(
        finishRun((ctx) => planPointInTime(cut, ctx)),
        /a rollback .* would not fit/,
      );
      await assertRightlyRejected(await store.backUp(), /max_file_store/);
    });

    it('is rejected by the plan if the messages of another stream use the storage @versions', async function () {
      if (!version.startsWith('2.10.') && !hasArchiveV2(version)) this.skip();
      await store.create(0, 5);
      const source = await store.backUp();
      await withClient(store.url(), (_, jsm) => jsm.streams.purge('ORDERS'));
      await store.create(0, 13, { name: 'UNLIMITED' });
      await assertRightlyRejected(source, /needs 5.* MiB .*max_file_store/);
    });

    it("lifts max_bytes for the account's limit", async () => {
      await store.start({ limits: 'max_file: 8MB' });
      await store.create(8, 3);
      assert.equal(assertRestored(await store.restore(await store.backUp())), countsArchive(version) ? -1 : undefined);
      await store.assertHolds(8, 3);
    });

    it("is rejected by the plan if another stream reserves the account's storage for the rollback", async function () {
      if (!isServerVersionAtLeast(version, 10)) this.skip();
      await store.start({ limits: 'max_file: 8MB' });
      await store.create(0, 1);
      const source = await store.backUp();
      await store.publish(2);
      await store.create(6, 0, { name: 'RESERVING' });
      assert.match((await store.plan(source)).plan.streams[0]?.error?.message ?? '', /a rollback .* account limit/);
      await assertRightlyRejected(await store.backUp(), /account limit/);
    });

    it('lowers max_bytes to no less than the content if the account requires it', async function () {
      if (!countsArchive(version)) this.skip();
      await store.start({ limits: 'max_bytes_required: true' });
      await store.create(12, 5);
      const temporary = assertRestored(await store.restore(await store.backUp())) ?? 0;
      assert.ok(temporary > (await store.read()).state.bytes && temporary < 6 * mebibyte, String(temporary));
      await store.assertHolds(12, 5);
    });

    it('is rejected by the plan if the account requires max_bytes and the content does not fit twice', async function () {
      if (!countsArchive(version)) this.skip();
      await store.start({ limits: 'max_bytes_required: true' });
      await store.create(12, 9);
      await assertRightlyRejected(await store.backUp(), /needs 18.* MiB/);
    });
  });
}
