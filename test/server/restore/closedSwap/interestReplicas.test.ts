import assert from 'node:assert/strict';
import { DeliverPolicy, RetentionPolicy } from 'nats';
import { backlog, mergeCommand, useSwapSite } from '../../../support/application/useSwapSite';
import { newestVersion } from '../../../support/servers/tools';

describe(`a merged interest stream with an idle worker on a cluster of nats-server ${newestVersion}`, () => {
  const site = useSwapSite(newestVersion, 3);

  beforeEach(() => site.loseBacklog({ retention: RetentionPolicy.Interest }, { deliver_policy: DeliverPolicy.All }));

  for (const habit of ['only retries', 'declares its consumer again'] as const)
    it(`keeps the first new messages on every replica if the application ${habit}`, async () => {
      await site.exportFiles();
      const app = await site.startApplication(habit, true);
      await site.run(0, ...mergeCommand);
      assert.equal((await site.readInfo()).state.consumer_count, 1);
      await app.ledger.awaitWrites(100);
      await app.stop();
      const payloads = [...backlog, ...app.ledger.acknowledged.map(({ payload }) => payload)];
      // A message can be stored although its acknowledgment was late.
      await site.checkAftermath({ consumers: { worker: { payloads, maxRepeats: Infinity } } });
    });
});
