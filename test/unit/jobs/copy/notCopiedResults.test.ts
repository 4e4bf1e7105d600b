import assert from 'node:assert/strict';
import type { BackupResult } from '../../../../src/engine';
import { buildNotCopiedResults } from '../../../../src/engine/jobs/restore/copyStreams';

describe('the streams that a copy skips after its backup', () => {
  const counts = { messages: 1, bytes: 1, archiveBytes: 1, uncompressedBytes: 1, chunks: 1, verified: true };
  const streams: BackupResult['streams'] = [
    { name: 'WHOLE', outcome: 'backedUp', ...counts, missingConsumers: [] },
    { name: 'IN_MEMORY', outcome: 'configurationOnly', ...counts, missingConsumers: [] },
  ];
  const describeSkipped = (directory: string | undefined) =>
    buildNotCopiedResults('prod', { directory, streams }).map(
      ({ name, outcome, error }) => `${name} ${outcome} ${error?.code}`,
    );

  it('are those whose data was not backed up', () => {
    assert.deepEqual(describeSkipped('/sets/1'), ['IN_MEMORY failed notSupported']);
  });

  it('include a stream whose backup was kept but is incomplete', () => {
    const error = { code: 'timeout', message: 'The backup lacks consumer OFFLINE.' } as const;
    const partial = { name: 'PARTIAL', outcome: 'backedUp' as const, ...counts, missingConsumers: [], error };
    const [result] = buildNotCopiedResults('prod', { directory: '/sets/1', streams: [partial] });
    assert.deepEqual([result?.name, result?.outcome, result?.error], ['PARTIAL', 'failed', error]);
  });

  it('include every stream if no backup was kept', () => {
    assert.deepEqual(describeSkipped(undefined), ['WHOLE cancelled cancelled', 'IN_MEMORY failed notSupported']);
  });
});
