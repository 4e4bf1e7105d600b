import assert from 'node:assert/strict';
import { RetentionPolicy } from 'nats';
import { useFollowedStream } from '../../support/application/useFollowedStream';
import { backlog } from '../../support/application/useSwapSite';
import { eventually } from '../../support/eventually';

for (const version of ['2.14.9', '2.15.2'])
  describe(`a followed interest stream on nats-server ${version} @versions`, () => {
    const site = useFollowedStream(version, 1);

    it('loses its waiting messages at a restart without any restore', async () => {
      await site.create(RetentionPolicy.Interest);
      assert.equal((await site.readInfo()).state.messages, backlog.length);
      await site.restart();
      assert.equal((await site.readInfo()).state.messages, 0);
    });
  });

describe('a followed interest stream on a cluster of nats-server 2.12.15', () => {
  const site = useFollowedStream('2.12.15', 3);

  it('loses its waiting messages within seconds without any restore', async () => {
    await site.create(RetentionPolicy.Interest);
    await eventually(async () => assert.equal((await site.readInfo()).state.messages, 0));
  });
});
