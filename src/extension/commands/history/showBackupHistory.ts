import { basename, dirname } from 'node:path';
import { BackupError, contextFolderName, identifySource } from '../../../engine';
import { escapeInvisible, isWithin } from '../../../engine/helpers';
import type { ContextAccess } from '../../services/runs/contextAccess';
import { countOf } from '../../ui/format';
import { t } from '../../ui/l10n';
import { withWaitingIndicator } from '../../ui/progress';
import { pickOne } from '../../ui/questions/ask';
import type { RowCommand } from '../options/command';
import { getSingleContext, type Selection } from '../options/selection';
import { HistoryScreen, type HistoryScreenServices } from './historyScreen';

type HistoryServices = HistoryScreenServices & { access: ContextAccess };

/** Creates the command that opens the backup history of a context, or reveals it if it is open. */
export function createShowBackupHistoryCommand(services: HistoryServices): RowCommand {
  const screens = new Map<string, HistoryScreen>();
  return async (selection) => {
    const context = getSingleContext(selection) ?? (await chooseContext(services, selection));
    if (context === undefined) return;
    const screen = screens.get(context) ?? new HistoryScreen(context, services, () => screens.delete(context));
    screens.set(context, screen);
    screen.show();
  };
}

/** Returns the context of the selected backup or folder. Prompts only if there is more than one candidate. */
async function chooseContext(
  { backupSets, access }: HistoryServices,
  selection: Selection,
): Promise<string | undefined> {
  const path = selection.sources[0]?.source ?? selection.paths[0];
  // A location that cannot be read has no candidates, and the screen reports its error.
  const identified = path === undefined ? undefined : await identifySource(path).catch(() => undefined);
  if (identified?.set !== undefined) return identified.set.context;
  const { backups } = await withWaitingIndicator(t('Reading the backups'), backupSets.listEverywhere());
  const sets = backups.filter((each) => each.kind === 'set');
  const known = (await access.listKnownContexts()).toSorted((a, b) => Number(b.isSelected) - Number(a.isSelected));
  const all = [...new Set([...known.map(({ name }) => name), ...sets.map(({ summary }) => summary.context)])];
  const isSelected = (name: string) =>
    path !== undefined &&
    ([path, dirname(path)].some((folder) => basename(folder) === contextFolderName(name)) ||
      sets.some((set) => set.summary.context === name && isWithin(set.path, path)));
  const candidates = all.some(isSelected) ? all.filter(isSelected) : all;
  if (candidates.length === 0)
    throw new BackupError(
      'contextNotFound',
      t('There are no contexts or backups yet. Add a context, or open a backup folder.'),
    );
  if (candidates.length === 1) return candidates[0];
  const choices = candidates.map((name) => ({
    label: escapeInvisible(name),
    description: countOf(sets.filter(({ summary }) => summary.context === name).length, 'backup'),
    value: name,
  }));
  return await pickOne(t('Show Backup History'), t('Which context?'), choices);
}
