import assert from 'node:assert/strict';
import { natsServerVersions } from '../../support/servers/tools';
import { runMutationCampaign } from '../../support/mutation/campaign';

/** Time limit per server, in milliseconds. `npm run mutate` runs longer. */
const timeLimitMs = 5000;

describe('mutated archives of real servers', () => {
  for (const version of natsServerVersions) {
    it(`pass verification only if nats-server ${version} restores exactly the content that verification reports`, async () => {
      const { faults, whole } = await runMutationCampaign({ version, seed: 1, count: 200, enough: timeLimitMs });
      assert.deepEqual(faults, []);
      assert.ok(whole > 0, 'at least one mutated archive must be intact');
    });
  }
});
