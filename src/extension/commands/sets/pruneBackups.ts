import { basename } from 'node:path';
import { isSetFolderName, identifySource, listSubfolders, type PrunedSet, type RetentionRule } from '../../../engine';
import { isWithin, resolvePath } from '../../../engine/helpers';
import type { Services } from '../../createServices';
import type { BackupSets } from '../../services/backups/backupSets';
import type { PruneParameters } from '../../services/backups/backupSetManager';
import { findLocation } from '../../services/storage/locationSetting';
import { confirm, pickMany, pickOne, type Choice } from '../../ui/questions/ask';
import { isRowLost } from '../../ui/questions/lostRow';
import { describeStoredSize } from '../../ui/texts/describeSource';
import { describeAge, describeTime, joinWithDots } from '../../ui/format';
import { t } from '../../ui/l10n';
import { createStepActions } from '../../ui/notify';
import { withWaitingIndicator } from '../../ui/progress';
import { describeReleasedStreams } from '../../ui/texts/releasedStreams';
import { readToken } from '../options/backupOptions';
import type { Command } from '../options/command';
import { resolveBackupPath } from '../options/pathOptions';
import {
  checkOptionNames,
  invalidOptionError,
  readBooleanOption,
  readOptionalInteger,
  readOptionalString,
  readOptionalStrings,
  type RawOptions,
} from '../options/readOptions';
import type { Selection } from '../options/selection';
import { chooseLocation } from '../storage/chooseLocation';
import { isSetConfirmed } from './chooseSets';
import { confirmPermanentDeletion } from './deleteBackup';
import { promptForRetentionRule, ruleFields } from './retentionRule';
import { summarizePrune } from './summarizePrune';
import { withBackNavigation } from '../../ui/questions/backNavigation';

const retentionCountBounds = { min: 1, max: 9999 };

/** Creates the command that removes the backup sets that a retention rule does not keep. */
export function createPruneBackupsCommand({
  setManager,
  backupSets: sets,
  notifier,
}: Pick<Services, 'setManager' | 'backupSets' | 'notifier'>): Command<'pruneBackups'> {
  return {
    run: async (options) => {
      const raw = checkOptionNames(options, [
        'folder',
        'context',
        ...ruleFields,
        'rehash',
        'dryRun',
        'confirm',
        'forGood',
      ]);
      const folder = readOptionalString(raw, 'folder');
      const context = readOptionalString(raw, 'context');
      const request: PruneParameters = {
        folders:
          folder === undefined ? listConfiguredBackupFolders(sets) : [resolvePath(resolveBackupPath(folder, 'folder'))],
        ...(context === undefined ? {} : { context }),
        rule: readRetentionRule(raw),
        rehashes: readBooleanOption(raw, 'rehash', false),
      };
      const confirmed = readBooleanOption(raw, 'dryRun', false) ? [] : (readOptionalStrings(raw, 'confirm') ?? []);
      const isConfirmed = (directory: string) => isSetConfirmed(confirmed, directory);
      const forGood = readBooleanOption(raw, 'forGood', false);
      return await setManager.prune(request, isConfirmed, () => forGood, readToken(options));
    },
    prompt: async (selection) => {
      const scope = await resolvePruneScope(selection, sets);
      if (scope === undefined) return;
      const title = scope.context === undefined ? t('Prune backups') : t('Prune the backups of {0}', scope.context);
      const rule = await promptForRetentionRule(title);
      if (rule === undefined) return;
      const planned = await withWaitingIndicator(t('Scanning backups'), setManager.plan({ ...scope, rule }));
      if (planned.length === 0) return notifier.info(t('There are no backup sets to prune.'));
      const toRemove = planned.filter(({ action }) => action !== 'keep');
      const choices = buildSetChoices([...toRemove, ...planned.filter(({ action }) => action === 'keep')]);
      if (toRemove.length === 0)
        return void (await pickOne(title, t('Nothing to prune. Each backup is kept for the reason below.'), choices));
      const question = t('Deselect the backups that you want to keep.');
      const directories = toRemove.map(({ directory }) => directory);
      const chosen = await pickMany(title, question, choices, directories);
      if (chosen === undefined) return;
      const warning = describeReleasedStreams(toRemove.filter(({ directory }) => chosen.includes(directory)));
      if (
        warning !== undefined &&
        !(await confirm(t('Delete the last backups of deleted streams?'), warning, t('Delete')))
      )
        return;
      let confirmation: Promise<boolean | undefined> | undefined;
      const confirmPermanentDeletionOnce = async () =>
        (await (confirmation ??= withBackNavigation(() => confirmPermanentDeletion(chosen)))) === true;
      const result = await setManager.prune(
        { ...scope, rule },
        (directory) => chosen.includes(directory),
        confirmPermanentDeletionOnce,
      );
      const summary = summarizePrune(result, chosen);
      if (summary !== undefined) notifier.report(summary, ...createStepActions(result.sets));
    },
  };
}

/**
 * Reads the options `keepLast`, `daily`, `weekly`, `monthly` and `keepDeletedDays`.
 *
 * @throws BackupError `invalidOption` unless at least one of the first four is set.
 */
export function readRetentionRule(raw: RawOptions): RetentionRule {
  const ruleEntries = ruleFields.flatMap((name) => {
    const value = readOptionalInteger(raw, name, retentionCountBounds);
    return value === undefined ? [] : [[name, value] as const];
  });
  if (ruleEntries.every(([name]) => name === 'keepDeletedDays'))
    throw invalidOptionError('keepLast', t('is required unless "daily", "weekly" or "monthly" is set'));
  return Object.fromEntries(ruleEntries);
}

/**
 * Returns the folders that backups are written to. Excludes folders that the user opened, which may hold disaster
 * recovery copies.
 */
function listConfiguredBackupFolders(sets: BackupSets): string[] {
  const configuredFolders = sets.folders().filter(({ opened }) => !opened);
  if (configuredFolders.length === 0) throw invalidOptionError('folder', t('is required because no folder is open'));
  return configuredFolders.map(({ path }) => path);
}

/**
 * Returns the scope to prune. A backup or group row selects its context's sets in the same folder, and a folder row
 * selects all sets in it. A remote location is pruned on its own, so that a copy elsewhere never replaces one of its
 * backups.
 */
async function resolvePruneScope(
  { sources, contexts, paths }: Selection,
  sets: BackupSets,
): Promise<Omit<PruneParameters, 'rule'> | undefined> {
  const [source] = sources;
  const path = source?.source ?? paths[0];
  const folder = path && (findLocation(path)?.url ?? sets.folders().find((each) => isWithin(path, each.path))?.path);
  if (path === undefined || folder === undefined) {
    const chosen = await chooseLocation(t('Prune the backups in which location?'), {
      localLabel: t('Local backup folder'),
      isAlwaysShown: isRowLost(),
      chooseLocal: () => Promise.resolve(listConfiguredBackupFolders(sets)),
    });
    return chosen === undefined ? undefined : { folders: [chosen].flat() };
  }
  const context = source === undefined ? contexts[0]?.context : (await identifySource(path)).set?.context;
  return { folders: [folder], ...(context === undefined ? {} : { context }) };
}

function buildSetChoices(sets: readonly PrunedSet[]): Choice<string>[] {
  const subfolders = listSubfolders(sets);
  return sets.map((set, index) => buildSetChoice(set, subfolders[index] ?? '', Date.now()));
}

function buildSetChoice(set: PrunedSet, subfolder: string, now: number): Choice<string> {
  const { directory, context, started, bytes, condition, action, why } = set;
  const time = Date.parse(started);
  const name = isSetFolderName(basename(directory)) ? '' : basename(directory);
  const isKept = action === 'keep';
  return {
    label: describeTime(time),
    description: joinWithDots(
      isKept ? t('kept') : action === 'reduce' ? t('only reduced') : '',
      condition === 'damaged' ? t('damaged') : '',
      condition === 'incomplete' ? t('incomplete') : '',
      set.isEncrypted && t('encrypted'),
      name,
      context,
      subfolder === '' || subfolder === context ? '' : t('in folder {0}', subfolder),
      describeAge(time, now),
      describeStoredSize(directory, bytes),
    ),
    detail: why,
    value: directory,
    ...(isKept ? { fixed: true } : {}),
  };
}
