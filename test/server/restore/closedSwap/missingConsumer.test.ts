import assert from 'node:assert/strict';
import { drainConsumer } from '../../../support/application/checkAftermath';
import { assertReceived } from '../../../support/application/ledger';
import { backlog, mergeCommand, useSwapSite } from '../../../support/application/useSwapSite';
import { eventually } from '../../../support/eventually';
import { newestVersion } from '../../../support/servers/tools';
import { withClient } from '../../../support/streams/sampleStreams';

describe(`a closed upload that loses a consumer on a cluster of nats-server ${newestVersion}`, () => {
  const site = useSwapSite(newestVersion, 3);

  it('is repeated, so that the consumer delivers its backlog', async () => {
    await site.loseBacklog();
    const deleteWorker = () =>
      withClient(site.url(), (_, jsm) => eventually(() => jsm.consumers.delete('ORDERS', 'worker')));
    const run = site.start(mergeCommand, (step) => (step === 'before the comparison' ? deleteWorker() : undefined));
    const { code, out, log } = await run.ended;
    assert.equal(code, 0, out + log);
    assert.match(log, /Uploading it again/);
    assertReceived('worker', await drainConsumer(site.url(), 'ORDERS', 'worker'), { payloads: backlog });
  });
});
