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

/** Without focus for so long, in ms, VS Code is taken for left alone. */
const awayMs = 2 * 60_000;
/** Long enough for the burst of advisories that one change makes, in ms. */
const settleMs = 250;

/** Where it fails it is tried ever more seldom, but as often as this, in ms. */
const longestWaitMs = 15_000;

/** Reads what is shown of a context again. @param told whether the servers said that streams changed */
export type Update = (api: JetStreamApi, told: boolean) => Promise<void>;

/** Hears why a context could not be read again. */
export type Missed = (error: BackupError) => void;

/**
 * Has what is open in a view read again: each few seconds, and when the servers tell of a change. It rests while the view is
 * hidden or VS Code is left alone. It opens a connection again that was there or was wanted, but none of a protected
 * context, none that runs a program, and none that was refused.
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
    // Of several windows that open together one has the focus.
    this.focusChanged(window.state.focused);
    this.owned.add(
      workspace.onDidChangeConfiguration((event) => {
        if (event.affectsConfiguration('jetstream.liveRefreshSeconds')) this.wake();
      }),
    );
  }

  /** Begins after the first interval, and ends when the result is disposed. */
  follow(context: string, update: Update, missed: Missed = () => undefined): Disposable {
    const followed = new Followed(this.connections, {
      context,
      update,
      intervalMs: () => (this.visible && !this.away ? this.settings.liveRefreshSeconds() * 1000 : 0),
      mayConnect: (state) => this.mayConnect(context, state),
      missed,
      onError: (error) => this.log.debug(t('reading context {0} again: {1}', context, messageOf(error))),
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

  /** Whether somebody can see what is followed. */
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
  /** 0 while nothing is to be read. */
  intervalMs: () => number;
  mayConnect: (state: ConnectionState) => Promise<boolean>;
  missed: Missed;
  onError: (error: unknown) => void;
}

/** One context that is read again and again, never twice at once. */
class Followed implements Disposable {
  private timer: NodeJS.Timeout | undefined;
  private running = false;
  private ended = false;
  /** Advisories came since it was read. */
  private told = false;
  /** How long the last reading took, in ms, and how many have failed since one that did not. */
  private took = 0;
  private failures = 0;
  private heard: { connection: ServerConnection; end: () => void } | undefined;

  constructor(
    private readonly connections: Connections,
    private readonly options: FollowedOptions,
  ) {}

  /** @param soon because there may be something new */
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
      // What was told before the server went has to wait until it is back.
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
