import assert from 'node:assert/strict';
import { Readable } from 'node:stream';
import * as fc from 'fast-check';
import { AgeDecryptor, AgeEncryptor, chunkBytes } from '../../../../src/engine/archive/age/agePayload';
import { MessageIndexer } from '../../../../src/engine/archive/messages/messageIndex';
import { MessageRecord } from '../../../../src/engine/archive/messages/messageSource';
import { readMessages } from '../../../../src/engine/archive/messages/readSections';
import { writeArchiveV1 } from '../../../../src/engine/archive/write/writeArchiveV1';
import { writeArchiveV2 } from '../../../../src/engine/archive/write/writeArchiveV2';
import { assertProperty, sizeNear, splitBytes } from '../../../support/properties';
import { verify } from '../verify';

const bytes = (minLength: number) => fc.uint8Array({ minLength });
const gap = fc.oneof(fc.bigInt(0n, 2n), fc.bigInt(0n, 2n ** 40n));
const time = fc.bigInt(1n, 2n ** 63n - 1n);
const message = fc.record({ gap, nanoseconds: time, subject: bytes(1), headers: bytes(0), body: bytes(0) });

describe('an archive that is written and read back', () => {
  const start = fc.constantFrom(0n, 2n ** 32n - 3n, 2n ** 60n);
  for (const [format, write] of Object.entries({ v1: writeArchiveV1, v2: writeArchiveV2 }))
    it(`has the same messages and last sequence in ${format}`, () =>
      assertProperty(
        { start, parts: fc.array(message), endGap: gap },
        async ({ start: seq, parts, endGap }) => {
          const messages = parts.map((each) => MessageRecord.from({ ...each, seq: (seq += each.gap + 1n) }));
          const last = { seq: seq + endGap, nanoseconds: messages.at(-1)?.nanoseconds ?? 1n };
          const content = { config: { name: 'S' }, messages: () => Readable.from([messages]), last, consumers: [] };
          const chunks: Buffer[] = [];
          const state = await write(content, (chunk) => chunks.push(Buffer.from(chunk)));
          const archive = Buffer.concat(chunks);
          const observer = new MessageIndexer();
          const summary = await verify(archive, { stream: 'S', observer });
          const read = (begin: number, end: number) => Readable.from([archive.subarray(begin, end)]);
          const found: MessageRecord[] = [];
          for await (const batch of readMessages(observer.end(summary), { canSeek: true, read }))
            found.push(...batch.map((each) => each.with()));
          assert.deepEqual(found, messages);
          assert.deepEqual([summary.lastSeq, summary.messages], [last.seq, state['messages']]);
        },
        100,
      ));

  const size = sizeNear(0, chunkBytes, 4 * chunkBytes, 5 * chunkBytes);
  const writes = fc.array(sizeNear(1000, chunkBytes, 2 * chunkBytes), { minLength: 1 });
  it('has the same bytes in an age payload, from any chunk on', () =>
    assertProperty(
      { size, writes, first: fc.nat(4) },
      async ({ size, writes, first }) => {
        const key = { header: Buffer.from('header'), payloadKey: Buffer.alloc(32, 7) };
        const plain = Buffer.alloc(size, 'no chunk is like the next');
        const chunks: Buffer[] = [];
        const encryptor = await AgeEncryptor.create(key, (chunk) => chunks.push(Buffer.from(chunk)));
        for (const piece of splitBytes(plain, writes)) encryptor.write(piece);
        encryptor.end();
        const file = Buffer.concat(chunks);
        const decryptor = await AgeDecryptor.create(key, file.length);
        const read = decryptor.decrypt(first, file.subarray(decryptor.offsetOf(first)), (length) =>
          Buffer.alloc(length),
        );
        assert.ok(read.equals(plain.subarray(first * chunkBytes)) && decryptor.plaintextBytes === size);
      },
      100,
    ));
});
