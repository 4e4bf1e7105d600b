import assert from 'node:assert/strict';
import { DeliverPolicy, RetentionPolicy } from 'nats';
import { useSwapSite } from '../../support/application/useSwapSite';
import { newestVersion } from '../../support/servers/tools';
import { deleteStream, withClient } from '../../support/streams/sampleStreams';

describe(`the comparison of an interest stream whose consumer needs only some subjects on nats-server ${newestVersion}`, () => {
  const site = useSwapSite(newestVersion, 1);

  /** Restores the stream. Before the comparison, it loses some of its backlog, gets new messages, and has some of them consumed. */
  async function restore({ lost = 0, needed = 0, unneeded = 0, consumed = 0 }) {
    const worker = { deliver_policy: DeliverPolicy.All, filter_subject: 'ORDERS.lost' };
    await site.createBacklog({ retention: RetentionPolicy.Interest }, worker);
    await site.tool.run(0, 'backup', ...site.target());
    await deleteStream(site.url(), 'ORDERS');
    const interfere = () =>
      withClient(site.url(), async (nc, jsm) => {
        const js = nc.jetstream();
        const { last_seq: lastSeq } = (await jsm.streams.info('ORDERS')).state;
        for (let index = 0; index < lost; index++) await jsm.streams.deleteMessage('ORDERS', lastSeq - index, false);
        for (let index = 0; index < needed + unneeded; index++)
          await js.publish(index < needed ? 'ORDERS.lost' : 'ORDERS.other');
        const consumer = await js.consumers.get('ORDERS', 'worker');
        for (let index = 0; index < consumed; index++) await (await consumer.next())?.ackAck();
      });
    return await site.startHeld(['restore'], (step) => (step === 'directly after the upload' ? interfere() : undefined))
      .ended;
  }

  it('reports a loss that is smaller than the number of new messages @quick', async () => {
    const { code, out } = await restore({ lost: 2, needed: 5 });
    assert.equal(code, 3, out);
  });

  for (const consumed of [0, 3, 13])
    it(`accepts discarded new messages if ${consumed} others were consumed`, async () => {
      const { code, out } = await restore({ needed: 5, unneeded: 5, consumed });
      assert.equal(code, 0, out);
    });
});
