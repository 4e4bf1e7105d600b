import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import type { NatsServer } from '../servers/natsServer';
import { firstBlockOf } from '../servers/streamFolderOf';

/** Stops a standalone server, flips one bit of `text` in the first block of a stream, and starts the server again. */
export async function damageMessage(server: NatsServer, stream: string, text: string): Promise<NatsServer> {
  await server.end();
  damageStoredText(server.storeDirectory, stream, text);
  return await server.restart();
}

/** Flips one bit of `text` in the first block of a stream whose server is stopped. */
export function damageStoredText(storeDirectory: string, stream: string, text: string): void {
  const block = firstBlockOf(storeDirectory, stream);
  const bytes = readFileSync(block);
  const offset = bytes.indexOf(text);
  assert.ok(offset >= 0);
  bytes.writeUInt8(bytes.readUInt8(offset) ^ 1, offset);
  writeFileSync(block, bytes);
}
