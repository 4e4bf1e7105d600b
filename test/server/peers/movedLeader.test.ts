import assert from 'node:assert/strict';
import { stepDown } from '../../../src/engine/jobs/recovery/peers/stepDown';
import { useTempDir } from '../../support/disk/tempDir';
import { backupRequest, plainSettings, restoreRequest, runBackup, runRestore } from '../../support/engine/engineRun';
import { eachCluster } from '../../support/servers/cluster';
import { startRelay, type Relay } from '../../support/servers/network/relay';
import { createBigStream } from '../../support/streams/bigStream';
import { withClient } from '../../support/streams/sampleStreams';

const megabytes = 12;

eachCluster('a leader change during a transfer', (cluster) => {
  const temp = useTempDir();
  let relay: Relay;
  before(async () => {
    relay = await startRelay({ target: new URL(cluster().url).host, bytesPerSecond: 4 * 1024 * 1024 });
  });
  after(() => relay.cut());

  /** Makes the leader step down once another `bytes` bytes have been transferred. */
  const stepDownAfterBytes = async (bytes: number) => {
    await relay.waitForBytes(relay.sent + relay.received + bytes);
    return await stepDown({ settings: plainSettings(cluster().url), stream: 'BIG' }, new AbortController().signal);
  };

  it('does not interrupt a backup, and lets a restore either complete or fail without leftovers', async () => {
    await createBigStream(cluster().url, { name: 'BIG', megabytes, replicas: 3 });
    const messages = (megabytes * 1024) / 32;
    const request = backupRequest(plainSettings(relay.url), temp('sets'));
    const [{ result: saved }, stepDownResult] = await Promise.all([
      runBackup(request),
      stepDownAfterBytes(4 * 1024 * 1024),
    ]);
    assert.notEqual(stepDownResult.to, undefined);
    const [stream] = saved.streams;
    assert.deepEqual(
      [stream?.outcome, stream?.verified, stream?.messages],
      ['backedUp', true, messages],
      stream?.error?.message,
    );

    await withClient(cluster().url, (_, jsm) => jsm.streams.delete('BIG'));
    const source = saved.directory ?? '';
    // The step-down can fail, because the only leader before the restore ends is the server that receives the upload.
    const pendingStepDown = stepDownAfterBytes(4 * 1024 * 1024).catch((error: unknown) => String(error));
    const { result } = await runRestore(
      restoreRequest(plainSettings(relay.url), source, { confirmedDeletions: ['BIG'] }),
    );
    await pendingStepDown;
    const [restored] = result.streams;
    if (restored?.outcome !== 'restored') {
      assert.equal(restored?.outcome, 'failed');
      assert.equal(restored.leftBehind, 'nothing', restored.error?.message);
      const again = await runRestore(restoreRequest(plainSettings(cluster().url), source));
      assert.equal(again.result.streams[0]?.outcome, 'restored', again.result.streams[0]?.error?.message);
    }
    await withClient(cluster().url, async (_, jsm) => {
      assert.equal((await jsm.streams.info('BIG')).state.messages, messages);
    });
  });
});
