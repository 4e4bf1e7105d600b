import { dirname, extname } from 'node:path';
import { CancellationTokenSource, commands, Disposable, workspace, Uri } from 'vscode';
import { CoalescingRunner } from '../../../engine/helpers';
import { contextKeys } from '../../ids';
import { t } from '../../ui/l10n';
import type { Log } from '../../ui/log';

/** Matches the file that a server keeps for each stream of a store, even of an encrypted one. */
const streamFileGlob = '**/streams/*/meta.inf';
const archiveGlobs = '**/stream.tar.s2,**/stream.arc.s2';
/** Backup sets have the same archives as the NATS CLI's backups, and can have thousands of them. */
const excludedGlob = '{**/node_modules,**/????-??-??T??-??-??Z*/data}';
const setDataPattern = /\/\d{4}-\d\d-\d\dT\d\d-\d\d-\d\dZ[^/]*\/data\//;
const maxStreamFiles = 1000;

/**
 * Lists the folders of the workspace that contain a server's stream files in a context key, so that the Explorer's
 * menu offers a salvage only there. The same search finds the folders of NATS CLI backups, for which it offers a restore.
 */
export function watchStoreFolders(log: Log): Disposable {
  const searches = new CoalescingRunner();
  const cancellation = new CancellationTokenSource();
  const find = (glob: string) => workspace.findFiles(glob, excludedGlob, maxStreamFiles, cancellation.token);
  const search = async () => {
    let files = await find(`{${streamFileGlob},${archiveGlobs}}`);
    // One kind of file must not use up the limit of the other.
    if (files.length >= maxStreamFiles) files = [...(await find(streamFileGlob)), ...(await find(`{${archiveGlobs}}`))];
    const isArchive = ({ path }: Uri) => extname(path) === '.s2';
    const stores = files.filter((file) => !isArchive(file)).flatMap(listFoldersAround);
    // The folder above that of a stream is the backup of an account.
    const backups = files.filter(isArchive).flatMap((file) => listFoldersAround(file).slice(0, 2));
    await commands.executeCommand('setContext', contextKeys.storeFolders, [...new Set(stores)]);
    await commands.executeCommand('setContext', contextKeys.natsCliFolders, [...new Set(backups)]);
  };
  const refresh = () =>
    void searches.run(search).catch((error: unknown) => log.error(t('searching for store directories'), error));
  const refreshFor = ({ path }: Uri) => setDataPattern.test(path) || refresh();
  // A copied or extracted tree can appear before its innermost folders are watched.
  const watcher = workspace.createFileSystemWatcher(`{${streamFileGlob},${archiveGlobs},**/jetstream}`, false, true);
  // For a tree that is moved or written quickly, VS Code reports only the outermost folder.
  const folderWatcher = workspace.createFileSystemWatcher('**/*', false, true, true);
  const checkNewFolder = (uri: Uri) => {
    if (extname(uri.path) !== '' || /\/(node_modules|\.git)\//.test(uri.path)) return;
    for (const name of ['jetstream', 'backup.json'])
      workspace.fs.stat(Uri.joinPath(uri, name)).then(
        () => refreshFor(uri),
        () => undefined,
      );
  };
  refresh();
  return Disposable.from(
    watcher.onDidCreate(refreshFor),
    watcher.onDidDelete(refreshFor),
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
