import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { loadWasm } from '../../../../src/engine/archive/bytes/wasm';
import { S2Decoder } from '../../../../src/engine/archive/s2/s2Stream';
import { s2Header, encodeSmallestS2Chunk, encodeUncompressedS2Chunk } from '../../../../src/engine/archive/s2/writeS2';
import { encodeS2 } from '../makeArchive';
import { natsArchivePlainSha256, realV2Archive } from '../vectors';

function decode(stream: Uint8Array, slice = stream.length): Buffer {
  const plain: Buffer[] = [];
  const decoder = new S2Decoder((bytes) => plain.push(Buffer.from(bytes)));
  for (let at = 0; at < stream.length; at += slice) decoder.write(stream.subarray(at, at + slice));
  decoder.end();
  const all = Buffer.concat(plain);
  assert.equal(decoder.uncompressedBytes, all.length);
  assert.equal(decoder.compressedBytes, stream.length);
  return all;
}

function chunk(type: number, body: Uint8Array): Buffer {
  const size = body.length;
  return Buffer.concat([Uint8Array.of(type, size & 255, (size >> 8) & 255, size >> 16), body]);
}

const damagedError = { code: 'archiveDamaged' };
const helloChunk = encodeUncompressedS2Chunk(Buffer.from('hello'));

describe('s2Stream', () => {
  it('decodes a real stream in slices of every size', () => {
    for (let slice = 1; slice <= realV2Archive.length; slice++) {
      const plain = decode(realV2Archive, slice);
      assert.equal(createHash('sha256').update(plain).digest('hex'), natsArchivePlainSha256);
    }
  });

  it('rejects a real stream that is truncated at any offset', () => {
    for (let size = 0; size < realV2Archive.length; size++) {
      // The identifier alone is a valid empty stream.
      if (size === s2Header.length) continue;
      assert.throws(() => decode(realV2Archive.subarray(0, size)), { code: 'archiveTruncated' }, `${size} bytes`);
    }
  });

  it('either fails or returns the original content if any bit is flipped', () => {
    const plain = decode(realV2Archive);
    const harmlessOffsets: number[] = [];
    for (let at = 0; at < realV2Archive.length; at++) {
      for (let bit = 0; bit < 8; bit++) {
        const changed = Buffer.from(realV2Archive);
        changed[at]! ^= 1 << bit;
        try {
          assert.deepEqual(decode(changed), plain, `byte ${at}, bit ${bit}`);
          harmlessOffsets.push(at);
        } catch (error) {
          assert.equal((error as Error).name, 'BackupError', `byte ${at}, bit ${bit}: ${String(error)}`);
        }
      }
    }
    // The checksum covers the decoded content, so a changed copy offset is harmless if it points to identical bytes.
    assert.deepEqual(harmlessOffsets, [422]);
  });

  it('round-trips uncompressed chunks', () => {
    const bytes = Buffer.from(Uint8Array.from({ length: 5000 }, (_, i) => (i * i) & 255));
    for (const chunkSize of [1, 999, 5000]) assert.deepEqual(decode(encodeS2(bytes, chunkSize), 7), bytes);
  });

  it('does not modify its input', () => {
    const stream = encodeS2(Buffer.from('hello'));
    const decoder = new S2Decoder((bytes) => bytes.fill(0));
    decoder.write(stream);
    assert.deepEqual(stream, encodeS2(Buffer.from('hello')));
  });

  it('reads two concatenated streams as one', () => {
    const concatenated = Buffer.concat([encodeS2(Buffer.from('one ')), encodeS2(Buffer.from('two'))]);
    for (let slice = 1; slice <= concatenated.length; slice++)
      assert.equal(decode(concatenated, slice).toString(), 'one two');
  });

  it('skips padding and a seek index, in slices of any size', () => {
    const padding = chunk(0xfe, Buffer.alloc(300, 7));
    const index = chunk(0x99, Buffer.from('s2idx\0...'));
    const stream = Buffer.concat([s2Header, padding, helloChunk, chunk(0xfe, Buffer.alloc(0)), helloChunk, index]);
    for (let slice = 1; slice <= stream.length; slice++) assert.equal(decode(stream, slice).toString(), 'hellohello');
  });

  it('enforces the smaller Snappy block limit after a Snappy identifier', () => {
    const snappy = chunk(0xff, Buffer.from('sNaPpY'));
    assert.equal(decode(Buffer.concat([snappy, helloChunk])).toString(), 'hello');
    const large = encodeUncompressedS2Chunk(Buffer.alloc(65537));
    assert.throws(() => decode(Buffer.concat([snappy, large])), damagedError);
    assert.equal(decode(Buffer.concat([snappy, s2Header, large])).length, 65537);
  });

  it('rejects input that is not a valid S2 stream', () => {
    const invalidCases: [string, Uint8Array][] = [
      ['no identifier', helloChunk],
      ['text', Buffer.from('hello')],
      ['gzip', Buffer.from([0x1f, 0x8b, 8, 0])],
      ['a wrong identifier', chunk(0xff, Buffer.from('S2sTwX'))],
      ['an identifier of the wrong length', chunk(0xff, Buffer.from('S2sTwO!'))],
      ['an uncompressed chunk without its checksum', Buffer.concat([s2Header, chunk(1, Buffer.alloc(3))])],
      ['a compressed chunk without a block', Buffer.concat([s2Header, chunk(0, Buffer.alloc(4))])],
      ['an uncompressed chunk of more than 4 MiB', Buffer.concat([s2Header, Uint8Array.of(1, 5, 0, 0x40)])],
      ['a compressed chunk of more than 5 MiB', Buffer.concat([s2Header, Uint8Array.of(0, 1, 0, 0x50)])],
      [
        'a block of 4 MiB and one byte',
        Buffer.concat([s2Header, chunk(0, Uint8Array.of(0, 0, 0, 0, 0x81, 0x80, 0x80, 2))]),
      ],
    ];
    for (const type of [0x02, 0x7f, 0x80, 0x98, 0x9a, 0xfd]) {
      invalidCases.push([`a chunk of type ${type}`, Buffer.concat([s2Header, chunk(type, Buffer.from('abc'))])]);
    }
    for (const [description, stream] of invalidCases) assert.throws(() => decode(stream), damagedError, description);
  });

  it('accepts an empty uncompressed chunk', () => {
    assert.equal(
      decode(Buffer.concat([s2Header, encodeUncompressedS2Chunk(Buffer.alloc(0)), helloChunk])).toString(),
      'hello',
    );
  });

  it('emits content in WebAssembly memory, so that messages need no further copy', () => {
    for (const chunk of [encodeUncompressedS2Chunk, encodeSmallestS2Chunk]) {
      const buffers: ArrayBufferLike[] = [];
      const decoder = new S2Decoder((bytes) => buffers.push(bytes.buffer));
      decoder.write(Buffer.concat([s2Header, chunk(Buffer.alloc(1000, 'x'))]));
      assert.deepEqual(
        buffers.map((buffer) => buffer === loadWasm().memory.buffer),
        [true],
      );
    }
  });
});
