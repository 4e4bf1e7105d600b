import assert from 'node:assert/strict';
import { hash64, hashKeys } from '../../../../src/engine/archive/bytes/highwayHash';
import { loadWasm } from '../../../../src/engine/archive/bytes/wasm';
import { decompressBlock } from '../../../../src/engine/archive/store/decompressBlock';
import { scanDamagedBlock } from '../../../../src/engine/archive/store/scanDamagedBlock';
import { SeededRandom } from '../../../support/mutation/seededRandom';

const key = hashKeys.block('A', 1);
const tombstoneFlag = 1n << 62n;

function encodeRecord(
  seq: bigint,
  time: bigint,
  body: Buffer = Buffer.alloc(33, Number(seq & 0xffn)),
  subject = 'a',
): Buffer {
  const header = Buffer.alloc(22);
  header.writeUint32LE(30 + subject.length + body.length);
  header.writeBigUint64LE(seq, 4);
  header.writeBigUint64LE(time, 12);
  header.writeUint16LE(subject.length, 20);
  const content = Buffer.concat([Buffer.from(subject), body]);
  return Buffer.concat([header, content, hash64(key, Buffer.concat([header.subarray(4, 20), content]))]);
}

const encodeTombstone = (seq: bigint) => encodeRecord(seq | tombstoneFlag, 0n, Buffer.alloc(0), '');

function scan(block: Buffer) {
  const { messages, deletions } = scanDamagedBlock(block, key, undefined);
  return { messages: messages.map(({ seq }) => Number(seq)), deletions: deletions.map(({ seq }) => Number(seq)) };
}

describe('scanning a damaged block', () => {
  it('loses only the record with a wrong bit, wherever that is', () => {
    // Each record has 64 bytes, so a wrong length can point to a later record.
    const block = Buffer.concat([1n, 2n, 3n, 4n, 5n, 6n].map((seq) => encodeRecord(seq, 100n + seq)));
    for (let bit = 0; bit < block.length * 8; bit++) {
      // The checksum does not cover the length of the subject.
      if ((bit >> 3) % 64 === 20) continue;
      const damaged = Buffer.from(block);
      damaged[bit >> 3]! ^= 1 << (bit & 7);
      const messages = [1, 2, 3, 4, 5, 6].filter((seq) => seq !== (bit >> 9) + 1);
      assert.deepEqual(scan(damaged), { messages, deletions: [] }, `bit ${bit}`);
    }
  });

  it("takes no record from an older block in a damaged message's body", () => {
    const older = [encodeTombstone(1n), encodeRecord(50n, 1n), encodeRecord(51n, 2n), encodeTombstone(3n)];
    const carrier = encodeRecord(2n, 102n, Buffer.concat(older)).fill(0, 0, 12);
    const block = Buffer.concat([encodeRecord(1n, 101n), carrier, encodeTombstone(2n), encodeRecord(3n, 103n)]);
    assert.deepEqual(scan(block), { messages: [1, 3], deletions: [2] });
  });

  it('hashes a bounded amount of random or crafted bytes, and finds the record after them', () => {
    const random = new SeededRandom(1);
    const size = 1024 * 1024;
    const plausible = encodeRecord(5n, 200n).subarray(0, 22);
    plausible.writeUint32LE(size / 2);
    const inputs = [
      Buffer.alloc(size).map(() => random.intBelow(256)),
      Buffer.alloc(size, plausible),
      Buffer.alloc(size),
    ];
    const wasm = loadWasm();
    const addressOf = wasm.addressOf.bind(wasm);
    for (const input of inputs) {
      const block = Buffer.concat([encodeRecord(1n, 101n), input, encodeRecord(9n, 300n)]);
      let copied = 0;
      wasm.addressOf = (bytes, start, end) => ((copied += end - start), addressOf(bytes, start, end));
      try {
        assert.deepEqual(scan(block).messages, [1, 9]);
      } finally {
        Reflect.deleteProperty(wasm, 'addressOf');
      }
      assert.ok(copied < 40 * size, `${copied} bytes`);
    }
  });

  it('decompresses any bytes without an error or a message', () => {
    const random = new SeededRandom(2);
    const chunkStart = Buffer.of(0, 40, 0, 0, 1, 2, 3, 4, 0x80, 0x80, 0x40);
    for (let size = 0; size < 20_000; size += 1 + size) {
      for (const bytes of [
        Buffer.alloc(size, chunkStart),
        Buffer.from(Buffer.alloc(size).map(() => random.intBelow(256))),
      ])
        assert.deepEqual(scan(decompressBlock(bytes)), { messages: [], deletions: [] });
    }
  });
});
