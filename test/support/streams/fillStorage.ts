import assert from 'node:assert/strict';
import { eventually } from '../eventually';
import type { Deployment } from '../servers/deployment';

/** Creates the replicated stream ORDERS on servers with less than 10 MB of storage, and fills it until it has no leader. */
export async function fillStorage(site: Deployment): Promise<void> {
  await site.createStream('ORDERS', 'n1', 3);
  await site.withClient(async (nc, jsm) => {
    await assert.rejects(async () => {
      for (let count = 0; count < 100; count++) await nc.jetstream().publish('ORDERS', new Uint8Array(100_000));
    });
    await eventually(async () => assert.ok(!(await jsm.streams.info('ORDERS')).cluster?.leader));
  });
}
