import { isAbsolute, join, resolve } from 'node:path';
import { workspace, type Uri } from 'vscode';
import { findOperations, findUndoFolder, undoFolderOf, type FoundOperations } from '../../../engine';
import { isWithin, traitsOf } from '../../../engine/helpers';
import type { Settings } from '../settings';
import { readLocations } from '../storage/locationSetting';

interface LocalSets {
  listRegularSets(context: string): Promise<string[]>;
}

/** Determines where configurations and streams are saved before they are changed. */
export class BackupDestinations {
  /**
   * @param storage Absolute path of the extension's storage folder. It is the fallback when the user cannot be
   * prompted.
   */
  constructor(
    private readonly settings: Settings,
    private readonly sets: LocalSets,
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
   * Returns the absolute path of the folder in which a context's streams are backed up before they are replaced or deleted.
   * Among several workspace folders, it is in the one with the context's latest backup. A folder with an unfinished operation
   * of the context takes precedence, because a run reads the records of only one folder.
   */
  async findSafetyFolder(context: string): Promise<string> {
    const folders = this.operationLocations();
    if (folders.length === 1) return folders[0];
    for (const folder of folders)
      if ((await findOperations(folder)).operations.some((operation) => operation.context === context)) return folder;
    const sets = await this.sets.listRegularSets(context);
    return sets.flatMap((set) => folders.filter((folder) => isWithin(set, folder)))[0] ?? folders[0];
  }

  /** Returns the folders that can have records of unfinished operations: the safety folder of each workspace folder. */
  operationLocations(): [string, ...string[]] {
    const [first, ...others] = (workspace.workspaceFolders ?? []).flatMap(({ uri }) =>
      uri.scheme === 'file' ? uri : [],
    );
    const folder = this.safetyFolderOf(first);
    return [folder, ...new Set(others.map((root) => this.safetyFolderOf(root)).filter((other) => other !== folder))];
  }

  /** Returns the backup location in the extension's storage folder. */
  fallbackLocation(): string {
    return join(this.storage, 'replaced');
  }

  /** Reads the unfinished operations of all {@link operationLocations}. Never throws. */
  async findOperations(): Promise<FoundOperations> {
    const found = await Promise.all(this.operationLocations().map(findOperations));
    return {
      operations: found.flatMap(({ operations }) => operations),
      problems: found.flatMap(({ problems }) => problems),
    };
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

  /**
   * Returns the backup folder of a workspace folder. Falls back to the extension's storage folder if the backup folder is
   * relative and no workspace folder is open, or is remote or has a variable that cannot be expanded.
   */
  private safetyFolderOf(root: Uri | undefined): string {
    const fallback = this.fallbackLocation();
    if (!this.settings.isBackupFolderUsable(root)) return fallback;
    const path = this.settings.backupFolder(root);
    if (isAbsolute(path)) return path;
    return root === undefined ? fallback : join(root.fsPath, path);
  }
}
