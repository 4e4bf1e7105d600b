import assert from 'node:assert/strict';
import { createPlacementRetry } from '../../../../src/engine/jobs/restore/plan/probePlacement';
import type { JetStreamApi } from '../../../../src/engine/nats/api/jetstreamApi';
import { serverRules } from '../../../../src/engine/nats/api/serverRules';

describe('a rejected placement without a fence', () => {
  const isRepeated = (reasons: string) => {
    const shouldRetry = createPlacementRetry({ rules: serverRules('2.15.4') } as JetStreamApi, {});
    return shouldRetry({ serverText: `no suitable peers for placement, ${reasons}` });
  };

  it('is requested again for its storage, even if another server has reached max_ha_assets', async () => {
    assert.equal(await isRepeated('miscellaneous issue'), false);
    assert.equal(await isRepeated('insufficient storage, miscellaneous issue'), true);
  });
});
