import assert from 'node:assert/strict';
import { assessBackup } from '../../../src/engine/jobs/backup/assessBackup';
import { retryWhileUnavailable } from '../../../src/engine/jobs/server/withApi';
import type { ConnectionSettings } from '../../../src/engine/model';
import { connectServer } from '../../../src/engine/nats/connection/connect';
import { useTempDir } from '../../support/disk/tempDir';
import { backupRequest, plainSettings, runBackup } from '../../support/engine/engineRun';
import { backUpStream, planReplace, runReplace } from '../../support/engine/replaceRun';
import { startNatsServer } from '../../support/servers/natsServer';
import type { Relay } from '../../support/servers/network/relay';
import { useRoutes } from '../../support/servers/network/routes';
import { useFlakyLink } from '../../support/servers/network/useFlakyLink';
import { newestVersion } from '../../support/servers/tools';
import { createBigStream } from '../../support/streams/bigStream';

describe('a proxy that resets TLS connections', () => {
  const folder = useTempDir();
  const routes = useRoutes();
  const link = useFlakyLink(newestVersion);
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

  it("does not turn the rejection of the client's certificate into an outage", async () => {
    await connect(settings);
    const strict = tlsConfig.replace('timeout:', 'verify: true, timeout:');
    relay.redirect(new URL((await link.startServer(strict)).url).host);
    // With TLS 1.3, a reset can overtake the server's alert, so that only the next attempt shows the reason.
    const connected = retryWhileUnavailable(
      {},
      '',
      () => undefined,
      () => connect(settings),
    );
    await assert.rejects(connected, { code: 'tlsFailed' });
  });

  /** Starts a server with TLS that has the stream BIG, and sends the relay there. Returns its address and a backup. */
  const startWithStream = async (megabytes: number) => {
    const plain = await link.startServer();
    await createBigStream(plain.url, { name: 'BIG', megabytes });
    const source = await backUpStream(plain.url, 'BIG', folder('sets'));
    await plain.end();
    const options = { version: plain.version, storeDirectory: plain.storeDirectory, config: tlsConfig };
    const { url } = routes.cleanUp(await startNatsServer(options), (each) => each.stop());
    relay.redirect(new URL(url).host);
    return { url, source };
  };

  it('does not keep a failed replace from being rolled back', async () => {
    const { source } = await startWithStream(8);
    const planned = await planReplace(relay.url, 'BIG', { source, safetyFolder: folder('safe') }, { settings });
    // The safety backup takes the first 8 MiB.
    void relay.waitForBytes(12 * 1024 * 1024).then(() => relay.resetFor(5000));
    const { replaced, error } = await runReplace(planned);
    assert.equal(replaced?.now, 'putBack', error?.message);
  });

  it('does not fail a backup whose own connection is up, as on an advertised server', async () => {
    const proxy = await link.connect((await startWithStream(0.1)).url);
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
