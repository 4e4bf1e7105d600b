import { commands, window } from 'vscode';
import { isBackupError, isCancelled, messageOf } from '../../engine';
import { commandId, type CommandTarget } from '../ids';
import { t } from './l10n';
import type { Log } from './log';
import { shortened } from './shortened';
import { shown } from './shown';

/** A button of a message, and what it does. */
export interface Action {
  title: string;
  /** What fails in it is shown: no button does nothing in silence. */
  run(): unknown;
}

/** A context as a row of a view would pass it. */
class ContextTarget implements CommandTarget {
  constructor(readonly context: string) {}
}

/** The one place that shows errors, and says them in the same way everywhere. */
export class Notifier {
  constructor(private readonly log: Log) {}

  /**
   * Logs an error and shows it with *Show Log* behind the given actions, and with *Edit Context* where a context is the
   * cause, or *Add Context* where it is missing. A cancel is no error and shows nothing.
   */
  error(what: string, error: unknown, ...actions: Action[]): void {
    if (isCancelled(error)) return;
    this.log.error(what, error);
    const context = isBackupError(error) ? error.context : undefined;
    const edit = context === undefined ? [] : [editContext(context)];
    const add = isBackupError(error) && error.code === 'contextNotFound' ? [addContext] : [];
    this.offer(window.showErrorMessage, messageOf(error), [...actions, ...edit, ...add, this.showLog()]);
  }

  /** Does not wait for an answer, as a message without a choice may stay for hours. */
  warn(message: string, ...actions: Action[]): void {
    this.log.warn(message);
    this.offer(window.showWarningMessage, message, actions);
  }

  info(message: string, ...actions: Action[]): void {
    this.log.info(message);
    this.offer(window.showInformationMessage, message, actions);
  }

  showLog(): Action {
    return { title: t('Show Log'), run: () => this.log.show() };
  }

  private offer(show: typeof window.showErrorMessage, message: string, offered: readonly Action[]): void {
    const [whole, log] = [shown(message), this.showLog()];
    const text = shortened(whole);
    const actions = text === whole ? offered : [...offered.filter(({ title }) => title !== log.title), log];
    void show(text, ...actions.map(({ title }) => title)).then(async (title) => {
      try {
        await actions.find((action) => action.title === title)?.run();
      } catch (error) {
        this.error(title ?? message, error);
      }
    });
  }
}

const addContext: Action = { title: t('Add Context'), run: () => commands.executeCommand(commandId('addContext')) };

function editContext(context: string): Action {
  const run = () => commands.executeCommand(commandId('editContext'), new ContextTarget(context));
  return { title: t('Edit Context'), run };
}
