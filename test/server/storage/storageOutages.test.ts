import assert from 'node:assert/strict';
import type { BackupResult } from '../../../src/engine';
import { configureStorage, storageOf } from '../../../src/engine/storage/storageOf';
import { workerFile } from '../../support/engine/engineRun';
import { useFaultyProxy } from '../../support/storage/faultyProxy';
import { testRegion } from '../../support/storage/storeProcess';
import { useS3Tool } from '../../support/storage/useS3Tool';
import { createBigStream } from '../../support/streams/bigStream';

/** One attempt more than a request gets outside a run. */
const failedAttempts = 8;

describe('an outage of the object storage', () => {
  const { s3, url, succeed, intactSets } = useS3Tool();
  const proxy = useFaultyProxy(s3);

  it("does not fail the tool's backup if only the manifest remains", async () => {
    await createBigStream(url(), { name: 'SMALL', megabytes: 0.1 });
    const location = await s3.newLocation();
    let attempts = 0;
    const { directory } = await succeed<BackupResult>(location, ['backup'], {
      hook: ({ method, key }) =>
        method === 'PUT' && key.endsWith('/manifest.json') && ++attempts <= failedAttempts ? 'unavailable' : undefined,
    });
    assert.deepEqual([await intactSets(location), attempts], [[directory], failedAttempts + 1]);
  });

  it('is no longer awaited by a request without a signal once its run is canceled', async () => {
    const run = new AbortController();
    const settings = { endpoint: proxy().endpoint, region: testRegion, credentials: s3.credentials };
    configureStorage({
      workerFile,
      settingsOf: () => Promise.resolve(settings),
      approveProgram: () => assert.fail(),
      currentRun: () => run.signal,
    });
    proxy().inject(({ number }) => (number === failedAttempts && run.abort(), 'unavailable'));
    const location = await s3.newLocation();
    await assert.rejects(storageOf(location).list(location), { code: 'storageUnavailable' });
    // The reply can reach the storage thread before the cancellation.
    const { length } = proxy().requests;
    assert.ok(length === failedAttempts || length === failedAttempts + 1, String(length));
  });
});
