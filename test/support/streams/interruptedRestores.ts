import { randomBytes } from 'node:crypto';
import type { NatsConnection } from 'nats';
import { backupRequest, plainSettings, runBackup } from '../engine/engineRun';
import { eventually } from '../eventually';
import { startPartialRestore, takeSnapshot } from '../servers/rawArchive';
import { withClient } from './sampleStreams';

/**
 * Creates a healthy stream ORDERS in a cluster, and the leftovers of three interrupted restores: SAVED has some of its
 * 60 messages, NAME is only a reserved name, and EMPTY is an empty stream that lacks one of its three replicas.
 * @param restoreConnection Connection that uploads the partial archives.
 * @param backupFolder Folder that receives a complete backup of SAVED, for the context `shop`.
 */
export async function createInterruptedRestores(
  url: string,
  restoreConnection: NatsConnection,
  backupFolder: string,
): Promise<void> {
  await withClient(url, async (nc, jsm) => {
    await jsm.streams.add({ name: 'ORDERS', subjects: ['orders'], num_replicas: 3 });
    await jsm.streams.add({ name: 'SAVED', subjects: ['saved'] });
    for (let id = 0; id < 60; id += 1) {
      await eventually(() => nc.jetstream().publish('saved', randomBytes(50_000), { msgID: String(id) }));
    }
    await runBackup(backupRequest(plainSettings(url, 'shop'), backupFolder, { streams: ['SAVED'] }));
    const archive = await takeSnapshot(nc, 'SAVED');
    await jsm.streams.delete('SAVED');
    await startPartialRestore(restoreConnection, archive, { name: 'SAVED' }, archive.bytes.length / 2);
    await startPartialRestore(restoreConnection, archive, { name: 'NAME', subjects: ['name'] }, 1000);
    await startPartialRestore(
      restoreConnection,
      archive,
      { name: 'EMPTY', subjects: ['empty'], num_replicas: 3 },
      1000,
    );
  });
}
