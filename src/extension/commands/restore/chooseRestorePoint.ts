import { commands } from 'vscode';
import { latestBackupOf, listBackupsBeforeResets, type VerifiedBackup } from '../../../engine';
import { groupBy } from '../../../engine/helpers';
import { commandId } from '../../ids';
import type { BackupSets } from '../../services/backups/backupSets';
import { createCommandTarget } from '../../ui/commandTarget';
import { formatLostCount, formatStreamNameOrCount } from '../../ui/format';
import { t } from '../../ui/l10n';
import { pickOne } from '../../ui/questions/ask';
import type { BackupRecommendation } from '../backup/chooseBackup';
import { readSourceDisplayName } from '../options/sourceNames';
import { listResetChoices, type ResetChoice } from './listResetChoices';
import type { RestoreSource } from './restoreSource';

/**
 * Uses the backup catalog to determine which backup sets to annotate in the restore picker, and which set to preselect.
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
  // A context without backups of its own may be the restore target for any other context.
  for (const each of context !== undefined && contextsWithBackups.has(context) ? [context] : contextsWithBackups) {
    for (const entry of await (await sets.readCatalog(each)).catalog.selectRecoveryBackups())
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
  if (reset.length > 0 && !isRestore) return { notes, warning: { label: formatResetWarning(reset) } };
  if (reset.length > 0) {
    const targets = (streams ?? [undefined]).map((stream) => createCommandTarget({ context, stream }));
    const run = () => commands.executeCommand(commandId('restoreLostStreams'), targets[0], targets);
    return { notes, warning: { label: t('Restore Lost Streams…'), description: formatLostCount(reset.length), run } };
  }
  const [newest] = entries
    .flatMap(([, backup]) => latestBackupOf(backup) ?? [])
    .sort((a, b) => b.takenAt.localeCompare(a.takenAt));
  if (newest !== undefined) return { notes, preselected: newest.directory };
  return notes.size === 0
    ? { notes }
    : {
        notes,
        warning: { label: t('Only a safety backup or a salvaged copy is left. Choose it below to restore it.') },
      };
}

/**
 * Lets the user choose among the backups from before and after each open reset, newest first, if the Recovery view
 * proposed a backup of a stream that has several of them.
 *
 * @returns The sources to restore, or undefined if the user cancels.
 */
export async function chooseBeforeOrAfterReset(
  sets: BackupSets,
  context: string,
  sources: RestoreSource[],
): Promise<RestoreSource[] | undefined> {
  const backups = await (await sets.readCatalog(context)).catalog.selectRecoveryBackups();
  const proposed = sources.flatMap(({ source, streams }) =>
    streams.map((stream) => ({ stream, source, backup: backups.get(stream) })),
  );
  const choices = listResetChoices(proposed);
  if (choices.length === 0) return sources;
  const warning = formatResetWarning([...new Set(choices.flatMap(({ value }) => [...value.keys()]))]);
  let answer: ResetChoice['value'] | 'none' | undefined = 'none';
  while (answer === 'none')
    answer = await pickOne<ResetChoice['value'] | 'none'>(t('Restore into {0}', context), t('Which backup?'), [
      { label: warning, value: 'none' },
      ...choices,
    ]);
  if (answer === undefined) return undefined;
  const streamsBySet = groupBy(proposed, ({ stream, source }) => answer.get(stream)?.directory ?? source);
  return await Promise.all(
    [...streamsBySet].map(async ([source, group]) => ({
      source,
      name: await readSourceDisplayName(source),
      streams: group.map(({ stream }) => stream),
    })),
  );
}

function formatResetWarning(streams: readonly string[]): string {
  return t('{0} lost data, so no backup is preselected. Choose a backup below.', formatStreamNameOrCount(streams));
}
