import { EventEmitter, type Disposable, type Event } from 'vscode';
import { BackupError, type JetStreamApi } from '../../../engine';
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

/** How long an unused connection stays open, in ms. */
const idleMs = 5 * 60_000;

/** One shared connection a context. Opened by the first use; closed when idle, when its context changes, and at the end. */
export class Connections implements Disposable {
  private readonly owned = new Disposables();
  private readonly changes = this.owned.add(new EventEmitter<ConnectionChange>());
  readonly onDidChangeState: Event<ConnectionChange> = this.changes.event;
  private isDisposed = false;
  private readonly shared = new Map<string, SharedConnection>();
  /** By context, why it cannot be reached: the log says it once, however often it is tried. */
  private readonly problems = new Map<string, string>();

  constructor(
    private readonly contexts: Contexts,
    readonly guard: ContextGuard,
    private readonly log: Log,
  ) {
    this.owned.add(contexts.onDidChange(({ names }) => names.forEach((name) => void this.close(name))));
    this.owned.add(guard.onDidChange(() => this.closeAll()));
  }

  stateOf(context: string): ConnectionState {
    return this.shared.get(context)?.state ?? { kind: 'closed' };
  }

  /**
   * Asks something of a context's server, and asks it again where the context becomes another one meanwhile: `ask` changes
   * nothing there.
   *
   * @throws BackupError why the server cannot be reached, and whatever `ask` throws
   */
  async use<T>(context: string, ask: (api: JetStreamApi) => Promise<T>): Promise<T> {
    return await this.askAsItIs(context, ask, () => undefined);
  }

  /**
   * The same for what no person asked for, such as a row that VS Code opens again: a protected context is asked only over
   * a connection that is there.
   *
   * @throws BackupError as {@link use}, and `protectedContext`
   */
  async useUnasked<T>(context: string, ask: (api: JetStreamApi) => Promise<T>): Promise<T> {
    return await this.askAsItIs(context, ask, () => this.assertUnasked(context));
  }

  /**
   * The same for what is read again by itself, and nobody waits for. Where a connection is opened for it, that is told only
   * when it is there.
   *
   * @throws BackupError as {@link useUnasked}
   */
  async useQuietly<T>(context: string, ask: (api: JetStreamApi) => Promise<T>): Promise<T> {
    return await this.askAsItIs(context, ask, () => this.assertUnasked(context), true);
  }

  /** Keeps a context's connection from being closed as idle until the result is disposed. Opens none. */
  hold(context: string): Disposable {
    return { dispose: this.sharedFor(context).hold() };
  }

  /** Ends a context's connection; the next use opens it again, with the context as it is then. */
  async close(context: string): Promise<void> {
    await this.shared.get(context)?.close();
  }

  dispose(): void {
    this.isDisposed = true;
    this.closeAll();
    this.owned.dispose();
  }

  private assertUnasked(context: string): void {
    const { kind } = this.stateOf(context);
    if ((kind !== 'closed' && kind !== 'failed') || this.guard.mayConnectUnasked(context)) return;
    const text = t(
      'Context "{0}": it is protected, and connects only when you ask. Choose Connect in the Contexts view.',
      context,
    );
    throw new BackupError('protectedContext', text);
  }

  /** @param check throws where no connection may be opened now */
  private async askAsItIs<T>(
    context: string,
    ask: (api: JetStreamApi) => Promise<T>,
    check: () => void,
    quietly = false,
  ): Promise<T> {
    check();
    const shared = this.sharedFor(context);
    const release = shared.hold();
    try {
      for (;;) {
        const { timesClosed } = shared;
        try {
          return await ask(await shared.api(quietly));
        } catch (error) {
          if (shared.timesClosed === timesClosed || this.isDisposed) throw error;
          check();
        }
      }
    } finally {
      release();
    }
  }

  private closeAll(): void {
    for (const context of this.shared.keys()) void this.close(context);
  }

  private sharedFor(context: string): SharedConnection {
    let shared = this.shared.get(context);
    if (shared === undefined) {
      shared = new SharedConnection({
        settings: (signal) => this.contexts.settingsOf(context, signal),
        idleMs,
        onState: (state, before) => this.tell({ context, state, before }),
        onRefused: (error) => this.log.warn(error.message),
      });
      this.shared.set(context, shared);
    }
    return shared;
  }

  private tell(change: ConnectionChange): void {
    const { context, state } = change;
    const problem = 'error' in state ? state.error.message : undefined;
    if ('error' in state && problem !== this.problems.get(context))
      this.log.error(t('context {0}', context), state.error);
    else this.log.debug(t('context {0}: {1}', context, state.kind));
    if (problem !== undefined) this.problems.set(context, problem);
    else if (state.kind === 'connected') this.problems.delete(context);
    this.changes.fire(change);
  }
}
