import { commands, Disposable, TabInputText, TabInputTextDiff, window, type Uri } from 'vscode';
import type { FileContexts } from '../services/configuration/fileContexts';

/**
 * Makes files in backups read-only when they are opened. A VS Code setting already covers the files whose path can only
 * belong to a set. This handles the rest, in any location: manifests, renamed sets and backups created by the NATS CLI.
 * Each file is handled once, so it stays writable if the user makes it writable.
 */
export function protectBackupFiles(contexts: FileContexts): Disposable {
  const protectedPaths = new Set<string>();
  const checkActiveEditor = async () => {
    const uri = getActiveEditableUri();
    if (uri?.scheme !== 'file' || protectedPaths.has(uri.fsPath)) return;
    const isBackupFile = await contexts.isInBackup(uri.fsPath);
    // The command applies to the active editor, which may have changed during the check.
    if (!isBackupFile || getActiveEditableUri()?.toString() !== uri.toString()) return;
    protectedPaths.add(uri.fsPath);
    await commands.executeCommand('workbench.action.files.setActiveEditorReadonlyInSession');
  };
  const scheduleCheck = () => void checkActiveEditor().catch(() => undefined);
  scheduleCheck();
  // A file may be opened before the backup that contains it is discovered.
  return Disposable.from(window.onDidChangeActiveTextEditor(scheduleCheck), contexts.onDidChange(scheduleCheck));
}

/** Returns the URI of the editable document in the active tab. */
function getActiveEditableUri(): Uri | undefined {
  const input = window.tabGroups.activeTabGroup.activeTab?.input;
  if (input instanceof TabInputText) return input.uri;
  return input instanceof TabInputTextDiff ? input.modified : undefined;
}
