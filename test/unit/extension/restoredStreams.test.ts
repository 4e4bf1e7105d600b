import assert from 'node:assert/strict';
import { setImmediate } from 'node:timers/promises';
import { BackupError, type ErrorCode, type StreamRestoreResult } from '../../../src/engine';
import { readRestoredStreams } from '../../../src/extension/services/documents/restoredStreams';
import type { LiveStream } from '../../../src/extension/ui/texts/informationText';

describe('readRestoredStreams', () => {
  const names = Array.from({ length: 1000 }, (_, index) => `S${index}`);
  const results = names.map((name) => ({ name, restoredAs: name, outcome: 'restored' }) as StreamRestoreResult);

  async function queryWithFailures(code: ErrorCode) {
    let requests = 0;
    const streams = await readRestoredStreams(results, () => {
      requests += 1;
      return Promise.reject(new BackupError(code, 'It cannot be read.'));
    });
    return { requests, reported: streams.length };
  }

  it('queries streams in limited batches and stops if the server does not respond', async () => {
    assert.deepEqual(await queryWithFailures('timeout'), { requests: 32, reported: 1000 });
  });

  it('queries the remaining streams if the request for one stream times out', async () => {
    const streams = await readRestoredStreams(results, async (stream) => {
      await setImmediate();
      if (stream !== 'S0') return {} as LiveStream;
      await setImmediate();
      throw new BackupError('timeout', 'It cannot be read.');
    });
    assert.deepEqual(
      streams.flatMap(({ result, live }) => (live === undefined ? [result.name] : [])),
      ['S0'],
    );
  });

  it('queries every stream even if some no longer exist', async () => {
    assert.deepEqual(await queryWithFailures('streamNotFound'), { requests: 1000, reported: 1000 });
  });
});
