import { homedir } from 'node:os';
import { Uri, window, workspace, type OpenDialogOptions, type QuickPickItem, type WorkspaceFolder } from 'vscode';
import { withLocalTimes } from '../format';
import { sanitizeLine, sanitizeLines, sanitizeName, escapeIcons } from '../sanitize';
import { confirmInDialog, askInDialog } from './backNavigation';

/** Sanitizes a quick pick item for display. */
export function sanitizeItem<T extends QuickPickItem>(item: T): T {
  return {
    ...item,
    label: escapeIcons(sanitizeName(item.label)),
    ...(item.description === undefined
      ? {}
      : { description: escapeIcons(sanitizeLine(withLocalTimes(item.description))) }),
    ...(item.detail === undefined ? {} : { detail: escapeIcons(sanitizeLine(withLocalTimes(item.detail))) }),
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
  return await confirmInDialog([question, detail, ...buttons].join('\n'), async () =>
    show(
      sanitizeLine(withLocalTimes(question)),
      { modal: true, detail: sanitizeLines(withLocalTimes(detail)) },
      ...buttons,
    ),
  );
}

/** Prompts for one file or folder. Returns undefined if the user cancels. */
export async function showOpenDialog(options: Omit<OpenDialogOptions, 'canSelectMany'>): Promise<string | undefined> {
  return await askInDialog(options.title ?? options.openLabel ?? '', () => showUnrecordedOpenDialog(options));
}

/** Prompts for a folder in the file dialog. Returns undefined if the user cancels. */
export async function chooseFolder(title: string, button: string): Promise<string | undefined> {
  return await showOpenDialog({ title, openLabel: button, canSelectFiles: false, canSelectFolders: true });
}

/** Shows the file dialog without recording it for back navigation, for use from within another prompt. */
export async function showUnrecordedOpenDialog(
  options: Omit<OpenDialogOptions, 'canSelectMany'>,
): Promise<string | undefined> {
  const title = options.title === undefined ? {} : { title: sanitizeLine(options.title) };
  return (await window.showOpenDialog({ ...getInitialLocationOptions(options), ...options, ...title }))?.[0]?.fsPath;
}

/**
 * Returns the initial location of a folder dialog. By default, VS Code starts next to the open file, which may be
 * inside a backup that must not be written to.
 */
function getInitialLocationOptions({ canSelectFolders }: OpenDialogOptions): OpenDialogOptions {
  if (canSelectFolders !== true) return {};
  return { defaultUri: workspace.workspaceFolders?.[0]?.uri ?? Uri.file(homedir()) };
}

/** Prompts for one of the workspace folders. */
export async function showWorkspaceFolderPick(question: string): Promise<WorkspaceFolder | undefined> {
  const options = { placeHolder: sanitizeLine(question), ignoreFocusOut: true };
  return await askInDialog(question, async () => await window.showWorkspaceFolderPick(options));
}
