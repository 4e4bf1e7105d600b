import assert from 'node:assert/strict';
import { BackupError } from '../../../../src/engine/errors';
import { restoreOriginalSubjects } from '../../../../src/engine/jobs/safety/intakePause';
import { findAssignedStream, findLiveStream } from '../../../../src/engine/jobs/server/findAssignedStream';
import type { JetStreamApi } from '../../../../src/engine/nats/api/jetstreamApi';

/** Returns an API that replies "not found" for every stream, and replies to a request for the stream names with `names`. */
function createApi(names: string[] | BackupError, clustered = true): JetStreamApi {
  const api: Pick<JetStreamApi, 'clustered' | 'findStream' | 'streamNames'> = {
    clustered,
    findStream: () => Promise.resolve(undefined),
    streamNames: () => (Array.isArray(names) ? Promise.resolve(names) : Promise.reject(names)),
  };
  return api as JetStreamApi;
}

describe('a stream that the server reports as not found', () => {
  const timeout = new BackupError('timeout', 'No reply.');

  it('is unavailable, not deleted, if the cluster still lists its name', async () => {
    await assert.rejects(findAssignedStream(createApi(['ORDERS']), 'ORDERS'), { code: 'timeout', message: /ORDERS/ });
  });

  it('causes resumeIntake to fail with a timeout if the cluster still lists its name', async () => {
    const original = { name: 'ORDERS', subjects: ['orders'] };
    await assert.rejects(restoreOriginalSubjects(createApi(['ORDERS']), original, 'paused'), { code: 'timeout' });
  });

  it('does not count as deleted if the request for the stream names fails', async () => {
    await assert.rejects(findAssignedStream(createApi(timeout), 'ORDERS'), timeout);
  });

  it('counts as deleted if the cluster does not list its name', async () => {
    assert.equal(await findAssignedStream(createApi(['OTHER']), 'ORDERS'), undefined);
  });

  it('counts as deleted if the user lacks permission to list the stream names', async () => {
    const denied = new BackupError('permissionDenied', 'Denied.');
    assert.equal(await findAssignedStream(createApi(denied), 'ORDERS'), undefined);
  });

  it('counts as deleted on a standalone server, without a request for the stream names', async () => {
    assert.equal(await findAssignedStream(createApi(timeout, false), 'ORDERS'), undefined);
  });
});

for (const find of [findLiveStream, findAssignedStream])
  describe(`${find.name} for a stream that a server responds for`, () => {
    const hasOrders = async (...args: Parameters<typeof createApi>) =>
      (await find(Object.assign(createApi(...args), { findStream: () => Promise.resolve({}) }), 'ORDERS')) !==
      undefined;

    it('times out while the cluster does not list its name', async () => {
      await assert.rejects(hasOrders(['OTHER']), { code: 'timeout', message: /has deleted stream ORDERS/ });
    });

    it('returns the stream if the request for the stream names fails', async () => {
      assert.equal(await hasOrders(new BackupError('timeout', 'No reply.')), true);
    });

    it('returns the stream on a standalone server, regardless of the stream names', async () => {
      assert.equal(await hasOrders([], false), true);
    });
  });
