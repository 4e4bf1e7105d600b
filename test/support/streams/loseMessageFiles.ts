import { rmSync } from 'node:fs';
import { join } from 'node:path';
import type { NatsServer } from '../servers/natsServer';
import { streamFolderOf } from '../servers/streamFolderOf';

/** Stops a standalone server, deletes the message files of a stream but not its consumers, and starts the server again. */
export async function loseMessageFiles(server: NatsServer, stream: string): Promise<NatsServer> {
  await server.end();
  rmSync(join(streamFolderOf(server.storeDirectory, stream), 'msgs'), { recursive: true });
  return await server.restart();
}
