import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { connect, type Socket } from 'node:net';
import { eventually } from '../../support/eventually';
import { createCertificate } from '../../support/servers/network/certificates';
import { assertNoSecret } from '../../support/servers/leaks';
import { useRoutes, webSocketConfig, webSocketPortOf } from '../../support/servers/network/routes';
import { startTlsBalancer } from '../../support/servers/network/tlsBalancer';

function acceptUpgrade(socket: Socket, frames: Buffer): void {
  socket.once('data', (request: Buffer) => {
    const key = /Sec-WebSocket-Key: (\S+)/.exec(request.toString())?.[1] ?? '';
    const accept = createHash('sha1').update(`${key}258EAFA5-E914-47DA-95CA-C5AB0DC85B11`).digest('base64');
    const head = `HTTP/1.1 101 Switching Protocols\r\nsec-websocket-accept: ${accept}\r\n\r\n`;
    socket.write(Buffer.concat([Buffer.from(head), frames]));
  });
}

describe('a WebSocket connection', () => {
  const routes = useRoutes();

  it('uses the path and query of each address, also on reconnect', async () => {
    const port = webSocketPortOf(await routes.startServer(webSocketConfig()));
    const targets: string[] = [];
    const clients: Socket[] = [];
    const gateway = await routes.listen((client) =>
      client.once('data', (request: Buffer) => {
        targets.push(request.toString().split(' ')[1] ?? '');
        clients.push(client);
        const upstream = connect(port, '127.0.0.1').on('error', () => undefined);
        upstream.write(request);
        client.pipe(upstream).pipe(client);
      }),
    );
    await routes.connect({ url: `ws://127.0.0.1:${gateway}/n1?zone=a,ws://127.0.0.1:${gateway}/n2` });
    clients[0]?.destroy();
    // The client may try the current address once more before it moves on.
    await eventually(() => {
      if (targets.at(-1) !== '/n2') clients.at(-1)?.destroy();
      assert.deepEqual([...new Set(targets)], ['/n1?zone=a', '/n2']);
    });
  });

  it('works through a reverse proxy that terminates TLS @quick', async () => {
    const { certificate, ca } = routes.createTls();
    const server = await routes.startServer(webSocketConfig());
    const { port } = routes.cleanUp(await startTlsBalancer(certificate, webSocketPortOf(server)), (each) =>
      each.close(),
    );
    await (await routes.connect({ url: `wss://127.0.0.1:${port}`, ca })).flush();
  });

  it('presents the client certificate, and uses TLS for ws:// if the context has TLS settings', async () => {
    const { authority, ca, config } = routes.createTls(undefined, 'verify: true');
    const url = `ws://127.0.0.1:${webSocketPortOf(await routes.startServer(webSocketConfig(config)))}`;
    const { cert, key } = createCertificate('client', { issuer: authority });
    await routes.connect({ url, ca, cert: routes.writePem(cert), key: routes.writePem(key) });
    await assert.rejects(routes.connect({ url, ca }), { code: 'tlsFailed' });
  });

  it('reports rejected credentials', async () => {
    const server = await routes.startServer(`${webSocketConfig()}authorization { user: anna, password: right }`);
    const url = `ws://127.0.0.1:${webSocketPortOf(server)}`;
    await routes.connect({ url, user: 'anna', password: 'right' });
    await assert.rejects(routes.connect({ url, user: 'anna', password: 'wrong' }), { code: 'unauthorized' });
  });

  it('explains a scheme that does not match the port', async () => {
    const { ca, config } = routes.createTls();
    const plain = await routes.startServer(webSocketConfig());
    const [wsPort, wssPort] = [plain, await routes.startServer(webSocketConfig(config))].map(webSocketPortOf);
    const cases = [
      [{ url: `ws://127.0.0.1:${plain.port}` }, /the port is for NATS clients, not for WebSocket\. Use nats:/],
      [{ url: `ws://127.0.0.1:${wssPort}` }, /HTTP status 400\. If the port requires TLS, use wss:/],
      [{ url: `wss://127.0.0.1:${wsPort}`, ca }, /If it has no TLS, use ws:/],
      [{ url: `wss://127.0.0.1:${wssPort}` }, /certificate is not trusted/],
      [{ url: `wss://localhost:${wssPort}`, ca }, /certificate is for 127\.0\.0\.1, not/],
    ] as const;
    for (const [file, message] of cases) await assert.rejects(routes.connect(file), { message });
    await assert.rejects(routes.connect({ url: `nats://127.0.0.1:${wsPort}` }, { timeoutMs: 200 }), {
      code: 'timeout',
      message: /If the port is for WebSocket, use ws:/,
    });
  });

  const responses: [title: string, respond: (socket: Socket) => void, message: RegExp][] = [
    ['redirects', (s) => s.write('HTTP/1.1 302 /?key=k3y-value\r\nLocation: /x\r\n\r\n'), /HTTP status 302/],
    ['does not confirm the key', (s) => s.write('HTTP/1.1 101 OK\r\n\r\n'), /handshake is invalid/],
    ['does not speak HTTP', (s) => s.write('SSH-2.0\r\n'), /is not HTTP/],
    ['closes the connection', (s) => s.once('data', () => s.end()), /closed during the WebSocket handshake/],
    ['is another service', (s) => acceptUpgrade(s, Buffer.from('\x81\x02{}', 'latin1')), /not lead to a NATS server/],
    ['sends an invalid frame', (s) => acceptUpgrade(s, Buffer.from([0xc2, 0])), /invalid WebSocket frame/],
  ];
  for (const [title, respond, message] of responses) {
    it(`fails without showing the query if the peer ${title}`, async () => {
      const url = `ws://127.0.0.1:${await routes.listen(respond)}/?key=k3y-value`;
      await assert.rejects(routes.connect({ url }), (error: Error) => {
        assertNoSecret(error, { kind: 'the query', value: url, secrets: ['k3y-value'] }, 'the error');
        return (assert.match(error.message, message), true);
      });
    });
  }

  it('replies to a ping frame', async () => {
    let received: Buffer = Buffer.alloc(0);
    const port = await routes.listen((socket) => {
      acceptUpgrade(socket, Buffer.from([0x89, 0]));
      socket.on('data', (bytes: Buffer) => {
        received = bytes;
        if (bytes[0] === 0x8a) socket.end();
      });
    });
    await assert.rejects(routes.connect({ url: `ws://127.0.0.1:${port}` }));
    assert.deepEqual([...received.subarray(0, 2)], [0x8a, 0x80]);
  });

  it('closes its socket if it is canceled during the handshake', async () => {
    const controller = new AbortController();
    let closed: Promise<unknown> | undefined;
    const port = await routes.listen((socket) => {
      closed = once(socket, 'close');
      socket.on('data', () => controller.abort());
    });
    const options = { signal: controller.signal, timeoutMs: 600_000 };
    await assert.rejects(routes.connect({ url: `ws://127.0.0.1:${port}` }, options), { code: 'cancelled' });
    await closed;
  });
});
