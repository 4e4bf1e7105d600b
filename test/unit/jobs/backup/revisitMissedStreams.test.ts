import assert from 'node:assert/strict';
import { BackupError } from '../../../../src/engine/errors';
import { createFailedStreamResult } from '../../../../src/engine/jobs/backup/backupStreams';
import { revisitMissedStreams } from '../../../../src/engine/jobs/backup/revisitMissedStreams';
import type { StreamInfo } from '../../../../src/engine/model';

const createInfo = (name: string, lastSeq: bigint) =>
  ({ config: { name }, created: '2026-01-01T00:00:00Z', state: { lastSeq } }) as StreamInfo;

describe('revisitMissedStreams', () => {
  it('keeps the failure of a stream that has returned with its creation time but without its messages', async () => {
    const info = createInfo('ORDERS', 500n);
    const survivor = createInfo('OTHER', 5n);
    const listing = { streams: [createInfo('ORDERS', 0n), survivor], missing: [] };
    const run = {
      api: { clustered: true, listStreams: () => Promise.resolve(listing) },
      reconnection: { awaitSameServer: () => Promise.resolve() },
      streams: [info, survivor],
      request: {},
      emit: () => undefined,
      signal: new AbortController().signal,
    } as unknown as Parameters<typeof revisitMissedStreams>[0];
    const result = createFailedStreamResult('ORDERS', new BackupError('streamNotFound', 'Stream not found.'));
    const taken = [{ result, info, missingConsumers: [] }];
    assert.deepEqual(await revisitMissedStreams(run, taken, () => assert.fail('It was taken again.')), taken);
  });
});
