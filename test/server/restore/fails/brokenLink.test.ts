import assert from 'node:assert/strict';
import { planRestore } from '../../../../src/engine/jobs/restore/plan/planRestore';
import { restore } from '../../../../src/engine/jobs/restore/restore';
import { useSuiteTempDir } from '../../../support/disk/tempDir';
import { backupRequest, finishRun, plainSettings, restoreRequest, runBackup } from '../../../support/engine/engineRun';
import { startRelay, type Relay } from '../../../support/servers/network/relay';
import { startNatsServer, type NatsServer } from '../../../support/servers/natsServer';
import { natsServerVersions } from '../../../support/servers/tools';
import { createBigStream } from '../../../support/streams/bigStream';
import { deleteStream, withClient } from '../../../support/streams/sampleStreams';

const version = natsServerVersions.at(-1) ?? '';
/** Transfer rate at which the archive's only chunk takes one second. */
const bytesPerSecond = 200 * 1024;

describe('a restore with a brief connection loss', () => {
  const folder = useSuiteTempDir();
  let server: NatsServer;
  let set: string;
  let relay: Relay;

  before(async () => {
    server = await startNatsServer({ version });
    await createBigStream(server.url, { name: 'SMALL', megabytes: 0.2 });
    set = (await runBackup(backupRequest(plainSettings(server.url), folder()))).result.directory ?? '';
    await deleteStream(server.url, 'SMALL');
  });
  after(() => server.stop());
  beforeEach(async () => {
    relay = await startRelay({ target: new URL(server.url).host, bytesPerSecond });
  });
  afterEach(() => relay.cut());

  it('waits for the server to abort the restore and then repeats it if the last chunk was in flight', async () => {
    await withClient(server.url, async (nc) => {
      const request = restoreRequest(plainSettings(relay.url), set);
      const plan = (await finishRun((ctx) => planRestore(request, ctx))).result;
      void relay.waitForBytes(relay.sent + relay.received + 100 * 1024).then(() => relay.dropConnections());
      const infoRequests = nc.subscribe('$JS.API.STREAM.INFO.SMALL', { callback: () => undefined });
      const [stream] = (await finishRun((ctx) => restore(request, plan, ctx))).result.streams;
      assert.equal(stream?.outcome, 'restored', stream?.error?.message);
      // The server is polled twice per second for up to one minute.
      assert.ok(infoRequests.getReceived() > 10, 'the server was polled until it aborted the restore');
      assert.ok(infoRequests.getReceived() < 40, `the server was polled ${infoRequests.getReceived()} times`);
    });
  });

  it("continues after reconnecting if the stream's upload had not started", async () => {
    await withClient(server.url, async (nc, jsm) => {
      await jsm.streams.add({ name: 'TINY', subjects: ['tiny'] });
      const request = backupRequest(plainSettings(server.url), folder('tiny'), { streams: ['TINY'] });
      const source = (await runBackup(request)).result.directory ?? '';
      await jsm.streams.delete('TINY');
      const plan = (await finishRun((ctx) => planRestore(restoreRequest(plainSettings(server.url), source), ctx)))
        .result;
      // The reply is in flight when the connection drops.
      const slowRelay = await startRelay({ target: new URL(server.url).host, bytesPerSecond: 2000 });
      nc.subscribe('$JS.API.STREAM.INFO.TINY', { max: 1, callback: () => slowRelay.dropConnections() });
      await nc.flush();
      const [stream] = (
        await finishRun((ctx) => restore(restoreRequest(plainSettings(slowRelay.url), source), plan, ctx))
      ).result.streams;
      await slowRelay.cut();
      assert.equal(stream?.outcome, 'restored', stream?.error?.message);
    });
  });
});
