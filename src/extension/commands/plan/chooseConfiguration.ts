import { existsSync } from 'node:fs';
import { workspace } from 'vscode';
import type { Services } from '../../createServices';
import { joinNames } from '../../ui/format';
import { t } from '../../ui/l10n';
import { hasOnlyChoice, pickOne, type Choice } from '../../ui/questions/ask';
import { showOpenDialog } from '../../ui/questions/dialogs';
import { chooseBackup } from '../backup/chooseBackup';

/**
 * Prompts for configuration: all folders of one context, a backup, or any folder or file. Returns the paths, which are
 * empty if the user cancels.
 *
 * @param context The target, whose folders are listed first.
 * @param skipsIfObvious Whether to return the target's folders, or the only folders, without a prompt.
 */
export async function chooseConfiguration(
  services: Pick<Services, 'configurationFolders' | 'fileContexts' | 'backupSets'>,
  context: string | undefined,
  question: string,
  skipsIfObvious: boolean,
): Promise<string[]> {
  const { configurationFolders: folders, fileContexts, backupSets } = services;
  const own = context === undefined ? [] : folders.listExisting(context);
  const names = [
    context ?? [],
    folders.listMapped().map((each) => each.context),
    await fileContexts.listContextNames(),
  ];
  const groups = new Map<string, { owners: string[]; paths: string[] }>();
  for (const name of new Set(names.flat())) {
    const paths = folders.of(name).filter((path) => existsSync(path));
    if (paths.length > 0)
      groups.set(paths.join(), { paths, owners: [...(groups.get(paths.join())?.owners ?? []), name] });
  }
  const [first] = groups.values();
  const isObvious = context === undefined ? hasOnlyChoice([...groups]) : own.length > 0;
  if (skipsIfObvious && isObvious && first !== undefined) return first.paths;
  const dialog = { title: question, openLabel: t('Choose'), canSelectFiles: true, canSelectFolders: true };
  const choices: Choice<() => Promise<string[] | string | undefined>>[] = [
    ...[...groups.values()].map(({ owners, paths }) => ({
      label: t('Configuration files of {0}', joinNames(owners)),
      description: paths.map((path) => workspace.asRelativePath(path)).join(', '),
      value: () => Promise.resolve(paths),
    })),
    { label: t('Choose a Backup…'), value: () => chooseBackup(backupSets, question, 'configuration', { context }) },
    { label: t('Choose a Folder or File…'), value: () => showOpenDialog(dialog) },
  ];
  const choose = await pickOne(t('Configuration'), question, choices);
  return [(await choose?.()) ?? []].flat();
}
