import { ConfigurationTarget, EventEmitter, workspace, type Disposable, type Event } from 'vscode';
import { BackupError, readOnlyContextError } from '../../../engine';
import { t } from '../../ui/l10n';
import { Disposables } from '../disposables';
import { matchesAny, type Settings } from '../settings';

/**
 * Protection level of a context. A protected context connects only on request and must be confirmed by name for every
 * write. A read-only context is never written to.
 */
export type Protection = 'none' | 'protected' | 'readOnly';

declare const permitBrand: unique symbol;

/**
 * Proof that a context may be written to. Only a {@link ContextGuard} issues it, and every write operation requires it.
 */
export interface WritePermit {
  readonly context: string;
  readonly [permitBrand]: true;
}

/** Tracks which contexts the user has protected, and blocks writes to them without confirmation. */
export class ContextGuard implements Disposable {
  private readonly owned = new Disposables();
  private readonly changes = this.owned.add(new EventEmitter<void>());
  /** Fires when the set of protected or read-only contexts changes. */
  readonly onDidChange: Event<void> = this.changes.event;

  constructor(private readonly settings: Settings) {
    this.owned.add(
      workspace.onDidChangeConfiguration((change) => {
        const guardSettings = ['jetstream.protectedContexts', 'jetstream.readOnlyContexts'];
        if (guardSettings.some((setting) => change.affectsConfiguration(setting))) this.changes.fire();
      }),
    );
  }

  protectionOf(context: string): Protection {
    if (matchesAny(this.settings.readOnlyContexts(), context)) return 'readOnly';
    return matchesAny(this.settings.protectedContexts(), context) ? 'protected' : 'none';
  }

  /** Adds a context to the user setting that lists the protected or the read-only contexts. */
  async protect(context: string, protection: Exclude<Protection, 'none'>): Promise<void> {
    const setting = protection === 'readOnly' ? 'readOnlyContexts' : 'protectedContexts';
    const names = new Set([...this.settings[setting](), context]);
    await workspace.getConfiguration('jetstream').update(setting, [...names], ConfigurationTarget.Global);
  }

  /** Returns whether a connection may be opened without the user requesting it. */
  canAutoConnect(context: string): boolean {
    return this.protectionOf(context) === 'none';
  }

  /**
   * Issues a permit to write to a context.
   *
   * @param confirmed The context name that the user typed or that an options object provides as confirmation.
   * @throws BackupError `readOnlyContext`, or `confirmationRequired` if the context is protected and `confirmed` is not
   * its name.
   */
  permit(context: string, confirmed?: string): WritePermit {
    const protection = this.protectionOf(context);
    if (protection === 'readOnly') throw readOnlyContextError(context);
    if (protection === 'protected' && confirmed !== context) {
      const message = t(
        'Context "{0}" is protected. To write to it, set the option "confirmContext" to its name.',
        context,
      );
      throw new BackupError('confirmationRequired', message, { option: 'confirmContext' });
    }
    return { context } as WritePermit;
  }

  dispose(): void {
    this.owned.dispose();
  }
}
