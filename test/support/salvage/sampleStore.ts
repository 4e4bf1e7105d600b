import assert from 'node:assert/strict';
import { cpSync, readFileSync, writeFileSync } from 'node:fs';
import { withNatsServer } from '../servers/natsServer';
import { firstBlockOf, streamFolderOf } from '../servers/streamFolderOf';
import { createSampleStreams } from '../streams/sampleStreams';

/** Flips one bit in the body of a message of ORDERS, in a store with the sample streams. */
export function damageOrder(store: string, sequence: number): void {
  const path = firstBlockOf(store, 'ORDERS');
  const block = readFileSync(path);
  const offset = block.indexOf(`order ${sequence} `);
  assert.ok(offset > 0, `${path} has no order ${sequence}`);
  block.writeUInt8(block.readUInt8(offset) ^ 1, offset);
  writeFileSync(path, block);
}

/** Adds an account with a copy of ORDERS to a store with the sample streams. */
export function addAccount(store: string, account: string): void {
  cpSync(streamFolderOf(store, 'ORDERS'), streamFolderOf(store, 'ORDERS', account), { recursive: true });
}

/** Lets a server with this JetStream key write the sample streams to a `store_dir`. */
export async function writeEncryptedStore(version: string, storeDirectory: string, key: string): Promise<void> {
  await withNatsServer({ version, storeDirectory, encryption: { key, cipher: 'chachapoly' } }, async (server) => {
    await createSampleStreams(server.url);
    await server.end();
  });
}
