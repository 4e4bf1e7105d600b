import assert from 'node:assert/strict';
import { assessBackup } from '../../../src/engine/jobs/backup/assessBackup';
import type { ConnectionSettings } from '../../../src/engine/model';
import { connectServer } from '../../../src/engine/nats/connection/connect';
import { useTempDir } from '../../support/disk/tempDir';
import { backupRequest, plainSettings, runBackup } from '../../support/engine/engineRun';
import { startNatsServer } from '../../support/servers/natsServer';
import type { Relay } from '../../support/servers/network/relay';
import { useRoutes } from '../../support/servers/network/routes';
import { useFlakyLink } from '../../support/servers/network/useFlakyLink';
import { createBigStream } from '../../support/streams/bigStream';

describe('a proxy that resets TLS connections', () => {
  const folder = useTempDir();
  const routes = useRoutes();
  const link = useFlakyLink('2.15.2');
  let tlsConfig: string;
  let relay: Relay;
  let settings: ConnectionSettings;

  const connect = async (used: ConnectionSettings) => (await connectServer(used, { purpose: 'transfer' })).close();

  beforeEach(async () => {
    const { authority, config } = routes.createTls();
    tlsConfig = config;
    relay = await link.connect((await link.startServer(config)).url);
    settings = { ...plainSettings(relay.url), tls: { handshakeFirst: false, ca: authority.cert } };
  });

  it('is an outage only for a run that has connected before @quick', async () => {
    await connect(settings);
    relay.resetFor();
    await assert.rejects(connect(settings), { code: 'connectionRefused', mayBeAtConnectionLimit: true });
    await assert.rejects(connect(structuredClone(settings)), { code: 'tlsFailed', mayBeAtConnectionLimit: true });
  });

  it('does not turn an untrusted certificate into an outage', async () => {
    await connect(settings);
    relay.redirect(new URL((await link.startServer(routes.createTls().config)).url).host);
    await assert.rejects(connect(settings), { code: 'tlsFailed', message: /not trusted/ });
  });

  it('does not fail a backup whose own connection is up, as on an advertised server', async () => {
    const plain = await link.startServer();
    await createBigStream(plain.url, { name: 'BIG', megabytes: 0.1 });
    await plain.end();
    const options = { version: plain.version, storeDirectory: plain.storeDirectory, config: tlsConfig };
    const { url } = routes.cleanUp(await startNatsServer(options), (each) => each.stop());
    const proxy = await link.connect(url);
    relay.redirect(new URL(url).host);
    // The run opens its own connection before that of the worker.
    void relay.waitForBytes(1).then(() => {
      proxy.resetFor(5000);
      relay.redirect(new URL(proxy.url).host);
    });
    const { result, messages } = await runBackup(backupRequest(settings, folder()));
    assert.ok(proxy.connections > 1);
    assert.equal(assessBackup(result).status, 'ok', messages.join('\n'));
  });
});
