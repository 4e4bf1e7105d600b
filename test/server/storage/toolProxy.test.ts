import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { useCleanUp } from '../../support/disk/cleanUp';
import { useTool } from '../../support/engine/useTool';
import { startNatsServer, type NatsServer } from '../../support/servers/natsServer';
import { createCertificate } from '../../support/servers/network/certificates';
import {
  listenOnLoopback,
  startHttpProxy,
  startTlsFront,
  type HttpProxy,
  type Listener,
} from '../../support/servers/network/httpProxy';
import { newestVersion } from '../../support/servers/tools';
import { useS3Server } from '../../support/storage/s3Server';
import { deleteStream, readStream, withClient } from '../../support/streams/sampleStreams';

describe('the tool with a bucket that only a proxy can reach', () => {
  const { folder, env, run, runWithJson } = useTool();
  const s3 = useS3Server();
  const cleanUp = useCleanUp();
  const track = <T extends Listener>(listener: T) => cleanUp(listener, (each) => each.stop());
  let server: NatsServer;
  let proxy: HttpProxy;
  /** A port that never replies, like a firewall that drops packets. */
  let blocked: Listener;
  let where: string[];

  beforeEach(async () => {
    server = cleanUp(await startNatsServer({ version: newestVersion }), (each) => each.stop());
    await withClient(server.url, (_, jsm) => jsm.streams.add({ name: 'ORDERS' }));
    const authority = createCertificate('authority');
    writeFileSync(folder('ca.pem'), authority.cert);
    const certificate = createCertificate('s3', { issuer: authority, names: ['127.0.0.1'] });
    const front = track(await startTlsFront(certificate, new URL(s3.endpoint).host));
    blocked = track(await listenOnLoopback(createServer()));
    proxy = track(await startHttpProxy());
    proxy.login = 'joe:hunter2';
    proxy.routes.set(blocked.address, front.address);
    Object.assign(env, s3.envWith({ endpoint: `https://${blocked.address}` }), {
      NATS_URL: server.url,
      AWS_CA_BUNDLE: folder('ca.pem'),
      NO_PROXY: '',
      no_proxy: '',
      HTTPS_PROXY: `http://joe:hunter2@${proxy.address}`,
    });
    where = ['--directory', await s3.newLocation(), '--name', 'prod'];
  });

  it('backs up and restores an archive of several parts, and connects to NATS directly', async () => {
    await withClient(server.url, async (nc) => {
      for (let count = 0; count < 40; count++) await nc.jetstream().publish('ORDERS', randomBytes(512 * 1024));
    });
    const expected = await readStream(server.url, 'ORDERS');
    await run(0, 'backup', ...where);
    await deleteStream(server.url, 'ORDERS');
    await run(0, 'restore', ...where, '--yes');
    assert.deepEqual(await readStream(server.url, 'ORDERS'), expected);
    assert.deepEqual([...new Set(proxy.requests)], [blocked.address]);
  });

  it('names the proxy that rejects the password, without printing the password', async () => {
    proxy.login = 'joe:other';
    env['DEBUG'] = '*';
    const { out, log } = await run(1, 'backup', ...where);
    assert.ok((out + log).includes(`the proxy http://${proxy.address} rejected the user name or password`), out + log);
    assert.doesNotMatch(out + log, /hunter2|am9lOmh1bnRlcjI/);
  });

  it('fails a backup within a minute if the proxy is silent', async () => {
    proxy.isSilent = true;
    const startedAt = performance.now();
    assert.match((await runWithJson(1, 'backup', ...where)).summary, /the proxy \S+ did not respond/);
    const elapsedMs = performance.now() - startedAt;
    assert.ok(elapsedMs < 60_000, `${elapsedMs} ms`);
  });
});
