import assert from 'node:assert/strict';
import { RetentionPolicy } from 'nats';
import { awaitConnection, readFollower } from '../../support/application/followers';
import { useFollowedStream } from '../../support/application/useFollowedStream';
import { buildDeniedUserConfig } from '../../support/servers/limitedAccounts';

const followers = ['ORDERS_ARCHIVE', 'ORDERS_MIRROR'];

// Before 2.14, a queue has no consumer that keeps its messages for a follower.
describe('the plain restore of a followed work queue on nats-server 2.12.15', () => {
  const site = useFollowedStream('2.12.15', 1, buildDeniedUserConfig('restore', '$JS.API.STREAM.UPDATE.*'));
  let command: string[];
  beforeEach(async () => {
    await site.create(RetentionPolicy.Workqueue);
    command = await site.prepare('restore');
  });
  const restoreWithoutUpdates = (exitCode: number) => {
    const server = site.url().replace('//', '//restore:secret@');
    return site.tool.run(exitCode, ...command, '--server', server, ...site.location(), '--yes');
  };

  it('gives the followers every message that a running worker finishes', async () => {
    const app = await site.startApplication('only retries');
    await site.run(0, ...command);
    await app.work(10);
    await app.stop();
    await awaitConnection(site.url(), followers);
    await site.publish('last', ['last']);
    for (const name of followers)
      assert.deepEqual(app.ledger.listLost(await readFollower(site.url(), name, 'last')), []);
  });

  it('exits with 3 if the queue cannot be closed and a worker finishes new messages', async () => {
    await site.startApplication('only retries');
    const { out } = await restoreWithoutUpdates(3);
    assert.match(out, /These streams may lack up to [\d,]+ messages of ORDERS, from sequence 31.*: ORDERS_ARCHIVE/);
  });

  it('succeeds if the queue cannot be closed and no message arrives', async () => {
    await restoreWithoutUpdates(0);
    await site.assertContinued();
  });
});
