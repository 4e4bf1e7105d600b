import { workspace } from 'vscode';
import type { Services } from '../../createServices';
import { joinNames } from '../../ui/format';
import { t } from '../../ui/l10n';
import { createCommandAction } from '../../ui/notify';
import { pickIfSeveral, runPromptSteps, type PickStep } from '../../ui/questions/ask';
import { endBackNavigation } from '../../ui/questions/backNavigation';
import type { ContextPrompts } from '../contexts/contextPrompts';

/** Matches the context names in a workspace's committed settings with this user's contexts, whose names are personal. */
export class ContextMatchPrompts {
  constructor(
    private readonly services: Pick<Services, 'configurationFolders' | 'fileContexts' | 'notifier'>,
    private readonly contexts: ContextPrompts,
  ) {}

  /** Prompts for the contexts that the paths belong to and that this user lacks. Returns false if the user cancels. */
  async matchOwners(paths: readonly string[]): Promise<boolean> {
    const entries = paths.flatMap((path) => this.services.configurationFolders.findContaining(path));
    for (const { name } of entries) if (!(await this.matchIfMissing(name))) return false;
    return true;
  }

  /** Prompts for the contexts that this user lacks, until `context` has a folder. Returns false if the user cancels. */
  async matchUnmapped(context: string): Promise<boolean> {
    const folders = this.services.configurationFolders;
    for (const { name } of folders.listMapped())
      if (!folders.isMapped(context) && !(await this.matchIfMissing(name))) return false;
    return true;
  }

  /** Runs _Match Workspace Context…_, which changes an earlier answer. */
  async change(): Promise<void> {
    const { configurationFolders, fileContexts, notifier } = this.services;
    const existing = await fileContexts.listContextNames();
    const contextsByName = new Map(configurationFolders.listMapped().map(({ name, context }) => [name, context]));
    if (contextsByName.size === 0)
      return notifier.info(t('The settings of this workspace map no context to a folder.'));
    const choices = [...contextsByName].map(([name, context]) => ({
      label: name,
      description: existing.includes(context) ? t('your context {0}', context) : t('none of your contexts'),
      value: name,
    }));
    const name = await pickIfSeveral(
      t('Match Workspace Context'),
      t('Which context of the workspace settings?'),
      choices,
    );
    if (name !== undefined) await this.prompt(name);
  }

  private async matchIfMissing(name: string): Promise<boolean> {
    const match = this.services.configurationFolders.matches.get(name);
    const existing = await this.services.fileContexts.listContextNames();
    return match === null || existing.includes(match ?? name) || (await this.prompt(name));
  }

  private async prompt(name: string): Promise<boolean> {
    const { configurationFolders: folders, notifier } = this.services;
    const paths = folders
      .listMapped()
      .flatMap((each) => (each.name === name ? workspace.asRelativePath(each.path) : []));
    const choices = await this.contexts.listChoices();
    const none = choices.some(({ value }) => value === name) ? [] : [{ label: t('None of These'), value: null }];
    const answer: { context: string | null } = { context: null };
    const step: PickStep<string | null> = {
      kind: 'pick',
      prompt: t('Which of your contexts is {0}?', name),
      choices: [...choices, ...none],
      hasNoDefault: true,
      apply: (context) => (answer.context = context),
    };
    if (!(await runPromptSteps(t('The workspace maps {0} to {1}', name, joinNames(paths)), () => [step]))) return false;
    endBackNavigation();
    await folders.match(name, answer.context);
    if (answer.context !== null)
      notifier.info(
        t('In this workspace, {0} is now your context {1}.', name, answer.context),
        createCommandAction(t('Change…'), 'matchContext'),
      );
    return true;
  }
}
