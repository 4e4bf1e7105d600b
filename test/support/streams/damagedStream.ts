import { readFileSync, statSync, writeFileSync } from 'node:fs';
import type { StreamConfig } from 'nats';
import { startNatsServer, type NatsServer } from '../servers/natsServer';
import { firstBlockOf } from '../servers/streamFolderOf';
import { withClient } from './sampleStreams';

/** Size of each record: 30 bytes of overhead, the subject `s.x` and the body. */
const recordSize = 1000;
const body = Buffer.alloc(recordSize - 33, 'a');

/** Number of messages in a block of a stream without limits, which holds 8 MiB. */
export const messagesPerBlock = Math.floor((8 * 1024 * 1024) / recordSize);

export interface DamagedStreamOptions {
  version: string;
  messages: number;
  config?: Partial<StreamConfig>;
}

export interface DamagedStream {
  url: string;
  /** Flips a bit in a message of the first block, after the server has dropped that block from its cache. */
  damage: (seq: number, part: 'body' | 'length') => Promise<void>;
  publish: (count: number) => Promise<void>;
  restart: () => Promise<void>;
  /** Returns the size of the first block in messages. */
  countRecords: () => number;
}

/** Runs `test` with a server whose stream S can be damaged on disk. */
export async function withDamagedStream(
  { version, messages, config }: DamagedStreamOptions,
  test: (stream: DamagedStream) => Promise<void>,
): Promise<void> {
  const servers: NatsServer[] = [await startNatsServer({ version })];
  const { url, storeDirectory } = servers[0]!;
  const block = firstBlockOf(storeDirectory, 'S');
  const restart = async () => {
    await servers[0]!.end();
    servers.unshift(await servers[0]!.restart());
  };
  const damage = async (seq: number, part: 'body' | 'length') => {
    await restart();
    const bytes = readFileSync(block);
    bytes[(seq - 1) * recordSize + (part === 'body' ? 100 : 3)]! ^= 0x40;
    writeFileSync(block, bytes);
  };
  const publish = (count: number) =>
    withClient(url, async (nc) => {
      for (let sent = 0; sent < count; sent += 500) {
        const batch = Array.from({ length: Math.min(500, count - sent) }, () => nc.jetstream().publish('s.x', body));
        await Promise.all(batch);
      }
    });
  try {
    await withClient(url, (_, jsm) => jsm.streams.add({ name: 'S', subjects: ['s.*'], ...config }));
    await publish(messages);
    await test({ url, damage, publish, restart, countRecords: () => statSync(block).size / recordSize });
  } finally {
    for (const server of servers) await server.stop();
  }
}
