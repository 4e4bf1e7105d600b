import assert from 'node:assert/strict';
import { BackupError } from '../../../../src/engine/errors';
import { createFailedStreamResult } from '../../../../src/engine/jobs/backup/backupStreams';
import { revisitMissedStreams } from '../../../../src/engine/jobs/backup/revisitMissedStreams';
import type { StreamInfo } from '../../../../src/engine/model';

const createInfo = (name: string, lastSeq: bigint, created = '2026-01-01T00:00:00Z') =>
  ({ config: { name }, created, state: { lastSeq } }) as StreamInfo;

describe('revisitMissedStreams', () => {
  const info = createInfo('ORDERS', 500n);
  const other = createInfo('OTHER', 5n);
  const result = createFailedStreamResult('ORDERS', new BackupError('streamNotFound', 'Stream not found.'));
  const failed = [{ result, info, missingConsumers: [] }];

  /** Revisits ORDERS, which has vanished during a backup of both streams. The account now has `streams`. */
  function revisit(streams: StreamInfo[], { clustered = true, hasChangedProcess = false } = {}) {
    const run = {
      api: { clustered, listStreams: () => Promise.resolve({ streams, missing: [] }) },
      reconnection: { awaitSameServer: () => Promise.resolve(), hasChangedProcess },
      streams: [info, other],
      request: {},
      emit: () => undefined,
      signal: new AbortController().signal,
    } as unknown as Parameters<typeof revisitMissedStreams>[0];
    return revisitMissedStreams(run, failed, () => assert.fail('It was taken again.'));
  }

  it('leaves out a deleted stream if another one has survived', async () => {
    assert.deepEqual(await revisit([other]), []);
  });

  it('keeps the failure of a stream that has returned with its creation time but without its messages', async () => {
    assert.deepEqual(await revisit([createInfo('ORDERS', 0n), other]), failed);
  });

  for (const [fate, streams] of Object.entries({
    missing: [],
    recreated: [createInfo('OTHER', 5n, '2026-01-02T00:00:00Z')],
    emptied: [createInfo('OTHER', 0n)],
  }))
    it(`keeps the failure after a wipe that has left the other stream ${fate}`, async () => {
      assert.deepEqual(await revisit(streams), failed);
    });

  it('keeps the failure after the restart of a standalone server', async () => {
    assert.deepEqual(await revisit([other], { clustered: false, hasChangedProcess: true }), failed);
  });
});
