import { BackupError } from '../../../engine';
import { findPatternProblem } from '../../../engine/helpers';
import { t } from '../../ui/l10n';
import { promptForText } from '../../ui/questions/ask';
import { getSingleContext, type Selection } from '../options/selection';
import type { FolderServices } from './folderPrompts';

/** Prompts for the name or pattern of an application's consumers, and adds it to the workspace's settings. */
export async function excludeConsumer(
  { configurationFolders, notifier }: FolderServices,
  selection: Selection,
): Promise<void> {
  const context = getSingleContext(selection);
  if (context === undefined) return;
  if (!configurationFolders.canMap)
    throw new BackupError(
      'invalidOption',
      t('Excluded consumers are stored in the workspace settings. Open a folder and trust it first.'),
    );
  const entered = await promptForText(t('Exclude Consumers from the Configuration Files'), {
    prompt: t('Name of the consumers that an application creates, in any stream. * matches any text.'),
    value: selection.consumer ?? '',
    validate: (text) => {
      const problem = findPatternProblem(text.trim());
      return problem && t('The name is invalid because it {0}.', problem);
    },
  });
  if (entered === undefined) return;
  await configurationFolders.excludeConsumers(context, entered.trim());
  notifier.info(
    t('Added {0} to the setting "jetstream.excludeConsumers". Backups still include these consumers.', entered.trim()),
  );
}
