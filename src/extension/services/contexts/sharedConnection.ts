import {
  connectServer,
  isCancelled,
  JetStreamApi,
  toBackupError,
  type BackupError,
  type ConnectionSettings,
  type ConnectionStatus,
  type ServerConnection,
} from '../../../engine';
import { poll } from '../../../engine/helpers';

/** Time within which the client has tried to reconnect. It waits 2 seconds between attempts, and up to 1 more with TLS. */
const reconnectTimeoutMs = 3500;

/** State of a context's connection. */
export type ConnectionState =
  /** The connection was never opened, or was closed without an error, for example because it was idle. */
  | { kind: 'closed' }
  | { kind: 'connecting' }
  | { kind: 'connected' }
  /** The connection was lost and is reconnecting automatically. */
  | { kind: 'disconnected'; error: BackupError }
  /** The connection could not be opened or was closed permanently. The next use retries. */
  | { kind: 'failed'; error: BackupError };

/** Settings and callbacks that the owner of a shared connection provides. */
interface SharedConnectionOptions {
  settings(signal: AbortSignal): Promise<ConnectionSettings>;
  /** Time in milliseconds that the connection stays open without being used. */
  idleMs: number;
  onState(state: ConnectionState, before: ConnectionState): void;
  /** Called when the server denies permission for a subject and no request reports the error itself. */
  onRefused(error: BackupError): void;
}

/** A connection shared by many callers. It opens on first use and closes some time after the last use ends. */
export class SharedConnection {
  state: ConnectionState = { kind: 'closed' };
  /**
   * Number of calls to {@link close}. A caller uses it to distinguish a request that was interrupted by closing from
   * one that failed.
   */
  timesClosed = 0;
  private opening: Promise<ServerConnection> | undefined;
  /** API client for the current connection. It is reset on reconnect, because a different server may respond. */
  private apiPromise: Promise<JetStreamApi> | undefined;
  private lifetime = new AbortController();
  private holdCount = 0;
  private idleTimer: NodeJS.Timeout | undefined;

  constructor(private readonly options: SharedConnectionOptions) {}

  /** Keeps an open connection open until the returned function is called. Does not open a connection. */
  hold(): () => void {
    this.holdCount += 1;
    clearTimeout(this.idleTimer);
    let isHeld = true;
    return () => {
      if (!isHeld) return;
      isHeld = false;
      this.holdCount -= 1;
      if (this.holdCount === 0) this.idleTimer = setTimeout(() => void this.close(), this.options.idleMs);
    };
  }

  /** Waits for the next attempt to restore a lost connection, because the server may already be available again. */
  async awaitReconnect(): Promise<void> {
    const deadline = performance.now() + reconnectTimeoutMs;
    const isDone = ({ kind }: ConnectionState) => kind !== 'disconnected' || performance.now() > deadline;
    await poll(() => Promise.resolve(this.state), { delayMs: 50, isDone });
  }

  /**
   * Returns the connection, opening it if necessary. Call this only while a {@link hold} is active.
   *
   * @param quietly Whether to report only the outcome and skip the `connecting` state.
   * @throws BackupError if the connection cannot be opened or is currently disconnected.
   */
  connect(quietly = false): Promise<ServerConnection> {
    if (this.state.kind === 'disconnected') return Promise.reject(this.state.error);
    this.opening ??= this.open(this.lifetime, quietly);
    return this.opening;
  }

  /**
   * Returns the JetStream API of the connection, opening the connection as {@link connect} does. The API client is
   * cached, so the server is queried only once per connect or reconnect.
   *
   * @throws BackupError as for {@link connect}, and if no server responds.
   */
  async api(quietly = false): Promise<JetStreamApi> {
    const connection = await this.connect(quietly);
    const pendingApi = (this.apiPromise ??= JetStreamApi.open(connection));
    try {
      return await pendingApi;
    } catch (error) {
      if (this.apiPromise === pendingApi) this.apiPromise = undefined;
      throw error;
    }
  }

  /** Closes the connection or aborts the attempt to open it. The next use reopens it. */
  async close(): Promise<void> {
    clearTimeout(this.idleTimer);
    this.timesClosed += 1;
    const { opening, lifetime } = this;
    this.opening = undefined;
    this.lifetime = new AbortController();
    this.setState({ kind: 'closed' });
    lifetime.abort();
    await opening?.then(
      (connection) => connection.close(),
      () => undefined,
    );
  }

  private async open(lifetime: AbortController, quietly: boolean): Promise<ServerConnection> {
    if (!quietly) this.setState({ kind: 'connecting' });
    // Events from a connection that has since been closed must not change the current state.
    const isCurrent = () => this.lifetime === lifetime;
    try {
      const settings = await this.options.settings(lifetime.signal);
      const onStatus = (status: ConnectionStatus) => isCurrent() && this.handleStatus(status);
      const connection = await connectServer(settings, { purpose: 'shared', signal: lifetime.signal, onStatus });
      if (isCurrent()) this.setState({ kind: 'connected' });
      return connection;
    } catch (thrown) {
      const error = toBackupError(thrown);
      if (isCurrent()) {
        this.opening = undefined;
        this.setState(isCancelled(error) ? { kind: 'closed' } : { kind: 'failed', error });
      }
      throw error;
    }
  }

  private handleStatus(status: ConnectionStatus): void {
    switch (status.kind) {
      case 'disconnected':
        return this.setState({ kind: 'disconnected', error: status.error });
      case 'reconnected':
        return this.setState({ kind: 'connected' });
      case 'refused':
        return this.options.onRefused(status.error);
      case 'closed':
        this.opening = undefined;
        return this.setState(status.error === undefined ? { kind: 'closed' } : { kind: 'failed', error: status.error });
    }
  }

  private setState(state: ConnectionState): void {
    if (isSameState(state, this.state)) return;
    const before = this.state;
    this.state = state;
    this.apiPromise = undefined;
    this.options.onState(state, before);
  }
}

/** Returns whether two connection states are equivalent. Two `failed` states must also have the same error message. */
function isSameState(a: ConnectionState, b: ConnectionState): boolean {
  if (a.kind !== 'failed' || b.kind !== 'failed') return a.kind === b.kind;
  return a.error.message === b.error.message;
}
