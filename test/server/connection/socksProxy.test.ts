import assert from 'node:assert/strict';
import { promises as dns } from 'node:dns';
import { once } from 'node:events';
import { connect } from 'node:net';
import type { ContextFile } from '../../../src/engine/contexts/contextFile';
import { eventually } from '../../support/eventually';
import { assertNoSecret } from '../../support/servers/leaks';
import { useRoutes } from '../../support/servers/network/routes';

describe('a connection through a SOCKS proxy', () => {
  const routes = useRoutes();
  // A common word is never redacted, so it shows whether a password reaches an error at all.
  const password = 'production';

  async function assertFails(file: ContextFile, code: string, message: RegExp): Promise<void> {
    await assert.rejects(routes.connect(file), (error: Error & { code: string }) => {
      assert.match(error.message, message);
      assert.match(error.message, /through the SOCKS proxy 127\.0\.0\.1:\d+: /);
      assertNoSecret(error, { kind: 'the password', value: password, secrets: [password] }, 'the error');
      return error.code === code;
    });
  }

  for (const isFirst of [false, true]) {
    it(`verifies the server's certificate ${isFirst ? 'with "tls_first"' : 'after the greeting'}`, async () => {
      const { ca, config } = routes.createTls(['localhost'], isFirst ? 'handshake_first: true' : '');
      const { port } = await routes.startServer(config);
      const proxy = await routes.startProxy();
      const file = { ca, tls_first: isFirst, socks_proxy: `socks5://127.0.0.1:${proxy.port}` };
      await (await routes.connect({ ...file, url: `tls://localhost:${port}` })).flush();
      await eventually(() => assert.ok(proxy.log().includes(`connected to 127.0.0.1:${port}`), proxy.log()));
      await assertFails(
        { ...file, url: `tls://127.0.0.1:${port}` },
        'tlsFailed',
        /certificate is for .*, not for this address/,
      );
    });
  }

  it('lets the proxy resolve a host name that cannot be resolved locally', async () => {
    const { port } = await routes.startServer();
    const proxy = await routes.startProxy();
    const { lookup } = dns;
    routes.cleanUp(dns, () => Promise.resolve(void Object.assign(dns, { lookup })));
    Object.assign(dns, { lookup: () => Promise.reject(new Error('ENOTFOUND')) });
    // Whether the proxy then connects depends on whether it prefers IPv6, so inspect the request instead.
    let requests = '';
    const relay = await routes.startRelay(proxy.port, { hold: (bytes) => void (requests += bytes.toString('latin1')) });
    const file = { url: `nats://localhost:${port}`, socks_proxy: `socks5h://127.0.0.1:${relay.port}` };
    await routes.connect(file).catch(() => undefined);
    assert.ok(requests.includes('\x05\x01\x00\x03\x09localhost'));
  });

  it("receives a greeting that arrives together with the proxy's reply", async () => {
    const server = await routes.startServer();
    const port = await routes.listen((client) =>
      client.once('data', () => {
        client.write(Buffer.from([5, 0]));
        client.once('data', () => {
          const upstream = connect(server.port, '127.0.0.1').on('error', () => undefined);
          upstream.once('data', (greeting: Buffer) => {
            client.write(Buffer.concat([Buffer.from([5, 0, 0, 1, 0, 0, 0, 0, 0, 0]), greeting]));
            client.pipe(upstream).pipe(client);
          });
        });
      }),
    );
    await (await routes.connect({ url: server.url, socks_proxy: `socks5://127.0.0.1:${port}` })).flush();
  });

  it('distinguishes the failures of the proxy and the server, and never connects directly', async () => {
    const server = await routes.startServer();
    const proxy = await routes.startProxy({ user: 'anna', password });
    const through = (login: string, port = proxy.port) => ({
      url: server.url,
      socks_proxy: `socks5://${login}127.0.0.1:${port}`,
    });
    const login = `anna:${password}@`;
    await assertFails(through(''), 'unauthorized', /the proxy requires a user name and password/);
    await assertFails(through(`joe:${password}@`), 'unauthorized', /the proxy rejected the user name or password/);
    await assertFails(through(login, server.port), 'connectionRefused', /did not complete the SOCKS5 handshake/);
    await assertFails({ ...through(login), url: `nats://${'a.'.repeat(150)}a` }, 'connectionRefused', /too long/);
    const stopped = await routes.startServer();
    await stopped.stop();
    await assertFails(
      { ...through(login), url: stopped.url },
      'connectionRefused',
      /the server refused the connection/,
    );
    await proxy.stop();
    await assertFails(through(login), 'connectionRefused', /the proxy is unreachable/);
  });

  for (const code of ['cancelled', 'timeout']) {
    it(`closes its socket if a silent proxy ends the attempt with the code ${code}`, async () => {
      const controller = new AbortController();
      let closed: Promise<unknown> | undefined;
      const port = await routes.listen((socket) => {
        closed = once(socket, 'close');
        socket.on('data', () => code === 'cancelled' && controller.abort());
      });
      const file = { url: `nats://127.0.0.1:${port}`, socks_proxy: `socks5://127.0.0.1:${port}` };
      const timeoutMs = code === 'timeout' ? 300 : 600_000;
      await assert.rejects(routes.connect(file, { signal: controller.signal, timeoutMs }), { code });
      await closed;
    });
  }
});
