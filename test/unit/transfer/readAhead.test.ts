import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { truncateSync, writeFileSync } from 'node:fs';
import { readChunks } from '../../../src/engine/disk/archiveFile';
import { ReadAhead } from '../../../src/engine/transfer/readAhead';
import { useTempDir } from '../../support/disk/tempDir';

const kib = 1024;
const mib = 1024 * kib;

describe('ReadAhead', () => {
  const temp = useTempDir();

  async function readAll(reader: ReadAhead): Promise<Buffer[]> {
    const pieces: Buffer[] = [];
    for (let piece = await reader.next(); piece !== undefined; piece = await reader.next()) {
      // Copy each piece when it is returned, as a socket write would.
      pieces.push(Buffer.from(piece));
    }
    return pieces;
  }

  function createReaderForFile(bytes: Buffer, pieceSize: number, chunkSize = mib): ReadAhead {
    writeFileSync(temp('a'), bytes);
    return new ReadAhead(readChunks(temp('a'), { chunkSize }), pieceSize);
  }

  it('returns every byte of a file in order, in pieces no larger than requested', async () => {
    const bytes = randomBytes(2 * mib + 12_345);
    for (const [pieceSize, chunkSize] of [
      [256 * kib, mib],
      [mib, 100_000],
      [64_000, 70_001],
    ] as const) {
      const pieces = await readAll(createReaderForFile(bytes, pieceSize, chunkSize));
      assert.ok(Buffer.concat(pieces).equals(bytes), `pieces of ${pieceSize} out of chunks of ${chunkSize}`);
      assert.ok(pieces.every(({ length }) => length > 0 && length <= pieceSize));
    }
  });

  it('returns all of a file that is smaller than the reserve, and nothing for an empty file', async () => {
    for (const size of [0, 1, 1000, 256 * kib]) {
      const bytes = randomBytes(size);
      const reader = createReaderForFile(bytes, 256 * kib);
      assert.ok(Buffer.concat(await readAll(reader)).equals(bytes), `${size} bytes`);
      assert.equal(await reader.next(), undefined, 'reading past the end returns undefined again');
    }
  });

  it('reads at most 8 MiB plus one chunk ahead', async () => {
    writeFileSync(temp('a'), Buffer.alloc(24 * mib));
    let bytesRead = 0;
    async function* countingChunks(): AsyncGenerator<Uint8Array, void> {
      for await (const chunk of readChunks(temp('a'))) {
        bytesRead += chunk.length;
        yield chunk;
      }
    }
    const chunks = countingChunks();
    const reader = new ReadAhead(chunks, 256 * kib);
    await reader.fill();
    assert.equal(bytesRead, 8 * mib);
    for (let bytesTaken = 0; bytesTaken < 4 * mib;) {
      bytesTaken += (await reader.next())?.length ?? Infinity;
      assert.ok(bytesRead - bytesTaken <= 9 * mib, `${bytesRead} read, ${bytesTaken} taken`);
    }
    await chunks.return();
  });

  it('returns small pieces from the reserve while a read is stalled, regardless of the piece size @full', async () => {
    const bytes = randomBytes(3 * mib);
    for (const pieceSize of [256 * kib, mib]) {
      let resume: () => void = () => undefined;
      async function* stallingChunks(): AsyncGenerator<Uint8Array, void> {
        yield bytes.subarray(0, 400 * kib);
        await new Promise<void>((resolve) => (resume = resolve));
        yield bytes.subarray(400 * kib);
      }
      const reader = new ReadAhead(stallingChunks(), pieceSize);
      const pieces = [await reader.next(), await reader.next(), await reader.next()];
      assert.deepEqual(
        pieces.map((piece) => piece?.length),
        [144 * kib, kib, kib],
        'all but the reserve, then one small piece at a time',
      );
      resume();
      const rest = await readAll(reader);
      assert.ok(Buffer.concat([...pieces.map((piece) => piece ?? Buffer.alloc(0)), ...rest]).equals(bytes));
      assert.ok(
        rest.some(({ length }) => length === pieceSize),
        'large pieces again',
      );
    }
  });

  it('throws a read error instead of reporting the end of the file', async () => {
    writeFileSync(temp('a'), Buffer.alloc(3 * mib));
    const reader = new ReadAhead(readChunks(temp('a'), { chunkSize: 64 * kib, readAhead: 0 }), 64 * kib);
    assert.equal((await reader.next())?.length, 64 * kib);
    truncateSync(temp('a'), mib);
    await assert.rejects(readAll(reader), { code: 'archiveMismatch' });
    await assert.rejects(reader.next(), { code: 'archiveMismatch' });
    const missing = new ReadAhead(readChunks(temp('missing')), kib);
    await assert.rejects(missing.fill(), { code: 'fileAccess' }, 'fails before any request is sent to a server');
    await assert.rejects(missing.next(), { code: 'fileAccess' });
  });
});
