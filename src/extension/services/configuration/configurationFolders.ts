import { existsSync } from 'node:fs';
import { join, relative, resolve, sep } from 'node:path';
import {
  ConfigurationTarget,
  EventEmitter,
  workspace,
  type Disposable,
  type Event,
  type Memento,
  type WorkspaceFolder,
} from 'vscode';
import { BackupError, configurationFolderOf, toBackupError } from '../../../engine';
import { isInsideFolder, isObject, resolveUserPath } from '../../../engine/helpers';
import { t } from '../../ui/l10n';
import type { BackupSets } from '../backups/backupSets';
import { Disposables } from '../disposables';
import { pathBaseOf, readStringList } from '../settings';

export const folderSettingKey = 'jetstream.configurationFolders';
const exclusionSettingKey = 'jetstream.excludeConsumers';
const matchesStateKey = 'jetstream.contextMatches';

/** A folder that the setting assigns to a context. */
export interface MappedFolder {
  /** The context's name in the setting, which a team shares. */
  name: string;
  /** This user's name for the context. */
  context: string;
  /** Absolute path. The folder does not have to exist. */
  path: string;
  /** The workspace folder whose setting has the entry. Undefined in a window without a folder. */
  root: WorkspaceFolder | undefined;
}

type SettingEntry = MappedFolder | { context: string; problem: BackupError };

/**
 * Determines where the configuration files of each context are: in the folders that `jetstream.configurationFolders`
 * maps it to, or else in `<backupFolder>/<context>/config`. Each workspace folder can map a context once.
 */
export class ConfigurationFolders implements Disposable {
  private readonly owned = new Disposables();
  private readonly changes = this.owned.add(new EventEmitter<void>());
  /** Fires when the folders or the excluded consumers of any context may have changed. */
  readonly onDidChange: Event<void> = this.changes.event;

  /** @param state The workspace state, which is personal and outside the repository. */
  constructor(
    private readonly sets: Pick<BackupSets, 'folders'>,
    private readonly state: Memento,
  ) {
    this.owned.add(workspace.onDidChangeWorkspaceFolders(() => this.changes.fire()));
    this.owned.add(workspace.onDidGrantWorkspaceTrust(() => this.changes.fire()));
    this.owned.add(
      workspace.onDidChangeConfiguration((event) => {
        if (
          [folderSettingKey, exclusionSettingKey, 'jetstream.backupFolder'].some((key) =>
            event.affectsConfiguration(key),
          )
        )
          this.changes.fire();
      }),
    );
  }

  /** Whether a folder can be mapped, which requires a trusted workspace. */
  get canMap(): boolean {
    return workspace.isTrusted && listRoots().length > 0;
  }

  /** This user's contexts by their names in the setting. Null means that the user has no such context. */
  get matches(): ReadonlyMap<string, string | null> {
    return new Map(this.state.get<[string, string | null][]>(matchesStateKey, []));
  }

  async match(name: string, context: string | null): Promise<void> {
    await this.state.update(matchesStateKey, [...new Map(this.matches).set(name, context)]);
    this.changes.fire();
  }

  /** Returns the usable entries of the setting, for all contexts. */
  listMapped(): MappedFolder[] {
    return this.readEntries().filter((entry) => 'path' in entry);
  }

  /** Returns the errors of the setting's unusable entries. */
  listProblems(): BackupError[] {
    return this.readEntries().flatMap((entry) => ('problem' in entry ? entry.problem : []));
  }

  /** Returns the entries of the folder that is or contains a path. There are several if contexts share the folder. */
  findContaining(path: string): MappedFolder[] {
    return this.listMapped().filter((folder) => isInsideFolder(folder.path, path));
  }

  /** Returns the mapped or default folder that is or contains a path. */
  findRoot(path: string): string | undefined {
    const defaults = this.listBackupFolders()
      .filter((folder) => isBelow(folder, path))
      .map((folder) => join(folder, relative(folder, path).split(sep)[0] ?? '', 'config'));
    return this.findContaining(path)[0]?.path ?? defaults.find((folder) => isInsideFolder(folder, path));
  }

  /** Returns whether the setting has an entry for a context, usable or not. */
  isMapped(context: string): boolean {
    return this.readEntries().some((entry) => entry.context === context);
  }

  /** Returns a context's mapped folders, or its default folders if it has no entry. They do not have to exist. */
  of(context: string): string[] {
    if (!this.isMapped(context)) return this.defaultsOf(context);
    return [...new Set(this.listMapped().flatMap((entry) => (entry.context === context ? entry.path : [])))];
  }

  /** Returns whether a path is in a default folder that the context no longer uses. */
  isSuperseded(context: string, path: string): boolean {
    const containsPath = (folder: string) => isInsideFolder(folder, path);
    return this.defaultsOf(context).some(containsPath) && !this.of(context).some(containsPath);
  }

  /** Returns the default folder of a context in each backup folder of the workspace. */
  defaultsOf(context: string): string[] {
    return this.listBackupFolders().map((folder) => configurationFolderOf(folder, context));
  }

  /**
   * Returns the folders of a context that exist.
   *
   * @throws BackupError `invalidOption` if the context has an unusable entry.
   */
  listExisting(context: string): string[] {
    this.assertUsable(context);
    return this.of(context).filter((folder) => existsSync(folder));
  }

  /**
   * Returns the mapped folder for a caller that cannot prompt. Prefers one that exists, and then that of `root`.
   *
   * @throws BackupError `invalidOption` if the context has an unusable entry.
   */
  findMapped(context: string, root?: WorkspaceFolder): string | undefined {
    this.assertUsable(context);
    // A personal match must not make a script write to the team's files.
    const mapped = this.listMapped().filter((entry) => entry.name === context && entry.context === context);
    const existing = mapped.filter(({ path }) => existsSync(path));
    const candidates = existing.length > 0 ? existing : mapped;
    return (candidates.find((entry) => entry.root?.index === root?.index) ?? candidates[0])?.path;
  }

  /** Returns the reason why a context cannot be mapped to a folder, if there is one. */
  findObstacle(context: string, path: string): string | undefined {
    const others = this.listMapped().filter((entry) => entry.context !== context);
    if (!this.isMapped(context) && others.some(({ name }) => name === context))
      return t(
        'In this workspace, {0} stands for your context {1}. Run Match Workspace Context first.',
        context,
        this.contextOf(context),
      );
    const outer = others.find((entry) => isBelow(entry.path, path));
    return outer === undefined
      ? this.describeForeignContents(path, others)
      : t(
          '{0} is inside the configuration folder of {1}. Choose a folder next to it.',
          workspace.asRelativePath(path),
          outer.context,
        );
  }

  /**
   * Maps a context to a folder, with a relative path in the settings of the workspace folder that contains it, or else
   * of the first one. Does nothing if the context already uses the folder.
   *
   * @throws BackupError `invalidOption` if {@link findObstacle} reports a reason.
   */
  async map(context: string, path: string): Promise<void> {
    if (this.of(context).includes(path)) return;
    const obstacle = this.findObstacle(context, path);
    if (obstacle !== undefined) throw new BackupError('invalidOption', obstacle);
    const root = findSettingsRoot(path);
    if (root === undefined) throw new BackupError('invalidOption', t('Open a folder first.'));
    const written = relative(root.uri.fsPath, path).replaceAll(sep, '/') || '.';
    const own = readOwnEntries(root);
    const names = [...Object.keys(own), ...this.listMapped().map(({ name }) => name)];
    const sharedName = names.find((name) => this.contextOf(name) === context) ?? context;
    await writeOwnEntries(root, { ...own, [sharedName]: written });
    if (this.contextOf(sharedName) !== context) await this.match(sharedName, context);
  }

  /** Returns the entries of a context that other workspace folders would keep if it were mapped to a path. */
  listInOtherRoots(context: string, path: string): MappedFolder[] {
    const { index } = findSettingsRoot(path) ?? {};
    return this.listMapped()
      .filter((entry) => entry.context === context && entry.path !== path)
      .filter(
        ({ name, root }) => root !== undefined && root.index !== index && Object.hasOwn(readOwnEntries(root), name),
      );
  }

  async unmap({ name, root }: MappedFolder): Promise<void> {
    if (root === undefined) return;
    const others = Object.entries(readOwnEntries(root)).filter(([each]) => each !== name);
    await writeOwnEntries(root, others.length === 0 ? undefined : Object.fromEntries(others));
  }

  /** Returns the patterns of the excluded consumers, from the workspace folders that have the context's files. */
  excludedConsumersOf(context: string): string[] {
    return [...new Set(this.listSettingsRoots(context).flatMap((root) => readStringList('excludeConsumers', root)))];
  }

  /** Adds a pattern to the settings that the team shares. */
  async excludeConsumers(context: string, pattern: string): Promise<void> {
    const [root] = this.listSettingsRoots(context);
    const patterns = new Set([...readStringList('excludeConsumers', root), pattern]);
    await workspace
      .getConfiguration(undefined, root)
      .update(exclusionSettingKey, [...patterns], ConfigurationTarget.WorkspaceFolder);
  }

  dispose(): void {
    this.owned.dispose();
  }

  private listSettingsRoots(context: string): (WorkspaceFolder | undefined)[] {
    const folders = this.of(context);
    const existing = folders.filter((folder) => existsSync(folder));
    return folders.length === 0 ? [undefined] : (existing.length > 0 ? existing : folders).map(findSettingsRoot);
  }

  /** Prevents the fallback to the default folder, whose files may be outdated. */
  private assertUsable(context: string): void {
    for (const entry of this.readEntries()) if (entry.context === context && 'problem' in entry) throw entry.problem;
  }

  private contextOf(name: string): string {
    return this.matches.get(name) ?? name;
  }

  private readEntries(): SettingEntry[] {
    const roots = listRoots();
    const written = roots.length === 0 ? readSetting(undefined) : roots.flatMap(readSetting);
    const entries = written.map((entry) => ({ ...entry, context: this.contextOf(entry.context) }));
    const folders = entries.filter((entry) => 'path' in entry);
    return entries.map((entry) => {
      const others = folders.filter(({ context }) => context !== entry.context);
      const reason = 'path' in entry ? this.describeForeignContents(entry.path, others) : undefined;
      return reason === undefined ? entry : createUnusableEntry(entry.context, reason);
    });
  }

  /** Checks that a folder has no files of other contexts, because it is applied and saved with all its subfolders. */
  private describeForeignContents(path: string, others: readonly MappedFolder[]): string | undefined {
    const name = workspace.asRelativePath(path);
    if (this.listBackupFolders().some((folder) => isInsideFolder(path, folder)))
      return t('{0} contains the backup folder. Choose a subfolder, or change "jetstream.backupFolder".', name);
    const inner = others.find((entry) => isBelow(path, entry.path));
    return inner && t('{0} contains the configuration folder of {1}. Choose a folder next to it.', name, inner.context);
  }

  private listBackupFolders(): string[] {
    return this.sets.folders().flatMap(({ path, opened }) => (opened ? [] : path));
  }
}

function listRoots(): WorkspaceFolder[] {
  return (workspace.workspaceFolders ?? []).filter(({ uri }) => uri.scheme === 'file');
}

function findSettingsRoot(path: string): WorkspaceFolder | undefined {
  const roots = listRoots();
  return roots.find(({ uri }) => isInsideFolder(uri.fsPath, path)) ?? roots[0];
}

/** Returns a workspace folder's entries without those of the user settings, which must not reach a shared file. */
function readOwnEntries(root: WorkspaceFolder): object {
  const value = workspace.getConfiguration(undefined, root).inspect(folderSettingKey)?.workspaceFolderValue;
  return isObject(value) ? value : {};
}

async function writeOwnEntries(root: WorkspaceFolder, entries: object | undefined): Promise<void> {
  await workspace
    .getConfiguration(undefined, root)
    .update(folderSettingKey, entries, ConfigurationTarget.WorkspaceFolder);
}

function readSetting(root: WorkspaceFolder | undefined): SettingEntry[] {
  const value = workspace.getConfiguration(undefined, root).get<unknown>(folderSettingKey);
  return Object.entries(isObject(value) ? value : {}).flatMap(([context, written]): SettingEntry | [] => {
    if (typeof written !== 'string' || written.trim() === '')
      return createUnusableEntry(context, t('its value is not a path. Correct or remove it.'));
    try {
      const path = resolveUserPath(written.trim(), pathBaseOf(root), folderSettingKey);
      return path === undefined ? [] : { name: context, context, path: resolve(path), root };
    } catch (error) {
      return { context, problem: toBackupError(error) };
    }
  });
}

function createUnusableEntry(context: string, reason: string): SettingEntry {
  const text = t('Cannot use the entry for {0} in "jetstream.configurationFolders": {1}', context, reason);
  return { context, problem: new BackupError('invalidOption', text, { option: folderSettingKey }) };
}

function isBelow(folder: string, path: string): boolean {
  return isInsideFolder(folder, path) && !isInsideFolder(path, folder);
}
