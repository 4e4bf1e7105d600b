import { once } from 'node:events';
import { createServer } from 'node:http';
import { createServer as createTlsServer } from 'node:https';
import { connect, type AddressInfo, type Server, type Socket } from 'node:net';
import { createServer as createTlsListener } from 'node:tls';
import type { Certificate } from './certificates';

export interface Listener {
  /** The address, as `host:port`. */
  readonly address: string;
  /** Closes the port and its connections. */
  stop(): Promise<void>;
}

/** An HTTP proxy on 127.0.0.1 that supports only CONNECT. */
export interface HttpProxy extends Listener {
  /** The address to connect to for each requested address. The proxy refuses all others. */
  readonly routes: Map<string, string>;
  /** The requested addresses so far. */
  readonly requests: string[];
  /** The `user:password` that the proxy requires. */
  login?: string;
  isSilent?: boolean;
}

/** Makes a server listen on a loopback address, by default on a free port. */
export async function listenOnLoopback(server: Server, address = '127.0.0.1:0'): Promise<Listener> {
  const sockets = new Set<Socket>();
  server.on('connection', (socket: Socket) => sockets.add(socket.on('error', () => undefined)));
  const [host, port] = address.split(':');
  await once(server.listen(Number(port), host), 'listening');
  return {
    address: `${host}:${(server.address() as AddressInfo).port}`,
    stop() {
      for (const socket of sockets) socket.destroy();
      return new Promise((resolve) => server.close(() => resolve()));
    },
  };
}

/** Starts a proxy, which uses TLS if it has a certificate. */
export async function startHttpProxy(certificate?: Certificate): Promise<HttpProxy> {
  const server = certificate === undefined ? createServer() : createTlsServer(certificate);
  const proxy: HttpProxy = { ...(await listenOnLoopback(server)), routes: new Map(), requests: [] };
  server.on('connect', ({ url = '', headers }, socket: Socket) => {
    proxy.requests.push(url);
    socket.on('error', () => undefined);
    if (proxy.isSilent) return;
    const login = proxy.login && `Basic ${Buffer.from(proxy.login).toString('base64')}`;
    if (headers['proxy-authorization'] !== login) return void socket.end('HTTP/1.1 407 Unauthorized\r\n\r\n');
    const target = proxy.routes.get(url);
    if (target === undefined) return void socket.end('HTTP/1.1 403 Forbidden\r\n\r\n');
    socket.write('HTTP/1.1 200 OK\r\n\r\n');
    forward(socket, target);
  });
  return proxy;
}

/** Starts a server that adds TLS to the plain server at `target`. */
export function startTlsFront(certificate: Certificate, target: string, address?: string): Promise<Listener> {
  return listenOnLoopback(
    createTlsListener(certificate, (socket) => forward(socket, target)),
    address,
  );
}

function forward(socket: Socket, target: string): void {
  const [host, port] = target.split(':');
  const upstream = connect(Number(port), host);
  upstream.on('error', () => socket.destroy());
  socket.on('error', () => undefined).on('close', () => upstream.destroy());
  socket.pipe(upstream).pipe(socket);
}
