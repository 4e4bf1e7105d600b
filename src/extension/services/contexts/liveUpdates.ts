import { window, workspace, type Disposable } from 'vscode';
import {
  hearStreams,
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
import { isServerAway } from './isServerAway';
import { largestShare } from './pace';
import type { ConnectionState } from './sharedConnection';

/** Time in milliseconds without focus after which the window is considered idle. */
const awayMs = 2 * 60_000;
/** Debounce delay in milliseconds, long enough to cover the burst of advisories that one change causes. */
const settleMs = 250;

/** Maximum backoff delay in milliseconds after failed refreshes. */
const longestWaitMs = 15_000;

/**
 * Refreshes the displayed data of a context.
 *
 * @param told Whether the servers sent an advisory that streams changed.
 */
export type Update = (api: JetStreamApi, told: boolean) => Promise<void>;

/** Receives the error when a context could not be refreshed. */
export type Missed = (error: BackupError) => void;

/**
 * Refreshes the open items of a view every few seconds and whenever the servers send a change advisory. Pauses while
 * the view is hidden or the window is idle. Reopens a connection that existed or was requested, unless the context is
 * protected, runs a credential program, or was rejected by the server.
 */
export class LiveUpdates implements Disposable {
  private readonly owned = new Disposables();
  private readonly followed = new Set<Followed>();
  private visible = true;
  private away = false;
  private leaving: NodeJS.Timeout | undefined;

  constructor(
    private readonly contexts: Contexts,
    private readonly connections: Connections,
    private readonly settings: Settings,
    private readonly log: Log,
  ) {
    this.owned.add(window.onDidChangeWindowState(({ focused }) => this.focusChanged(focused)));
    // If several windows open together, only one of them has focus.
    this.focusChanged(window.state.focused);
    this.owned.add(
      workspace.onDidChangeConfiguration((event) => {
        if (event.affectsConfiguration('jetstream.liveRefreshSeconds')) this.wake();
      }),
    );
  }

  /** Starts refreshing a context after the first interval, until the result is disposed. */
  follow(context: string, update: Update, missed: Missed = () => undefined): Disposable {
    const followed = new Followed(this.connections, {
      context,
      update,
      intervalMs: () => (this.visible && !this.away ? this.settings.liveRefreshSeconds() * 1000 : 0),
      mayConnect: (state) => this.mayConnect(context, state),
      missed,
      onError: (error) => this.log.debug(t('refreshing context {0}: {1}', context, messageOf(error))),
    });
    this.followed.add(followed);
    followed.schedule();
    return {
      dispose: () => {
        this.followed.delete(followed);
        followed.dispose();
      },
    };
  }

  /** Sets whether the view that shows the refreshed contexts is visible. */
  show(visible: boolean): void {
    if (this.visible === visible) return;
    this.visible = visible;
    this.wake();
  }

  dispose(): void {
    clearTimeout(this.leaving);
    for (const followed of this.followed) followed.dispose();
    this.followed.clear();
    this.owned.dispose();
  }

  private focusChanged(focused: boolean): void {
    clearTimeout(this.leaving);
    if (!focused) this.leaving = setTimeout(() => (this.away = true), awayMs);
    if (!focused || !this.away) return;
    this.away = false;
    this.wake();
  }

  private wake(): void {
    for (const followed of this.followed) followed.schedule(true);
  }

  private async mayConnect(context: string, state: ConnectionState): Promise<boolean> {
    if (state.kind === 'connected') return true;
    if (state.kind === 'connecting' || state.kind === 'disconnected') return false;
    if (state.kind === 'failed' && !isServerAway(state.error)) return false;
    return await this.contexts.mayConnectUnasked(context);
  }
}

interface FollowedOptions {
  context: string;
  update: Update;
  /** Returns the refresh interval in milliseconds, or 0 while refreshing is paused. */
  intervalMs: () => number;
  mayConnect: (state: ConnectionState) => Promise<boolean>;
  missed: Missed;
  onError: (error: unknown) => void;
}

/** Refreshes one context repeatedly, never concurrently. */
class Followed implements Disposable {
  private timer: NodeJS.Timeout | undefined;
  private running = false;
  private ended = false;
  /** Whether advisories have arrived since the last refresh. */
  private told = false;
  /** Duration of the last refresh in milliseconds. `failures` counts the failures since the last success. */
  private took = 0;
  private failures = 0;
  private heard: { connection: ServerConnection; end: () => void } | undefined;

  constructor(
    private readonly connections: Connections,
    private readonly options: FollowedOptions,
  ) {}

  /**
   * Schedules the next refresh.
   *
   * @param soon Whether to refresh early because something may have changed.
   */
  schedule(soon = false): void {
    clearTimeout(this.timer);
    const interval = this.options.intervalMs();
    if (this.ended || this.running || interval === 0) return;
    const soonest = Math.max(settleMs, this.took / largestShare);
    const wait = soon ? Math.min(soonest, interval) : interval * 2 ** this.failures;
    this.timer = setTimeout(() => void this.run(), Math.min(wait, Math.max(interval, longestWaitMs)));
  }

  dispose(): void {
    this.ended = true;
    clearTimeout(this.timer);
    this.heard?.end();
  }

  private async run(): Promise<void> {
    const { context, mayConnect, missed, onError } = this.options;
    this.running = true;
    const began = performance.now();
    let wasRead = false;
    try {
      const state = this.connections.stateOf(context);
      if (await mayConnect(state)) {
        await this.connections.useQuietly(context, (api) => this.read(api));
        wasRead = true;
      } else if ('error' in state && !this.ended) {
        missed(state.error);
      }
      this.failures = 0;
    } catch (error) {
      this.failures += 1;
      onError(error);
      if (!this.ended) missed(toBackupError(error));
    } finally {
      this.running = false;
      this.took = performance.now() - began;
      // Advisories received before the server became unreachable wait until it is back.
      this.schedule(this.told && wasRead);
    }
  }

  private async read(api: JetStreamApi): Promise<void> {
    if (this.ended) return;
    this.hear(api.connection);
    const { told } = this;
    this.told = false;
    await this.options.update(api, told);
  }

  private hear(connection: ServerConnection): void {
    if (this.heard?.connection === connection) return;
    const end = hearStreams(connection, () => {
      if (this.told) return;
      this.told = true;
      this.schedule(true);
    });
    this.heard = { connection, end };
  }
}
