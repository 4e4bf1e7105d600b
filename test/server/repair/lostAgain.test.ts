import assert from 'node:assert/strict';
import { useSwapSite } from '../../support/application/useSwapSite';
import { findPrintedCommand } from '../../support/cli/useConfigurationTool';
import { newestVersion } from '../../support/servers/tools';
import { deleteStream, withClient } from '../../support/streams/sampleStreams';

describe(`a stream that is emptied directly after its repair on nats-server ${newestVersion}`, () => {
  const site = useSwapSite(newestVersion, 1);
  const startOver = () => deleteStream(site.url(), 'ORDERS').then(() => site.declare());
  const purge = () => withClient(site.url(), (_, jsm) => jsm.streams.purge('ORDERS'));

  for (const [sequences, empty] of [
    ['lost', startOver],
    ['kept', purge],
  ] as const)
    it(`gets the same repair again if it has ${sequences} its sequences`, async () => {
      await site.createBacklog();
      await site.tool.run(0, 'backup', ...site.target());
      await startOver();
      const { code, out } = await site.startHeld(['repair'], (step) =>
        step === 'before the fence is deleted' ? empty() : undefined,
      ).ended;
      assert.equal(code, 3, out);
      assert.doesNotMatch(out, /--accept-reset/);
      await site.tool.run(0, ...findPrintedCommand(out).split(' ').slice(1), '--yes', '--confirm', 'ORDERS');
      assert.equal((await site.readInfo()).state.messages, 30);
    });
});
