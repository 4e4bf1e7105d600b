import assert from 'node:assert/strict';
import { resolveContext } from '../../../src/engine/contexts/resolveContext';
import { connectServer } from '../../../src/engine/nats/connection/connect';
import { parseSubject } from '../../../src/engine/nats/connection/subject';
import { UploadWindow } from '../../../src/engine/nats/stream/uploadWindow';
import { useCleanUp } from '../../support/disk/cleanUp';
import { startNatsServer } from '../../support/servers/natsServer';
import { startRelay } from '../../support/servers/network/relay';
import { connectTestClient } from '../../support/servers/testClient';
import { newestVersion } from '../../support/servers/tools';

describe('a connection whose pings wait behind an upload', () => {
  const cleanUp = useCleanUp();

  /** Fills a window that takes eight ping intervals to reach the server. */
  async function startUpload() {
    const { url } = cleanUp(await startNatsServer({ version: newestVersion }), (each) => each.stop());
    const receiver = cleanUp(await connectTestClient({ servers: url }), (each) => each.close());
    receiver.subscribe('chunks', { callback: (_, message) => void message.respond() });
    await receiver.flush();
    const relay = cleanUp(await startRelay({ target: new URL(url).host, bytesPerSecond: 1e6 }), (each) => each.cut());
    const settings = await resolveContext('test', { url: relay.url });
    const connection = await connectServer(settings, { purpose: 'transfer', pingIntervalMs: 500 });
    cleanUp(connection, () => connection.close());
    const window = new UploadWindow(connection, { chunks: 80, bytes: 4e6, idleTimeoutMs: 30_000 }, 'The upload');
    cleanUp(window, () => Promise.resolve(window.dispose()));
    for (let count = 0; count < 80; count++)
      await window.send(parseSubject('chunks'), new Uint8Array(50_000), () => undefined);
    return { relay, ended: Promise.race([connection.closed, window.waitUntilDrained()]) };
  }

  it('stays open while chunks are acknowledged', async () => {
    const { ended } = await startUpload();
    assert.ifError(await ended);
  });

  it('closes when the acknowledgments stop', async () => {
    const { relay, ended } = await startUpload();
    await relay.waitForBytes(500_000);
    relay.freeze();
    assert.match((await ended)?.message ?? '', /the server stopped responding/);
  });
});
