import { homedir } from 'node:os';
import { Uri, window, workspace, type OpenDialogOptions, type QuickPickItem, type WorkspaceFolder } from 'vscode';
import { shown, shownLines, shownName, withoutIcons } from '../shown';
import { agreeInDialog, askInDialog } from './wayBack';

/** A row to choose, as it may be shown. */
export function shownItem<T extends QuickPickItem>(item: T): T {
  return {
    ...item,
    label: withoutIcons(shownName(item.label)),
    ...(item.description === undefined ? {} : { description: withoutIcons(shown(item.description)) }),
    ...(item.detail === undefined ? {} : { detail: withoutIcons(shown(item.detail)) }),
  };
}

/** Asks in a dialog that nothing else can be done beside. @returns the button, or undefined where the person gave up */
export async function showModal(
  kind: 'warning' | 'information',
  question: string,
  detail: string,
  ...buttons: string[]
): Promise<string | undefined> {
  const show = kind === 'warning' ? window.showWarningMessage : window.showInformationMessage;
  return await agreeInDialog([question, detail, ...buttons].join('\n'), async () =>
    show(shown(question), { modal: true, detail: shownLines(detail) }, ...buttons),
  );
}

/** Lets choose one file or folder; undefined where the person gave up. */
export async function showOpenDialog(options: Omit<OpenDialogOptions, 'canSelectMany'>): Promise<string | undefined> {
  return await askInDialog(options.title ?? options.openLabel ?? '', () => openDialog(options));
}

/** The dialog alone, for a question that waits behind it. */
export async function openDialog(options: Omit<OpenDialogOptions, 'canSelectMany'>): Promise<string | undefined> {
  const title = options.title === undefined ? {} : { title: shown(options.title) };
  return (await window.showOpenDialog({ ...begin(options), ...options, ...title }))?.[0]?.fsPath;
}

/** VS Code would begin beside the file that is open, which may be one of a backup: nothing is to be written in there. */
function begin({ canSelectFolders }: OpenDialogOptions): OpenDialogOptions {
  if (canSelectFolders !== true) return {};
  return { defaultUri: workspace.workspaceFolders?.[0]?.uri ?? Uri.file(homedir()) };
}

/** Lets choose one of the roots of the workspace. */
export async function showWorkspaceFolderPick(question: string): Promise<WorkspaceFolder | undefined> {
  const options = { placeHolder: shown(question), ignoreFocusOut: true };
  return await askInDialog(question, async () => await window.showWorkspaceFolderPick(options));
}
