import assert from 'node:assert/strict';
import { DiscardPolicy, RetentionPolicy } from 'nats';
import { useFollowedStream } from '../../support/application/useFollowedStream';
import { numbered } from '../../support/engine/useMergeSite';
import { eventually } from '../../support/eventually';
import { newestV1Version, newestVersion } from '../../support/servers/tools';
import { withClient } from '../../support/streams/sampleStreams';

for (const version of [newestV1Version, newestVersion])
  describe(`a full sourcing stream of an interest stream on nats-server ${version} @versions`, () => {
    const site = useFollowedStream(version, 1);
    const setLimit = (max: number) =>
      withClient(site.url(), (_, jsm) =>
        jsm.streams.update('ORDERS_ARCHIVE', { max_msgs: max, discard: DiscardPolicy.New }),
      );

    it('catches up after a merge, which keeps the backlog of a filtered worker', async () => {
      await site.create(RetentionPolicy.Interest);
      await setLimit(30);
      await site.publish('unread', numbered('unread', 10));
      await site.run(0, ...(await site.prepare('merge')));
      await setLimit(-1);
      await site.assertContinued();
      await site.checkAftermath();
    });
  });

describe('a lagging sourcing stream of an interest stream on nats-server 2.12.15', () => {
  const site = useFollowedStream('2.12.15', 1);

  it('keeps its origin from being recreated', async () => {
    await site.create(RetentionPolicy.Interest);
    await withClient(site.url(), async (_, jsm) => {
      await jsm.streams.add({ name: 'FULL', sources: [{ name: 'ORDERS' }], max_msgs: 1, discard: DiscardPolicy.New });
      await eventually(async () => assert.ok((await jsm.streams.info('FULL')).sources?.[0]?.lag));
    });
    const { out } = await site.run(3, ...(await site.prepare('recreation')));
    assert.match(out, /FULL would miss the messages that it has not copied yet/);
    const worker = await withClient(site.url(), (_, jsm) => jsm.consumers.info('ORDERS', 'worker'));
    assert.deepEqual([worker.config.max_waiting, worker.num_pending], [512, 10]);
  });
});
