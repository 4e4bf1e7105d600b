import assert from 'node:assert/strict';
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import type { NatsServer } from '../servers/natsServer';
import { firstBlockOf } from '../servers/streamFolderOf';

/** Stops a standalone server, flips one bit of `text` in a stream, and starts the server again. */
export async function damageMessage(server: NatsServer, stream: string, text: string): Promise<NatsServer> {
  await server.end();
  damageStoredText(server.storeDirectory, stream, text);
  return await server.restart();
}

/** Flips one bit of `text` in the first block that has it, of a stream whose server is stopped. */
export function damageStoredText(storeDirectory: string, stream: string, text: string): void {
  const folder = dirname(firstBlockOf(storeDirectory, stream));
  const block = readdirSync(folder)
    .filter((name) => name.endsWith('.blk'))
    .sort((a, b) => parseInt(a) - parseInt(b))
    .map((name) => join(folder, name))
    .find((path) => readFileSync(path).includes(text));
  assert.ok(block, `No block of ${stream} has "${text}".`);
  const bytes = readFileSync(block);
  const offset = bytes.indexOf(text);
  bytes.writeUInt8(bytes.readUInt8(offset) ^ 1, offset);
  writeFileSync(block, bytes);
}
