import { DiscardPolicy, RetentionPolicy } from 'nats';
import { useFollowedStream } from '../../support/application/useFollowedStream';
import { numbered } from '../../support/engine/useMergeSite';
import { withClient } from '../../support/streams/sampleStreams';

for (const version of ['2.14.9', '2.15.2'])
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
