import { existsSync } from 'node:fs';
import { stat } from 'node:fs/promises';
import { resolve } from 'node:path';
import { workspace, type WorkspaceFolder } from 'vscode';
import { BackupError, contextFolderName, messageOf } from '../../../engine';
import { escapeInvisible, isInsideFolder } from '../../../engine/helpers';
import type { Services } from '../../createServices';
import type { MappedFolder } from '../../services/configuration/configurationFolders';
import { joinNames } from '../../ui/format';
import { t } from '../../ui/l10n';
import { confirm, pickOne, promptForText, type Choice } from '../../ui/questions/ask';
import { endBackNavigation } from '../../ui/questions/backNavigation';
import { chooseFolder, showWorkspaceFolderPick } from '../../ui/questions/dialogs';
import type { ContextPrompts } from '../contexts/contextPrompts';
import { resolveWorkspacePath } from '../options/pathOptions';
import { getSingleContext, type Selection } from '../options/selection';
import type { ContextMatchPrompts } from './contextMatchPrompts';

export type FolderServices = Pick<Services, 'configurationFolders' | 'fileContexts' | 'notifier' | 'undoFolders'>;

/** Prompts for the configuration folder of a context, and stores the answer in the workspace's settings. */
export class FolderPrompts {
  constructor(
    private readonly services: FolderServices,
    private readonly contexts: ContextPrompts,
    private readonly matches: ContextMatchPrompts,
  ) {}

  /** Runs _Choose Configuration Folder…_, which neither moves nor writes any configuration file. */
  async changeFolder(selection: Selection): Promise<void> {
    if (!this.services.configurationFolders.canMap) {
      const text = t('Configuration folders are stored in the workspace settings. Open a folder and trust it first.');
      throw new BackupError('invalidOption', text);
    }
    const context = await this.contexts.context(getSingleContext(selection), t('Choose Configuration Folder'));
    if (context === undefined || !(await this.matches.matchUnmapped(context))) return;
    const folder = await this.promptForFolder(context);
    if (folder !== undefined) await this.assignAndReport(context, folder);
  }

  /**
   * Returns the folder to save a context's configuration in. Prompts if none exists, because a mapped folder may have been
   * renamed. The choice is not stored yet.
   */
  async chooseForSave(context: string): Promise<string | undefined> {
    const folders = this.services.configurationFolders;
    if (!(await this.matches.matchUnmapped(context))) return undefined;
    const existing = folders.listExisting(context);
    if (existing.length > 0) return await this.chooseAmong(context, existing);
    if (!folders.canMap) return await this.chooseAmong(context, folders.of(context));
    const folder = await this.promptForFolder(context);
    return folder !== undefined && (await this.approve(context, folder)) ? folder : undefined;
  }

  /** Returns the only folder, or prompts for one if the context has a folder in several workspace folders. */
  private async chooseAmong(context: string, folders: readonly string[]): Promise<string | undefined> {
    if (folders.length <= 1) return folders[0];
    const choices = folders.map((folder) => ({ label: workspace.asRelativePath(folder), value: folder }));
    return await pickOne(t('Configuration files of {0}', context), t('Which folder?'), choices);
  }

  async assignAndReport(context: string, folder: string): Promise<void> {
    if (!(await this.approve(context, folder))) return;
    const folders = this.services.configurationFolders;
    const replaced = await chooseReplacedEntries(context, folders.listInOtherRoots(context, folder));
    if (replaced === undefined) return;
    endBackNavigation();
    await folders.map(context, folder);
    for (const entry of replaced) await folders.unmap(entry);
    const name = workspace.asRelativePath(folder);
    this.services.notifier.info(t('{0} is now the configuration folder of {1}.', name, context));
  }

  /** Returns the reason why a path cannot be the configuration folder of a context, if there is one. */
  async findObstacle(context: string, folder: string): Promise<string | undefined> {
    const { configurationFolders, fileContexts } = this.services;
    const name = workspace.asRelativePath(folder);
    if ((await stat(folder).catch(() => undefined))?.isDirectory() === false)
      return t('{0} is a file. Choose a folder.', name);
    if (await fileContexts.isInBackup(folder)) return t('{0} is part of a backup. Choose a folder outside it.', name);
    return configurationFolders.findObstacle(context, folder);
  }

  /** Checks that a context can use a folder. Returns false if the user declines to share it with other contexts. */
  private async approve(context: string, folder: string): Promise<boolean> {
    const { configurationFolders: folders, fileContexts } = this.services;
    if (folders.of(context).includes(folder)) return true;
    const obstacle = await this.findObstacle(context, folder);
    if (obstacle !== undefined) throw new BackupError('invalidOption', obstacle);
    const others = (await fileContexts.of(folder)).owners.filter((owner) => owner !== context);
    return others.length === 0 || (await confirmSharing(context, folder, others));
  }

  private async promptForFolder(context: string): Promise<string | undefined> {
    const title = t('Configuration files of {0}', context);
    const folders = this.services.configurationFolders;
    const mapped = folders.isMapped(context) ? folders.of(context) : [];
    const missing = mapped.some((folder) => existsSync(folder)) ? undefined : mapped[0];
    const known = (await this.listKnownFolders(context)).map(({ folder, description }) => ({
      label: workspace.asRelativePath(folder),
      description: folder === missing ? t('create it') : description,
      value: () => Promise.resolve(folder),
    }));
    const others: Choice<() => Promise<string | undefined>>[] = [
      { label: t('Choose an Existing Folder…'), value: () => chooseFolder(title, t('Use This Folder')) },
      { label: t('Enter a Path…'), value: () => this.promptForPath(context, title) },
    ];
    const choose =
      missing === undefined
        ? await pickOne(title, t('Which folder should hold the files?'), [...known, ...others])
        : await pickOne(
            title,
            t('{0} does not exist. Which folder has the files?', workspace.asRelativePath(missing)),
            [...others, ...known],
          );
    return await choose?.();
  }

  /** Lists the mapped folders, and then the default ones, starting with the one next to the context's backups. */
  private async listKnownFolders(context: string): Promise<{ folder: string; description: string }[]> {
    const { configurationFolders: folders, undoFolders } = this.services;
    const mapped = folders.isMapped(context) ? folders.of(context) : [];
    const defaults = folders.defaultsOf(context);
    const location = await undoFolders.findSafetyFolder(context);
    const preferred = defaults.filter((folder) => isInsideFolder(location, folder));
    return [...new Set([...mapped, ...preferred, ...defaults])].map((folder) => ({
      folder,
      description: defaults.includes(folder) ? t('default') : t('current'),
    }));
  }

  private async promptForPath(context: string, title: string): Promise<string | undefined> {
    const roots = workspace.workspaceFolders ?? [];
    const root = roots.length > 1 ? await showWorkspaceFolderPick(t('In which workspace folder?')) : roots[0];
    if (root === undefined) return undefined;
    const toFolder = (text: string) => resolve(resolveWorkspacePath(text.trim(), 'directory', root));
    const entered = await promptForText(title, {
      prompt: t('Path of the folder, relative to {0}. It does not have to exist yet.', root.name),
      value: this.suggestPath(context, root),
      validate: async (text) => {
        try {
          return text.trim() === '' ? t('Enter a path.') : await this.findObstacle(context, toFolder(text));
        } catch (error) {
          return messageOf(error);
        }
      },
    });
    return entered === undefined ? undefined : toFolder(entered);
  }

  /** Suggests a folder that is named after the context, next to one that is already mapped. */
  private suggestPath(context: string, { uri }: WorkspaceFolder): string {
    const name = contextFolderName(context);
    const sibling = this.services.configurationFolders
      .listMapped()
      .map(({ path }) => resolve(path, '..', name))
      .find((path) => isInsideFolder(uri.fsPath, path));
    return sibling === undefined ? `nats/${name}` : workspace.asRelativePath(sibling, false);
  }
}

/** Returns the entries of other workspace folders that a new entry replaces, or undefined if the user cancels. */
async function chooseReplacedEntries(context: string, entries: MappedFolder[]): Promise<MappedFolder[] | undefined> {
  if (entries.length === 0) return [];
  const names = joinNames(entries.map(({ path }) => workspace.asRelativePath(path)));
  return await pickOne(t('Configuration files of {0}', context), t('{0} also uses {1}.', context, names), [
    { label: t('Use Only the Chosen Folder'), value: entries },
    { label: t('Use All of These Folders'), value: [] },
  ]);
}

async function confirmSharing(context: string, folder: string, others: readonly string[]): Promise<boolean> {
  const names = joinNames(others);
  const question = t('{0} belongs to {1}. Share it with {2}?', workspace.asRelativePath(folder), names, context);
  const detail = t(
    'Diff and Apply will prompt for the context. Saving the configuration of {0} can overwrite the files of {1}.',
    context,
    names,
  );
  return await confirm(question, escapeInvisible(detail), t('Share Folder'));
}
