import assert from 'node:assert/strict';
import { natsServerVersions } from '../../support/servers/tools';
import { runCampaign } from '../../support/mutation/campaign';

/** Milliseconds for each server; `npm run mutate` has more. */
const enough = 5000;

describe('archives of real servers with something changed @full', () => {
  for (const version of natsServerVersions) {
    it(`are whole only if nats-server ${version} restores just what is told of them`, async () => {
      const { faults, whole } = await runCampaign({ version, seed: 1, count: 200, enough });
      assert.deepEqual(faults, []);
      assert.ok(whole > 0, 'some of them are whole');
    });
  }
});
