import { commands, window } from 'vscode';
import { isBackupError, isCancelled, messageOf, type ErrorCode } from '../../engine';
import { commandId } from '../ids';
import { createCommandTarget } from './commandTarget';
import type { Summary } from './describeFindings';
import { withLocalTimes } from './format';
import { t } from './l10n';
import type { Log } from './log';
import { shortenNotification } from './shortenNotification';
import { sanitizeLine } from './sanitize';

/** A notification button and its action. */
export interface NotificationAction {
  title: string;
  /** Runs the action. Any error is shown to the user, so that a button never fails silently. */
  run(): unknown;
}

/** Shows notifications. All errors go through this class, so that they are presented consistently. */
export class Notifier {
  constructor(private readonly log: Log) {}

  /**
   * Logs an error and shows it with the given actions, followed by *Edit Context* if a context caused it, *Add Context*
   * if the context is missing, any of {@link createRemedyActions}, and *Show Log*.
   * A cancellation is not an error and shows nothing.
   */
  error(summary: string, error: unknown, ...actions: NotificationAction[]): void {
    if (isCancelled(error)) return;
    this.log.error(summary, error);
    const context = isBackupError(error) ? error.context : undefined;
    const editActions = context === undefined ? [] : [createEditContextAction(context)];
    const addActions = isBackupError(error) && error.code === 'contextNotFound' ? [addContextAction] : [];
    const remedies = createRemedyActions(isBackupError(error) ? [{ error }] : []);
    this.showNotification(window.showErrorMessage, messageOf(error), [
      ...actions,
      ...editActions,
      ...addActions,
      ...remedies.filter(({ title }) => !actions.some((action) => action.title === title)),
      this.showLogAction(),
    ]);
  }

  /** Logs and shows a warning. Does not wait for a response, because a notification can stay open for hours. */
  warn(message: string, ...actions: NotificationAction[]): void {
    this.log.warn(message);
    this.showNotification(window.showWarningMessage, message, actions);
  }

  info(message: string, ...actions: NotificationAction[]): void {
    this.log.info(message);
    this.showNotification(window.showInformationMessage, message, actions);
  }

  /** Shows the summary of a result as information, or as a warning that offers *Show Log*. */
  report({ text, needsAttention }: Summary, ...actions: NotificationAction[]): void {
    if (needsAttention) this.warn(text, ...this.withShowLog(actions));
    else this.info(text, ...actions);
  }

  showLogAction(): NotificationAction {
    return { title: t('Show Log'), run: () => this.log.show() };
  }

  private withShowLog(actions: readonly NotificationAction[]): NotificationAction[] {
    const log = this.showLogAction();
    return [...actions.filter(({ title }) => title !== log.title), log];
  }

  private showNotification(
    show: typeof window.showErrorMessage,
    message: string,
    offeredActions: readonly NotificationAction[],
  ): void {
    const fullText = sanitizeLine(withLocalTimes(message));
    const text = shortenNotification(fullText);
    const actions = text === fullText ? offeredActions : this.withShowLog(offeredActions);
    void show(text, ...actions.map(({ title }) => title)).then(async (title) => {
      try {
        await actions.find((action) => action.title === title)?.run();
      } catch (error) {
        this.error(title ?? message, error);
      }
    });
  }
}

/** Returns the buttons that provide the private key or the bucket credentials that these results failed without. */
export function createRemedyActions(results: readonly { error?: { code: ErrorCode } }[]): NotificationAction[] {
  const remedies = [
    { code: 'keyRequired', title: t('Add Private Key…'), command: commandId('addPrivateKey') },
    { code: 'storageDenied', title: t('Update Credentials…'), command: commandId('updateLocationCredentials') },
  ];
  return remedies
    .filter(({ code }) => results.some(({ error }) => error?.code === code))
    .map(({ title, command }) => ({ title, run: () => commands.executeCommand(command) }));
}

const addContextAction: NotificationAction = {
  title: t('Add Context'),
  run: () => commands.executeCommand(commandId('addContext')),
};

function createEditContextAction(context: string): NotificationAction {
  const run = () => commands.executeCommand(commandId('editContext'), createCommandTarget({ context }));
  return { title: t('Edit Context'), run };
}
