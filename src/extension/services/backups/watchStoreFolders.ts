import { dirname, extname } from 'node:path';
import { CancellationTokenSource, commands, Disposable, workspace, Uri } from 'vscode';
import { CoalescingRunner } from '../../../engine/helpers';
import { contextKeys } from '../../ids';
import { t } from '../../ui/l10n';
import type { Log } from '../../ui/log';

/** Matches the file that a server keeps for each stream of a store, even of an encrypted one. */
const streamFileGlob = '**/streams/*/meta.inf';
const maxStreamFiles = 1000;

/**
 * Lists the folders of the workspace that contain a server's stream files in a context key, so that the Explorer's
 * menu offers a salvage only there.
 */
export function watchStoreFolders(log: Log): Disposable {
  const searches = new CoalescingRunner();
  const cancellation = new CancellationTokenSource();
  const search = async () => {
    const files = await workspace.findFiles(streamFileGlob, '**/node_modules', maxStreamFiles, cancellation.token);
    await commands.executeCommand('setContext', contextKeys.storeFolders, [
      ...new Set(files.flatMap(listFoldersAround)),
    ]);
  };
  const refresh = () =>
    void searches.run(search).catch((error: unknown) => log.error(t('searching for store directories'), error));
  // A copied or extracted tree can appear before its innermost folders are watched.
  const watcher = workspace.createFileSystemWatcher(`{${streamFileGlob},**/jetstream}`, false, true);
  // For a tree that is moved or written quickly, VS Code reports only the outermost folder.
  const folderWatcher = workspace.createFileSystemWatcher('**/*', false, true, true);
  const checkNewFolder = (uri: Uri) => {
    if (extname(uri.path) !== '' || /\/(node_modules|\.git)\//.test(uri.path)) return;
    workspace.fs.stat(Uri.joinPath(uri, 'jetstream')).then(refresh, () => undefined);
  };
  refresh();
  return Disposable.from(
    watcher.onDidCreate(refresh),
    watcher.onDidDelete(refresh),
    workspace.onDidChangeWorkspaceFolders(refresh),
    folderWatcher.onDidCreate(checkNewFolder),
    watcher,
    folderWatcher,
    new Disposable(() => cancellation.cancel()),
    cancellation,
  );
}

/** Returns the folders that contain a file, up to its workspace folder. */
function listFoldersAround(file: Uri): string[] {
  const root = workspace.getWorkspaceFolder(file)?.uri.fsPath;
  const folders: string[] = [];
  for (let path = file.fsPath; path !== root && path !== dirname(path); path = dirname(path))
    folders.push(dirname(path));
  return folders;
}
