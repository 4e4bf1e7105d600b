import { once } from 'node:events';
import { connect, createServer, type AddressInfo, type Socket } from 'node:net';
import { setTimeout as delay } from 'node:timers/promises';

/** A TCP proxy on 127.0.0.1 whose connections share a steady rate toward the server. */
export interface SlowUplink {
  readonly endpoint: string;
  /** Bytes that clients have sent through the proxy. */
  readonly sentBytes: number;
  bytesPerSecond: number;
  stop(): void;
}

export async function startSlowUplink(target: string, bytesPerSecond: number): Promise<SlowUplink> {
  const sockets = new Set<Socket>();
  let freeAt = 0;
  async function forward(client: Socket, upstream: Socket): Promise<void> {
    for await (const chunk of client as AsyncIterable<Buffer>) {
      // A late timer must not lower the rate.
      freeAt = Math.max(freeAt, performance.now() - 20) + (chunk.length / uplink.bytesPerSecond) * 1000;
      await delay(Math.max(0, freeAt - performance.now()));
      uplink.sentBytes += chunk.length;
      upstream.write(chunk);
    }
  }
  const server = createServer((client) => {
    const upstream = connect(Number(new URL(target).port), '127.0.0.1');
    const close = () => [client, upstream].forEach((socket) => socket.destroy());
    sockets.add(client);
    upstream.on('error', close).pipe(client);
    forward(client, upstream).then(close, close);
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const uplink = {
    endpoint: `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
    sentBytes: 0,
    bytesPerSecond,
    stop() {
      server.close();
      for (const socket of sockets) socket.destroy();
    },
  };
  return uplink;
}
