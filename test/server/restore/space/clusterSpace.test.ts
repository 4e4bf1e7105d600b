import assert from 'node:assert/strict';
import { defineSpaceTests } from './defineSpaceTests';
import { assertRestored, smallStoreVersions } from '../../../support/engine/useSmallStore';

for (const version of smallStoreVersions) {
  describe(`a restore with little storage on a cluster of nats-server ${version}`, () => {
    const store = defineSpaceTests(version, 3);

    it('replaces a stream that the cluster would no longer place, because other messages use its reservation', async () => {
      await store.create(12, 1);
      await store.create(0, 6, { name: 'UNLIMITED' });
      assertRestored(await store.restore(await store.backUp()));
      await store.assertHolds(12, 1);
    });

    it('leaves no probe if the user may not delete streams', async () => {
      await store.create(12, 1);
      const source = await store.backUp();
      await store.start();
      assertRestored(await store.restore(source, store.asUser('no_delete')));
      assert.equal((await store.restore(source, store.asUser('no_delete'))).error?.code, 'permissionDenied');
      await store.assertHolds(12, 1);
    });

    it('replaces a stream with one replica whose max_bytes and archive do not fit together', async () => {
      await store.create(12, 5, { num_replicas: 1 });
      assertRestored(await store.restore(await store.backUp()));
      await store.assertHolds(12, 5);
    });
  });
}
