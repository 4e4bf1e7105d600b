import assert from 'node:assert/strict';
import { createHash, randomBytes } from 'node:crypto';
import { Readable } from 'node:stream';
import { MessageRecord } from '../../../../src/engine/archive/messages/messageSource';
import { readEntries } from '../../../../src/engine/archive/messages/readEntries';
import { S2Decoder } from '../../../../src/engine/archive/s2/s2Stream';
import { EntryWriter } from '../../../../src/engine/archive/write/entryWriter';
import { natsArchivePlainSha256, realV2Archive } from '../vectors';

async function readAllEntries(chunks: Uint8Array[]): Promise<MessageRecord[]> {
  const entries: MessageRecord[] = [];
  for await (const batch of readEntries(Readable.from(chunks))) entries.push(...batch);
  return entries;
}

function writeEntries(entries: MessageRecord[]): Uint8Array[] {
  const chunks: Uint8Array[] = [];
  const writer = new EntryWriter((chunk) => chunks.push(Buffer.from(chunk)));
  for (const entry of entries) writer.add(entry);
  writer.end();
  return chunks;
}

describe('EntryWriter', () => {
  it('reproduces the content of an archive that a server wrote, byte for byte', async () => {
    const written = Buffer.concat(writeEntries(await readAllEntries([realV2Archive])));
    const hash = createHash('sha256');
    new S2Decoder((plain) => hash.update(plain)).write(written);
    assert.equal(hash.digest('hex'), natsArchivePlainSha256);
  });

  it('preserves large messages, large sequences and subjects that are not UTF-8', async () => {
    const messages = [0, 3_000_000, 1, 1_048_570].map((size, index) => ({
      seq: 2n ** 60n + BigInt(index),
      nanoseconds: index === 0 ? -1n : 1_795_479_819_587_654_204n,
      subject: Buffer.from(`a.\xff${index}`, 'latin1'),
      headers: randomBytes(index),
      body: randomBytes(size),
    }));
    const entries = await readAllEntries(writeEntries(messages.map((message) => MessageRecord.from(message))));
    assert.deepEqual(
      entries.map(({ seq, nanoseconds, subject, headers, body }) => ({ seq, nanoseconds, subject, headers, body })),
      messages,
    );
  });

  it('writes an archive that the reader rejects if its last chunk is missing', async () => {
    const parts = { subject: Buffer.from('a'), headers: Buffer.alloc(0), body: randomBytes(2_000_000) };
    const chunks = writeEntries([MessageRecord.from({ seq: 1n, nanoseconds: 1n, ...parts })]);
    await assert.rejects(readAllEntries(chunks.slice(0, -1)), { code: 'archiveTruncated' });
  });
});
