import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import type { ContextFile } from '../../../src/engine/contexts/contextFile';
import { resolveContext } from '../../../src/engine/contexts/resolveContext';
import type { ConnectionStatus } from '../../../src/engine/nats/connection/serverConnection';
import { planRestore } from '../../../src/engine/jobs/restore/plan/planRestore';
import { backupRequest, finishRun, restoreRequest, runBackup, runRestore } from '../../support/engine/engineRun';
import { eventually } from '../../support/eventually';
import { startCluster } from '../../support/servers/cluster';
import { runNatsCliOrThrow } from '../../support/servers/natsCli';
import { useRoutes, webSocketConfig, webSocketPortOf } from '../../support/servers/network/routes';
import { natsServerVersions, newestVersion } from '../../support/servers/tools';
import { deleteStream, readStream, withClient } from '../../support/streams/sampleStreams';
import { writeContextFiles } from '../../support/vscode/contextFiles';

const login = { user: 'tunnel', password: 'p@ss/w0rd' };
const proxyUrlOf = (port: number) => `socks5://tunnel:${encodeURIComponent(login.password)}@127.0.0.1:${port}`;
const messageBytes = 100_000;

/** Creates the stream DATA with incompressible messages. */
async function createData(url: string, count: number): Promise<void> {
  await withClient(url, async (nc, jsm) => {
    await jsm.streams.add({ name: 'DATA', subjects: ['data'] });
    for (let index = 0; index < count; index += 1) await nc.jetstream().publish('data', randomBytes(messageBytes));
  });
}

describe('operations over WebSocket and SOCKS', () => {
  const routes = useRoutes();

  /** Starts a server, and returns a context whose traffic all passes through the relay. */
  async function startRoute(scheme: string, hasProxy: boolean, version = newestVersion, bytesPerSecond?: number) {
    const tls = routes.createTls();
    const config = `${webSocketConfig(scheme === 'wss' ? tls.config : undefined)}write_deadline: "60s"`;
    const server = await routes.startServer(config, version);
    const port = scheme === 'nats' ? server.port : webSocketPortOf(server);
    const firstHop = hasProxy ? (await routes.startProxy(login)).port : port;
    const relay = await routes.startRelay(firstHop, bytesPerSecond === undefined ? {} : { bytesPerSecond });
    const file: ContextFile = {
      url: `${scheme}://127.0.0.1:${hasProxy ? port : relay.port}`,
      ...(hasProxy && { socks_proxy: proxyUrlOf(relay.port) }),
      ...(scheme === 'wss' && { ca: tls.ca }),
    };
    return { server, relay, file, settings: await resolveContext('test', file) };
  }

  const cases = [
    ['ws', false],
    ['wss', false],
    ['nats', true],
    ['ws', true],
    ['wss', true],
  ] as const;
  for (const [scheme, hasProxy] of cases) {
    const route = `${scheme}://${hasProxy ? ' through a proxy' : ''}`;
    for (const version of natsServerVersions) {
      it(`restores an identical stream from a backup over ${route} on nats-server ${version}`, async () => {
        const { server, relay, file, settings } = await startRoute(scheme, hasProxy, version);
        await createData(server.url, 30);
        const original = await readStream(server.url, 'DATA');
        const { result } = await runBackup(backupRequest(settings, routes.temp('backups')));
        await deleteStream(server.url, 'DATA');
        await runRestore(restoreRequest(settings, result.directory ?? ''));
        assert.deepEqual(await readStream(server.url, 'DATA'), original);
        assert.ok(Math.min(relay.received, relay.sent) > 30 * messageBytes, 'the workers used another route');
        // The same context file works in the NATS CLI.
        writeContextFiles(routes.temp(), { test: file });
        const args = ['--context', 'test', 'stream', 'list', '--names'];
        assert.equal((await runNatsCliOrThrow(args, { configHome: routes.temp() })).trim(), 'DATA');
      });
    }

    it(`reconnects over ${route} after the connection is dropped`, async () => {
      const { relay, file } = await startRoute(scheme, hasProxy);
      const statuses: ConnectionStatus['kind'][] = [];
      const connection = await routes.connect(file, { onStatus: ({ kind }) => statuses.push(kind) });
      relay.dropConnections();
      await eventually(() => assert.deepEqual(statuses, ['disconnected', 'reconnected']));
      const receivedBefore = relay.received;
      await connection.request(connection.apiSubject('INFO'));
      assert.ok(relay.received > receivedBefore);
    });

    it(`cancels a backup over ${route} that is stalled`, async () => {
      const { server, relay, settings } = await startRoute(scheme, hasProxy, newestVersion, 1_000_000);
      await createData(server.url, 50);
      const controller = new AbortController();
      void relay.waitForBytes(500_000).then(() => (relay.freeze(), controller.abort()));
      const { result } = await runBackup(backupRequest(settings, routes.temp('backups')), controller.signal);
      assert.equal(result.streams[0]?.error?.code, 'cancelled');
    });
  }

  it('backs up over a WebSocket on a network that needs longer for one frame than the server waits', async () => {
    const { server, settings } = await startRoute('ws', false, newestVersion, 400_000);
    await createData(server.url, 100);
    const { result } = await runBackup(
      backupRequest(settings, routes.temp('backups'), { windowSize: 8 * 1024 * 1024 }),
    );
    assert.deepEqual(
      result.streams.map(({ error, messages }) => [error, messages]),
      [[undefined, 100]],
    );
  });

  for (const scheme of ['nats', 'wss']) {
    it(`fails over through the proxy to a ${scheme}:// server that the cluster advertises by IP address`, async () => {
      const tls = routes.createTls(['localhost']);
      const config = webSocketConfig(scheme === 'wss' ? tls.config : undefined);
      const cluster = routes.cleanUp(await startCluster({ version: newestVersion, config }), (each) => each.stop());
      const ports = cluster.servers.map((server) => (scheme === 'wss' ? webSocketPortOf(server) : server.port));
      const proxy = await routes.startProxy(login);
      const file = {
        url: `${scheme}://localhost:${ports[0]}`,
        ...(scheme === 'wss' && { ca: tls.ca }),
        socks_proxy: proxyUrlOf(proxy.port),
      };
      const statuses: ConnectionStatus['kind'][] = [];
      const connection = await routes.connect(file, { onStatus: ({ kind }) => statuses.push(kind) });
      await cluster.servers[0]?.stop();
      await eventually(() => assert.deepEqual(statuses, ['disconnected', 'reconnected']));
      assert.ok(ports.slice(1).some((port) => connection.server === `127.0.0.1:${port}`));
      await eventually(() => assert.ok(proxy.log().includes(`connected to ${connection.server}`), proxy.log()));
    });
  }

  it('plans a replace with three replicas if only two of the three servers have a WebSocket port', async () => {
    const config = (server: string) => (server === 'n3' ? '' : webSocketConfig());
    const { servers, url } = routes.cleanUp(await startCluster({ version: newestVersion, config }), (each) =>
      each.stop(),
    );
    await withClient(url, (_, jsm) => jsm.streams.add({ name: 'DATA', num_replicas: 3 }));
    const addresses = servers.slice(0, 2).map((server) => `ws://127.0.0.1:${webSocketPortOf(server)}`);
    const settings = await resolveContext('test', { url: addresses.join() });
    const { result } = await runBackup(backupRequest(settings, routes.temp('backups')));
    await deleteStream(url, 'DATA');
    await withClient(url, (_, jsm) => jsm.streams.add({ name: 'DATA', num_replicas: 1 }));
    const request = restoreRequest(settings, result.directory ?? '', { existing: 'replace' });
    const { result: plan } = await finishRun((ctx) => planRestore(request, ctx));
    assert.deepEqual(
      plan.streams.map(({ action }) => action),
      ['replace'],
    );
  });
});
