import { window, workspace, type Disposable } from 'vscode';
import {
  subscribeToStreamAdvisories,
  messageOf,
  toBackupError,
  type BackupError,
  type JetStreamApi,
  type ServerConnection,
} from '../../../engine';
import { t } from '../../ui/l10n';
import type { Log } from '../../ui/log';
import { Disposables } from '../disposables';
import type { Settings } from '../settings';
import type { Connections } from './connections';
import type { Contexts } from './contexts';
import { isServerUnreachable } from './isServerUnreachable';
import { maxDutyCycle } from './dutyCycleThrottle';
import type { ConnectionState } from './sharedConnection';

/** Time in milliseconds without focus after which the window is considered idle. */
const windowIdleDelayMs = 2 * 60_000;
/** Debounce delay in milliseconds, long enough to cover the burst of advisories that one change causes. */
const debounceDelayMs = 250;

/** Maximum backoff delay in milliseconds after failed refreshes. */
const maxBackoffMs = 15_000;

/**
 * Refreshes the displayed data of a context.
 *
 * @param hasAdvisory Whether the servers sent an advisory that streams changed.
 */
export type RefreshCallback = (api: JetStreamApi, hasAdvisory: boolean) => Promise<void>;

/** Receives the error when a context could not be refreshed. */
type RefreshErrorCallback = (error: BackupError) => void;

/**
 * Refreshes the open items of a view every few seconds and whenever the servers send a change advisory. Pauses while
 * the view is hidden or the window is idle. Reopens a connection that existed or was requested, unless the context is
 * protected, runs a credential program, or was rejected by the server.
 */
export class LiveUpdates implements Disposable {
  private readonly owned = new Disposables();
  private readonly pollers = new Set<ContextPoller>();
  private visible = true;
  private isWindowIdle = false;
  private idleTimer: NodeJS.Timeout | undefined;

  constructor(
    private readonly contexts: Contexts,
    private readonly connections: Connections,
    private readonly settings: Settings,
    private readonly log: Log,
  ) {
    this.owned.add(window.onDidChangeWindowState(({ focused }) => this.handleFocusChange(focused)));
    // If several windows open together, only one of them has focus.
    this.handleFocusChange(window.state.focused);
    this.owned.add(
      workspace.onDidChangeConfiguration((event) => {
        if (event.affectsConfiguration('jetstream.liveRefreshSeconds')) this.scheduleEarlyRefresh();
      }),
    );
  }

  /** Starts refreshing a context after the first interval, until the result is disposed. */
  startRefreshing(
    context: string,
    update: RefreshCallback,
    onRefreshMissed: RefreshErrorCallback = () => undefined,
  ): Disposable {
    const poller = new ContextPoller(this.connections, {
      context,
      update,
      intervalMs: () => (this.visible && !this.isWindowIdle ? this.settings.liveRefreshSeconds() * 1000 : 0),
      mayConnect: (state) => this.mayConnect(context, state),
      onRefreshMissed,
      onError: (error) => this.log.debug(t('refreshing context {0}: {1}', context, messageOf(error))),
    });
    this.pollers.add(poller);
    poller.schedule();
    return {
      dispose: () => {
        this.pollers.delete(poller);
        poller.dispose();
      },
    };
  }

  /** Sets whether the view that shows the refreshed contexts is visible. */
  setVisible(visible: boolean): void {
    if (this.visible === visible) return;
    this.visible = visible;
    this.scheduleEarlyRefresh();
  }

  dispose(): void {
    clearTimeout(this.idleTimer);
    for (const poller of this.pollers) poller.dispose();
    this.pollers.clear();
    this.owned.dispose();
  }

  private handleFocusChange(focused: boolean): void {
    clearTimeout(this.idleTimer);
    if (!focused) this.idleTimer = setTimeout(() => (this.isWindowIdle = true), windowIdleDelayMs);
    if (!focused || !this.isWindowIdle) return;
    this.isWindowIdle = false;
    this.scheduleEarlyRefresh();
  }

  private scheduleEarlyRefresh(): void {
    for (const poller of this.pollers) poller.schedule(true);
  }

  private async mayConnect(context: string, state: ConnectionState): Promise<boolean> {
    if (state.kind === 'connected') return true;
    if (state.kind === 'connecting' || state.kind === 'disconnected') return false;
    if (state.kind === 'failed' && !isServerUnreachable(state.error)) return false;
    return await this.contexts.canAutoConnect(context);
  }
}

interface ContextPollerOptions {
  context: string;
  update: RefreshCallback;
  /** Returns the refresh interval in milliseconds, or 0 while refreshing is paused. */
  intervalMs: () => number;
  mayConnect: (state: ConnectionState) => Promise<boolean>;
  onRefreshMissed: RefreshErrorCallback;
  onError: (error: unknown) => void;
}

/** Refreshes one context repeatedly, never concurrently. */
class ContextPoller implements Disposable {
  private timer: NodeJS.Timeout | undefined;
  private isRunning = false;
  private isDisposed = false;
  /** Whether advisories have arrived since the last refresh. */
  private hasAdvisory = false;
  /** Duration of the last refresh in milliseconds. */
  private lastDurationMs = 0;
  private consecutiveFailures = 0;
  private subscription: { connection: ServerConnection; end: () => void } | undefined;

  constructor(
    private readonly connections: Connections,
    private readonly options: ContextPollerOptions,
  ) {}

  /**
   * Schedules the next refresh.
   *
   * @param shouldRefreshEarly Whether to refresh early because something may have changed.
   */
  schedule(shouldRefreshEarly = false): void {
    clearTimeout(this.timer);
    const interval = this.options.intervalMs();
    if (this.isDisposed || this.isRunning || interval === 0) return;
    const minDelayMs = Math.max(debounceDelayMs, this.lastDurationMs / maxDutyCycle);
    const wait = shouldRefreshEarly ? Math.min(minDelayMs, interval) : interval * 2 ** this.consecutiveFailures;
    this.timer = setTimeout(() => void this.run(), Math.min(wait, Math.max(interval, maxBackoffMs)));
  }

  dispose(): void {
    this.isDisposed = true;
    clearTimeout(this.timer);
    this.subscription?.end();
  }

  private async run(): Promise<void> {
    const { context, mayConnect, onRefreshMissed, onError } = this.options;
    this.isRunning = true;
    const startTime = performance.now();
    let hasRefreshed = false;
    try {
      const state = this.connections.stateOf(context);
      if (await mayConnect(state)) {
        await this.connections.useInBackground(context, (api) => this.read(api));
        hasRefreshed = true;
      } else if ('error' in state && !this.isDisposed) {
        onRefreshMissed(state.error);
      }
      this.consecutiveFailures = 0;
    } catch (error) {
      this.consecutiveFailures += 1;
      onError(error);
      if (!this.isDisposed) onRefreshMissed(toBackupError(error));
    } finally {
      this.isRunning = false;
      this.lastDurationMs = performance.now() - startTime;
      // Refresh early for a pending advisory only if this refresh succeeded, so that an unreachable server is not
      // retried rapidly.
      this.schedule(this.hasAdvisory && hasRefreshed);
    }
  }

  private async read(api: JetStreamApi): Promise<void> {
    if (this.isDisposed) return;
    this.subscribe(api.connection);
    const { hasAdvisory } = this;
    this.hasAdvisory = false;
    await this.options.update(api, hasAdvisory);
  }

  private subscribe(connection: ServerConnection): void {
    if (this.subscription?.connection === connection) return;
    const end = subscribeToStreamAdvisories(connection, () => {
      if (this.hasAdvisory) return;
      this.hasAdvisory = true;
      this.schedule(true);
    });
    this.subscription = { connection, end };
  }
}
