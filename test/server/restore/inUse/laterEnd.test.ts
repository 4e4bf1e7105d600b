import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { useCleanUp } from '../../../support/disk/cleanUp';
import { useTempDir } from '../../../support/disk/tempDir';
import { backUpForReplace, backUpStream, readBackupPayloads, readPayloads } from '../../../support/engine/replaceRun';
import { startNatsServer, type NatsServer } from '../../../support/servers/natsServer';
import { intermediateServerVersions, natsServerVersions } from '../../../support/servers/tools';
import { useServerVersion } from '../../../support/servers/useServerVersion';
import { consume, createConsumer, readConsumer } from '../../../support/streams/consumerClients';
import { withClient } from '../../../support/streams/sampleStreams';

for (const version of [...natsServerVersions, ...intermediateServerVersions]) {
  describe(`a stream whose last sequence was raised during the upload, on nats-server ${version}`, () => {
    useServerVersion(version);
    const folder = useTempDir();
    const cleanUp = useCleanUp();
    let server: NatsServer;
    let backedUp: string[];

    /** Publishes messages that fill several chunks of an archive. */
    const publish = (count: number) =>
      withClient(server.url, async (nc) => {
        for (let sent = 0; sent < count; sent++) await nc.jetstream().publish('S', randomBytes(60_000).toString('hex'));
      });
    const readState = async () => {
      const { state } = await withClient(server.url, (_, jsm) => jsm.streams.info('S'));
      return [state.messages, state.first_seq, state.last_seq];
    };

    beforeEach(async () => {
      server = cleanUp(await startNatsServer({ version }), (started) => started.stop());
      await withClient(server.url, (_, jsm) => jsm.streams.add({ name: 'S' }));
      await createConsumer(server.url, 'S', 'worker');
      await publish(10);
      backedUp = await readPayloads(server.url, 'S');
      const plan = await backUpForReplace(server.url, 'S', folder());
      await publish(5);
      const { run } = await plan();
      await publish(5);
      const { compared, error } = await run();
      assert.equal(compared, 'equal', error?.message);
    });

    it('keeps its messages and its last sequence after a restart', async () => {
      await server.end();
      server = cleanUp(await server.restart(), (started) => started.stop());
      assert.deepEqual(await readState(), [10, 1, 20]);
      assert.deepEqual(await readPayloads(server.url, 'S'), backedUp);
    });

    it('delivers and backs up the messages on both sides of the gap', async () => {
      await publish(1);
      await consume(server.url, 'S', 'worker', 11);
      assert.equal((await readConsumer(server.url, 'S', 'worker')).delivered.stream_seq, 21);
      const source = await backUpStream(server.url, 'S', folder('next'));
      assert.deepEqual(await readBackupPayloads(server.url, source), await readPayloads(server.url, 'S'));
    });

    it('applies a limit across the gap', async () => {
      await withClient(server.url, (_, jsm) => jsm.streams.update('S', { max_msgs: 10 }));
      await publish(12);
      assert.deepEqual(await readState(), [10, 23, 32]);
    });
  });
}
