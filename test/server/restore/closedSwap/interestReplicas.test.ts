import assert from 'node:assert/strict';
import { DeliverPolicy, RetentionPolicy } from 'nats';
import { backlog, mergeCommand, unreplicatedInterest, useSwapSite } from '../../../support/application/useSwapSite';
import { withClient } from '../../../support/streams/sampleStreams';

describe('a merged interest stream with an idle worker on a cluster of nats-server 2.15.2', () => {
  const site = useSwapSite('2.15.2', 3);

  beforeEach(() => site.loseBacklog({ retention: RetentionPolicy.Interest }, { deliver_policy: DeliverPolicy.All }));

  it('keeps the first new messages on every replica', async () => {
    await site.exportFiles();
    const app = await site.startApplication('only retries', true);
    await site.run(0, ...mergeCommand);
    await app.ledger.awaitWrites(100);
    await app.stop();
    const payloads = [...backlog, ...app.ledger.acknowledged.map(({ payload }) => payload)];
    // A message can be stored although its acknowledgment was late.
    await site.checkAftermath({ consumers: { worker: { payloads, maxRepeats: Infinity } } });
  });

  it('is not reported as a success if a client keeps its consumer from being replicated', async () => {
    await site.startApplication('declares its consumer again', true);
    let isReplicated = false;
    const readWorker = async () => {
      const { cluster } = await withClient(site.url(), (_, jsm) => jsm.consumers.info('ORDERS', 'worker'));
      isReplicated = cluster?.replicas?.length === 2;
    };
    const { code, out } = await site.start(mergeCommand, (step) =>
      step === 'before the opening' ? readWorker() : undefined,
    ).ended;
    // The server can finish between two declarations.
    assert.ok(code === 0 ? isReplicated : code === 3 && unreplicatedInterest.test(out), out);
  });
});
