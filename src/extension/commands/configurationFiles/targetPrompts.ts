import { Uri, workspace } from 'vscode';
import { traitsOf } from '../../../engine/helpers';
import { joinNames } from '../../ui/format';
import { t } from '../../ui/l10n';
import { createCommandAction } from '../../ui/notify';
import type { ContextPrompts } from '../contexts/contextPrompts';
import type { FolderPrompts, FolderServices } from './folderPrompts';
import { suggestFolder } from './suggestFolder';

/** Determines the context that configuration files are compared with or applied to. It never guesses. */
export class TargetPrompts {
  /** Pairs of a context and a folder that this window has already offered to remember. */
  private readonly offered = new Set<string>();

  constructor(
    private readonly services: FolderServices,
    private readonly contexts: ContextPrompts,
    private readonly folders: FolderPrompts,
  ) {}

  /**
   * Returns the context that all sources belong to, or prompts for one. Returns undefined if the user cancels.
   *
   * @param selected The context of the clicked row or link, which takes precedence.
   */
  async choose(selected: string | undefined, sources: readonly string[], title: string): Promise<string | undefined> {
    if (selected !== undefined) return await this.contexts.chooseContextToConnect(selected, title);
    const found = await Promise.all(sources.map((source) => this.services.fileContexts.of(source)));
    if (found.every(({ isBackup }) => isBackup)) return await this.contexts.chooseContextToConnect(undefined, title);
    const [context, ...others] = new Set(found.map((each) => each.context));
    if (context !== undefined && others.length === 0) return await this.contexts.chooseContextToConnect(context, title);
    const owners = [...new Set(found.flatMap((each) => each.owners))];
    const isLikely = (name: string) =>
      owners.length > 0 ? owners.includes(name) : sources.some((source) => isNamedInPath(name, source));
    return await this.contexts.chooseExplicitly(title, describeOwners(owners), isLikely);
  }

  /** Prompts for a context, and lists those that the sources belong to last. */
  async chooseOther(sources: readonly string[], title: string): Promise<string | undefined> {
    const found = await Promise.all(sources.map((source) => this.services.fileContexts.of(source)));
    const owners = [...new Set(found.flatMap((each) => each.owners))];
    return await this.contexts.chooseExplicitly(title, describeOwners(owners), (name) => !owners.includes(name));
  }

  /** Offers to map a context to the folder of a source, if neither is mapped yet. Does not wait for the answer. */
  async offerToRemember(context: string, source: string): Promise<void> {
    const { configurationFolders, fileContexts, notifier } = this.services;
    if (!configurationFolders.canMap || !traitsOf(source).isOnDisk) return;
    const root = workspace.getWorkspaceFolder(Uri.file(source));
    const isMappedInRoot = configurationFolders
      .listMapped()
      .some((entry) => entry.context === context && entry.root?.index === root?.index);
    if (root === undefined || isMappedInRoot || (await fileContexts.of(source)).owners.length > 0) return;
    const others = (await fileContexts.listContextNames()).filter((name) => name !== context);
    const folder = await suggestFolder(source, root.uri.fsPath, context, others);
    const key = `${context}\0${folder}`;
    if (folder === undefined || this.offered.has(key)) return;
    if ((await this.folders.findObstacle(context, folder)) !== undefined) return;
    this.offered.add(key);
    const name = workspace.asRelativePath(folder);
    const [replaced] = configurationFolders.isMapped(context) ? [] : configurationFolders.listExisting(context);
    notifier.info(
      replaced === undefined
        ? t('Remember {0} as the configuration folder of {1}?', name, context)
        : t(
            'Remember {0} as the configuration folder of {1}, instead of {2}?',
            name,
            context,
            workspace.asRelativePath(replaced),
          ),
      { title: t('Remember'), run: () => this.folders.assignAndReport(context, folder) },
      createCommandAction(t('Choose Another Folder…'), 'chooseConfigurationFolder', { context }),
    );
  }
}

function describeOwners(owners: readonly string[]): string {
  return owners.length === 0 ? t('Which context?') : t('Which context? The files belong to {0}.', joinNames(owners));
}

/** Returns whether a path in the workspace has the words of a context's name, as `nats/prod/orders.json` has `prod`. */
function isNamedInPath(context: string, path: string): boolean {
  const toWords = (text: string) => ` ${text.toLowerCase().replaceAll(/[\\/._-]+/g, ' ')} `;
  return toWords(workspace.asRelativePath(path)).includes(toWords(context));
}
