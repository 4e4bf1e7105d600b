import { connect as connectSocket, isIP, type Socket } from 'node:net';
import {
  checkServerIdentity,
  connect as connectTls,
  type ConnectionOptions as TlsConnection,
  type TLSSocket,
} from 'node:tls';
import { ErrorCode, NatsError, type ConnectionOptions, type ServerInfo } from 'nats';
import { NodeTransport } from 'nats/lib/src/node_transport';
import { onAbort } from '../../util/abort';
import { NoGreetingError } from './connectErrors';
import { MessageInterceptor } from './messageInterceptor';

/** The error for a server that did not respond to two pings. */
class DeadConnectionError extends Error {
  constructor() {
    super('the server stopped responding');
  }
}

/** Connection options, which the client passes to each transport that it creates for the connection. */
export interface DialOptions extends ConnectionOptions {
  /** Signal that destroys the transport, even during a dial. */
  lifetimeSignal: AbortSignal;
}

/** Size of the socket read buffer in bytes. */
const readBufferBytes = 256 * 1024;

interface Endpoint {
  hostname: string;
  port: number;
  tlsName: string;
}

/**
 * The NATS client's transport with its dialing replaced. The original has these problems:
 * - If a server is dialed by IP address, its certificate is checked against the name "localhost".
 * - A dial that times out leaks its socket, and a dial in progress cannot be aborted.
 * - It insists on TLS if the server offers it, even if it is neither requested nor required. The NATS CLI does not.
 *
 * Incoming data passes through {@link MessageInterceptor} before it reaches the client.
 */
export class ServerTransport extends NodeTransport {
  readonly interceptor = new MessageInterceptor((bytes) => this.yields.push(new Uint8Array(bytes)));
  private endpoint: Endpoint | undefined;
  private readonly sockets = new Set<Socket>();
  private removeAbortListener: () => void = () => undefined;

  override async connect(endpoint: Endpoint, options: ConnectionOptions): Promise<void> {
    this.endpoint = endpoint;
    const { lifetimeSignal: lifetime } = options as DialOptions;
    lifetime.throwIfAborted();
    this.removeAbortListener = onAbort(lifetime, () => this.destroy());
    // With null, the client uses TLS only if the server requires it. With undefined, it also uses TLS if the server
    // offers it.
    await super.connect(endpoint, { ...options, tls: options.tls ?? null });
    // Fail if TLS is required but the socket is unencrypted. A greeting with an unexpected value, such as
    // "tls_available":1, passes the client's own check without TLS.
    if (options.tls && !this.isEncrypted()) {
      this.destroy();
      throw new NatsError('tls', ErrorCode.ServerOptionNotAvailable);
    }
  }

  override async dial(endpoint: Pick<Endpoint, 'hostname' | 'port'>): Promise<Socket> {
    // Reuse one buffer for all reads. Allocating one for every 64 KiB would keep the garbage collector busy.
    const buffer = Buffer.allocUnsafeSlow(readBufferBytes);
    const callback = (size: number): boolean => {
      const bytes = buffer.subarray(0, size);
      // Copy the bytes until the connection is established, because the client retains them.
      return socket.emit('data', this.connected ? bytes : Buffer.from(bytes)) || true;
    };
    const options = { port: endpoint.port, host: endpoint.hostname, onread: { buffer, callback } };
    const socket: Socket = this.trackSocket(connectSocket(options));
    socket.setNoDelay(true);
    return waitForSocketEvent(socket, 'connect');
  }

  override tlsFirst(endpoint: Pick<Endpoint, 'hostname' | 'port'>): Promise<TLSSocket> {
    return this.handshake({ host: endpoint.hostname, port: endpoint.port });
  }

  override startTLS(): Promise<TLSSocket> {
    return this.handshake({ socket: this.socket });
  }

  /** Installs the handlers that pass incoming data to the client. */
  override setupHandlers(): void {
    super.setupHandlers();
    this.socket.removeAllListeners('data').on('data', (bytes: Buffer) => {
      try {
        this.interceptor.write(bytes);
      } catch (error) {
        // An uncaught error would terminate the thread, along with all other transfers on it.
        void this.close(error as Error);
      }
      if (this.yields.length > 0) this.signal.resolve();
    });
  }

  /** Sends the parts of one command in a single system call, without concatenating them. */
  sendParts(...parts: Uint8Array[]): void {
    if (this.isClosed) return;
    this.socket.cork();
    for (const part of parts) this.send(part);
    this.socket.uncork();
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

  private async handshake(target: TlsConnection): Promise<TLSSocket> {
    const { ca, cert, key } = this.options.tls ?? {};
    const name = this.endpoint?.tlsName || this.endpoint?.hostname || '';
    const socket = connectTls({
      ...target,
      ...(ca === undefined ? {} : { ca }),
      ...(cert === undefined ? {} : { cert }),
      ...(key === undefined ? {} : { key }),
      // An IP address is not allowed as the SNI name, but the certificate must still match it.
      ...(isIP(name) === 0 ? { servername: name } : {}),
      checkServerIdentity: (_, certificate) => checkServerIdentity(name, certificate),
      rejectUnauthorized: true,
    });
    this.trackSocket(socket).setNoDelay(true);
    return waitForSocketEvent(socket, 'secureConnect');
  }

  private trackSocket<T extends Socket>(socket: T): T {
    this.sockets.add(socket);
    return socket;
  }

  private destroy(): void {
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
