import { dirname, isAbsolute, relative, sep } from 'node:path';
import { EventEmitter, workspace, type Disposable, type Event } from 'vscode';
import { contextFolderName, identifySource, type ConfigurationPlan } from '../../../engine';
import { isInsideFolder } from '../../../engine/helpers';
import { joinNames } from '../../ui/format';
import { t } from '../../ui/l10n';
import type { BackupSets } from '../backups/backupSets';
import type { ListedBackup } from '../backups/listedBackup';
import type { Contexts } from '../contexts/contexts';
import { Disposables } from '../disposables';
import { readLocations } from '../storage/locationSetting';
import type { ConfigurationFolders } from './configurationFolders';

/** The context that a configuration file belongs to. */
export interface ContextOfFile {
  /** Names of the contexts that the file's location implies. They do not have to exist on this computer. */
  owners: string[];
  /** The only owner, if it exists. Otherwise the user must be prompted. */
  context?: string;
  /** Set if the file is part of a backup and is not meant to be edited. */
  isBackup?: true;
}

/** Kinds of backups that contain data. Their files must not be modified. */
const dataBackupKinds: ReadonlySet<ListedBackup['kind']> = new Set([
  'set',
  'streamFolder',
  'accountFolder',
  'flatFolder',
]);

/**
 * Matches the folders directly inside a context's folder: the configuration files kept in Git, or a dated backup set.
 */
const contextSubfolderPattern = /^(config|\d{4}-\d\d-\d\dT\d\d-\d\d-\d\dZ)$/;

/**
 * Determines the context that a configuration file belongs to. For a file in a backup set, it is the context that was
 * backed up. Any other file belongs to the contexts whose configuration folder or backup folder contains it. The
 * selected context is never assumed. In an untrusted workspace there is none, because folder names and manifests may
 * have been written by anyone.
 */
export class FileContexts implements Disposable {
  private readonly owned = new Disposables();
  private readonly changes = this.owned.add(new EventEmitter<void>());
  /** Fires when the context of any file may have changed. */
  readonly onDidChange: Event<void> = this.changes.event;

  constructor(
    private readonly contexts: Pick<Contexts, 'list' | 'onDidChange'>,
    private readonly sets: Pick<BackupSets, 'folders' | 'list' | 'onDidChange'>,
    private readonly folders: ConfigurationFolders,
  ) {
    this.owned.add(contexts.onDidChange(() => this.changes.fire()));
    this.owned.add(sets.onDidChange(() => this.changes.fire()));
    this.owned.add(folders.onDidChange(() => this.changes.fire()));
  }

  /**
   * Determines the context of a file.
   *
   * @param path Absolute path of the file.
   * @throws BackupError `fileAccess` if the contexts cannot be read.
   */
  async of(path: string): Promise<ContextOfFile> {
    const { set } = await identifySource(path);
    const isBackup = set !== undefined || (await this.findContainingBackup(path)) !== undefined;
    const backup = isBackup && { isBackup };
    if (!workspace.isTrusted) return { owners: [], ...backup };
    const names = await this.listContextNames();
    const owners = set === undefined ? this.findOwners(path, names) : [set.context];
    const context = owners.length === 1 ? owners.find((owner) => names.includes(owner)) : undefined;
    return { owners, ...backup, ...(context !== undefined && { context }) };
  }

  /** Returns a warning if a plan's files belong to another context, or are in a folder that is no longer saved to. */
  async findPlanWarning(plan: ConfigurationPlan): Promise<string | undefined> {
    const { context, sources } = plan;
    const owners = await this.findForeignOwners(plan);
    if (owners.length > 0) return t('This plan applies files of {0} to {1}.', joinNames(owners), context);
    if (!sources.some(({ path }) => this.folders.isSuperseded(context, path))) return undefined;
    return t('These files may be outdated, because {0} now has another configuration folder.', context);
  }

  /**
   * Returns the contexts whose files a plan would apply to another context. Backups do not count, because restoring one
   * into a new context is the usual recovery, and the plan names its origin.
   */
  private async findForeignOwners({ context, items }: ConfigurationPlan): Promise<string[]> {
    const files = items.map(({ source }) => source.file).filter((file) => isAbsolute(file));
    const foreign = new Set<string>();
    for (const file of new Map(files.map((each) => [dirname(each), each])).values()) {
      const { owners, isBackup } = await this.of(file);
      if (!isBackup && !owners.includes(context)) for (const owner of owners) foreign.add(owner);
    }
    return [...foreign];
  }

  async listContextNames(): Promise<string[]> {
    return (await this.contexts.list()).entries.map(({ name }) => name);
  }

  /** Returns the context whose backup folder contains the path, unless the path is in a mapped folder. */
  async findContextByFolder(path: string): Promise<string | undefined> {
    if (!workspace.isTrusted || this.folders.findContaining(path).length > 0) return undefined;
    const names = await this.listContextNames();
    const locations = [...this.sets.folders().map((folder) => folder.path), ...readLocations().map(({ url }) => url)];
    return names.find((name) => locations.some((location) => isInContextFolder(path, location, name)));
  }

  /**
   * Returns whether a file is part of a backup: either a set with any name in any location, or another backup shown in
   * the Backups view.
   */
  async isInBackup(path: string): Promise<boolean> {
    return (await identifySource(path)).set !== undefined || (await this.findContainingBackup(path)) !== undefined;
  }

  private findOwners(path: string, names: readonly string[]): string[] {
    const mapped = this.folders.findContaining(path).map(({ context }) => context);
    if (mapped.length > 0) {
      // A context can be mapped to the default folder of another one.
      const sharers = names.filter((name) => this.folders.of(name).some((folder) => isInsideFolder(folder, path)));
      return [...new Set([...mapped, ...sharers])];
    }
    for (const folder of this.sets.folders()) {
      const [first = '', second = ''] = relativeSegments(folder.path, path);
      const context = names.find((name) => isInContextFolder(path, folder.path, name));
      if (context !== undefined) return [context];
      if (first !== '' && contextSubfolderPattern.test(second)) return [first];
    }
    return [];
  }

  /**
   * Returns the backup in the Backups view that contains a file. Configuration files kept in Git are not part of any
   * backup.
   */
  private async findContainingBackup(path: string): Promise<ListedBackup | undefined> {
    for (const folder of this.sets.folders()) {
      const parts = relativeSegments(folder.path, path);
      // Skip paths outside this folder and files in `<context>/config`, which are never part of a backup.
      if (parts.length === 0 || (parts.length === 3 && parts[1] === 'config')) continue;
      const listed = await this.sets.list(folder.path);
      const backup = listed.find((each) => dataBackupKinds.has(each.kind) && isInsideFolder(each.path, path));
      if (backup !== undefined) return backup;
    }
    return undefined;
  }

  dispose(): void {
    this.owned.dispose();
  }
}

/** Returns whether a path is a context's backup folder or is inside it. */
function isInContextFolder(path: string, backupFolder: string, context: string): boolean {
  return relativeSegments(backupFolder, path)[0] === contextFolderName(context);
}

/** Returns the path segments from `folder` to `path`, or an empty array if the path is not inside the folder. */
function relativeSegments(folder: string, path: string): string[] {
  const relativePath = relative(folder, path);
  return relativePath === '' || relativePath.startsWith('..') || isAbsolute(relativePath)
    ? []
    : relativePath.split(sep);
}
