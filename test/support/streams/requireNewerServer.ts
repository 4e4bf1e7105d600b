import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { hash64, hashKeys } from '../../../src/engine/archive/bytes/highwayHash';
import type { NatsServer } from '../servers/natsServer';
import { streamFolderOf } from '../servers/streamFolderOf';

/** Marks a stream on a stopped standalone server (2.12+) as requiring a newer server, to simulate a downgrade. */
export function markStreamAsRequiringNewerServer({ storeDirectory }: NatsServer, stream: string): void {
  const folder = streamFolderOf(storeDirectory, stream);
  const path = join(folder, 'meta.inf');
  const changed = readFileSync(path, 'utf8').replace(/"_nats.req.level":"\d+"/, '"_nats.req.level":"99"');
  writeFileSync(path, changed);
  const sum = hash64(hashKeys.stream(stream), Buffer.from(changed));
  writeFileSync(join(folder, 'meta.sum'), Buffer.from(sum).toString('hex'));
}
