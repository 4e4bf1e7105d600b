import { writeFileSync } from 'node:fs';
import { createServer, type AddressInfo, type Socket } from 'node:net';
import { once } from 'node:events';
import type { ContextFile } from '../../../../src/engine/contexts/contextFile';
import { resolveContext } from '../../../../src/engine/contexts/resolveContext';
import { connectServer, type ConnectOptions } from '../../../../src/engine/nats/connection/connect';
import { useCleanUp } from '../../disk/cleanUp';
import { useTempDir } from '../../disk/tempDir';
import { createCertificate, type Certificate } from './certificates';
import { startNatsServer, type NatsServer } from '../natsServer';
import { startRelay, type RelayOptions } from './relay';
import { startSocksProxy } from './socksProxy';
import { natsServerVersions } from '../tools';

/** Returns the `websocket` block of a server configuration, on a free port. */
export function webSocketConfig(tls = 'no_tls: true'): string {
  return `websocket { host: "127.0.0.1", port: -1, ${tls} }\n`;
}

export function webSocketPortOf(server: NatsServer): number {
  return Number(/Listening for websocket clients on \S+:(\d+)/.exec(server.log())?.[1]);
}

/** Returns factories for the servers, proxies and connections of a test. They are cleaned up after each test. */
export function useRoutes() {
  const cleanUp = useCleanUp();
  const temp = useTempDir();
  let fileCount = 0;
  const writePem = (text: string) => {
    const path = temp(`${fileCount++}.pem`);
    writeFileSync(path, text, { mode: 0o600 });
    return path;
  };
  return {
    cleanUp,
    temp,
    writePem,
    /** Creates an authority and a server certificate. Returns the authority's file and the server's `tls` block. */
    createTls: (names = ['127.0.0.1'], extraOptions = '') => {
      const authority = createCertificate(`authority ${crypto.randomUUID()}`);
      const certificate: Certificate = createCertificate('server', { issuer: authority, names });
      const files = `cert_file: "${writePem(certificate.cert)}", key_file: "${writePem(certificate.key)}"`;
      const ca = writePem(authority.cert);
      const config = `tls { ${files}, ca_file: "${ca}", timeout: 30, ${extraOptions} }\n`;
      return { authority, certificate, ca, config };
    },
    startServer: async (config = '', version = natsServerVersions.at(-1) ?? '') =>
      cleanUp(await startNatsServer({ version, config }), (server) => server.stop()),
    startProxy: async (credentials?: { user: string; password: string }) =>
      cleanUp(await startSocksProxy(credentials), (proxy) => proxy.stop()),
    startRelay: async (port: number, options: Omit<RelayOptions, 'target'> = {}) => {
      const relay = cleanUp(await startRelay({ target: `127.0.0.1:${port}`, ...options }), (each) => each.cut());
      return Object.assign(relay, { port: Number(new URL(relay.url).port) });
    },
    /** Starts a TCP server that passes each connection to `handle`. Returns its port. */
    listen: async (handle: (socket: Socket) => void) => {
      const sockets: Socket[] = [];
      const server = createServer((socket) => {
        sockets.push(socket.on('error', () => undefined));
        handle(socket);
      });
      await once(server.listen(0, '127.0.0.1'), 'listening');
      cleanUp(server, async () => {
        for (const socket of sockets) socket.destroy();
        await once(server.close(), 'close');
      });
      return (server.address() as AddressInfo).port;
    },
    connect: async (file: ContextFile, options: Partial<ConnectOptions> = {}) => {
      const connection = await connectServer(await resolveContext('test', file), { purpose: 'shared', ...options });
      return cleanUp(connection, () => connection.close());
    },
  };
}
