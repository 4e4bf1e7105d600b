import { existsSync } from 'node:fs';
import { workspace } from 'vscode';
import type { BackupSets } from '../../services/backups/backupSets';
import type { ListedBackup } from '../../services/backups/listedBackup';
import type { ConfigurationFolders } from '../../services/configuration/configurationFolders';
import { pickOne, type Choice } from '../../ui/questions/ask';
import { showOpenDialog } from '../../ui/questions/dialogs';
import { countOf, describeTime, joinNames } from '../../ui/format';
import { t } from '../../ui/l10n';
import { withWaitingIndicator } from '../../ui/progress';
import { buildUnreadLocationChoice } from '../backup/chooseBackup';

/** Sources of configuration: the folder kept in Git, backup sets, and any file or folder that the user picks. */
export class ConfigurationSources {
  constructor(
    private readonly folders: ConfigurationFolders,
    private readonly sets: BackupSets,
  ) {}

  /**
   * Prompts for the configuration source to restore into a context. Returns its path, or undefined if the user cancels.
   */
  async choose(context: string, question: string): Promise<string | undefined> {
    const folderChoices = this.buildConfigurationFolderChoices(context);
    this.sets.remote.reload();
    const { backups, unread } = await withWaitingIndicator(t('Reading the backups'), this.sets.listEverywhere());
    const choices = [...folderChoices, ...backups.flatMap((backup) => buildBackupSetChoices(backup, context))];
    if (choices.length + unread.length === 0) return await browseForSource(question);
    const browseChoice: Choice<string> = { label: t('Choose a Folder or File…'), value: '' };
    const allChoices = [...unread.map(buildUnreadLocationChoice), ...choices, browseChoice];
    let chosen: string | null | undefined = null;
    while (chosen === null) chosen = await pickOne<string | null>(t('Configuration'), question, allChoices);
    return chosen === '' ? await browseForSource(question) : chosen;
  }

  /** Returns the choices for the context's configuration folders, followed by the mapped folders of other contexts. */
  private buildConfigurationFolderChoices(context: string): Choice<string>[] {
    const own = this.folders.listExisting(context);
    const mapped = this.folders.listMapped().map(({ path }) => path);
    return [...new Set([...own, ...mapped.filter((path) => existsSync(path))])].map((path) => {
      const owners = own.includes(path) ? [context] : this.folders.findContaining(path).map((each) => each.context);
      return {
        label: t('Configuration files of {0}', joinNames([...new Set(owners)])),
        description: workspace.asRelativePath(path),
        value: path,
      };
    });
  }
}

/**
 * Returns the choice for a backup set, labeled with its time. A set from another context also shows that context's
 * name.
 */
function buildBackupSetChoices(backup: ListedBackup, context: string): Choice<string>[] {
  if (backup.kind !== 'set') return [];
  const { outcomes, context: from } = backup.summary;
  const streams = countOf(outcomes.backedUp + outcomes.configurationOnly, 'stream');
  const description = from === context ? streams : `${from}, ${streams}`;
  return [
    {
      label: t('Backup taken at {0}', describeTime(backup.time)),
      description,
      detail: backup.path,
      value: backup.path,
    },
  ];
}

async function browseForSource(title: string): Promise<string | undefined> {
  const options = { title, openLabel: t('Choose'), canSelectFiles: true, canSelectFolders: true };
  return await showOpenDialog(options);
}
