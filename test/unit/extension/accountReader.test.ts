import assert from 'node:assert/strict';
import { setTimeout as delay } from 'node:timers/promises';
import { BackupError, type AccountInfo, type JetStreamApi, type StreamListing } from '../../../src/engine';
import { countOf } from '../../../src/engine/helpers';
import { AccountReader } from '../../../src/extension/services/contexts/accountReader';

describe('AccountReader', () => {
  it('keeps reporting a failed stream listing on refreshes that skip the listing', async () => {
    const account = { memory: 0, storage: 0, streams: 1, consumers: 0 } as AccountInfo;
    const api = {
      accountInfo: () => Promise.resolve(account),
      listStreams: async (): Promise<StreamListing> => {
        // A listing this slow is repeated less often.
        await delay(40);
        throw new BackupError('timeout', 'No answer.');
      },
    } as unknown as JetStreamApi;
    const reader = new AccountReader();
    assert.equal((await reader.read(api)).listing.status, 'rejected');
    assert.equal((await reader.refresh(api, false)).listing?.status, 'rejected');
  });

  for (const { streams, isRepeated } of [
    { streams: 1, isRepeated: true },
    { streams: 1000, isRepeated: false },
  ])
    it(`${isRepeated ? 'repeats' : 'postpones'} a slow listing of ${countOf(streams, 'stream')} after an advisory`, async () => {
      const api = {
        accountInfo: () => Promise.resolve({ streams }),
        listStreams: () => delay(300, { streams: [], missing: [] }),
      } as unknown as JetStreamApi;
      const reader = new AccountReader();
      await reader.read(api);
      await delay(300);
      assert.equal((await reader.refresh(api, true)).listing !== undefined, isRepeated);
    });
});
