import { commands } from 'vscode';
import { findSetBeforeLoss, latestBackupOf, listBackupsBeforeResets, type VerifiedBackup } from '../../../engine';
import { groupBy } from '../../../engine/helpers';
import { commandId } from '../../ids';
import type { BackupSets } from '../../services/backups/backupSets';
import { createCommandTarget } from '../../ui/commandTarget';
import { formatLostCount, formatStreamNameOrCount } from '../../ui/format';
import { t } from '../../ui/l10n';
import type { BackupRecommendation } from './chooseBackup';

/**
 * Uses the backup catalog to determine which backup sets to annotate in a picker, and which set to preselect.
 *
 * @param context Context whose backups are considered. Default: every context that has backups.
 * @param streams Streams whose backups are considered. Default: all streams.
 * @param isRestore Whether to offer _Restore Lost Streams…_ after a data loss.
 */
export async function recommendSets(
  sets: BackupSets,
  context?: string,
  streams?: readonly string[],
  isRestore = false,
): Promise<BackupRecommendation> {
  sets.remote.reload();
  const contextsWithBackups = new Set(
    (await sets.listEverywhere()).backups.flatMap((each) => (each.kind === 'set' ? each.summary.context : [])),
  );
  const entries: [string, VerifiedBackup][] = [];
  const beforeLosses: { directory: string; started: number }[] = [];
  // A context without backups of its own may be the restore target for any other context.
  for (const each of context !== undefined && contextsWithBackups.has(context) ? [context] : contextsWithBackups) {
    const { catalog } = await sets.readCatalog(each);
    const beforeLoss = await findSetBeforeLoss(catalog, streams);
    if (beforeLoss !== undefined) beforeLosses.push(beforeLoss);
    for (const entry of await catalog.selectRecoveryBackups())
      if (streams?.includes(entry[0]) ?? true) entries.push(entry);
  }
  const notes = new Map<string, string>();
  const addNotes = (
    text: (names: string) => string,
    select: (backup: VerifiedBackup) => VerifiedBackup | VerifiedBackup[] | undefined,
  ) => {
    const selected = entries.flatMap(([name, backup]) =>
      [select(backup) ?? []].flat().map(({ directory }) => ({ name, directory })),
    );
    for (const [directory, group] of groupBy(selected, (each) => each.directory))
      notes.set(directory, text(formatStreamNameOrCount(group.map(({ name }) => name))));
  };
  addNotes(
    (names) => t('only copy of {0}', names),
    (backup) => (backup.safety === undefined ? undefined : backup),
  );
  addNotes(
    (names) => t('salvaged, with newer messages of {0}', names),
    ({ salvaged }) => salvaged,
  );
  addNotes((names) => t('latest backup of {0}', names), latestBackupOf);
  addNotes(
    (names) => t('after the data loss of {0}', names),
    ({ reset }) => reset?.latest,
  );
  addNotes(
    (names) => t('damaged or unverified, before the data loss of {0}', names),
    (backup) => backup.isDamaged && backup,
  );
  addNotes((names) => t('before the data loss of {0}', names), listBackupsBeforeResets);
  const reset = entries.filter(([, backup]) => backup.reset !== undefined).map(([name]) => name);
  if (reset.length > 0 && isRestore) {
    const targets = (streams ?? [undefined]).map((stream) => createCommandTarget({ context, stream }));
    const run = () => commands.executeCommand(commandId('restoreLostStreams'), targets[0], targets);
    return { notes, warning: { label: t('Restore Lost Streams…'), description: formatLostCount(reset.length), run } };
  }
  const [beforeLoss] = beforeLosses.sort((a, b) => b.started - a.started);
  if (beforeLoss !== undefined) return { notes, preselected: beforeLoss.directory };
  const [newest] = entries
    .flatMap(([, backup]) => latestBackupOf(backup) ?? [])
    .sort((a, b) => b.takenAt.localeCompare(a.takenAt));
  if (newest !== undefined) return { notes, preselected: newest.directory };
  return notes.size === 0
    ? { notes }
    : {
        notes,
        warning: { label: t('Only a safety backup or a salvaged copy is left. Choose it below.') },
      };
}
