import assert from 'node:assert/strict';
import { createArchiveVerifier } from '../../../src/engine/archive/open';
import {
  block,
  toBlockFile,
  buildConsumerFiles,
  createMessages,
  buildV2Archive,
  encodeS2,
  createStateEntry,
  buildStreamMetaFiles,
  buildTar,
} from './makeArchive';
import { realV2Archive } from './vectors';
import { getVerificationErrorCode, verify } from './verify';

async function buildSmallTar(): Promise<Buffer> {
  const records = [...createMessages(1, 2), { seq: 3, subject: 'a.c', headers: 'NATS/1.0\r\nK: V\r\n\r\n', body: 'x' }];
  const consumer = await buildConsumerFiles('S', 'c', [22, 2, 0, 0, 0, 0, 0, 0]);
  return buildTar([...(await buildStreamMetaFiles('S')), toBlockFile(1, await block('S', 1, records)), ...consumer]);
}

describe('archive verifier', () => {
  it('summarizes a real V2 archive for any slice size', async () => {
    for (const sliceSize of [1, 2, 9, 100, realV2Archive.length]) {
      const { consumers, ...summary } = await verify(realV2Archive, { slice: sliceSize });
      assert.deepEqual(summary, {
        format: 'v2',
        messages: 2,
        bytes: 93,
        firstSeq: 1n,
        lastSeq: 3n,
        exact: true,
        hasTombstones: false,
        declared: {
          messages: 2,
          bytes: 61,
          last_seq: 3,
          first_ts: '2026-11-24T00:23:39.587654204Z',
          last_ts: '2026-11-24T00:23:39.620034514Z',
        },
        archiveBytes: 564,
        largest: { seq: 1n, size: 23 },
        uncompressedBytes: 721,
      });
      assert.equal(consumers.length, 1);
      assert.equal(consumers[0]?.name, 'c');
      assert.equal(consumers[0]?.config.ack_wait, 30_000_000_000);
      assert.deepEqual(consumers[0]?.position, {
        delivered: { consumer: 1n, stream: 1n },
        ackFloor: { consumer: 0n, stream: 0n },
        ackPending: 1,
        redelivered: 0,
      });
    }
  });

  it('rejects a real V2 archive that is truncated or has a modified byte', async () => {
    for (let size = 0; size < realV2Archive.length; size++) {
      assert.equal(
        await getVerificationErrorCode(realV2Archive.subarray(0, size)),
        'archiveTruncated',
        `${size} bytes`,
      );
    }
    for (let at = 0; at < realV2Archive.length; at++) {
      const changed = Buffer.from(realV2Archive);
      changed[at]! ^= 0xff;
      assert.notEqual(await getVerificationErrorCode(changed), undefined, `byte ${at}`);
    }
  });

  it('rejects a V1 archive that is truncated at a chunk boundary or inside a chunk', async () => {
    const plain = await buildSmallTar();
    assert.equal((await verify(encodeS2(plain, 700), { slice: 1 })).messages, 3);
    // Test the offsets around every tar block boundary, and a sample of the others.
    for (let size = 0; size < plain.length; size++) {
      if (size % 13 !== 0 && (size + 1) % 512 > 2) continue;
      assert.equal(
        await getVerificationErrorCode(encodeS2(plain.subarray(0, size))),
        'archiveTruncated',
        `${size} plain bytes`,
      );
    }
    const intact = encodeS2(plain, 5000);
    for (let size = 0; size < intact.length; size += 17) {
      assert.equal(await getVerificationErrorCode(intact.subarray(0, size)), 'archiveTruncated', `${size} bytes`);
    }
  });

  it('rejects a V1 archive with a modified byte', async () => {
    const intact = encodeS2(await buildSmallTar(), 3000);
    for (let at = 0; at < intact.length; at += at < 40 ? 1 : 19) {
      const changed = Buffer.from(intact);
      changed[at]! ^= 1 << (at & 7);
      assert.notEqual(await getVerificationErrorCode(changed), undefined, `byte ${at}`);
    }
  });

  it('detects the format after eight uncompressed bytes and counts the bytes that it has read', async () => {
    for (const [plain, format] of [
      [buildV2Archive([createStateEntry({})]), 'v2'],
      [(await buildSmallTar()).subarray(0, 512), 'v1'],
    ] as const) {
      const archive = encodeS2(plain, 1);
      const verifier = createArchiveVerifier();
      // The stream identifier, then one nine-byte chunk per uncompressed byte.
      verifier.write(archive.subarray(0, 10 + 7 * 9));
      assert.deepEqual([verifier.format, verifier.uncompressedBytes, verifier.archiveBytes], [undefined, 7, 73]);
      verifier.write(archive.subarray(73, 82));
      assert.deepEqual([verifier.format, verifier.uncompressedBytes, verifier.archiveBytes], [format, 8, 82]);
    }
  });

  it('rethrows the first error on every later call', () => {
    const verifier = createArchiveVerifier({ stream: 'S' });
    const caught: unknown[] = [];
    for (const bytes of [Buffer.from('no'), realV2Archive]) {
      try {
        verifier.write(bytes);
      } catch (error) {
        caught.push(error);
      }
    }
    assert.throws(
      () => verifier.end(),
      (error) => caught.length === 2 && caught.every((each) => each === error),
    );
  });

  it('does not modify its input', async () => {
    const archive = encodeS2(await buildSmallTar());
    const copy = Buffer.from(archive);
    await verify(archive);
    assert.deepEqual(archive, copy);
  });

  it('rejects input that is neither a V1 nor a V2 archive', async () => {
    assert.equal(await getVerificationErrorCode(Buffer.alloc(0)), 'archiveTruncated');
    assert.equal(await getVerificationErrorCode(encodeS2(Buffer.alloc(0))), 'archiveTruncated');
    assert.equal(await getVerificationErrorCode(encodeS2(Buffer.alloc(4096, 'text'))), 'archiveDamaged');
    assert.equal(await getVerificationErrorCode(encodeS2(Buffer.alloc(1024))), 'archiveDamaged');
    assert.equal(await getVerificationErrorCode(Buffer.from('{"config":{}}')), 'archiveDamaged');
  });

  it('names the stream, the problem, its location and the remedy in the error for a truncated archive', async () => {
    await assert.rejects(verify(realV2Archive.subarray(0, 300), { stream: 'V' }), {
      message:
        'The archive of stream "V" is incomplete: it ends inside chunk 2 ' +
        '(chunk 2, byte 300 of the archive). Use another backup, or create a new one.',
    });
  });

  it("points to the server's files if a new snapshot is damaged", async () => {
    await assert.rejects(verify(encodeS2(Buffer.alloc(4096, 'text')), { isNewSnapshot: true }), {
      message: /^The archive is damaged: .* the stream's files on the server may be damaged\./,
    });
  });
});
