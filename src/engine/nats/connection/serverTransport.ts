import { ErrorCode, NatsError, type ConnectionOptions, type ServerInfo } from 'nats';
import { NodeTransport } from 'nats/lib/src/node_transport';
import { connect as connectSocket, isIP, type Socket } from 'node:net';
import { checkServerIdentity, connect as connectTls, type SecureContext, type TLSSocket } from 'node:tls';
import { omitExpiredFromBundle } from '../../disk/authorities/certificates';
import { getSystemAuthorities, trustsSystemIntermediates } from '../../disk/authorities/systemAuthorities';
import type { SocksProxy, TlsSettings } from '../../model';
import { onAbort } from '../../util/async/abort';
import { mapYielding } from '../../util/async/eventLoopYielder';
import { createClientTlsContext } from '../../util/createClientTlsContext';
import { DeadConnectionError, NoGreetingError } from './connectErrors';
import { MessageInterceptor } from './messageInterceptor';
import { encodeFrame, FrameDecoder, opcodes } from './webSocketFrames';
import { upgradeToWebSocket } from './webSocketHandshake';

/** Connection options, which the client passes to each transport that it creates for the connection. */
export interface DialOptions extends ConnectionOptions {
  /** Signal that destroys the transport, even during a dial. */
  lifetimeSignal: AbortSignal;
  /** Called before each dial, including those of a reconnect. */
  beforeDial: () => Promise<void>;
  /** Host of the context's address that was dialed first. */
  firstHost: string;
  socksProxy?: SocksProxy;
  /** Path and query by entry of the client's server list. If set, all servers are dialed as WebSockets. */
  webSocketPaths?: ReadonlyMap<string, string>;
}

/** Size of the socket read buffer in bytes. */
const readBufferBytes = 256 * 1024;

interface Endpoint {
  hostname: string;
  port: number;
  tlsName: string;
  /** The entry of the client's server list. */
  src?: string;
  /** Whether the cluster advertised this address. */
  gossiped?: boolean;
}

/**
 * The NATS client's transport with its dialing replaced. The original has these problems:
 * - If a server is dialed by IP address, its certificate is checked against the name "localhost".
 * - A dial that times out leaks its socket, and a dial in progress cannot be aborted.
 * - It insists on TLS if the server offers it, even if it is neither requested nor required. The NATS CLI does not.
 * - It supports neither WebSocket nor SOCKS, and ignores the system's certificate authorities.
 *
 * Incoming data passes through {@link MessageInterceptor} before it reaches the client.
 */
export class ServerTransport extends NodeTransport {
  readonly interceptor = new MessageInterceptor((bytes) => this.yields.push(new Uint8Array(bytes)));
  declare options: DialOptions;
  /** The WebSocket decoder, or undefined if the connection is not a WebSocket. */
  private frameDecoder: FrameDecoder | undefined;
  private isDestroyed = false;
  private readonly sockets = new Set<Socket>();
  private removeAbortListener: () => void = () => undefined;

  override async connect(endpoint: Endpoint, options: ConnectionOptions): Promise<void> {
    this.options = options as DialOptions;
    const { lifetimeSignal: lifetime, firstHost, webSocketPaths } = this.options;
    await this.options.beforeDial();
    lifetime.throwIfAborted();
    this.removeAbortListener = onAbort(lifetime, () => this.destroy());
    // As in the NATS CLI, a server that is advertised by IP address must have a certificate for the context's host name.
    const usesFirstHost = endpoint.gossiped === true && isIP(endpoint.hostname) !== 0 && isIP(firstHost) === 0;
    this.tlsName = usesFirstHost ? firstHost : endpoint.hostname;
    if (webSocketPaths !== undefined)
      return await this.connectWebSocket(endpoint, webSocketPaths.get(endpoint.src ?? '') ?? '/');
    // With null, the client uses TLS only if the server requires it. With undefined, it also uses TLS if the server
    // offers it.
    await super.connect({ ...endpoint, tlsName: this.tlsName }, { ...options, tls: options.tls ?? null });
    // Fail if TLS is required but the socket is unencrypted. A greeting with an unexpected value, such as
    // "tls_available":1, passes the client's own check without TLS.
    if (options.tls && !this.isEncrypted()) {
      this.destroy();
      throw new NatsError('tls', ErrorCode.ServerOptionNotAvailable);
    }
  }

  override async dial(endpoint: Pick<Endpoint, 'hostname' | 'port'>): Promise<Socket> {
    const { socksProxy } = this.options;
    if (socksProxy === undefined) return await this.openSocket(endpoint.hostname, endpoint.port);
    const { openSocksTunnel } = await import('./socksTunnel.js');
    return await openSocksTunnel(socksProxy, endpoint, (host, port) => this.openSocket(host, port));
  }

  override async tlsFirst(endpoint: Pick<Endpoint, 'hostname' | 'port'>): Promise<TLSSocket> {
    const context = await createTlsContext(this.options.tls ?? {});
    return await this.handshake(await this.dial(endpoint), context);
  }

  override async startTLS(): Promise<TLSSocket> {
    // The client has removed all listeners, and an error without a listener would terminate the thread.
    const socket = this.socket.on('error', () => undefined);
    return await this.handshake(socket, await createTlsContext(this.options.tls ?? {}));
  }

  /** Installs the handlers that pass incoming data to the client. */
  override setupHandlers(): void {
    super.setupHandlers();
    this.socket.removeAllListeners('data').on('data', (bytes: Buffer) => this.receive(bytes, this.frameDecoder));
  }

  override send(bytes: Uint8Array): void {
    super.send(this.frameDecoder === undefined ? bytes : encodeFrame(opcodes.binary, [bytes]));
  }

  /** Sends the parts of one command in a single system call. Only a WebSocket copies them, to mask them. */
  sendParts(...parts: Uint8Array[]): void {
    if (this.isClosed) return;
    if (this.frameDecoder !== undefined) return super.send(encodeFrame(opcodes.binary, parts));
    this.socket.cork();
    for (const part of parts) this.send(part);
    this.socket.uncork();
  }

  /** Holds writes back until the queued microtasks have run, and then sends them in a single system call. */
  combineWrites(): void {
    const { socket } = this;
    // During a reconnect, the transport has no socket yet, and the client buffers the writes.
    if (!this.connected || this.isClosed || socket.writableCorked > 0) return;
    socket.cork();
    process.nextTick(() => socket.uncork());
  }

  override async peekInfo(): Promise<ServerInfo> {
    try {
      return await super.peekInfo();
    } catch (error) {
      throw error instanceof Error ? error : new NoGreetingError();
    }
  }

  /** Destroys the sockets. The client calls this before it dials again. */
  override discard(): void {
    this.destroy();
  }

  /**
   * Closes a dead connection. The client calls this after unanswered pings, and when the server reports expired
   * credentials.
   */
  override disconnect(): void {
    void this.close(new DeadConnectionError());
  }

  override async close(error?: Error): Promise<void> {
    await super.close(error);
    this.destroy();
  }

  /**
   * Connects over a WebSocket. TLS is negotiated before the upgrade, so the TLS fields of the greeting do not apply: a
   * reverse proxy may terminate TLS in front of a server that has none.
   */
  private async connectWebSocket(endpoint: Endpoint, path: string): Promise<void> {
    const { hostname, port } = endpoint;
    const socket = this.options.tls ? await this.tlsFirst(endpoint) : await this.dial(endpoint);
    this.socket = socket.on('error', () => undefined);
    this.frameDecoder = new FrameDecoder((opcode, payload) => {
      if (opcode === opcodes.ping) super.send(encodeFrame(opcodes.pong, [payload]));
      if (opcode === opcodes.close) socket.end(encodeFrame(opcodes.close, [payload.subarray(0, 2)]));
    });
    const host = `${isIP(hostname) === 6 ? `[${hostname}]` : hostname}:${port}`;
    const greeting = await upgradeToWebSocket(socket, host, path, this.frameDecoder);
    this.connected = true;
    this.setupHandlers();
    this.receive(greeting);
  }

  private receive(bytes: Buffer, decoder?: FrameDecoder): void {
    try {
      this.interceptor.write(decoder?.decode(bytes) ?? bytes);
    } catch (error) {
      // An uncaught error would terminate the thread, along with all other transfers on it.
      void this.close(error as Error);
    }
    if (this.yields.length > 0) this.signal.resolve();
  }

  private async openSocket(host: string, port: number): Promise<Socket> {
    if (this.isDestroyed) throw new Error('the connection was closed');
    // Reuse one buffer for all reads. Allocating one for every 64 KiB would keep the garbage collector busy.
    const buffer = Buffer.allocUnsafeSlow(readBufferBytes);
    const callback = (size: number): boolean => {
      const bytes = buffer.subarray(0, size);
      // Copy the bytes until the connection is established, because the client retains them.
      return socket.emit('data', this.connected ? bytes : Buffer.from(bytes)) || true;
    };
    const socket: Socket = this.trackSocket(connectSocket({ port, host, onread: { buffer, callback } }));
    socket.setNoDelay(true);
    return await waitForSocketEvent(socket, 'connect');
  }

  private async handshake(plainSocket: Socket, secureContext: SecureContext): Promise<TLSSocket> {
    if (plainSocket.destroyed) throw new Error('the connection was closed before the TLS handshake');
    const name = this.tlsName;
    const { ca } = this.options.tls ?? {};
    const socket = connectTls({
      socket: plainSocket,
      secureContext,
      // VS Code adds its own certificate authorities to the context unless this option is set.
      ...(ca === undefined ? {} : { ca }),
      // An IP address is not allowed as the SNI name, but the certificate must still match it.
      ...(isIP(name) === 0 ? { servername: name } : {}),
      checkServerIdentity: (_, certificate) => checkServerIdentity(name, certificate),
      rejectUnauthorized: true,
    });
    return await waitForSocketEvent(this.trackSocket(socket), 'secureConnect');
  }

  private trackSocket<T extends Socket>(socket: T): T {
    this.sockets.add(socket);
    return socket;
  }

  private destroy(): void {
    this.isDestroyed = true;
    this.removeAbortListener();
    for (const socket of this.sockets) socket.destroy();
    this.sockets.clear();
  }
}

/**
 * Waits for a socket event. Rejects with the reason if the socket fails or closes first. Removes its listeners in
 * either case.
 */
function waitForSocketEvent<T extends Socket>(socket: T, event: 'connect' | 'secureConnect'): Promise<T> {
  return new Promise((resolve, reject) => {
    let reason = new Error('the connection was closed');
    const onError = (error: Error) => (reason = error);
    const finish = (end: () => void) => () => {
      socket.off('error', onError).off('close', onClose).off(event, onEvent);
      end();
    };
    const onClose = finish(() => reject(reason));
    const onEvent = finish(() => resolve(socket));
    socket.on('error', onError).on('close', onClose).on(event, onEvent);
  });
}

/**
 * Creates the TLS context of one connection. As in the NATS CLI, a context's `ca` replaces all other authorities, and
 * need not contain a root. Without it, the system's authorities are trusted in addition to Node's.
 */
async function createTlsContext({ ca, cert, key }: Omit<TlsSettings, 'handshakeFirst'>): Promise<SecureContext> {
  const identity = { ...(cert === undefined ? {} : { cert }), ...(key === undefined ? {} : { key }) };
  if (ca !== undefined)
    return createClientTlsContext({ ...identity, ca: await omitExpiredFromBundle(ca), allowPartialTrustChain: true });
  const { certificates } = await getSystemAuthorities();
  const allowPartialTrustChain = certificates.length > 0 && trustsSystemIntermediates();
  const context = createClientTlsContext({ ...identity, allowPartialTrustChain });
  // The `ca` option would replace Node's authorities instead of adding to them.
  const nativeContext = context.context as { addCACert(certificate: string): void };
  await mapYielding(certificates, (certificate) => nativeContext.addCACert(certificate));
  return context;
}
