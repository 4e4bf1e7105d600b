import { basename, resolve } from 'node:path';
import { isSetFolderName, knownSource, type PrunedSet, type RetentionRule } from '../../../engine';
import { formatBytes } from '../../../engine/helpers';
import type { BackupSets } from '../../services/backups/backupSets';
import type { PruneParameters, SetKeeper } from '../../services/backups/setKeeper';
import { pickMany, type Choice } from '../../ui/questions/ask';
import { countOf, describeAge, describeTime, phrase } from '../../ui/format';
import { t } from '../../ui/l10n';
import type { Notifier } from '../../ui/notify';
import { withWaiting } from '../../ui/progress';
import { backupContains } from '../backup/chooseBackup';
import { readToken } from '../options/backupOptions';
import type { Command } from '../options/command';
import {
  flag,
  invalidOption,
  optionalInteger,
  optionalText,
  optionalTexts,
  rawOptions,
  rejectUnknownOptions,
  type RawOptions,
} from '../options/readOptions';
import { absolutePath } from '../options/restoreOptions';
import type { Selection } from '../options/selection';
import { isSetConfirmed } from './chooseSets';
import { confirmPermanentDeletion, throwFailures } from './deleteBackup';
import { askRule } from './retentionRule';
import { withBackNavigation } from '../../ui/questions/backNavigation';

const ruleOptions = ['keepLast', 'daily', 'weekly', 'monthly'] as const satisfies readonly (keyof RetentionRule)[];
const bounds = { min: 1, max: 9999 };

/** Creates the command that removes the backup sets that a retention rule does not keep. */
export function pruneBackups(keeper: SetKeeper, sets: BackupSets, notifier: Notifier): Command<'pruneBackups'> {
  return {
    run: async (options) => {
      rejectUnknownOptions(options, ['folder', 'context', ...ruleOptions, 'dryRun', 'confirm', 'forGood']);
      const raw = rawOptions(options);
      const folder = optionalText(raw, 'folder');
      const context = optionalText(raw, 'context');
      const request: PruneParameters = {
        folders: folder === undefined ? ownFolders(sets) : [resolve(absolutePath(folder, 'folder'))],
        ...(context === undefined ? {} : { context }),
        rule: readNumbers(raw),
      };
      const confirmed = flag(raw, 'dryRun', false) ? [] : (optionalTexts(raw, 'confirm') ?? []);
      const isConfirmed = (directory: string) => isSetConfirmed(confirmed, directory);
      const forGood = flag(raw, 'forGood', false);
      return await keeper.prune(request, isConfirmed, () => forGood, readToken(options));
    },
    prompt: async (selection) => {
      const where = await scopeOf(selection, sets);
      const title = where.context === undefined ? t('Prune backups') : t('Prune the backups of {0}', where.context);
      const rule = await askRule(title);
      if (rule === undefined) return;
      const planned = await withWaiting(t('Scanning backups'), keeper.plan({ ...where, rule }));
      const toRemove = planned.filter(({ action }) => action === 'remove');
      if (toRemove.length === 0) {
        notifier.info(t('Nothing to prune. Kept {0}.', countOf(planned.length, 'backup')));
        return;
      }
      const toKeep = planned.filter(({ action }) => action === 'keep');
      const question = t(
        'The selected backups will be deleted ({0} of {1}). Deselect any that you want to keep.',
        toRemove.length,
        countOf(planned.length, 'backup'),
      );
      const choices = [...toRemove, ...toKeep].map((set) => choiceOf(set, Date.now()));
      const directories = toRemove.map(({ directory }) => directory);
      const chosen = await pickMany(title, question, choices, directories);
      if (chosen === undefined) return;
      let confirmation: Promise<boolean | undefined> | undefined;
      const mayDelete = async () =>
        (await (confirmation ??= withBackNavigation(() => confirmPermanentDeletion(chosen)))) === true;
      const { sets: pruned } = await keeper.prune(
        { ...where, rule },
        (directory) => chosen.includes(directory),
        mayDelete,
      );
      const deletedCount = pruned.filter(({ outcome = 'failed' }) => outcome !== 'failed').length;
      const keptCount = pruned.filter(
        ({ action, directory }) => action === 'keep' && chosen.includes(directory),
      ).length;
      const summary = t('Deleted {0} and kept {1}.', countOf(deletedCount, 'backup'), pruned.length - deletedCount);
      if (keptCount > 0) {
        const text = t(
          'Kept {0} that you selected, because a newer backup is damaged or no longer exists.',
          countOf(keptCount, 'backup'),
        );
        notifier.warn(`${text} ${summary}`, notifier.showLog());
      } else if (deletedCount > 0) notifier.info(summary);
      throwFailures(pruned.filter(({ error }) => error?.code !== 'confirmationRequired'));
    },
  };
}

function readNumbers(raw: RawOptions): RetentionRule {
  const given = ruleOptions.flatMap((name) => {
    const value = optionalInteger(raw, name, bounds);
    return value === undefined ? [] : [[name, value] as const];
  });
  if (given.length === 0)
    throw invalidOption('keepLast', t('is required unless "daily", "weekly" or "monthly" is set'));
  return Object.fromEntries(given);
}

/**
 * Returns the folders that backups are written to. Excludes folders that the user opened, which may hold disaster
 * recovery copies.
 */
function ownFolders(sets: BackupSets): string[] {
  const own = sets.folders().filter(({ opened }) => !opened);
  if (own.length === 0) throw invalidOption('folder', t('is required because no folder is open'));
  return own.map(({ path }) => path);
}

/**
 * Returns the scope to prune. A backup row selects its context's sets in the same folder, and a folder row selects all
 * sets in it.
 */
async function scopeOf({ sources, paths }: Selection, sets: BackupSets): Promise<Omit<PruneParameters, 'rule'>> {
  const [source] = sources;
  const path = source?.source ?? paths[0];
  const folder = path === undefined ? undefined : sets.folders().find((each) => backupContains(each.path, path));
  if (path === undefined || folder === undefined) return { folders: ownFolders(sets) };
  const context = source === undefined ? undefined : (await knownSource(path)).set?.context;
  return { folders: [folder.path], ...(context === undefined ? {} : { context }) };
}

function choiceOf({ directory, context, started, bytes, action, why }: PrunedSet, now: number): Choice<string> {
  const time = Date.parse(started);
  const name = isSetFolderName(basename(directory)) ? '' : basename(directory);
  const isKept = action === 'keep';
  return {
    label: describeTime(time),
    description: phrase(
      isKept ? t('kept') : '',
      name,
      context,
      describeAge(time, now),
      t('{0} on disk', formatBytes(bytes)),
    ),
    detail: why,
    value: directory,
    ...(isKept ? { fixed: true } : {}),
  };
}
