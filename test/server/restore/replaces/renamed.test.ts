import assert from 'node:assert/strict';
import { planRestore } from '../../../../src/engine/jobs/restore/plan/planRestore';
import type { RestoreRequest } from '../../../../src/engine/jobs/restore/plan/restorePlan';
import { useSuiteTempDir } from '../../../support/disk/tempDir';
import {
  backupRequest,
  finishRun,
  plainSettings,
  restoreRequest,
  runBackup,
  runRestore,
} from '../../../support/engine/engineRun';
import { startNatsServer, type NatsServer } from '../../../support/servers/natsServer';
import { natsServerVersions } from '../../../support/servers/tools';
import { deleteStream, createSampleStreams, readStream, withClient } from '../../../support/streams/sampleStreams';
import { tierSuffixFor } from '../../../support/tiers';

for (const version of natsServerVersions) {
  describe(`a restore under a new name on nats-server ${version}${tierSuffixFor(version)}`, () => {
    const temp = useSuiteTempDir();
    let server: NatsServer;
    let source: string;
    const request = (extra: Partial<RestoreRequest>) => restoreRequest(plainSettings(server.url), source, extra);

    before(async () => {
      server = await startNatsServer({ version, storeDirectory: temp('store') });
      await createSampleStreams(server.url);
      // Only the index records which messages a limit removed.
      await withClient(server.url, async (nc, jsm) => {
        await jsm.streams.add({ name: 'LIMITED', subjects: ['limited.*'], max_msgs: 10 });
        for (let id = 0; id < 30; id += 1) await nc.jetstream().publish(`limited.${id % 3}`, `body ${id}`);
        await jsm.streams.deleteMessage('LIMITED', 25);
        await jsm.streams.update('LIMITED', { max_msgs: -1 });
      });
      const { result } = await runBackup(backupRequest(plainSettings(server.url), temp('sets')));
      source = result.directory ?? '';
    });
    after(() => server.stop());

    const restoreAs = async (name: string, copy: string, extra: Partial<RestoreRequest> = {}) => {
      const original = await readStream(server.url, name);
      assert.ok(original.messages.length > 0);
      if (extra.overrides === undefined) await deleteStream(server.url, name);
      const { result } = await runRestore(request({ streams: [name], renameTo: copy, ...extra }));
      const [stream] = result.streams;
      assert.equal(stream?.error?.message, undefined);
      assert.deepEqual([stream?.name, stream?.restoredAs, stream?.outcome], [name, copy, 'restored']);
      assert.deepEqual([stream?.compared, stream?.differences], ['equal', []]);
      const restored = await readStream(server.url, copy);
      assert.deepEqual(restored, original);
      // On startup, the server verifies every checksum in its store.
      await server.stop();
      server = await server.restart();
      assert.deepEqual(await readStream(server.url, copy), restored);
    };

    it('is rejected by the plan for overlapping subjects if it keeps the original subjects', async () => {
      const { result } = await finishRun((ctx) => planRestore(request({ streams: ['ORDERS'], renameTo: 'TWIN' }), ctx));
      const [planned] = result.streams;
      assert.deepEqual([planned?.name, planned?.renamedFrom, planned?.action], ['TWIN', 'ORDERS', 'refused']);
      assert.match(planned?.error?.message ?? '', /Stream TWIN uses subject .* overlaps .* of stream ORDERS/);
    });

    it('restores every message while the original stream still exists, and the copy survives a server restart @quick', async () => {
      await restoreAs('LIMITED', 'A_COPY_OF_LIMITED', { overrides: { config: { subjects: ['copied.>'] } } });
      await restoreAs('EVENTS', 'E', { overrides: { config: { subjects: ['e'] } } });
    });

    it('restores every consumer with its position if the original stream was deleted', async () => {
      await restoreAs('ORDERS', 'A_COPY_OF_ORDERS');
    });
  });
}
