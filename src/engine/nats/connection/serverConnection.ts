import type { Msg, NatsConnection, ServerInfo, Status, Subscription } from 'nats';
import { ErrorCode, NatsError } from 'nats/lib/nats-base-client/core';
import type { NatsConnectionImpl } from 'nats/lib/nats-base-client/internal_mod';
import { BackupError, ContextError } from '../../errors';
import type { ConnectionSettings, Credentials } from '../../model';
import { minSubscriptions, subscriptionLimitError, subscriptionsPerTransfer } from './accountLimits';
import type { ClientLink } from './clientLink';
import { toConnectionLostError } from './connectErrors';
import { encodePublish } from './encodePublish';
import type { MessageBytes, MessageInterceptor } from './messageInterceptor';
import { assertReadOnlyRequest } from './readOnly';
import { toNatsError } from './requestErrors';
import { isApiReply, ServerRequest } from './serverRequest';
import type { ServerTransport } from './serverTransport';
import { parseSubjectPrefixes, appendSubjectTokens, parseSubject, type Subject } from './subject';

/** Number of pending requests above which further ones share a system call, because the server is busy anyway. */
const minPipelinedRequests = 32;

/**
 * Information that the connected server reports about itself. After a reconnect it may describe a different server.
 * Use it only for properties of the connection. Another server may handle JetStream requests, so take version rules and
 * clustering from `JetStreamApi`.
 */
export interface ServerFacts {
  serverName: string;
  /** Server ID, which changes at every start. */
  serverId: string;
  /** Version as reported by the server, such as `2.10.24` or `2.15.0-preview.1`. */
  version: string;
  /** Maximum message size that the server accepts, in bytes, including headers. */
  maxPayload: number;
  /** Whether JetStream is enabled on the server. It may still be disabled for an account. */
  jetstream: boolean;
  clusterName?: string;
  /** The JetStream domain of the server. */
  domain?: string;
  /** ID of this connection on the server. */
  clientId?: number;
  /**
   * Number of client URLs that the cluster advertises. A server may advertise several or none. Absent if there are none,
   * and on a WebSocket, where only the servers with a WebSocket port are advertised.
   */
  advertisedUrls?: number;
}

/** A status event of an established connection. */
export type ConnectionStatus =
  /** The client was disconnected, and replies in flight are lost. A shared connection is reconnecting. */
  | { kind: 'disconnected'; error: BackupError }
  | { kind: 'reconnected' }
  /**
   * The server dropped a publish or subscription for lack of permission. The server reports this asynchronously, not in
   * a reply.
   */
  | { kind: 'refused'; error: BackupError }
  /** The final event. `error` is undefined if the connection was closed deliberately. */
  | { kind: 'closed'; error?: BackupError };

/** A received message. Its `reply` is untrusted text and must be validated before anything is published to it. */
export interface ReceivedMessage {
  subject: string;
  data: Uint8Array;
  reply: string | undefined;
  /** Status from the message's headers, if it has any. 503 means no responders. */
  status: { code: number; text: string } | undefined;
}

/** A message handler. It runs on the connection's thread, so the socket is not read until it returns. */
type MessageHandler = (error: Error | null, message: ReceivedMessage) => void;

/**
 * Callback for a publish or subscription that the server denied.
 *
 * @param subject The denied subject.
 */
type PermissionErrorListener = (error: BackupError, subject: string) => void;

/**
 * A connection to a NATS server that records why it was closed. The underlying client is private, so that only
 * validated subjects can be used.
 */
export class ServerConnection {
  /** A promise that resolves when the connection closes: with the reason, or with undefined after {@link close}. */
  readonly closed: Promise<BackupError | undefined>;
  private readonly prefixes;
  readonly #link: ClientLink;
  private readonly leaveLink: () => Promise<void>;
  private readonly subscriptions = new Set<Subscription>();
  private readonly permissionErrorListeners = new Set<PermissionErrorListener>();
  /** Callbacks that fail the pending pings when the connection closes, which the client would leave unsettled. */
  private readonly pendingPingRejecters = new Set<() => void>();
  private closeReason: BackupError | undefined;
  private cancellationError: BackupError | undefined;
  private isClosing = false;
  private hasFailed = false;
  private isBorrowed = false;
  /** Undefined once {@link closed} has been resolved. */
  private resolveClosed: ((reason: BackupError | undefined) => void) | undefined;

  constructor(
    link: ClientLink,
    readonly settings: ConnectionSettings,
    private readonly onStatus: (status: ConnectionStatus) => void = () => undefined,
  ) {
    this.#link = link;
    this.prefixes = parseSubjectPrefixes(settings);
    this.closed = new Promise((resolve) => (this.resolveClosed = resolve));
    this.leaveLink = link.join({
      onStatus: (status) => this.handleStatus(status),
      onSubscriptionLimit: () => this.handleSubscriptionLimit(),
      onClosed: (error) => this.handleClosed(error),
    });
  }

  /** The client, for sending. It may still be open for other connections after this one has closed. */
  get #client(): NatsConnection {
    if (this.isClosing) throw NatsError.errorForCode(ErrorCode.ConnectionClosed);
    return this.#link.client;
  }

  get info(): ServerFacts {
    // The client's type omits the fields that the client does not use.
    const info: (ServerInfo & { domain?: string }) | undefined = this.isClosing ? undefined : this.#link.client.info;
    if (info === undefined)
      throw (
        this.lostReason ?? new BackupError('connectionLost', `Context "${this.settings.context}" is not connected.`)
      );
    return {
      serverName: info.server_name,
      serverId: info.server_id,
      version: info.version,
      maxPayload: info.max_payload,
      jetstream: info.jetstream === true,
      ...(info.cluster ? { clusterName: info.cluster } : {}),
      ...(info.domain ? { domain: info.domain } : {}),
      ...(info.client_id ? { clientId: info.client_id } : {}),
      ...(info.connect_urls && !this.settings.webSocketPaths ? { advertisedUrls: info.connect_urls.length } : {}),
    };
  }

  /** `host:port` of the current or most recent server. */
  get server(): string {
    return this.#link.client.getServer();
  }

  /**
   * The reason why the connection is unusable: it was lost, or its operation was canceled. Undefined while it is open
   * and after {@link close}.
   */
  get lostReason(): BackupError | undefined {
    return this.cancellationError ?? this.closeReason;
  }

  /** The credentials of the latest dial, which can be newer than those in {@link settings}. */
  get credentials(): Credentials {
    return this.#link.login.credentials;
  }

  /** Whether the connection is open and is not reconnecting. */
  get isConnected(): boolean {
    return !this.isClosing && this.protocol.connected && !this.protocol.isClosed();
  }

  /** Whether the connection has its own client, has never been interrupted, and has received a reply to every request. */
  get isReusable(): boolean {
    return this.isConnected && !this.isBorrowed && !this.hasFailed && this.listPendingRequests().length === 0;
  }

  /** Returns another connection on the same client. Closing either one ends only its own requests and subscriptions. */
  share(settings: ConnectionSettings): ServerConnection {
    const connection = new ServerConnection(this.#link, settings);
    connection.isBorrowed = true;
    return connection;
  }

  /** Runs a snapshot, an upload or a read once the server's limit on subscriptions has room for it. */
  runTransfer<T>(transfer: () => Promise<T>): Promise<T> {
    return this.#link.runTransfer(this.newInbox(), transfer);
  }

  /** @throws BackupError `limitExceeded` if the server allows too few subscriptions for a transfer; `connectionLost` */
  async assertTransferFits(): Promise<void> {
    // A ping that is pending when the connection closes never settles.
    const limit = await Promise.race([
      this.#link.readSubscriptionLimit(this.newInbox()).catch(() => undefined),
      this.closed,
    ]);
    if (typeof limit !== 'number') throw this.lostReason ?? this.lostError(undefined);
    if (limit < subscriptionsPerTransfer) throw subscriptionLimitError(this.settings.context);
  }

  /** Counts an acknowledgment as the reply to all pings so far, which may be waiting behind the data of an upload. */
  recordAcknowledgment(): void {
    this.protocol.heartbeats._reset();
  }

  /**
   * Builds the subject of a JetStream API request from tokens such as `STREAM`, `INFO`, `ORDERS`.
   *
   * @throws BackupError `invalidOption`; `readOnlyContext` for a request that could change something in a read-only
   * context
   */
  apiSubject(...tokens: readonly string[]): Subject {
    return this.buildApiSubject(this.prefixes.api, tokens);
  }

  /** Returns a view of this connection whose API requests go to another account or domain. */
  withApiPrefix(prefix: string): ApiConnection {
    const readLostReason = () => this.lostReason;
    return {
      apiSubject: (...tokens) => this.buildApiSubject(parseSubject(prefix), tokens),
      request: (...request) => this.request(...request),
      get lostReason() {
        return readLostReason();
      },
    };
  }

  private buildApiSubject(prefix: Subject, tokens: readonly string[]): Subject {
    if (this.settings.readOnly === true) assertReadOnlyRequest(this.settings, tokens);
    return appendSubjectTokens(prefix, ...tokens);
  }

  /** Returns a unique subject for replies. */
  newInbox(): Subject {
    return appendSubjectTokens(this.prefixes.inbox, crypto.randomUUID());
  }

  /**
   * Publishes a message, optionally with a reply subject.
   *
   * @throws BackupError `connectionLost` if the connection is closed, `limitExceeded`
   */
  publish(subject: Subject, data: Uint8Array | string = '', reply?: Subject): void {
    this.callClient(() => this.#client.publish(subject, data, reply === undefined ? {} : { reply }));
  }

  /**
   * Publishes bulk data without the copy that the client makes. The caller must not modify `data` afterward.
   *
   * @throws as {@link publish}
   */
  publishInPlace(subject: Subject, data: Uint8Array, reply: Subject): void {
    const { protocol } = this;
    const canSend = this.isConnected && data.length <= (protocol.info?.max_payload ?? 0);
    // If the message cannot be sent immediately, let the client buffer or reject it.
    if (!canSend) return this.publish(subject, data, reply);
    // Send the client's buffered data first, to preserve the order.
    if (protocol.outbound.size() > 0) protocol.transport.send(protocol.outbound.drain());
    const head = Buffer.from(`PUB ${subject} ${reply} ${data.length}\r\n`);
    (protocol.transport as ServerTransport).sendParts(head, data, Buffer.from('\r\n'));
  }

  /**
   * Sends a request and resolves with the data of the server's first reply. Fails immediately on a disconnect, in which
   * case it is unknown whether the server executed the request.
   *
   * @throws any error of the NATS client; `UnansweredRequestError` if only other clients replied
   */
  async request(
    subject: Subject,
    data: Uint8Array | string = '',
    timeoutMs = 5000,
    headers: readonly (readonly [name: string, value: string])[] = [],
    isServerReply = isApiReply,
  ): Promise<Uint8Array> {
    const { requests } = this.#link;
    const request = new ServerRequest(this, requests, subject, timeoutMs, isServerReply);
    try {
      if (requests.size() >= minPipelinedRequests) (this.protocol.transport as ServerTransport).combineWrites();
      const { protocol } = this.#client as NatsConnectionImpl;
      if (protocol.isClosed()) throw NatsError.errorForCode(ErrorCode.ConnectionClosed);
      protocol.request(request);
      const reply = `${requests.baseInbox}${request.token}`;
      protocol.sendCommand(encodePublish({ subject, reply, headers, data }, protocol.info?.max_payload));
    } catch (error) {
      request.cancel(error as NatsError);
    }
    try {
      return await request.reply;
    } catch (error) {
      this.hasFailed = true;
      // A client that has lost its server fails the requests with a timeout, and reports the reason only afterward.
      if (!this.isClosing && this.protocol.isClosed()) await this.#link.client.closed();
      throw error;
    }
  }

  /** Subscribes to exactly this subject. Returns a function that unsubscribes. */
  subscribe(subject: Subject, handler: MessageHandler): () => void {
    return this.listen(subject, handler);
  }

  /**
   * Subscribes to exactly this subject for bulk data, without copying. `data` is valid only until `handler` returns.
   * Messages may be delivered before earlier messages of other subscriptions. Returns a function that unsubscribes.
   */
  subscribeInPlace(subject: Subject, handler: MessageHandler): () => void {
    return this.intercept(this.createSubscription(subject, handler), (interceptor, id) =>
      interceptor.add(id, (subject, reply, data) => handler(null, { subject, reply, data, status: undefined })),
    );
  }

  /**
   * Subscribes to exactly this subject until the next reconnect, and does not decode subjects or headers. Returns a function that
   * unsubscribes.
   */
  subscribeToBytes(subject: Subject, handler: (message: MessageBytes) => void): () => void {
    const subscription = this.addSubscription(subject, () => undefined);
    return this.intercept(subscription, (interceptor, id) => interceptor.addForBytes(id, handler));
  }

  /** Subscribes to `<subject>.*`. Returns a function that unsubscribes. */
  subscribeToChildSubjects(subject: Subject, handler: MessageHandler): () => void {
    return this.listen(`${subject}.*`, handler);
  }

  /**
   * Subscribes to `<subject>.>` without reporting a permission error to the status listeners. Returns a function that
   * unsubscribes.
   */
  subscribeIfAllowed(subject: Subject, handler: MessageHandler): () => void {
    const wildcardSubject = `${subject}.>`;
    this.#link.optionalSubjects.add(wildcardSubject);
    return this.listen(wildcardSubject, handler);
  }

  /**
   * Resolves when the server has received everything sent so far.
   *
   * @throws any error of the NATS client, if the connection is interrupted or closed first
   */
  async flush(): Promise<void> {
    const pong = this.#client.flush();
    await new Promise<void>((resolve, reject) => {
      const onClosed = () => reject(NatsError.errorForCode(ErrorCode.ConnectionClosed));
      this.pendingPingRejecters.add(onClosed);
      void pong.then(resolve, reject).finally(() => this.pendingPingRejecters.delete(onClosed));
    });
  }

  /**
   * Calls `listener` for every publish or subscription that the server drops for lack of permission. Returns a function
   * that removes the listener.
   */
  onPermissionError(listener: PermissionErrorListener): () => void {
    this.permissionErrorListeners.add(listener);
    return () => this.permissionErrorListeners.delete(listener);
  }

  /**
   * Calls `listener` with the result of {@link closed}. Returns a function that removes the listener, so that a reused
   * connection does not retain finished operations.
   */
  onClosed(listener: (cause: BackupError | undefined) => void): () => void {
    let activeListener: typeof listener | undefined = listener;
    void this.closed.then((cause) => activeListener?.(cause));
    return () => {
      activeListener = undefined;
    };
  }

  /** Closes the connection and fails all pending and future requests with the given reason. */
  closeWithError(reason: BackupError): void {
    this.closeReason ??= reason;
    void this.close();
  }

  /** Closes the connection immediately. Published data that was not flushed may be lost. Safe to call twice. */
  async close(): Promise<void> {
    this.isClosing = true;
    const left = this.leaveLink();
    for (const subscription of this.subscriptions) this.unsubscribe(subscription);
    this.failPendingRequests();
    await left;
    this.handleClosed(undefined);
  }

  /** Closes the connection because its operation was canceled. Requests on it then fail with `cancelled`. */
  async cancel(): Promise<void> {
    this.cancellationError ??= new ContextError('cancelled', this.settings.context, 'the operation was canceled.');
    await this.close();
  }

  /** Runs a client call and converts its errors, which have no useful message or code, into BackupErrors. */
  private callClient<T>(body: () => T): T {
    try {
      return body();
    } catch (error) {
      throw toNatsError(error, `Context "${this.settings.context}"`, this.closeReason);
    }
  }

  private listen(subject: string, handler: MessageHandler): () => void {
    const subscription = this.createSubscription(subject, handler);
    return () => this.unsubscribe(subscription);
  }

  /** Lets `add` take the messages of a subscription before the client parses them. Returns a function that unsubscribes. */
  private intercept(
    subscription: Subscription,
    add: (interceptor: MessageInterceptor, id: number) => void,
  ): () => void {
    const { interceptor } = this.protocol.transport as ServerTransport;
    const id = subscription.getID();
    add(interceptor, id);
    return () => {
      interceptor.delete(id);
      this.unsubscribe(subscription);
    };
  }

  private createSubscription(subject: string, handler: MessageHandler): Subscription {
    return this.addSubscription(subject, (error, message) => handler(error, toReceivedMessage(message)));
  }

  private addSubscription(subject: string, callback: (error: Error | null, message: Msg) => void): Subscription {
    const subscription = this.callClient(() => this.#client.subscribe(subject, { callback }));
    this.subscriptions.add(subscription);
    return subscription;
  }

  private unsubscribe(subscription: Subscription): void {
    if (this.subscriptions.delete(subscription)) subscription.unsubscribe();
  }

  private listPendingRequests(): ServerRequest[] {
    return this.#link.requests.all().filter(({ owner }) => owner === this);
  }

  private failPendingRequests(): void {
    for (const request of this.listPendingRequests())
      request.cancel(new NatsError('the connection was lost', ErrorCode.Disconnect));
  }

  private handleClosed(error: unknown): void {
    const { resolveClosed } = this;
    if (resolveClosed === undefined) return;
    this.resolveClosed = undefined;
    if (!this.isClosing) this.closeReason = this.lostError(error);
    this.onStatus({ kind: 'closed', ...(this.closeReason === undefined ? {} : { error: this.closeReason }) });
    resolveClosed(this.closeReason);
    for (const onClosed of this.pendingPingRejecters) onClosed();
  }

  /** Closes a connection that may lack a subscription, whose silence would otherwise be taken for that of the server. */
  private handleSubscriptionLimit(): void {
    if ([...this.subscriptions].every((each) => this.#link.optionalSubjects.has(each.getSubject()))) return;
    const needed = Math.max(minSubscriptions, this.protocol.subscriptions.size());
    this.closeWithError(subscriptionLimitError(this.settings.context, needed));
  }

  private get protocol(): NatsConnectionImpl['protocol'] {
    return this.#link.protocol;
  }

  private handleStatus(status: Status): void {
    switch (status.type as string) {
      case 'disconnect':
        this.hasFailed = true;
        this.failPendingRequests();
        this.onStatus({ kind: 'disconnected', error: this.lostError(undefined) });
        break;
      case 'reconnect':
        // Clear the client's last error after a reconnect. The client never does so itself, and closes permanently on
        // the second rejection of the same kind, however much later it occurs.
        delete this.protocol.lastError;
        this.onStatus({ kind: 'reconnected' });
        break;
      case 'error':
        this.handlePermissionError(status);
        break;
    }
  }

  private handlePermissionError(status: Status): void {
    const subject = status.permissionContext?.subject;
    if (subject === undefined || this.#link.optionalSubjects.has(subject)) return;
    this.emitPermissionError(this.toPermissionError(status), subject);
  }

  private emitPermissionError(error: BackupError, subject: string): void {
    this.onStatus({ kind: 'refused', error });
    for (const listener of this.permissionErrorListeners) listener(error, subject);
  }

  private lostError(error: unknown): BackupError {
    // The client disconnects after an authentication error, which is more informative than the disconnect.
    const { lastError } = this.protocol;
    const settings = { ...this.settings, credentials: this.credentials };
    return toConnectionLostError(lastError?.isAuthError() ? lastError : error, settings, this.server);
  }

  private toPermissionError({ permissionContext }: Status): BackupError {
    const { operation, subject } = permissionContext ?? { operation: 'publish', subject: '' };
    const message = `no permission to ${operation === 'subscription' ? 'subscribe' : 'publish'} to "${subject}".`;
    return new ContextError(
      'permissionDenied',
      this.settings.context,
      `${message} Ask for this permission, or use a context that has it.`,
    );
  }
}

function toReceivedMessage({ subject, data, reply, headers }: Msg): ReceivedMessage {
  const status = headers === undefined ? undefined : { code: headers.code, text: headers.description };
  return { subject, data, reply, status };
}

/** The part of a connection that sends JetStream API requests. */
export type ApiConnection = Pick<ServerConnection, 'apiSubject' | 'request' | 'lostReason'>;
