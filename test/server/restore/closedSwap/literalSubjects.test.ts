import assert from 'node:assert/strict';
import type { NatsError } from 'nats';
import { describeServers, mergeCommand, swapServers, useSwapSite } from '../../../support/application/useSwapSite';
import { withClient } from '../../../support/streams/sampleStreams';
import { tierSuffixFor } from '../../../support/tiers';

for (const { version, replicas } of swapServers) {
  describe(`a fence that holds a publisher's subject on ${describeServers(version, replicas)}`, () => {
    const site = useSwapSite(version, replicas);
    const tags = replicas > 1 ? `@versions @quick${tierSuffixFor(version)}` : '@matrix';

    it(`does not acknowledge a retry with the same message ID ${tags}`, async () => {
      await site.loseBacklog({ subjects: ['ORDERS.old', 'ORDERS.lost'] });
      const replies: unknown[] = [];
      const publishTwice = () =>
        withClient(site.url(), async (nc) => {
          const publish = () => nc.jetstream({ timeout: 1000 }).publish('ORDERS.old', '', { msgID: 'a' });
          while (replies.length < 2) replies.push(await publish().catch((error: NatsError) => error.code));
        });
      const { ended } = site.startHeld(mergeCommand, (step) =>
        step === 'before the upload' ? publishTwice() : undefined,
      );
      const { code, out, log } = await ended;
      assert.deepEqual(replies, ['TIMEOUT', 'TIMEOUT']);
      assert.equal(code, 0, out + log);
    });
  });
}
