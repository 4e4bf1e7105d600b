import { damageStoredText } from '../streams/damageMessage';
import { withClient } from '../streams/sampleStreams';
import type { useStoreSite } from './storeSite';

/** Returns a store whose stream S has 20 messages, of which the 15th is damaged. Calls `backUp` after the 10th. */
export async function writeDamagedStore(
  site: ReturnType<typeof useStoreSite>,
  backUp: (url: string) => Promise<unknown>,
): Promise<string> {
  const store = await site.writeStore((url) =>
    withClient(url, async (nc, jsm) => {
      await jsm.streams.add({ name: 'S', subjects: ['s'] });
      for (let seq = 1; seq <= 20; seq++) {
        await nc.jetstream().publish('s', Buffer.from(`message ${seq}`));
        if (seq === 10) await backUp(url);
      }
    }),
  );
  damageStoredText(store, 'S', 'message 15');
  return store;
}
