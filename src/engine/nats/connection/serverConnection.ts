import type { Msg, NatsConnection, ServerInfo, Status, Subscription } from 'nats';
import { ErrorCode, NatsError } from 'nats/lib/nats-base-client/core';
import type { NatsConnectionImpl } from 'nats/lib/nats-base-client/internal_mod';
import { BackupError } from '../../errors';
import type { ConnectionSettings } from '../../model';
import { toLostError } from './connectErrors';
import { assertReading } from './readOnly';
import { toNatsError } from './requestErrors';
import type { ServerTransport } from './serverTransport';
import { prefixesOf, subjectBelow, type Subject } from './subject';

/** What the server says of itself. After a reconnect it may be another server. */
export interface ServerFacts {
  serverName: string;
  /** New at each start. */
  serverId: string;
  /** As the server writes it: `2.10.24`, `2.15.0-preview.1`. */
  version: string;
  /** The largest message that the server takes, in bytes, headers included. */
  maxPayload: number;
  /** Whether the server has JetStream; an account may have none all the same. */
  jetstream: boolean;
  clusterName?: string;
  /** The JetStream domain of the server. */
  domain?: string;
  clientIp?: string;
  /** Id of this connection on the server. */
  clientId?: number;
  /** Number of client URLs that the cluster advertises. A server may advertise several or none. Absent if there are none. */
  advertisedUrls?: number;
}

/** What happens to a connection after it was made. */
export type ConnectionStatus =
  /** The link is gone, with the answers that were on their way; a shared connection is coming back. */
  | { kind: 'disconnected'; error: BackupError }
  | { kind: 'reconnected' }
  /** The server dropped a publish or a subscription that this user may not do; no request of its own tells. */
  | { kind: 'refused'; error: BackupError }
  /** The last event. Without `error` we closed it ourselves. */
  | { kind: 'closed'; error?: BackupError };

/** A message as it came. What it names as `reply` is only a text: it must be proved before anything is sent there. */
export interface Received {
  subject: string;
  data: Uint8Array;
  reply: string | undefined;
  /** Of the message's headers, where it has some: 503 says that nobody listens. */
  status: { code: number; text: string } | undefined;
}

/** Takes messages on the connection's own thread: while it works the socket is not read. */
export type Take = (error: Error | null, message: Received) => void;

/** @param subject that may not be published or subscribed to */
export type RefusalListener = (error: BackupError, subject: string) => void;

/**
 * A connection to a NATS server, and the memory of who ended it. The client's own connection is nobody else's, so that
 * nothing is sent but to a proved subject.
 */
export class ServerConnection {
  /** Resolves when the connection has ended: with the reason, or with nothing if {@link close} ended it. */
  readonly closed: Promise<BackupError | undefined>;
  private readonly prefixes;
  readonly #client: NatsConnection;
  /** Subjects that somebody would like to hear of, and does without where the user may not. */
  private readonly optional = new Set<string>();
  private readonly refusalListeners = new Set<RefusalListener>();
  /** Of requests without an answer yet: ends each of them when the link is gone. */
  private readonly unanswered = new Set<() => void>();
  private ended: BackupError | undefined;
  private cancelled: BackupError | undefined;
  private closing = false;

  /** @param life is aborted when the connection ends, and ends a dial that is in progress */
  constructor(
    client: NatsConnection,
    readonly settings: ConnectionSettings,
    private readonly life: AbortController,
    private readonly onStatus: (status: ConnectionStatus) => void = () => undefined,
  ) {
    this.#client = client;
    this.prefixes = prefixesOf(settings);
    void this.watch();
    this.closed = client.closed().then((error) => this.end(error));
  }

  get info(): ServerFacts {
    // The client's type leaves out what it does not use itself.
    const info: (ServerInfo & { domain?: string }) | undefined = this.#client.info;
    if (info === undefined)
      throw this.lost ?? new BackupError('connectionLost', `Context "${this.settings.context}" is not connected.`);
    return {
      serverName: info.server_name,
      serverId: info.server_id,
      version: info.version,
      maxPayload: info.max_payload,
      jetstream: info.jetstream === true,
      ...(info.cluster ? { clusterName: info.cluster } : {}),
      ...(info.domain ? { domain: info.domain } : {}),
      ...(info.client_id ? { clientId: info.client_id } : {}),
      ...(info.connect_urls ? { advertisedUrls: info.connect_urls.length } : {}),
      ...(info.client_ip ? { clientIp: info.client_ip } : {}),
    };
  }

  /** `host:port` of the server that we are, or were, connected to. */
  get server(): string {
    return this.#client.getServer();
  }

  /**
   * Why nothing can be asked any more: how the connection was lost, or that its work was cancelled. Undefined while it
   * is open, and after a {@link close}.
   */
  get lost(): BackupError | undefined {
    return this.cancelled ?? this.ended;
  }

  /**
   * The subject of a request of the JetStream API, such as `STREAM`, `INFO`, `ORDERS`.
   *
   * @throws BackupError `invalidOption`; `readOnlyContext` for one that could change something there
   */
  apiSubject(...tokens: readonly string[]): Subject {
    if (this.settings.readOnly === true) assertReading(this.settings.context, tokens);
    return subjectBelow(this.prefixes.api, ...tokens);
  }

  /** A subject that nobody else uses, for answers. */
  newInbox(): Subject {
    return subjectBelow(this.prefixes.inbox, crypto.randomUUID());
  }

  /** @throws BackupError `connectionLost` once the connection has ended, `limitExceeded` */
  publish(subject: Subject, data: Uint8Array | string = '', reply?: Subject): void {
    this.use(() => this.#client.publish(subject, data, reply === undefined ? {} : { reply }));
  }

  /**
   * The same for much that goes, without the copy that the client makes: `data` must stay as it is.
   *
   * @throws as {@link publish}
   */
  publishInPlace(subject: Subject, data: Uint8Array, reply: Subject): void {
    const { protocol } = this;
    const canGo = protocol.connected && !protocol.isClosed() && data.length <= (protocol.info?.max_payload ?? 0);
    // What cannot go now is the client's to keep or to refuse.
    if (!canGo) return this.publish(subject, data, reply);
    // What the client has not sent yet goes first.
    if (protocol.outbound.size() > 0) protocol.transport.send(protocol.outbound.drain());
    const head = Buffer.from(`PUB ${subject} ${reply} ${data.length}\r\n`);
    (protocol.transport as ServerTransport).sendParts(head, data, Buffer.from('\r\n'));
  }

  /**
   * Sends a request and resolves with the data of the first answer. It does not wait for one that was lost with the link;
   * whether the server did what it was asked is not known then.
   *
   * @throws what the client throws
   */
  async request(subject: Subject, data: Uint8Array | string = '', timeoutMs = 5000): Promise<Uint8Array> {
    let onLost = () => {};
    const lost = new Promise<never>((_, reject) => {
      onLost = () => reject(new NatsError('the link was lost', ErrorCode.Disconnect));
    });
    this.unanswered.add(onLost);
    try {
      return (await Promise.race([this.#client.request(subject, data, { timeout: timeoutMs }), lost])).data;
    } finally {
      this.unanswered.delete(onLost);
    }
  }

  /** Subscribes to exactly this subject. The returned function ends it. */
  subscribe(subject: Subject, take: Take): () => void {
    return this.listen(subject, take);
  }

  /**
   * Subscribes to exactly this subject, for much that comes: `data` is good until `take` returns. That may be called before
   * what came earlier for others. The returned function ends it.
   */
  subscribeInPlace(subject: Subject, take: Take): () => void {
    const subscription = this.listenTo(subject, take);
    const { inPlace } = this.protocol.transport as ServerTransport;
    const id = subscription.getID();
    inPlace.add(id, (subject, reply, data) => take(null, { subject, reply, data, status: undefined }));
    return () => {
      inPlace.delete(id);
      subscription.unsubscribe();
    };
  }

  /** Subscribes to every subject that has one token more than this one. The returned function ends it. */
  subscribeBelow(subject: Subject, take: Take): () => void {
    return this.listen(`${subject}.*`, take);
  }

  /**
   * Subscribes to all that is below this subject, however deep, where the user may: a refusal is told to nobody. The returned
   * function ends it.
   */
  subscribeIfAllowed(subject: Subject, take: Take): () => void {
    const all = `${subject}.>`;
    this.optional.add(all);
    return this.listen(all, take);
  }

  /** Resolves when the server has seen everything that was sent before. */
  async flush(): Promise<void> {
    await this.#client.flush();
  }

  /**
   * Calls `listener` for every publish or subscription that the server drops because this user may not do it. The
   * returned function takes it off.
   */
  onRefused(listener: RefusalListener): () => void {
    this.refusalListeners.add(listener);
    return () => this.refusalListeners.delete(listener);
  }

  /**
   * Calls `listener` with what {@link closed} resolves with. The returned function takes it off, so that a connection that many
   * use one after the other keeps nothing of those that are done.
   */
  onClosed(listener: (cause: BackupError | undefined) => void): () => void {
    let hears: typeof listener | undefined = listener;
    void this.closed.then((cause) => hears?.(cause));
    return () => {
      hears = undefined;
    };
  }

  /**
   * Ends the connection for a reason of ours, which every question on it then fails with: those that wait for an answer,
   * and those to come.
   */
  giveUp(reason: BackupError): void {
    this.ended ??= reason;
    void this.close();
  }

  /** Ends the connection at once; what was published and not flushed may be lost. Safe to call twice. */
  async close(): Promise<void> {
    this.closing = true;
    this.life.abort();
    await this.#client.close();
    await this.closed;
  }

  /** Closes the connection because its work was cancelled, which is then the reason why that fails. */
  async cancel(): Promise<void> {
    this.cancelled ??= new BackupError('cancelled', `Context "${this.settings.context}": it was cancelled.`);
    await this.close();
  }

  /** What the client throws of its own says nothing to a person, nor to who tests codes. */
  private use<T>(body: () => T): T {
    try {
      return body();
    } catch (error) {
      throw toNatsError(error, `Context "${this.settings.context}"`, this.ended);
    }
  }

  private listen(subject: string, take: Take): () => void {
    const subscription = this.listenTo(subject, take);
    return () => subscription.unsubscribe();
  }

  private listenTo(subject: string, take: Take): Subscription {
    const callback = (error: Error | null, message: Msg) => take(error, received(message));
    return this.use(() => this.#client.subscribe(subject, { callback }));
  }

  private end(error: unknown): BackupError | undefined {
    this.life.abort();
    if (!this.closing) this.ended = this.lostError(error);
    this.onStatus({ kind: 'closed', ...(this.ended === undefined ? {} : { error: this.ended }) });
    return this.ended;
  }

  private get protocol(): NatsConnectionImpl['protocol'] {
    return (this.#client as NatsConnectionImpl).protocol;
  }

  private async watch(): Promise<void> {
    for await (const status of this.#client.status()) {
      if (!this.closing) this.see(status);
    }
  }

  private see(status: Status): void {
    switch (status.type as string) {
      case 'disconnect':
        for (const onLost of this.unanswered) onLost();
        this.onStatus({ kind: 'disconnected', error: this.lostError(undefined) });
        break;
      case 'reconnect':
        // The client forgets no refusal by itself, and gives up for ever at the second one of a kind, however late.
        delete this.protocol.lastError;
        this.onStatus({ kind: 'reconnected' });
        break;
      case 'error':
        this.seeRefusal(status);
        break;
    }
  }

  private seeRefusal(status: Status): void {
    const subject = status.permissionContext?.subject;
    if (subject === undefined || this.optional.has(subject)) return;
    this.refuse(this.refusal(status), subject);
  }

  private refuse(error: BackupError, subject: string): void {
    this.onStatus({ kind: 'refused', error });
    for (const listener of this.refusalListeners) listener(error, subject);
  }

  private lostError(error: unknown): BackupError {
    // The client ends the link on its own after a refusal; the refusal then says more than the end.
    const { lastError } = this.protocol;
    return toLostError(lastError?.isAuthError() ? lastError : error, this.settings, this.server);
  }

  private refusal({ permissionContext }: Status): BackupError {
    const { operation, subject } = permissionContext ?? { operation: 'use', subject: '' };
    const message = `Context "${this.settings.context}": no permission for ${operation} on "${subject}".`;
    return new BackupError('permissionDenied', `${message} Ask for this permission, or use a context that has it.`);
  }
}

function received({ subject, data, reply, headers }: Msg): Received {
  const status = headers === undefined ? undefined : { code: headers.code, text: headers.description };
  return { subject, data, reply, status };
}
