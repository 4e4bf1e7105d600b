import assert from 'node:assert/strict';
import { mock } from 'node:test';
import { createRestoredInfoReader } from '../../../../src/engine/jobs/restore/upload/createRestoredInfoReader';
import type { StreamState } from '../../../../src/engine/model';
import type { JetStreamApi } from '../../../../src/engine/nats/api/jetstreamApi';

describe('createRestoredInfoReader', () => {
  afterEach(() => mock.reset());

  it('waits only once for a stream that keeps ending before the restored one', async () => {
    const streamInfo = mock.fn(() => Promise.resolve({ state: { messages: 1, lastSeq: 1n } }));
    mock.method(performance, 'now', () => streamInfo.mock.callCount() * 2000);
    const api = { clustered: true, streamInfo } as unknown as JetStreamApi;
    const read = createRestoredInfoReader(api, 'ORDERS', { messages: 2, lastSeq: 2n } as StreamState);
    await read();
    assert.equal(streamInfo.mock.callCount(), 3);
    assert.equal((await read()).state.lastSeq, 1n);
    assert.equal(streamInfo.mock.callCount(), 4);
  });
});
