import { basename, resolve } from 'node:path';
import { BackupError, fromPlainError, type RemovedSet, type SetDeletionImpact } from '../../../engine';
import { formatBytes, escapeInvisible } from '../../../engine/helpers';
import type { BackupSets } from '../../services/backups/backupSets';
import type { SetKeeper } from '../../services/backups/setKeeper';
import { askSteps, confirm } from '../../ui/questions/ask';
import { countOf, describeAge, describeTime, joinNames, phrase } from '../../ui/format';
import { t } from '../../ui/l10n';
import { withWaiting } from '../../ui/progress';
import { typedNameStep } from '../../ui/questions/typedName';
import { removePartials } from '../backup/rowCommands';
import type { Command } from '../options/command';
import { flag, invalidOption, optionalTexts, rawOptions, rejectUnknownOptions } from '../options/readOptions';
import { absolutePath } from '../options/restoreOptions';
import type { Selection } from '../options/selection';
import { nameOfSource } from '../options/sourceNames';
import { chooseSets, isSetConfirmed } from './chooseSets';

/** Maximum numbers of sets and streams that the dialog lists. */
const [maxSets, maxStreams] = [10, 50];

/** Creates the command that deletes entire backup sets. */
export function deleteBackup(keeper: SetKeeper, sets: BackupSets): Command<'deleteBackup'> {
  return {
    run: async (options) => {
      rejectUnknownOptions(options, ['source', 'confirm', 'forGood']);
      const raw = rawOptions(options);
      const sources = optionalTexts(raw, 'source');
      if (sources === undefined) throw invalidOption('source', t('is missing'));
      const directories = sources.map((source) => resolve(absolutePath(source)));
      const confirmed = optionalTexts(raw, 'confirm') ?? [];
      const missing = directories.filter((directory) => !isSetConfirmed(confirmed, directory));
      if (missing.length > 0) {
        const names = joinNames(missing.map((directory) => `"${basename(directory)}"`));
        const text = t(
          'Deleting backups requires the option "confirm" with the name of each folder. Missing: {0}.',
          names,
        );
        throw new BackupError('confirmationRequired', text, { option: 'confirm' });
      }
      return await keeper.remove(directories, flag(raw, 'forGood', false));
    },
    prompt: async (selection) => {
      if (await handlePartials(selection, sets)) return;
      const chosen = await chooseSets(selection, sets, t('Delete which backup?'));
      if (chosen === undefined) return;
      const impact = await withWaiting(t('Checking what would be deleted'), keeper.assessDeletion(chosen));
      const question =
        chosen.length === 1
          ? t('Delete {0}?', await nameOfSource(chosen.join('')))
          : t('Delete {0} backups?', chosen.length);
      if (!(await confirm(question, describeDeletionImpact(impact, Date.now()), t('Delete')))) return;
      await removeConfirmed(keeper, chosen);
    },
  };
}

/**
 * Handles a selection of abandoned partial backups, because the Delete key applies to whichever row has the focus.
 * Returns whether there were any.
 */
async function handlePartials({ sources, paths }: Selection, sets: BackupSets): Promise<boolean> {
  return sources.length === 0 && paths.length > 0 && (await removePartials(sets, paths));
}

/**
 * Deletes sets whose deletion the user confirmed. If no trash is available, the user must also type a confirmation.
 *
 * @throws BackupError The first failure, after every set was attempted.
 */
async function removeConfirmed(keeper: SetKeeper, directories: readonly string[]): Promise<void> {
  const { sets } = await keeper.remove(directories, false);
  const kept = sets.filter(({ error }) => error?.code === 'confirmationRequired').map(({ directory }) => directory);
  const others = sets.filter(({ directory }) => !kept.includes(directory));
  const again = kept.length > 0 && (await confirmPermanentDeletion(kept)) ? await keeper.remove(kept, true) : undefined;
  throwFailures([...others, ...(again?.sets ?? [])]);
}

/** Throws the first error of these sets, with a count of the other errors. */
export function throwFailures(sets: readonly Pick<RemovedSet, 'error'>[]): void {
  const errors = sets.flatMap(({ error }) => error ?? []);
  const [first] = errors;
  if (first === undefined) return;
  const more = errors.length > 1 ? ` ${t('{0} could not be deleted.', countOf(errors.length - 1, 'more backup'))}` : '';
  throw fromPlainError({ ...first, message: `${first.message}${more}` });
}

/** Asks the user to confirm a permanent deletion by typing a word. */
export async function confirmPermanentDeletion(directories: readonly string[]): Promise<boolean> {
  const question =
    directories.length === 1
      ? t('Permanently delete this backup?')
      : t('Permanently delete these {0} backups?', directories.length);
  const detail =
    directories.length === 1
      ? t('The backup cannot be moved to the trash, so the deletion cannot be undone.')
      : t('The backups cannot be moved to the trash, so the deletion cannot be undone.');
  const word = t('delete');
  return await askSteps(question, () => [typedNameStep(word, `${detail} ${t('Type {0} to confirm.', word)}`)]);
}

/**
 * Returns the confirmation text: each set with its statistics, and the streams that would have no verified backup left.
 */
function describeDeletionImpact(sets: readonly SetDeletionImpact[], now: number): string {
  const lines = sets.slice(0, maxSets).map((set) => describeSet(set, now));
  const more = sets.length > maxSets ? [t('And {0} more.', sets.length - maxSets)] : [];
  const [last, beforeReset] = [listStreams(sets, 'lastOf'), listStreams(sets, 'beforeResetOf')];
  const lastWarning =
    sets.length === 1
      ? t('This is the last verified backup of {0}.', last)
      : t('These include the last verified backup of {0}.', last);
  const resetWarning = t(
    'You are deleting the last backup of {0} from before an open reset. No later backup has its messages.',
    beforeReset,
  );
  return [
    ...lines,
    ...more,
    ...(last === '' ? [] : ['', lastWarning]),
    ...(beforeReset === '' ? [] : ['', resetWarning]),
  ].join('\n');
}

function listStreams(sets: readonly SetDeletionImpact[], list: 'lastOf' | 'beforeResetOf'): string {
  const streams = [...new Set(sets.flatMap((set) => set[list]))].sort().map(escapeInvisible);
  const rest = streams.length > maxStreams ? [countOf(streams.length - maxStreams, 'more stream')] : [];
  return joinNames([...streams.slice(0, maxStreams), ...rest]);
}

function describeSet({ directory, summary, bytes }: SetDeletionImpact, now: number): string {
  if (summary === undefined) return t('{0}: damaged, contents unknown', escapeInvisible(directory));
  const { context, started, outcomes, messages } = summary;
  const time = Date.parse(started);
  const streams = countOf(outcomes.backedUp + outcomes.configurationOnly, 'stream');
  const held = outcomes.backedUp === 0 ? t('configuration of {0}', streams) : streams;
  const statistics = phrase(
    held,
    outcomes.backedUp === 0 ? '' : countOf(messages, 'message'),
    t('{0} on disk', formatBytes(bytes)),
  );
  return `${escapeInvisible(context)}, ${describeTime(time)} (${describeAge(time, now)}): ${statistics}`;
}
