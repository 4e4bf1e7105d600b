import assert from 'node:assert/strict';
import { RetentionPolicy } from 'nats';
import { drainConsumer } from '../../../support/application/checkAftermath';
import { assertReceived } from '../../../support/application/ledger';
import { backlog, mergeCommand, useSwapSite } from '../../../support/application/useSwapSite';
import { eventually } from '../../../support/eventually';
import { newestVersion } from '../../../support/servers/tools';
import { deleteStream, withClient } from '../../../support/streams/sampleStreams';

describe(`a closed upload that loses a consumer or a message on a cluster of nats-server ${newestVersion}`, () => {
  const site = useSwapSite(newestVersion, 3);

  it('is repeated, so that the consumer delivers its backlog', async () => {
    await site.loseBacklog();
    const deleteWorker = () =>
      withClient(site.url(), (_, jsm) => eventually(() => jsm.consumers.delete('ORDERS', 'worker')));
    const run = site.startHeld(mergeCommand, (step) => (step === 'before the comparison' ? deleteWorker() : undefined));
    const { code, out, log } = await run.ended;
    assert.equal(code, 0, out + log);
    assert.match(log, /Uploading it again/);
    assertReceived('worker', await drainConsumer(site.url(), 'ORDERS', 'worker'), { payloads: backlog });
  });

  it('is repeated if an interest stream has fewer messages once it has its replicas', async () => {
    await site.createBacklog({ retention: RetentionPolicy.Interest });
    await site.tool.run(0, 'backup', ...site.target());
    await deleteStream(site.url(), 'ORDERS');
    // An overloaded cluster has dropped the whole backlog at this point.
    const dropMessage = () => withClient(site.url(), (_, jsm) => jsm.streams.deleteMessage('ORDERS', 25));
    const run = site.startHeld(['restore'], (step) => (step === 'before the replication' ? dropMessage() : undefined));
    const { code, out, log } = await run.ended;
    assert.equal(code, 0, out + log);
    assertReceived('worker', await drainConsumer(site.url(), 'ORDERS', 'worker'), { payloads: backlog });
  });
});
