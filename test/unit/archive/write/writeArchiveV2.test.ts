import assert from 'node:assert/strict';
import { createHash, randomBytes } from 'node:crypto';
import { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { S2Decoder } from '../../../../src/engine/archive/s2/s2Stream';
import { readEntries, type ArchiveEntry } from '../../../../src/engine/archive/v2/readEntries';
import { writeArchiveV2 } from '../../../../src/engine/archive/write/writeArchiveV2';
import { natsArchivePlainSha256, realV2Archive } from '../vectors';

async function readAllEntries(archive: Buffer): Promise<ArchiveEntry[]> {
  const entries: ArchiveEntry[] = [];
  for await (const batch of readEntries(Readable.from([archive]))) entries.push(...batch);
  return entries;
}

describe('writeArchiveV2', () => {
  it('reproduces the content of an archive that a server wrote, byte for byte', async () => {
    const written = await buffer(writeArchiveV2(readEntries(Readable.from([realV2Archive]))));
    const hash = createHash('sha256');
    new S2Decoder((plain) => hash.update(plain)).write(written);
    assert.equal(hash.digest('hex'), natsArchivePlainSha256);
  });

  it('preserves large messages, large sequences and subjects that are not UTF-8', async () => {
    const entries = [0, 3_000_000, 1, 1_048_570].map((size, index) => ({
      name: `a.\xff${index}`,
      time: index === 0 ? -1n : 1_795_479_819_587_654_204n,
      seq: 2n ** 60n + BigInt(index),
      headers: randomBytes(index),
      body: randomBytes(size),
    }));
    assert.deepEqual(await readAllEntries(await buffer(writeArchiveV2(Readable.from([entries])))), entries);
  });

  it('writes an archive that the reader rejects if its last chunk is missing', async () => {
    const entry = { name: 'a', time: 1n, seq: 1n, headers: Buffer.alloc(0), body: randomBytes(2_000_000) };
    const chunks = (await Readable.from(writeArchiveV2(Readable.from([[entry]]))).toArray()) as Uint8Array[];
    await assert.rejects(readAllEntries(Buffer.concat(chunks.slice(0, -1))), { code: 'archiveTruncated' });
  });
});
