import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { gzipSync } from 'node:zlib';
import { gzipToS2 } from '../../../../src/engine/archive/s2/gzipToS2';
import { S2Decoder } from '../../../../src/engine/archive/s2/s2Stream';
import { BackupError } from '../../../../src/engine/errors';

const MiB = 1024 * 1024;

describe('gzipToS2', () => {
  async function convert(gzip: Buffer, pieceSize = 64 * 1024): Promise<Buffer> {
    async function* pieces() {
      for (let at = 0; at < gzip.length; at += pieceSize) {
        yield gzip.subarray(at, at + pieceSize);
        await Promise.resolve();
      }
    }
    const converted: Buffer[] = [];
    for await (const bytes of gzipToS2(pieces())) converted.push(Buffer.from(bytes));
    return Buffer.concat(converted);
  }

  function decodeS2(s2: Buffer): { plain: Buffer; chunks: number } {
    const parts: Buffer[] = [];
    const decoder = new S2Decoder((bytes) => parts.push(Buffer.from(bytes)));
    decoder.write(s2);
    decoder.end();
    return { plain: Buffer.concat(parts), chunks: decoder.chunkCount };
  }

  /** Builds a stand-in for a tar: full blocks, the last of which is nonzero, followed by two zero blocks. */
  const buildFakeTar = (size: number) => {
    const bytes = Buffer.alloc(size + 1024);
    randomBytes(size).copy(bytes);
    if (size > 0) bytes[size - 512] = 1;
    return bytes;
  };

  it('produces the same S2 stream for any input slice size @full', async () => {
    for (const size of [512, MiB - 1536, MiB - 1024, MiB - 512, MiB, 3 * MiB]) {
      const plain = buildFakeTar(size);
      const gzip = gzipSync(plain);
      const whole = await convert(gzip);
      const found = decodeS2(whole);
      assert.ok(found.plain.equals(plain), String(size));
      assert.equal(found.chunks, 1 + Math.ceil(plain.length / MiB));
      assert.ok((await convert(gzip, 4093)).equals(whole));
    }
  });

  it('keeps zero bytes inside the tar and trims those after its end marker', async () => {
    const tarWithZeroRuns = Buffer.concat([buildFakeTar(1024), Buffer.alloc(2 * MiB + 512), buildFakeTar(512)]);
    const padded = Buffer.concat([tarWithZeroRuns, Buffer.alloc(9 * 1024 * 512)]);
    for (const plain of [tarWithZeroRuns, padded]) {
      const found = decodeS2(await convert(gzipSync(plain)));
      assert.ok(found.plain.equals(tarWithZeroRuns));
      assert.equal(found.chunks, 1 + Math.ceil(tarWithZeroRuns.length / MiB));
    }
  });

  it('does not pad a truncated tar', async () => {
    for (const plain of [
      buildFakeTar(2048).subarray(0, 2048),
      buildFakeTar(2048).subarray(0, 2560),
      buildFakeTar(2048).subarray(0, 2000),
    ]) {
      assert.ok(decodeS2(await convert(gzipSync(plain))).plain.equals(plain));
    }
  });

  it('reports whether the gzip file is truncated or damaged', async () => {
    const gzip = gzipSync(buildFakeTar(MiB));
    const flipped = Buffer.from(gzip);
    flipped[gzip.length - 6]! ^= 1;
    await assert.rejects(convert(gzip.subarray(0, -9)), {
      code: 'archiveTruncated',
      message: /gzip file is truncated/,
    });
    await assert.rejects(convert(gzip.subarray(0, 1000)), { code: 'archiveTruncated' });
    await assert.rejects(convert(flipped), { code: 'archiveDamaged', message: /incorrect data check/ });
    await assert.rejects(convert(Buffer.from('1f8b08000000', 'hex')), { code: 'archiveTruncated' });
    await assert.rejects(convert(Buffer.from('1f8b99000000', 'hex')), { code: 'archiveDamaged' });
  });

  it('propagates input errors and reads the input only on demand', async () => {
    const failingInput = async function* () {
      yield gzipSync(buildFakeTar(MiB)).subarray(0, 500_000);
      await Promise.resolve();
      throw new BackupError('fileAccess', 'The disk is gone.');
    };
    const read = async () => {
      for await (const bytes of gzipToS2(failingInput())) void bytes;
    };
    await assert.rejects(read(), { code: 'fileAccess', message: 'The disk is gone.' });
    let piecesRead = 0;
    const largeInput = async function* () {
      const gzip = gzipSync(buildFakeTar(8 * MiB), { level: 0 });
      for (let at = 0; at < gzip.length; at += 64 * 1024) {
        piecesRead += 1;
        yield gzip.subarray(at, at + 64 * 1024);
        await Promise.resolve();
      }
    };
    const chunks = gzipToS2(largeInput());
    await chunks.next();
    await chunks.next();
    await chunks.return();
    assert.ok(piecesRead < 60, `${piecesRead} pieces were read for the first MiB`);
  });
});
