import { createServer, type AddressInfo, type Socket } from 'node:net';

/** A plain TCP listener that sends a fixed greeting to each client and records the data that it receives. */
export interface TcpRecorder {
  readonly port: number;
  received(): string;
  /** Returns the number of connections accepted so far. */
  connections(): number;
  /** Resolves the next time a connection closes. */
  waitForNextClose(): Promise<void>;
  close(): Promise<void>;
}

export async function startRecorder(greeting: string, port = 0): Promise<TcpRecorder> {
  const sockets = new Set<Socket>();
  const chunks: Buffer[] = [];
  let connectionCount = 0;
  let closeWaiters: (() => void)[] = [];
  const server = createServer((socket) => {
    connectionCount++;
    sockets.add(socket);
    socket.on('data', (chunk) => chunks.push(chunk));
    socket.on('error', () => socket.destroy());
    socket.on('close', () => {
      sockets.delete(socket);
      for (const done of closeWaiters) done();
      closeWaiters = [];
    });
    socket.write(greeting);
  });
  await new Promise<void>((resolve, reject) => {
    server.once('error', reject).listen(port, '127.0.0.1', resolve);
  });
  return {
    port: (server.address() as AddressInfo).port,
    received: () => Buffer.concat(chunks).toString('latin1'),
    connections: () => connectionCount,
    waitForNextClose: () => new Promise((resolve) => closeWaiters.push(resolve)),
    close: () =>
      new Promise((resolve) => {
        for (const socket of sockets) socket.destroy();
        server.close(() => resolve());
      }),
  };
}
