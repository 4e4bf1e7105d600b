import { EventEmitter, workspace, type Disposable, type Event } from 'vscode';
import { BackupError, readOnlyContext } from '../../../engine';
import { t } from '../../ui/l10n';
import { Disposables } from '../disposables';
import type { Settings } from '../settings';

/** What the user wants of a context: that it connects only when asked and is named for every write, or is never written to. */
export type Protection = 'none' | 'protected' | 'readOnly';

declare const granted: unique symbol;

/** The proof that a context may be written to. Only a {@link ContextGuard} gives it; whatever writes wants it. */
export interface WritePermit {
  readonly context: string;
  readonly [granted]: true;
}

/** Knows which contexts the user protects, and lets nobody write there without their word. */
export class ContextGuard implements Disposable {
  private readonly owned = new Disposables();
  private readonly changes = this.owned.add(new EventEmitter<void>());
  /** Other contexts are protected now. */
  readonly onDidChange: Event<void> = this.changes.event;

  constructor(private readonly settings: Settings) {
    this.owned.add(
      workspace.onDidChangeConfiguration((change) => {
        const own = ['jetstream.protectedContexts', 'jetstream.readOnlyContexts'];
        if (own.some((setting) => change.affectsConfiguration(setting))) this.changes.fire();
      }),
    );
  }

  protectionOf(context: string): Protection {
    if (matchesOne(this.settings.readOnlyContexts(), context)) return 'readOnly';
    return matchesOne(this.settings.protectedContexts(), context) ? 'protected' : 'none';
  }

  /** Whether a connection may be opened that no person asked for. */
  mayConnectUnasked(context: string): boolean {
    return this.protectionOf(context) === 'none';
  }

  /**
   * Lets write to a context.
   *
   * @param confirmed the context's name, as a person typed it or an options object repeats it
   * @throws BackupError `readOnlyContext`; `confirmationRequired` where the context is protected and not named
   */
  permit(context: string, confirmed?: string): WritePermit {
    const protection = this.protectionOf(context);
    if (protection === 'readOnly') throw readOnlyContext(context);
    if (protection === 'protected' && confirmed !== context) {
      const message = t(
        'Context "{0}" is protected: writing to it needs the option "confirmContext" with its name.',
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

/** `*` stands for any text. Upper and lower case are one, as they are to some file systems that contexts are read from. */
function matchesOne(patterns: readonly string[], context: string): boolean {
  return patterns.some((pattern) => {
    const parts = pattern.split('*').map((part) => part.replace(/[.*+?^${}()|[\]\\]/g, '\\$&'));
    return new RegExp(`^${parts.join('.*')}$`, 'isu').test(context);
  });
}
