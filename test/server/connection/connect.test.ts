import assert from 'node:assert/strict';
import type { ConnectionSettings } from '../../../src/engine/model';
import { connectServer, pingOptionsOf, type ConnectOptions } from '../../../src/engine/nats/connection/connect';
import { JetStreamApi } from '../../../src/engine/nats/api/jetstreamApi';
import { useCleanUp } from '../../support/disk/cleanUp';
import { eachServer } from '../../support/servers/eachServer';
import { eventually } from '../../support/eventually';
import { startNatsServer, withNatsServer, type NatsServerOptions } from '../../support/servers/natsServer';
import { startRecorder } from '../../support/streams/tcpRecorder';
import { newestVersion } from '../../support/servers/tools';

function settingsOf(servers: string[], rest: Partial<ConnectionSettings> = {}): ConnectionSettings {
  return { context: 'test', servers, credentials: {}, apiPrefix: '$JS.API', ...rest };
}

const countOpenSockets = () =>
  process.getActiveResourcesInfo().filter((name) => /TCPSocketWrap|TCPWrap/.test(name)).length;

/** Returns factories for resources that are cleaned up after each test of the enclosing `describe`. */
function useResources() {
  const registerCleanUp = useCleanUp();
  return {
    connect: async (settings: ConnectionSettings, options: ConnectOptions) =>
      registerCleanUp(await connectServer(settings, options), (connection) => connection.close()),
    start: async (options: Omit<NatsServerOptions, 'version'> = {}) =>
      registerCleanUp(await startNatsServer({ ...options, version: newestVersion }), (server) => server.stop()),
    record: async (greeting: string, port?: number) =>
      registerCleanUp(await startRecorder(greeting, port), (recorder) => recorder.close()),
  };
}

eachServer('a connection', (server, version) => {
  const { connect, record } = useResources();
  const settings = () => settingsOf([`127.0.0.1:${server().port}`]);

  it("reports the server's version, JetStream support, maximum payload and name @quick", async () => {
    const connection = await connect(settings(), { purpose: 'shared', name: 'a test' });
    const { info } = connection;
    assert.deepEqual([info.version, info.jetstream, info.maxPayload], [version, true, 1024 * 1024]);
    assert.equal(connection.server, `127.0.0.1:${server().port}`);
    assert.notEqual(info.serverName, '');
    await connection.close();
  });

  it('reports no error if it is closed deliberately', async () => {
    const statuses: unknown[] = [];
    const connection = await connect(settings(), {
      purpose: 'transfer',
      onStatus: (status) => statuses.push(status),
    });
    await connection.close();
    await connection.close();
    assert.equal(await connection.closed, undefined);
    assert.equal(connection.lostReason, undefined);
    assert.deepEqual(statuses, [{ kind: 'closed' }]);
  });

  it('uses the first address that works', async () => {
    const closed = await record('');
    await closed.close();
    const connection = await connect(
      settingsOf([`127.0.0.1:${closed.port}`, `localhost:${server().port}`, '127.0.0.1:1']),
      { purpose: 'shared' },
    );
    assert.equal(connection.info.version, version);
    await connection.close();
  });

  it('closes when its signal is aborted', async () => {
    const cancel = new AbortController();
    const connection = await connect(settings(), { purpose: 'shared', signal: cancel.signal });
    cancel.abort();
    assert.equal(await connection.closed, undefined);
    await assert.rejects(connection.flush(), /CONNECTION_CLOSED/);
  });
});

describe('a failing connection attempt', () => {
  const { connect, start, record } = useResources();
  const attemptConnection = (settings: ConnectionSettings, timeoutMs = 5000, signal?: AbortSignal) =>
    connect(settings, { purpose: 'shared', timeoutMs, ...(signal === undefined ? {} : { signal }) });

  it('reports a refused connection if nothing listens on the port @quick', async () => {
    const closed = await record('');
    await closed.close();
    await assert.rejects(attemptConnection(settingsOf([`127.0.0.1:${closed.port}`])), {
      code: 'connectionRefused',
      message:
        `Context "test": cannot connect to 127.0.0.1:${closed.port}: connection refused. ` +
        'Start the server or its port forward, or correct the address.',
    });
  });

  it('reports a host name that does not resolve', async () => {
    await assert.rejects(attemptConnection(settingsOf(['no-such-host.invalid:4222']), 20_000), {
      code: 'connectionRefused',
      message: /cannot connect to no-such-host\.invalid:4222: the host name could not be resolved/,
    });
  });

  it("lists each failed address if none of the context's servers can be reached", async () => {
    const closed = await record('');
    await closed.close();
    await assert.rejects(attemptConnection(settingsOf([`127.0.0.1:${closed.port}`, `localhost:${closed.port}`])), {
      code: 'connectionRefused',
      message: new RegExp(
        `^Context "test": could not connect to any of its 2 servers\\. cannot connect to 127\\.0\\.0\\.1:${closed.port}: .*` +
          `cannot connect to localhost:${closed.port}: `,
      ),
    });
  });

  it('fails if the server has reached its connection limit', async () => {
    await withNatsServer({ version: newestVersion, config: 'max_connections: 1' }, async ({ port }) => {
      await attemptConnection(settingsOf([`127.0.0.1:${port}`]));
      await assert.rejects(attemptConnection(settingsOf([`127.0.0.1:${port}`])), {
        code: 'connectionRefused',
        // The server's error may be lost if it closes the connection while the client is still sending.
        message: /the server reported "maximum connections exceeded"|the server closed the connection/,
      });
    });
  });

  it('fails if the peer is not a NATS server', async () => {
    const ssh = await record('SSH-2.0-OpenSSH_9.6\r\n');
    await assert.rejects(attemptConnection(settingsOf([`127.0.0.1:${ssh.port}`])), {
      code: 'connectionRefused',
      message: /unexpected response from server/,
    });
  });

  it('times out on a stalled server and leaves no socket open', async () => {
    await withNatsServer({ version: newestVersion }, async (server) => {
      server.signal('SIGSTOP');
      const before = countOpenSockets();
      await assert.rejects(attemptConnection(settingsOf([`127.0.0.1:${server.port}`]), 200), {
        code: 'timeout',
        message: /cannot connect to 127\.0\.0\.1:\d+: the connection timed out/,
      });
      await waitUntil(() => countOpenSockets() === before);
    });
  });

  it('closes the socket to a stalled server if another server responds', async () => {
    const stalled = await start();
    const healthyServer = await start();
    stalled.signal('SIGSTOP');
    const before = countOpenSockets();
    // Retry, because on a busy machine the healthy server may exceed the timeout too.
    await eventually(() =>
      attemptConnection(settingsOf([`127.0.0.1:${stalled.port}`, `127.0.0.1:${healthyServer.port}`]), 200),
    );
    await waitUntil(() => countOpenSockets() === before + 1);
  });

  it('can be canceled while a server is stalled, and leaves no socket open', async () => {
    await withNatsServer({ version: newestVersion }, async (server) => {
      server.signal('SIGSTOP');
      const before = countOpenSockets();
      const cancel = new AbortController();
      const connecting = attemptConnection(settingsOf([`127.0.0.1:${server.port}`]), 60_000, cancel.signal);
      setTimeout(() => cancel.abort(), 50);
      await assert.rejects(connecting, { code: 'cancelled' });
      await waitUntil(() => countOpenSockets() === before);
    });
  });

  it('opens no socket if the signal is already aborted', async () => {
    const recorder = await record('INFO {}\r\n');
    const connecting = attemptConnection(settingsOf([`127.0.0.1:${recorder.port}`]), 5000, AbortSignal.abort());
    await assert.rejects(connecting, { code: 'cancelled' });
    assert.equal(recorder.connections(), 0);
  });

  it('fails if the NKEY seed is damaged', async () => {
    const seed = 'SUACSSL3UAHUDXKFSNVUZRF5UHPMWZ6BFDTJ7M6USDXIEDNPPQYYYCU3WY';
    await withNatsServer({ version: newestVersion }, async ({ port }) => {
      await assert.rejects(attemptConnection(settingsOf([`127.0.0.1:${port}`], { credentials: { seed } })), {
        code: 'invalidContext',
        message: /the NKEY seed is invalid/,
      });
    });
  });
});

describe('a lost connection', () => {
  const { connect, start, record } = useResources();
  it('closes with a "connectionLost" error if it is a transfer connection', async () => {
    const server = await start();
    const connection = await connect(settingsOf([`127.0.0.1:${server.port}`]), { purpose: 'transfer' });
    await server.stop();
    const lost = await connection.closed;
    assert.equal(lost?.code, 'connectionLost');
    assert.match(lost.message, /^Context "test": the connection to 127\.0\.0\.1:\d+ was lost: /);
    assert.equal(connection.lostReason, lost);
  });

  for (const purpose of ['shared', 'transfer'] as const) {
    it(`is detected within a minute for a ${purpose} connection`, () => {
      const { pingInterval, maxPingOut } = pingOptionsOf({ purpose });
      // The connection may fail right after a ping. The client closes it only after `maxPingOut` further pings go
      // unanswered, which must take at most one minute.
      assert.ok(pingInterval * (maxPingOut + 2) <= 60_000);
    });
  }

  it('closes if it is a transfer connection and a stalled server does not respond to pings', async () => {
    await withNatsServer({ version: newestVersion }, async (server) => {
      const connection = await connect(settingsOf([`127.0.0.1:${server.port}`]), {
        purpose: 'transfer',
        pingIntervalMs: 50,
      });
      server.signal('SIGSTOP');
      const lost = await connection.closed;
      assert.equal(lost?.code, 'connectionLost');
      assert.match(lost.message, /the server stopped responding\. Check/);
    });
  });

  it('reconnects automatically and emits status events if it is a shared connection', async () => {
    const first = await start();
    const events = collectStatusEvents();
    const settings = settingsOf([`127.0.0.1:${first.port}`]);
    const connection = await connect(settings, { purpose: 'shared', onStatus: events.see });
    await first.stop();
    const { error } = await events.next('disconnected');
    assert.equal(error?.code, 'connectionLost');
    await start({ port: first.port });
    await events.next('reconnected');
    assert.equal((await (await JetStreamApi.open(connection)).accountInfo()).streams, 0);
    await connection.close();
  });

  it('reconnects to another server of the context', async () => {
    const [first, second] = await Promise.all([1, 2].map(() => start()));
    assert.ok(first && second);
    const events = collectStatusEvents();
    const settings = settingsOf([`127.0.0.1:${first.port}`, `127.0.0.1:${second.port}`]);
    const connection = await connect(settings, { purpose: 'shared', onStatus: events.see });
    await first.stop();
    await events.next('reconnected');
    assert.equal(connection.server, `127.0.0.1:${second.port}`);
    await connection.close();
  });

  it('stops reconnecting if the credentials are no longer valid', async () => {
    const config = (password: string) => `authorization { user: anna, password: ${password} }`;
    const first = await start({ config: config('before') });
    const settings = settingsOf([`127.0.0.1:${first.port}`], { credentials: { user: 'anna', password: 'before' } });
    const connection = await connect(settings, { purpose: 'shared' });
    await first.stop();
    await start({ port: first.port, config: config('after') });
    const lost = await connection.closed;
    assert.equal(lost?.code, 'unauthorized');
    assert.match(lost.message, /Check the context's credentials/);
  });

  it('aborts a reconnect attempt when it is closed', async () => {
    const server = await start();
    const events = collectStatusEvents();
    const settings = settingsOf([`127.0.0.1:${server.port}`]);
    const connection = await connect(settings, { purpose: 'shared', onStatus: events.see });
    await server.stop();
    await events.next('disconnected');
    const silentRecorder = await record('', server.port);
    await waitUntil(() => silentRecorder.connections() > 0);
    const ended = silentRecorder.waitForNextClose();
    await connection.close();
    await ended;
  });
});

type StatusEvent = Parameters<NonNullable<Parameters<typeof connectServer>[1]['onStatus']>>[0];

/** Polls until `condition` returns true. Has no timeout of its own and relies on the test's timeout. */
async function waitUntil(condition: () => boolean): Promise<void> {
  while (!condition()) await new Promise((resolve) => setTimeout(resolve, 5));
}

/** Collects the status events of a connection. `next` resolves with the first event of a kind. */
function collectStatusEvents() {
  const receivedEvents: StatusEvent[] = [];
  const waiters: { kind: string; resolve: (status: { error?: { code: string } }) => void }[] = [];
  const resolveWaiters = () => {
    for (const { kind, resolve } of waiters) {
      const found = receivedEvents.find((status) => status.kind === kind);
      if (found !== undefined) resolve(found as { error?: { code: string } });
    }
  };
  return {
    see: (status: StatusEvent) => {
      receivedEvents.push(status);
      resolveWaiters();
    },
    next: (kind: StatusEvent['kind']) =>
      new Promise<{ error?: { code: string } }>((resolve) => {
        waiters.push({ kind, resolve });
        resolveWaiters();
      }),
  };
}

after(() => assert.ok(newestVersion, 'no server version to test with'));
