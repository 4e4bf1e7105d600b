import assert from 'node:assert/strict';
import { RetentionPolicy } from 'nats';
import { drainConsumer } from '../../support/application/checkAftermath';
import { useFollowedStream } from '../../support/application/useFollowedStream';
import { eventually } from '../../support/eventually';
import { newestVersion } from '../../support/servers/tools';

describe(`the backup after the merge of a followed interest stream on nats-server ${newestVersion}`, () => {
  const site = useFollowedStream(newestVersion, 1);

  it('reports no loss once the worker has finished all messages', async () => {
    await site.create(RetentionPolicy.Interest);
    await site.run(0, ...(await site.prepare('merge')));
    await drainConsumer(site.url(), 'ORDERS', 'worker');
    await eventually(async () => assert.equal((await site.readInfo()).state.messages, 0));
    const { out, log } = await site.tool.run(0, 'backup', ...site.target());
    assert.doesNotMatch(out + log, /lost/);
  });
});
