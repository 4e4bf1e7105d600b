import { once } from 'node:events';
import { connect, createServer, type AddressInfo, type Socket } from 'node:net';
import { Transform } from 'node:stream';

export interface RelayOptions {
  /** Address of the server, as `host:port`. */
  target: string;
  /** Bandwidth limit in each direction, in bytes per second. Default: unlimited. */
  bytesPerSecond?: number;
  /** Delay in each direction in milliseconds that does not limit the bandwidth. Overrides the other options. */
  latencyMs?: number;
  /**
   * Returns a delay in milliseconds for a chunk. Later chunks on the same connection wait too; other connections do
   * not.
   */
  late?: (bytes: Buffer) => number;
  /**
   * Called for each chunk. If it returns a promise, that chunk and later chunks on the same connection wait until the
   * promise resolves.
   */
  hold?: (bytes: Buffer) => Promise<unknown> | undefined;
}

/** A TCP proxy to a server that can simulate a slow, stalled or broken connection. */
export interface Relay {
  readonly url: string;
  /** Number of bytes received from the server so far. */
  readonly received: number;
  /** Number of bytes sent to the server so far. */
  readonly sent: number;
  /** Number of connections that clients have opened so far. */
  readonly connections: number;
  /** Resolves when the total traffic in both directions reaches `bytes`. */
  waitForBytes(bytes: number): Promise<void>;
  /** Stops forwarding in both directions without closing the connections, so that neither side is notified. */
  freeze(): void;
  /** Discards all further data from the server. Data from the client is still forwarded. */
  dropReplies(): void;
  /**
   * Starts discarding data from the server when a request that contains `text` passes through, and resolves at that
   * point.
   */
  dropRepliesAfter(text: string): Promise<void>;
  /** Sends `text` to the clients as if it came from the server. */
  sendToClients(text: string): void;
  /** Closes all connections immediately. New connections are still accepted. */
  dropConnections(): void;
  /** Closes all connections, and refuses new ones for a time. */
  dropFor(milliseconds: number): Promise<void>;
  /** Closes all connections, and resets new ones for a time, like a proxy without a server. Default: indefinitely. */
  resetFor(milliseconds?: number): void;
  /** Like {@link freeze}, and also leaves new connections without a reply, like a machine without power. */
  switchOff(): void;
  /** Sends new connections to another `host:port`. */
  redirect(target: string): void;
  /** Closes all connections immediately and refuses new ones. */
  cut(): Promise<void>;
}

/** Starts a relay on 127.0.0.1. Call `cut` to stop it. */
export async function startRelay({ target, ...throttleOptions }: RelayOptions): Promise<Relay> {
  let address = target;
  const sockets = new Set<Socket>();
  const upstreams = new Set<Socket>();
  const clients = new Set<Socket>();
  let dropTrigger: { text: string; resolve: () => void } | undefined;
  const trafficWaiters: { bytes: number; resolve: () => void }[] = [];
  let received = 0;
  let sent = 0;
  let connections = 0;
  let resetsUntil = 0;
  let isSwitchedOff = false;
  const notifyWaiters = () => {
    for (const each of trafficWaiters) if (sent + received >= each.bytes) each.resolve();
  };
  const server = createServer({ noDelay: true }, (client) => {
    connections += 1;
    if (performance.now() < resetsUntil) return void client.resetAndDestroy();
    if (isSwitchedOff) return void sockets.add(client.on('error', () => undefined));
    const [host = '', port = ''] = address.split(':');
    const upstream = connect({ port: Number(port), host, noDelay: true });
    upstreams.add(upstream);
    clients.add(client);
    for (const socket of [client, upstream]) {
      sockets.add(socket);
      socket.on('error', () => undefined).on('close', () => [client, upstream].forEach((each) => each.destroy()));
    }
    client.on('data', (bytes: Buffer) => {
      if (dropTrigger === undefined || !bytes.includes(dropTrigger.text)) return;
      upstream.unpipe().resume();
      dropTrigger.resolve();
      dropTrigger = undefined;
    });
    const count = (add: (bytes: number) => void) =>
      createThrottleStream(throttleOptions, (bytes) => (add(bytes), notifyWaiters()));
    client.pipe(count((bytes) => (sent += bytes))).pipe(upstream);
    upstream.pipe(count((bytes) => (received += bytes))).pipe(client);
  });
  server.listen(0, '127.0.0.1');
  await once(server, 'listening');
  return {
    url: `nats://127.0.0.1:${(server.address() as AddressInfo).port}`,
    get received() {
      return received;
    },
    get sent() {
      return sent;
    },
    get connections() {
      return connections;
    },
    waitForBytes: (bytes) =>
      new Promise((resolve) => {
        trafficWaiters.push({ bytes, resolve });
        notifyWaiters();
      }),
    freeze: () => {
      for (const socket of sockets) socket.unpipe().pause();
    },
    dropReplies: () => {
      for (const upstream of upstreams) upstream.unpipe().resume();
    },
    dropRepliesAfter: (text) => new Promise((resolve) => (dropTrigger = { text, resolve })),
    sendToClients: (text) => {
      for (const client of clients) client.write(text);
    },
    dropConnections: () => {
      for (const socket of sockets) socket.destroy();
    },
    dropFor: async (milliseconds) => {
      const { port } = server.address() as AddressInfo;
      server.close();
      for (const socket of sockets) socket.destroy();
      await new Promise((resolve) => setTimeout(resolve, milliseconds));
      await once(server.listen(port, '127.0.0.1'), 'listening');
    },
    resetFor: (milliseconds = Infinity) => {
      resetsUntil = performance.now() + milliseconds;
      for (const socket of sockets) socket.destroy();
    },
    switchOff: () => {
      isSwitchedOff = true;
      for (const socket of sockets) socket.unpipe().pause();
    },
    redirect: (other) => void (address = other),
    cut: async () => {
      for (const socket of sockets) socket.destroy();
      if (!server.listening) return;
      server.close();
      await once(server, 'close');
    },
  };
}

/** Creates a stream that applies the relay's delays and bandwidth limit, with backpressure on the writer. */
function createThrottleStream(
  { bytesPerSecond, latencyMs, late, hold }: Omit<RelayOptions, 'target'>,
  count: (bytes: number) => void,
): Transform {
  let nextSendTime = performance.now();
  return new Transform({
    flush: (done) => (latencyMs === undefined ? done() : void setTimeout(() => done(), latencyMs)),
    transform(chunk: Buffer, _, done) {
      count(chunk.length);
      if (latencyMs !== undefined) {
        setTimeout(() => this.push(chunk), latencyMs);
        return done();
      }
      const held = hold?.(chunk);
      if (held !== undefined) return void held.then(() => done(null, chunk), done);
      const lateMs = late?.(chunk) ?? 0;
      if (lateMs > 0) return void setTimeout(() => done(null, chunk), lateMs);
      if (bytesPerSecond === undefined) return done(null, chunk);
      const now = performance.now();
      nextSendTime = Math.max(nextSendTime, now) + (chunk.length * 1000) / bytesPerSecond;
      setTimeout(() => done(null, chunk), nextSendTime - now);
    },
  });
}
