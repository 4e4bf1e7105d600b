import { once } from 'node:events';
import { connect, type AddressInfo, type Socket } from 'node:net';
import { createServer } from 'node:tls';
import type { Certificate } from './certificates';

/** A proxy that terminates TLS and forwards plain text to a server. */
export interface TlsBalancer {
  readonly port: number;
  /** Closes all connections immediately and refuses new ones. */
  close(): Promise<void>;
}

/** Starts a TLS-terminating proxy on 127.0.0.1 for the server on `port`. */
export async function startTlsBalancer({ cert, key }: Certificate, port: number): Promise<TlsBalancer> {
  const sockets = new Set<Socket>();
  const server = createServer({ cert, key }, (client) => {
    const upstream = connect(port, '127.0.0.1');
    for (const socket of [client, upstream]) {
      sockets.add(socket);
      socket.on('error', () => undefined).on('close', () => [client, upstream].forEach((each) => each.destroy()));
    }
    client.pipe(upstream).pipe(client);
  });
  // Track raw sockets too, because a client without TLS never completes the handshake.
  server.on('connection', (socket: Socket) => sockets.add(socket));
  server.listen(0, '127.0.0.1');
  await once(server, 'listening');
  return {
    port: (server.address() as AddressInfo).port,
    close: async () => {
      for (const socket of sockets) socket.destroy();
      server.close();
      await once(server, 'close');
    },
  };
}
