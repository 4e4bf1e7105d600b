import assert from 'node:assert/strict';
import { Worker } from 'node:worker_threads';
import { join } from 'node:path';
import { ByteRing } from '../../../../src/engine/transfer/threads/byteRing';
import { repositoryRoot } from '../../../support/servers/tools';

/** Worker script that reads the whole ring and posts the concatenated bytes. */
const readerScript = `
  const { parentPort, workerData } = require('node:worker_threads');
  const { ByteRing } = require(workerData.file);
  const ring = new ByteRing(workerData.memory);
  const all = [];
  for (let bytes = ring.next(); bytes !== undefined; bytes = ring.next()) all.push(Buffer.from(bytes));
  parentPort.postMessage(Buffer.concat(all));
`;
const file = join(repositoryRoot, 'out', 'src', 'engine', 'transfer', 'threads', 'byteRing.js');

describe('ByteRing', () => {
  it('delivers every byte to another thread in order, including writes larger than its capacity', async () => {
    const memory = ByteRing.memory(1000);
    const ring = new ByteRing(memory);
    const worker = new Worker(readerScript, { eval: true, workerData: { file, memory } });
    const received = new Promise<Uint8Array>((resolve, reject) => worker.on('message', resolve).on('error', reject));
    const sent: Uint8Array[] = [];
    for (const length of [1, 999, 1000, 2500, 7, 0, 1001]) {
      const piece = Uint8Array.from({ length }, (_, index) => (index * 7 + length) % 251);
      assert.equal(ring.write(piece, Infinity), true);
      sent.push(piece);
    }
    ring.end();
    assert.deepEqual(Buffer.from(await received), Buffer.concat(sent));
  });

  it('accepts no more than its capacity if nothing is read', () => {
    const ring = new ByteRing(ByteRing.memory(10));
    assert.equal(ring.write(new Uint8Array(10), 0), true);
    assert.equal(ring.write(new Uint8Array(1), 0), false);
    assert.equal(ring.used, 10);
  });

  it('blocks neither reader nor writer after it is dropped', () => {
    const memory = ByteRing.memory(10);
    const writer = new ByteRing(memory);
    const other = new ByteRing(memory);
    writer.write(new Uint8Array(10), 0);
    other.drop();
    assert.equal(other.next(), undefined);
    assert.equal(writer.write(new Uint8Array(20), Infinity), true);
  });
});
