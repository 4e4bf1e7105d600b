import assert from 'node:assert/strict';
import { toStreamState } from '../../../../src/engine/nats/api/replies';
import type { LiveSequences } from '../../../../src/engine/nats/messages/readLiveSequences';
import { shouldScan } from '../../../../src/engine/transfer/increment/scanSequences';
import type { ReadStreamTask } from '../../../../src/engine/transfer/threads/incrementTasks';

const maxBytes = 128 * 1024 * 1024;

describe('shouldScan', () => {
  const buildUnlisted = (bytes: number) => ({ state: toStreamState({ messages: 1000, bytes }) }) as LiveSequences;

  it('scans at most 128 MiB for an increment', () => {
    const increment = { parent: {} } as ReadStreamTask;
    assert.equal(shouldScan(increment, buildUnlisted(maxBytes)), true);
    assert.equal(shouldScan(increment, buildUnlisted(maxBytes + 1)), false);
  });

  it('scans a larger stream that has no snapshot', () => {
    assert.equal(shouldScan({} as ReadStreamTask, buildUnlisted(maxBytes + 1)), true);
  });
});
