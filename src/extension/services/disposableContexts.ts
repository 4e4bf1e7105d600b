import { ConfigurationTarget, workspace, type Disposable } from 'vscode';
import type { BackupResult, SetSummary } from '../../engine';
import { findCommonMismatch, type LostStream } from '../ui/dataLoss';
import { t } from '../ui/l10n';
import { createDataLossActions, type NotificationAction, type Notifier } from '../ui/notify';
import { matchesAny, readStringList } from './settings';

const settingName = 'disposableContexts';
const settingKey = `jetstream.${settingName}`;

/** Returns whether the user routinely discards a context's server, so that its data losses raise no alarm. */
export function isDisposableContext(context: string): boolean {
  return matchesAny(readStringList(settingName), context);
}

export function onDidChangeDisposableContexts(listener: () => void): Disposable {
  return workspace.onDidChangeConfiguration((event) => event.affectsConfiguration(settingKey) && listener());
}

/** Returns whether a set is shown as taken after a data loss. */
export function isMarkedAfterLoss({ isAfterLoss, context }: SetSummary): boolean {
  return isAfterLoss === true && !isDisposableContext(context);
}

/** Returns the result of a backup for a notification, which omits the losses of disposable contexts. */
export function withoutHiddenLosses(result: BackupResult, context: string): BackupResult {
  const hideIn = (name: string) => isDisposableContext(name) && { resets: [], partialLosses: [], missingStreams: [] };
  const accounts = result.accounts?.map((account) => ({ ...account, ...hideIn(account.context) }));
  return { ...result, ...hideIn(context), ...(accounts && { accounts }) };
}

/** Returns the buttons of an unprompted notification about a data loss, which the user can turn off. */
export function createAlarmActions(
  context: string,
  lost: readonly LostStream[],
  notifier: Notifier,
): NotificationAction[] {
  const actions = createDataLossActions(context, lost);
  // Any other alarm offers this in the dialog of Accept Data Loss.
  const stop = { title: t('Stop Reporting'), run: () => stopReporting(context, notifier) };
  return findCommonMismatch(lost) ? [...actions, stop] : actions;
}

/** Makes a context disposable, and offers to undo that. */
export async function stopReporting(context: string, notifier: Notifier): Promise<void> {
  await setDisposable(context, true);
  const text = t('Data loss in {0} is no longer shown, because the setting {1} now lists it.', context, settingKey);
  notifier.info(text, { title: t('Undo'), run: () => setDisposable(context, false) });
}

async function setDisposable(context: string, isDisposable: boolean): Promise<void> {
  const others = readStringList(settingName).filter((each) => each !== context);
  const contexts = isDisposable ? [...others, context] : others;
  await workspace
    .getConfiguration()
    .update(settingKey, contexts.length > 0 ? contexts : undefined, ConfigurationTarget.Global);
}
