import assert from 'node:assert/strict';
import { dismissResetConsumers, trackLostConsumers } from '../../../src/engine/jobs/recovery/risks/trackLostConsumers';
import { followRunbook } from '../../../src/engine/jobs/recovery/runbook/followRunbook';
import type { SeenStream } from '../../../src/engine/results/recoveryResults';
import { withAsOf } from '../../../src/engine/storage/address';
import { plainSettings } from '../../support/engine/engineRun';
import { startMinio } from '../../support/storage/minio';
import { useObjectStore, useS3Server } from '../../support/storage/s3Server';
import { createStream, createTopology } from '../../unit/jobs/recovery/pictures';
import { buildReport } from '../../unit/jobs/recovery/runbooks';

const billing = { name: 'billing', until: '40', nextSeq: '41' };

async function assess(location: string, peers: string, fields: Partial<SeenStream> = {}) {
  const request = { settings: plainSettings('nats://unused.invalid', 'prod'), recordLocations: [location] };
  const picture = createTopology(peers);
  const account = { streams: [createStream(peers, fields)], listings: new Map(), clusters: new Map() };
  const { streams, notKnown } = await trackLostConsumers(request, picture, account);
  const { steps } = await followRunbook(buildReport(picture, ...streams), { context: 'prod', locations: [location] });
  return { reset: streams[0]?.resetConsumers, notKnown, kinds: steps.map(({ kind }) => kind) };
}

describe('the records of a recovery in object storage', () => {
  const s3 = useS3Server();

  for (const canDelete of [true, false])
    it(`end with a dismissal if the credentials ${canDelete ? 'can' : 'cannot'} delete`, async () => {
      const location = await s3.newLocation();
      if (!canDelete) s3.useSettings({ credentials: s3.credentialsWithoutDelete });
      await assess(location, 'n1 n2 n3-', { lostConsumers: [billing] });
      assert.deepEqual((await assess(location, 'n1 n2 n4')).reset, [billing]);

      await dismissResetConsumers({ context: 'prod', locations: [location] }, [{ stream: 'S', name: 'billing' }]);
      const { reset, kinds } = await assess(location, 'n1 n2 n4');
      assert.deepEqual([reset, kinds.includes('restorePositions')], [undefined, true]);
      assert.equal((await assess(location, 'n1 n2 n4')).kinds.includes('restorePositions'), false);
      assert.equal((await s3.keys(location)).length, canDelete ? 0 : 2);
    });
});

describe('the records of a recovery in a versioned bucket', () => {
  const s3 = useObjectStore(startMinio);

  it('are not written to a location that is read as of a time', async () => {
    const location = await s3.newLocation(await s3.store.createBucket({ isVersioned: true }));
    const { notKnown } = await assess(withAsOf(location, Date.now()), 'n1 n2 n3-', { lostConsumers: [billing] });
    assert.match(notKnown.join(), /Could not record the consumers/);
    assert.deepEqual(await s3.keys(location), []);
  });
});
