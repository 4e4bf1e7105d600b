import { isAbsolute, join, resolve } from 'node:path';
import { workspace } from 'vscode';
import { findUndoFolder, undoFolderOf } from '../../../engine';
import { traitsOf } from '../../../engine/helpers';
import type { Settings } from '../settings';
import { readLocations } from '../storage/locationSetting';

/** Determines where configurations and streams are saved before they are changed. */
export class BackupDestinations {
  /**
   * @param storage Absolute path of the extension's storage folder. It is the fallback when the user cannot be
   * prompted.
   */
  constructor(
    private readonly settings: Settings,
    private readonly storage: string,
  ) {}

  /**
   * Finds the folder in which to save a configuration before it is changed.
   *
   * @param sources Absolute paths of the change's sources.
   * @returns An absolute path, or undefined if the user must choose one, for example without a workspace.
   */
  async find(context: string, sources: readonly string[]): Promise<string | undefined> {
    const folders = (workspace.workspaceFolders ?? []).filter(({ uri }) => uri.scheme === 'file');
    const roots = folders
      .filter(({ uri }) => this.settings.isBackupFolderUsable(uri))
      .map(({ uri }) => {
        const folder = this.settings.backupFolder(uri);
        return { path: uri.fsPath, backupFolder: isAbsolute(folder) ? folder : join(uri.fsPath, folder) };
      });
    const globalFolder = this.settings.backupFolder();
    if (folders.length === 0 && isAbsolute(globalFolder) && this.settings.isBackupFolderUsable())
      roots.push({ path: globalFolder, backupFolder: globalFolder });
    return await findUndoFolder(context, sources, roots);
  }

  /**
   * Returns the absolute path of the folder in which streams are backed up before they are replaced or deleted. Falls
   * back to the extension's storage folder if the backup folder is relative and no workspace folder is open, or
   * is remote or has a variable that cannot be expanded.
   */
  safetyFolder(): string {
    const folder = workspace.workspaceFolders?.find(({ uri }) => uri.scheme === 'file');
    const fallback = join(this.storage, 'replaced');
    if (!this.settings.isBackupFolderUsable(folder?.uri)) return fallback;
    const path = this.settings.backupFolder(folder?.uri);
    if (isAbsolute(path)) return path;
    return folder === undefined ? fallback : join(folder.uri.fsPath, path);
  }

  /** Returns the folders with records of unfinished operations, whose remote sources must not be deleted. */
  operationLocations(): string[] {
    return [this.safetyFolder()];
  }

  /**
   * Returns the locations that backups of a context are written to: the backup folder of each workspace folder, the
   * directory of the context's schedule, and the remote locations.
   */
  backupLocations(context: string): string[] {
    const folders = (workspace.workspaceFolders ?? []).filter(({ uri }) => uri.scheme === 'file');
    const scheduled = this.settings.scheduleDirectoryOf(context);
    const locations = [
      ...folders.flatMap(({ uri }) => {
        const path = this.settings.backupFolder(uri);
        return traitsOf(path).isOnDisk ? resolve(uri.fsPath, path) : [];
      }),
      ...(scheduled === undefined ? [] : [scheduled]),
      ...readLocations().map(({ url }) => url),
    ];
    return [...new Set(locations)];
  }

  /**
   * Finds the folder in which to save a configuration before it is changed, falling back to the extension's storage
   * folder. For callers that cannot prompt the user.
   */
  async findOrDefault(context: string, sources: readonly string[]): Promise<string> {
    return (await this.find(context, sources)) ?? undoFolderOf(this.storage, context);
  }
}
