import { commands, window } from 'vscode';
import { isBackupError, isCancelled, messageOf, stepsOfError, type Finding, type PlainError } from '../../engine';
import { commandId, type CommandTarget } from '../ids';
import { createCommandTarget } from './commandTarget';
import type { Summary } from './describeFindings';
import { withLocalTimes } from './format';
import { findCommonMismatch, type LostStream } from './dataLoss';
import { t } from './l10n';
import type { Log } from './log';
import { arrangeDetails, condenseError, shortenNotification } from './shortenNotification';
import { sanitizeLine } from './sanitize';
import { toStepButtons, type StepButton } from './stepButtons';

/** A notification button and its action. */
export interface NotificationAction {
  title: string;
  /** Runs the action. Any error is shown to the user, so that a button never fails silently. */
  run(): unknown;
}

/** The text of a notification. A string is its own headline. */
type Message = string | Pick<Summary, 'text' | 'headline' | 'isHeadlineComplete'>;

/** Maximum number of steps that a notification and its details offer. */
const maxStepActions = 4;
/** Limits within which VS Code shows the buttons of a notification without cutting their titles. */
const maxButtons = 2;
const maxButtonCharacters = 48;
/** Length of the longest title that fits next to _Show Details_. */
const maxTitleLength = 32;

type ShowMessage = typeof window.showErrorMessage;

/**
 * Shows notifications, each with at most two sentences, two buttons and no full path. If that leaves anything out, _Show
 * Details_ opens the full text with all actions. Pass the action for the next step first.
 */
export class Notifier {
  constructor(private readonly log: Log) {}

  /**
   * Logs an error and shows it with the given actions, followed by *Edit Context* if a context caused it, *Add Context*
   * if the context is missing, the error's steps, and *Show Log* if there is room.
   * A cancellation is not an error and shows nothing.
   */
  error(summary: string, error: unknown, ...actions: NotificationAction[]): void {
    if (isCancelled(error)) return;
    this.log.error(summary, error);
    const context = isBackupError(error) ? error.context : undefined;
    const editActions =
      context === undefined ? [] : [createCommandAction(t('Edit Context'), 'editContext', { context })];
    const addActions =
      isBackupError(error) && error.code === 'contextNotFound'
        ? [createCommandAction(t('Add Context'), 'addContext')]
        : [];
    const remedies = createStepActions(isBackupError(error) ? [{ error }] : [], context);
    const steps = [
      ...actions,
      ...editActions,
      ...addActions,
      ...remedies.filter(({ title }) => !actions.some((action) => action.title === title)),
    ];
    const text = messageOf(error);
    this.showNotification(
      window.showErrorMessage,
      { text, headline: condenseError(text, isBackupError(error) ? error.hint : undefined) },
      steps.length < maxButtons ? [...steps, this.showLogAction()] : steps,
    );
  }

  /**
   * Logs and shows a warning. It offers *Show Log* if it has no other action. Does not wait for a response, because a
   * notification can stay open for hours.
   */
  warn(message: Message, ...actions: NotificationAction[]): void {
    this.log.warn(textOf(message));
    this.showNotification(window.showWarningMessage, message, actions.length > 0 ? actions : [this.showLogAction()]);
  }

  /** Logs and shows a warning that needs a decision. Every choice gets a button, so their titles must be short. */
  prompt(message: Message, ...choices: NotificationAction[]): void {
    this.log.warn(textOf(message));
    this.showNotification(window.showWarningMessage, message, choices, choices.length);
  }

  info(message: Message, ...actions: NotificationAction[]): void {
    this.log.info(textOf(message));
    this.showNotification(window.showInformationMessage, message, actions);
  }

  /** Shows the summary of a result as information or as a warning. */
  report(summary: Summary, ...actions: NotificationAction[]): void {
    if (summary.needsAttention) this.warn(summary, ...actions);
    else this.info(summary, ...actions);
  }

  showLogAction(): NotificationAction {
    return { title: t('Show Log'), run: () => this.log.show() };
  }

  private showNotification(
    show: ShowMessage,
    message: Message,
    actions: readonly NotificationAction[],
    primaryCount = 1,
  ): void {
    const format = (text: string) => sanitizeLine(withLocalTimes(text)).trim();
    const fullText = format(textOf(message));
    const text = shortenNotification(format((typeof message !== 'string' && message.headline) || textOf(message)));
    const hasRoom =
      actions.length <= maxButtons && actions.map(({ title }) => title).join('').length <= maxButtonCharacters;
    const isComplete = text === fullText || (typeof message !== 'string' && message.isHeadlineComplete);
    if (isComplete && (hasRoom || actions.length <= primaryCount))
      return this.offer(actions, (titles) => show(text, ...titles));
    const showLog = this.showLogAction();
    const steps = actions.filter(({ title }) => title !== showLog.title);
    // Any button closes the notification, so the dialog repeats the other buttons.
    const showDetails = () => {
      const { title, detail } = arrangeDetails(fullText);
      this.offer([...steps, showLog], (titles) => show(title, { modal: true, detail }, ...titles));
    };
    this.offer([...steps.slice(0, primaryCount), { title: t('Show Details'), run: showDetails }], (titles) =>
      show(text, ...titles),
    );
  }

  /** Shows the titles of the actions as buttons, and runs the chosen action. */
  private offer(
    actions: readonly NotificationAction[],
    show: (titles: string[]) => Thenable<string | undefined>,
  ): void {
    void show(actions.map(({ title }) => title)).then(async (chosen) => {
      const action = actions.find(({ title }) => title === chosen);
      if (action === undefined) return;
      try {
        await action.run();
      } catch (error) {
        this.error(action.title, error);
      }
    });
  }
}

function textOf(message: Message): string {
  return typeof message === 'string' ? message : message.text;
}

/** Returns a button that runs a command, as a row with the given target would, or as the Command Palette would. */
export function createCommandAction(
  title: string,
  command: Parameters<typeof commandId>[0],
  target?: CommandTarget,
): NotificationAction {
  const args = target === undefined ? [] : [createCommandTarget(target)];
  return { title, run: () => commands.executeCommand(commandId(command), ...args) };
}

/**
 * Returns the buttons for the first steps that findings, results and their errors advise.
 *
 * @param context The context of the items that name none.
 */
export function createStepActions(
  items: readonly (Pick<Finding, 'steps' | 'context'> & { error?: PlainError })[],
  context?: string,
): NotificationAction[] {
  const buttons = items.flatMap(({ steps = [], error, context: own = context }) =>
    toStepButtons([...steps, ...(error === undefined ? [] : stepsOfError(error))], own),
  );
  const actions: NotificationAction[] = [];
  for (const [fullTitle, [button]] of [...Map.groupBy(buttons, ({ title }) => title)].slice(0, maxStepActions)) {
    const fits = (title: string) => title.length <= maxTitleLength && actions.every((each) => each.title !== title);
    const title = [fullTitle, ...(button?.shorterTitles ?? [])].find(fits) ?? fullTitle;
    actions.push({ title: sanitizeLine(title), run: () => button && runStepButton(button) });
  }
  return actions;
}

export async function runStepButton({ command, targets }: StepButton): Promise<void> {
  await commands.executeCommand(command, ...(targets.length === 0 ? [] : [targets[0], targets]));
}

/** Returns the buttons of every notification about a data loss. */
export function createDataLossActions(context: string, lost: readonly LostStream[]): NotificationAction[] {
  const mismatch = findCommonMismatch(lost);
  if (mismatch?.kind === 'otherAccount') return [createCommandAction(t('Edit Context'), 'editContext', { context })];
  if (mismatch !== undefined) return [createCommandAction(t('Show Backup History'), 'showBackupHistory', { context })];
  return [
    createCommandAction(t('Restore Lost Streams…'), 'restoreLostStreams', { context }),
    createCommandAction(t('Accept Data Loss…'), 'acceptReset', { context }),
  ];
}

/**
 * Moves the notification of a data loss to the notification center once the user has started to resolve that loss. An
 * extension cannot close a single notification, so the other toasts move with it.
 */
export async function hideDataLossAlarm(): Promise<void> {
  await commands.executeCommand('notifications.hideToasts');
}
