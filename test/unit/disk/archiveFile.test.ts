import assert from 'node:assert/strict';
import { appendFileSync, truncateSync, utimesSync, writeFileSync } from 'node:fs';
import { readFileIdentity, readChunks, type ReadOptions } from '../../../src/engine/disk/archiveFile';
import { useTempDir } from '../../support/disk/tempDir';

describe('archiveFile', () => {
  const temp = useTempDir();

  async function read(options: ReadOptions): Promise<Buffer[]> {
    const chunks: Buffer[] = [];
    for await (const chunk of readChunks(temp('a'), options)) chunks.push(chunk);
    return chunks;
  }

  it('reads every byte in order, in chunks of the requested size', async () => {
    const bytes = Buffer.from(Array.from({ length: 1000 }, (_, index) => index % 251));
    writeFileSync(temp('a'), bytes);
    for (const readAhead of [0, 1, 50]) {
      const chunks = await read({ chunkSize: 64, readAhead });
      assert.ok(Buffer.concat(chunks).equals(bytes));
      assert.deepEqual(
        chunks.map(({ length }) => length),
        [...Array<number>(15).fill(64), 40],
      );
    }
    assert.equal((await read({})).length, 1);
  });

  it('reuses a few buffers for the entire file if inPlace is set', async () => {
    const bytes = Buffer.from(Array.from({ length: 1000 }, (_, index) => index % 251));
    writeFileSync(temp('a'), bytes);
    const distinctBuffers = new Set<ArrayBufferLike>();
    const chunks: Buffer[] = [];
    for await (const chunk of readChunks(temp('a'), { chunkSize: 10, readAhead: 2, inPlace: true })) {
      distinctBuffers.add(chunk.buffer);
      chunks.push(Buffer.from(chunk));
    }
    assert.ok(Buffer.concat(chunks).equals(bytes));
    assert.ok(distinctBuffers.size <= 4, `${distinctBuffers.size}`);
  });

  it('yields no chunks for an empty file', async () => {
    writeFileSync(temp('a'), '');
    assert.deepEqual(await read({}), []);
  });

  it('detects a file that changed after its identity was recorded', async () => {
    writeFileSync(temp('a'), 'one');
    const identity = await readFileIdentity(temp('a'));
    assert.equal(Buffer.concat(await read({ identity })).toString(), 'one');
    utimesSync(temp('a'), new Date(), new Date('2001-01-01'));
    await assert.rejects(read({ identity }), { code: 'archiveMismatch' });
  });

  it('detects a file that changes while it is read', async () => {
    for (const change of [() => truncateSync(temp('a'), 100), () => appendFileSync(temp('a'), 'x')]) {
      writeFileSync(temp('a'), Buffer.alloc(1000));
      const chunks = readChunks(temp('a'), { chunkSize: 10, readAhead: 0 });
      await chunks.next();
      change();
      const readRemainingChunks = async () => {
        for await (const chunk of chunks) assert.equal(chunk.length, 10);
      };
      await assert.rejects(readRemainingChunks(), { code: 'archiveMismatch' });
    }
  });

  it('stops reading when the signal is aborted', async () => {
    writeFileSync(temp('a'), Buffer.alloc(1000));
    const abort = new AbortController();
    const chunks = readChunks(temp('a'), { chunkSize: 10, signal: abort.signal });
    await chunks.next();
    abort.abort();
    await assert.rejects(chunks.next(), { code: 'cancelled' });
  });

  it('fails with fileAccess if the path is missing or is not a file', async () => {
    await assert.rejects(read({}), { code: 'fileAccess' });
    await assert.rejects(readFileIdentity(temp()), { code: 'fileAccess' });
  });
});
