import assert from 'node:assert/strict';
import type { PlannedUpload } from '../../../../src/engine/jobs/restore/plan/restorePlan';
import { countConsumedMessages } from '../../../../src/engine/jobs/restore/upload/countConsumedMessages';
import type { StreamState } from '../../../../src/engine/model';

describe('the explanation for a restored interest stream that has neither consumers nor messages', () => {
  function explain(consumers: object[]) {
    const upload = {
      config: { name: 'A', retention: 'interest' },
      summary: { format: 'v1', lastSeq: 10n, consumers },
      source: { name: 'A', archivePath: 'stream.tar.s2', missingConsumers: [] },
    } as unknown as PlannedUpload;
    const reading = { state: { lastSeq: 10n } as StreamState, ranges: [], consumers: [] };
    const counts = { finished: 10, unneeded: 10, failed: 0, unusedDeliveries: 0 };
    return countConsumedMessages(upload, reading, () => Promise.resolve(counts));
  }

  it('is the expiry of its ephemeral consumer', async () => {
    const explanation = await explain([{ name: 'watcher', config: {} }]);
    assert.equal(explanation?.maxRemoved, 10);
    assert.match(explanation.cause, /consumers have expired/);
  });

  it('is missing if the backup has no consumer either', async () => {
    assert.equal(await explain([]), undefined);
  });
});
