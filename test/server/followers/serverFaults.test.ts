import assert from 'node:assert/strict';
import { RetentionPolicy } from 'nats';
import { useFollowedStream } from '../../support/application/useFollowedStream';
import { backlog } from '../../support/application/useSwapSite';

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
