import assert from 'node:assert/strict';
import { mock } from 'node:test';
import { BackupError } from '../../../../src/engine/errors';
import { findOperations } from '../../../../src/engine/jobs/journal/findOperations';
import { removeFromStreams } from '../../../../src/engine/jobs/delete/removeFromStreams';
import { JetStreamApi } from '../../../../src/engine/nats/api/jetstreamApi';
import { useCleanUp } from '../../../support/disk/cleanUp';
import { useTempDir } from '../../../support/disk/tempDir';
import { finishRun } from '../../../support/engine/engineRun';
import { buildDeleteStreamRequest } from '../../../support/engine/replaceRun';
import { eachCluster } from '../../../support/servers/cluster';
import { startRelay, type Relay } from '../../../support/servers/network/relay';
import { withClient } from '../../../support/streams/sampleStreams';

eachCluster('a delete without a reply', (cluster) => {
  const cleanUp = useCleanUp();
  const temp = useTempDir();
  afterEach(() => mock.restoreAll());

  /** Mocks `deleteStream` to reject with a timeout error immediately instead of after 30 seconds. */
  const timeOutDeletes = () =>
    mock.method(JetStreamApi.prototype, 'deleteStream', () => Promise.reject(new BackupError('timeout', 'No reply.')));

  /**
   * Asserts that the record of an unfinished operation still points to the safety backup after a delete request gets no
   * reply, because the cluster may still apply the delete.
   */
  async function assertKeepsOperationRecord(
    url: string,
    name: string,
    config: { subjects?: string[]; mirror?: { name: string } },
  ) {
    await withClient(cluster().url, (_, jsm) => jsm.streams.add({ name, ...config }));
    const [result] = (
      await finishRun((ctx) => removeFromStreams(buildDeleteStreamRequest(url, name, temp('safe')), ctx))
    ).result.streams;
    assert.deepEqual([result?.outcome, result?.unfinished], ['unknown', true], result?.error?.message);
    assert.ok(result?.savedIn);
    const { operations } = await findOperations(temp('safe'));
    assert.deepEqual(
      operations.map(({ stream, original }) => [stream, original?.savedIn]),
      [[name, result.savedIn]],
    );
    const live = await withClient(cluster().url, (_, jsm) => jsm.streams.info(name));
    assert.deepEqual(live.config.subjects, config.subjects);
  }

  it("keeps the operation record and restores the stream's subjects after a timeout", async () => {
    timeOutDeletes();
    await assertKeepsOperationRecord(cluster().url, 'ORDERS', { subjects: ['orders'] });
  });

  it('keeps the operation record after a timeout if the stream has no subjects', async () => {
    timeOutDeletes();
    await assertKeepsOperationRecord(cluster().url, 'MIRROR', { mirror: { name: 'ORIGIN' } });
  });

  it("keeps the operation record and restores the stream's subjects after the connection is lost", async () => {
    const hold = (bytes: Buffer) => {
      if (!bytes.includes('STREAM.DELETE.CUT')) return undefined;
      relay.dropConnections();
      return Promise.resolve();
    };
    const relay: Relay = cleanUp(await startRelay({ target: new URL(cluster().url).host, hold }), (each) => each.cut());
    await assertKeepsOperationRecord(relay.url, 'CUT', { subjects: ['cut'] });
  });
});
