import { homedir } from 'node:os';
import { Uri, window, workspace, type OpenDialogOptions, type QuickPickItem, type WorkspaceFolder } from 'vscode';
import { withLocalTimes } from '../format';
import { shown, shownLines, shownName, withoutIcons } from '../shown';
import { agreeInDialog, askInDialog } from './wayBack';

/** Sanitizes a quick pick item for display. */
export function shownItem<T extends QuickPickItem>(item: T): T {
  return {
    ...item,
    label: withoutIcons(shownName(item.label)),
    ...(item.description === undefined ? {} : { description: withoutIcons(shown(withLocalTimes(item.description))) }),
    ...(item.detail === undefined ? {} : { detail: withoutIcons(shown(withLocalTimes(item.detail))) }),
  };
}

/**
 * Shows a modal dialog.
 *
 * @returns The chosen button, or undefined if the user cancels.
 */
export async function showModal(
  kind: 'warning' | 'information',
  question: string,
  detail: string,
  ...buttons: string[]
): Promise<string | undefined> {
  const show = kind === 'warning' ? window.showWarningMessage : window.showInformationMessage;
  return await agreeInDialog([question, detail, ...buttons].join('\n'), async () =>
    show(shown(withLocalTimes(question)), { modal: true, detail: shownLines(withLocalTimes(detail)) }, ...buttons),
  );
}

/** Prompts for one file or folder. Returns undefined if the user cancels. */
export async function showOpenDialog(options: Omit<OpenDialogOptions, 'canSelectMany'>): Promise<string | undefined> {
  return await askInDialog(options.title ?? options.openLabel ?? '', () => openDialog(options));
}

/** Shows the file dialog without recording it for back navigation, for use from within another prompt. */
export async function openDialog(options: Omit<OpenDialogOptions, 'canSelectMany'>): Promise<string | undefined> {
  const title = options.title === undefined ? {} : { title: shown(options.title) };
  return (await window.showOpenDialog({ ...begin(options), ...options, ...title }))?.[0]?.fsPath;
}

/**
 * Returns the initial location of a folder dialog. By default, VS Code starts next to the open file, which may be
 * inside a backup that must not be written to.
 */
function begin({ canSelectFolders }: OpenDialogOptions): OpenDialogOptions {
  if (canSelectFolders !== true) return {};
  return { defaultUri: workspace.workspaceFolders?.[0]?.uri ?? Uri.file(homedir()) };
}

/** Prompts for one of the workspace folders. */
export async function showWorkspaceFolderPick(question: string): Promise<WorkspaceFolder | undefined> {
  const options = { placeHolder: shown(question), ignoreFocusOut: true };
  return await askInDialog(question, async () => await window.showWorkspaceFolderPick(options));
}
