import { EventEmitter, type Disposable, type Event } from 'vscode';
import { ContextError, type JetStreamApi } from '../../../engine';
import { t } from '../../ui/l10n';
import type { Log } from '../../ui/log';
import type { ContextGuard } from './contextGuard';
import type { Contexts } from './contexts';
import { Disposables } from '../disposables';
import { SharedConnection, type ConnectionState } from './sharedConnection';

export interface ConnectionChange {
  context: string;
  state: ConnectionState;
  before: ConnectionState;
}

/** Time in milliseconds that an unused connection stays open. */
const idleTimeoutMs = 5 * 60_000;

/**
 * Manages one shared connection per context. A connection opens on first use and closes when it is idle, when its
 * context changes, or on disposal.
 */
export class Connections implements Disposable {
  private readonly owned = new Disposables();
  private readonly changes = this.owned.add(new EventEmitter<ConnectionChange>());
  readonly onDidChangeState: Event<ConnectionChange> = this.changes.event;
  private readonly clusterUses = this.owned.add(new EventEmitter<void>());
  /** Fires before each request to a context whose JetStream is clustered. */
  readonly onDidUseCluster: Event<void> = this.clusterUses.event;
  private isDisposed = false;
  private readonly connectionsByContext = new Map<string, SharedConnection>();
  /** Last connection error by context, so that the same error is logged only once across retries. */
  private readonly lastErrorByContext = new Map<string, string>();

  constructor(
    private readonly contexts: Contexts,
    readonly guard: ContextGuard,
    private readonly log: Log,
  ) {
    this.owned.add(contexts.onDidChange(({ names }) => names.forEach((name) => void this.close(name))));
    this.owned.add(guard.onDidChange(() => this.closeAll()));
  }

  stateOf(context: string): ConnectionState {
    return this.connectionsByContext.get(context)?.state ?? { kind: 'closed' };
  }

  /**
   * Runs a request against a context's server, and repeats it if the context changes while it is in progress. `request`
   * must therefore not modify anything on the server.
   *
   * @throws BackupError if the server is unreachable, and anything that `request` throws.
   */
  async use<T>(context: string, request: (api: JetStreamApi) => Promise<T>): Promise<T> {
    if (this.stateOf(context).kind === 'disconnected') await this.getOrCreateConnection(context).awaitReconnect();
    return await this.runRequest(context, request, () => undefined);
  }

  /**
   * Runs a request like {@link use}, but one that the user did not initiate, such as when VS Code restores an expanded
   * tree item. A protected context is queried only over an existing connection.
   *
   * @throws BackupError as for {@link use}, and `protectedContext`.
   */
  async useAutomatically<T>(context: string, request: (api: JetStreamApi) => Promise<T>): Promise<T> {
    return await this.runRequest(context, request, () => this.assertCanAutoConnect(context));
  }

  /**
   * Runs a request like {@link useAutomatically}, for a background refresh that the user is not waiting for. If a
   * connection has to be opened, the `connecting` state is not reported.
   *
   * @throws BackupError as for {@link useAutomatically}.
   */
  async useInBackground<T>(context: string, request: (api: JetStreamApi) => Promise<T>): Promise<T> {
    return await this.runRequest(context, request, () => this.assertCanAutoConnect(context), true);
  }

  /**
   * Prevents a context's connection from being closed as idle until the result is disposed. Does not open a connection.
   */
  hold(context: string): Disposable {
    return { dispose: this.getOrCreateConnection(context).hold() };
  }

  /** Closes a context's connection. The next use reopens it with the context's current settings. */
  async close(context: string): Promise<void> {
    await this.connectionsByContext.get(context)?.close();
  }

  dispose(): void {
    this.isDisposed = true;
    this.closeAll();
    this.owned.dispose();
  }

  private assertCanAutoConnect(context: string): void {
    const { kind } = this.stateOf(context);
    if ((kind !== 'closed' && kind !== 'failed') || this.guard.canAutoConnect(context)) return;
    const reason = t('protected contexts do not connect automatically. Choose Connect in the Contexts view.');
    throw new ContextError('protectedContext', context, reason);
  }

  /**
   * Runs a request, and repeats it if the connection is closed because the context changed.
   *
   * @param assertMayConnect Throws if opening a connection is not currently allowed.
   */
  private async runRequest<T>(
    context: string,
    request: (api: JetStreamApi) => Promise<T>,
    assertMayConnect: () => void,
    quietly = false,
  ): Promise<T> {
    assertMayConnect();
    const shared = this.getOrCreateConnection(context);
    const release = shared.hold();
    try {
      for (;;) {
        const { timesClosed } = shared;
        try {
          const api = await shared.api(quietly);
          if (api.clustered) this.clusterUses.fire();
          return await request(api);
        } catch (error) {
          if (shared.timesClosed === timesClosed || this.isDisposed) throw error;
          assertMayConnect();
        }
      }
    } finally {
      release();
    }
  }

  private closeAll(): void {
    for (const context of this.connectionsByContext.keys()) void this.close(context);
  }

  private getOrCreateConnection(context: string): SharedConnection {
    let shared = this.connectionsByContext.get(context);
    if (shared === undefined) {
      shared = new SharedConnection({
        settings: (signal) => this.contexts.settingsOf(context, signal),
        idleMs: idleTimeoutMs,
        onState: (state, before) => this.reportStateChange({ context, state, before }),
        onRefused: (error) => this.log.warn(error.message),
      });
      this.connectionsByContext.set(context, shared);
    }
    return shared;
  }

  private reportStateChange(change: ConnectionChange): void {
    const { context, state } = change;
    const problem = 'error' in state ? state.error.message : undefined;
    if ('error' in state && problem !== this.lastErrorByContext.get(context))
      this.log.error(t('context {0}', context), state.error);
    else this.log.debug(t('context {0}: {1}', context, state.kind));
    if (problem !== undefined) this.lastErrorByContext.set(context, problem);
    else if (state.kind === 'connected') this.lastErrorByContext.delete(context);
    this.changes.fire(change);
  }
}
