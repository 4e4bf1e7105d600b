import assert from 'node:assert/strict';
import { RetentionPolicy } from 'nats';
import { useFollowedStream } from '../../support/application/useFollowedStream';
import { backlog } from '../../support/application/useSwapSite';
import { newestV1Version } from '../../support/servers/tools';
import { withClient } from '../../support/streams/sampleStreams';

describe(`the upload of a followed interest stream with limits retention to nats-server ${newestV1Version}`, () => {
  const site = useFollowedStream(newestV1Version, 1);
  const finish = ['restore', '--resolve', 'finish'];
  const readState = async () => {
    const { config, state } = await site.readInfo();
    return [config.retention, state.messages];
  };
  beforeEach(() => site.create(RetentionPolicy.Interest));

  for (const operation of ['restore', 'merge'] as const)
    it(`is finished after a kill during a ${operation}`, async () => {
      await site.kill(await site.prepare(operation), 'directly after the upload');
      assert.equal((await readState())[0], 'limits');
      await site.run(0, ...finish);
      assert.equal((await readState())[0], 'interest');
      await site.assertContinued();
      await site.checkAftermath();
    });

  it('keeps the messages of a missing consumer until the user confirms their number @quick', async () => {
    const deleteWorker = () => withClient(site.url(), (_, jsm) => jsm.consumers.delete('ORDERS', 'worker'));
    const { code, out } = await site.startHeld(await site.prepare('restore'), (step) =>
      step === 'directly after the upload' ? deleteWorker() : undefined,
    ).ended;
    assert.equal(code, 3, out);
    assert.match(out, /interest retention would delete their messages: worker\./);

    const refused = await site.tool.runUnchecked(...finish, '--yes', ...site.target());
    assert.notEqual(refused.code, 0);
    assert.match(refused.out + refused.log, /Interest retention deletes (up to )?10 messages/);
    assert.deepEqual(await readState(), ['limits', backlog.length]);

    await site.run(0, ...finish);
    assert.equal((await readState())[0], 'interest');
  });
});
