import assert from 'node:assert/strict';
import { Readable } from 'node:stream';
import { ChunkBufferPool } from '../../../src/engine/transfer/chunkBufferPool';

describe('ChunkBufferPool', () => {
  const upload = (memory: ChunkBufferPool, ...chunks: Uint8Array[]) =>
    Readable.from(memory.track(Readable.from(chunks))).toArray();

  it('reuses a buffer exactly once after its last byte is acknowledged', async () => {
    const memory = new ChunkBufferPool();
    const chunk = memory.allocate(10);
    await upload(memory, Buffer.alloc(5), chunk);
    memory.releaseAcknowledged(14);
    assert.notEqual(memory.allocate(10), chunk);
    memory.releaseAcknowledged(15);
    assert.equal(memory.allocate(10), chunk);
    assert.notEqual(memory.allocate(10), chunk);
  });

  it('does not reuse a buffer that was only partly sent or that it did not allocate', async () => {
    const memory = new ChunkBufferPool();
    const partlySent = memory.allocate(10);
    const foreign = Buffer.alloc(10);
    await upload(memory, partlySent.subarray(0, 5), foreign);
    memory.releaseAcknowledged(15);
    for (const size of [10, 5]) assert.ok(![partlySent.buffer, foreign.buffer].includes(memory.allocate(size).buffer));
  });
});
