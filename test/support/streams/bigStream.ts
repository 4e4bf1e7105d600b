import { randomBytes } from 'node:crypto';
import { StorageType, StoreCompression } from 'nats';
import { eventually } from '../eventually';
import { withClient } from './sampleStreams';

export interface BigStreamOptions {
  name: string;
  megabytes: number;
  /** Size of each message body in bytes. Default: 32 KiB. */
  messageSize?: number;
  replicas?: number;
  credentials?: { user: string; pass: string };
  /** Whether every other message body is highly compressible. */
  mixed?: boolean;
  /** Whether the stream is compressed, so that a restore does not convert its V2 archive. Only V2 leaves a partial stream. */
  keepsFormat?: boolean;
  isInMemory?: boolean;
}

/**
 * Creates a stream with incompressible message bodies, so that its archive is as large as the stream, unless `mixed` is
 * set.
 */
export async function createBigStream(url: string, options: BigStreamOptions): Promise<void> {
  const { name, megabytes, messageSize = 32 * 1024, replicas = 1, credentials, mixed = false } = options;
  const createAndFill = async (...[nc, jsm]: Parameters<Parameters<typeof withClient>[1]>) => {
    await jsm.streams.add({
      name,
      subjects: [`${name.toLowerCase()}.>`],
      storage: options.isInMemory ? StorageType.Memory : StorageType.File,
      num_replicas: replicas,
      ...(options.keepsFormat && { compression: StoreCompression.S2 }),
    });
    const js = nc.jetstream();
    const count = Math.ceil((megabytes * 1024 * 1024) / messageSize);
    for (let id = 0; id < count;) {
      const batch: Promise<unknown>[] = [];
      for (; batch.length < 64 && id < count; id += 1) {
        const data = mixed && id % 2 === 1 ? Buffer.alloc(messageSize, `order ${id}, `) : randomBytes(messageSize);
        const publish = () => js.publish(`${name.toLowerCase()}.${id % 100}`, data);
        // In a cluster, the stream's subject interest takes a moment to reach the connected server.
        if (id === 0) await eventually(publish);
        else batch.push(publish());
      }
      await Promise.all(batch);
    }
  };
  await withClient(url, createAndFill, credentials);
}
