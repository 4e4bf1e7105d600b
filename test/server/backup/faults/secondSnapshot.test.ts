import assert from 'node:assert/strict';
import { backupRequest, plainSettings, runBackup } from '../../../support/engine/engineRun';
import { useTempDir } from '../../../support/disk/tempDir';
import { withNatsServer } from '../../../support/servers/natsServer';
import { startRelay } from '../../../support/servers/network/relay';
import { hasArchiveV2, natsServerVersions } from '../../../support/servers/tools';
import { createBigStream } from '../../../support/streams/bigStream';

describe('a backup of a stream that is already being backed up', () => {
  const temp = useTempDir();
  const version = natsServerVersions.findLast((each) => !hasArchiveV2(each)) ?? '';

  it('waits for the other snapshot to finish and reports the wait', async () => {
    await withNatsServer({ version }, async (server) => {
      await createBigStream(server.url, { name: 'BIG', megabytes: 32 });
      const relay = await startRelay({ target: `127.0.0.1:${server.port}`, bytesPerSecond: 5 * 1024 * 1024 });
      try {
        const first = runBackup(backupRequest(plainSettings(relay.url), temp('first')));
        await relay.waitForBytes(1024 * 1024);
        const second = await runBackup(backupRequest(plainSettings(server.url), temp('second')));
        const outcomes = [await first, second].map(({ result }) => result.streams[0]?.outcome);
        assert.deepEqual(outcomes, ['backedUp', 'backedUp']);
        assert.match(second.messages.join('\n'), /^The backup of stream BIG is waiting for another snapshot/m);
      } finally {
        await relay.cut();
      }
    });
  });
});
