import { backdateSet, createBackup } from '../disk/backupSetFixtures';
import { withClient } from './sampleStreams';

/**
 * Creates the streams CACHE and KV_CONF and two backup sets of them. Returns the paths of the sets.
 *
 * The set of 2026-11-23 has 2 messages of CACHE and 1 of KV_CONF. The set of 2026-11-24 has 4 and 2.
 */
export async function createTwoDaysOfBackups(
  url: string,
  context: string,
  backupFolder: string,
): Promise<[older: string, newer: string]> {
  return await withClient(url, async (nc, jsm) => {
    for (const name of ['CACHE', 'KV_CONF'])
      await jsm.streams.add({ name, subjects: [name === 'CACHE' ? name : `${name}.*`] });
    const backUp = async (day: string) => {
      for (const subject of ['CACHE', 'CACHE', `KV_CONF.${day}`]) await nc.jetstream().publish(subject, day);
      return backdateSet(await createBackup(url, context, backupFolder), day);
    };
    return [await backUp('2026-11-23'), await backUp('2026-11-24')];
  });
}
