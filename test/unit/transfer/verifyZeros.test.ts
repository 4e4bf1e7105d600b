import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { crc32c, maskCrc } from '../../../src/engine/archive/s2/crc32c';
import { WorkerPool } from '../../../src/engine/transfer/threads/workerPool';
import { useTempDir } from '../../support/disk/tempDir';
import { runtime } from '../../support/engine/engineRun';
import { buildV2Entry, encodeS2, createStateEntry, uvarint, varint } from '../archive/makeArchive';

const messageCount = 40;
const blockSize = 4 * 2 ** 20;
const messageSize = 250 * blockSize;

/**
 * Returns a complete S2 block of zeros: one literal byte, a copy of it, and a repeat of that copy to the end of the
 * block.
 */
function buildZeroBlock(): Buffer {
  const repeated = blockSize - 5 - 65540;
  const length = [repeated & 255, (repeated >> 8) & 255, repeated >> 16];
  const body = Buffer.from([0, 0, 0, 0, ...uvarint(blockSize), 0, 0, 1, 1, 0x1d, 0, ...length]);
  body.writeUInt32LE(maskCrc(crc32c(new Uint8Array(blockSize), 0, blockSize)));
  return Buffer.concat([Buffer.from([0, body.length, 0, 0]), body]);
}

describe('an archive of 40 GB of zeros', () => {
  const temp = useTempDir();

  it('reports verification progress and stops promptly when canceled', async () => {
    const state = { messages: messageCount, bytes: messageCount * messageSize, first_seq: 1, last_seq: messageCount };
    const parts = [encodeS2(Buffer.concat([Buffer.from('NATSARC1'), buildV2Entry(createStateEntry(state))]))];
    const body = Buffer.concat(Array<Buffer>(messageSize / blockSize).fill(buildZeroBlock()));
    for (let seq = 1; seq <= messageCount; seq++) {
      const head = [...uvarint(1), ...varint(1), ...uvarint(seq), 0, ...uvarint(messageSize), 0x61];
      parts.push(encodeS2(Buffer.from(head)), body);
    }
    writeFileSync(temp('archive'), Buffer.concat(parts));
    const pool = new WorkerPool(runtime);
    const abort = new AbortController();
    let reports = 0;
    try {
      const task = { kind: 'verify', archivePath: temp('archive'), stream: 'S' } as const;
      const verified = pool.run(task, () => ++reports === 2 && abort.abort(), abort.signal);
      await assert.rejects(verified, { code: 'cancelled' });
    } finally {
      await pool.dispose();
    }
  });
});
