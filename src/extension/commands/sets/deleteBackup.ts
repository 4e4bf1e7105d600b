import { basename } from 'node:path';
import { BackupError, fromPlainError, type RemovedSet, type SetDeletionImpact } from '../../../engine';
import { escapeInvisible, resolvePath, traitsOf } from '../../../engine/helpers';
import type { Services } from '../../createServices';
import type { BackupSets } from '../../services/backups/backupSets';
import type { BackupSetManager } from '../../services/backups/backupSetManager';
import { confirm, runPromptSteps } from '../../ui/questions/ask';
import { createTypedConfirmationStep } from '../../ui/questions/typedName';
import { describeStoredSize } from '../../ui/texts/describeSource';
import { countOf, describeAge, describeTime, joinNames, joinWithDots, joinFirstStreams } from '../../ui/format';
import { t } from '../../ui/l10n';
import { withWaitingIndicator } from '../../ui/progress';
import { removePartialBackups } from '../backup/rowCommands';
import type { Command } from '../options/command';
import { resolveBackupPath } from '../options/pathOptions';
import { checkOptionNames, invalidOptionError, readBooleanOption, readOptionalStrings } from '../options/readOptions';
import type { Selection } from '../options/selection';
import { readSourceDisplayName } from '../options/sourceNames';
import { chooseSets, isSetConfirmed } from './chooseSets';

/** Maximum numbers of sets and streams that the dialog lists. */
const maxSets = 10;
const maxStreams = 50;

/** Creates the command that deletes entire backup sets. */
export function createDeleteBackupCommand({
  setManager,
  backupSets: sets,
}: Pick<Services, 'setManager' | 'backupSets'>): Command<'deleteBackup'> {
  return {
    run: async (options) => {
      const raw = checkOptionNames(options, ['source', 'confirm', 'forGood']);
      const sources = readOptionalStrings(raw, 'source');
      if (sources === undefined) throw invalidOptionError('source', t('is missing'));
      const directories = sources.map((source) => resolvePath(resolveBackupPath(source)));
      const confirmed = readOptionalStrings(raw, 'confirm') ?? [];
      const unconfirmed = directories.filter((directory) => !isSetConfirmed(confirmed, directory));
      if (unconfirmed.length > 0) {
        const names = joinNames(unconfirmed.map((directory) => `"${basename(directory)}"`));
        const text = t(
          'Deleting backups requires the option "confirm" with the name of each folder. Missing: {0}.',
          names,
        );
        throw new BackupError('confirmationRequired', text, { option: 'confirm' });
      }
      return await setManager.remove(directories, readBooleanOption(raw, 'forGood', false));
    },
    prompt: async (selection) => {
      if (await removeSelectedPartialBackups(selection, sets)) return;
      const chosen = await chooseSets(selection, sets, t('Delete which backup?'));
      if (chosen === undefined) return;
      const impact = await withWaitingIndicator(t('Checking what would be deleted'), setManager.assessDeletion(chosen));
      const question =
        chosen.length === 1
          ? t('Delete {0}?', await readSourceDisplayName(chosen.join('')))
          : t('Delete {0} backups?', chosen.length);
      if (!(await confirm(question, describeDeletionImpact(impact, Date.now()), t('Delete')))) return;
      await deleteConfirmedSets(setManager, chosen);
    },
  };
}

/**
 * Offers to remove the abandoned partial backups in a selection that contains no backup sets, because the Delete key
 * runs this command on any focused row. Returns whether the selection contained an abandoned backup.
 */
async function removeSelectedPartialBackups({ sources, paths }: Selection, sets: BackupSets): Promise<boolean> {
  return sources.length === 0 && paths.length > 0 && (await removePartialBackups(sets, paths));
}

/**
 * Deletes sets whose deletion the user confirmed. If no trash is available, the user must also type a confirmation.
 *
 * @throws BackupError The first failure, after every set was attempted.
 */
async function deleteConfirmedSets(setManager: BackupSetManager, directories: readonly string[]): Promise<void> {
  const { sets } = await setManager.remove(directories, false);
  const untrashedSets = sets
    .filter(({ error }) => error?.code === 'confirmationRequired')
    .map(({ directory }) => directory);
  const others = sets.filter(({ directory }) => !untrashedSets.includes(directory));
  const permanentDeletion =
    untrashedSets.length > 0 && (await confirmPermanentDeletion(untrashedSets))
      ? await setManager.remove(untrashedSets, true)
      : undefined;
  throwIfAnyDeletionFailed([...others, ...(permanentDeletion?.sets ?? [])]);
}

/** Throws the first error of these sets, with a count of the other errors. */
function throwIfAnyDeletionFailed(sets: readonly Pick<RemovedSet, 'error'>[]): void {
  const errors = sets.flatMap(({ error }) => error ?? []);
  const [first] = errors;
  if (first === undefined) return;
  const moreText =
    errors.length > 1 ? ` ${t('{0} could not be deleted.', countOf(errors.length - 1, 'more backup'))}` : '';
  throw fromPlainError({ ...first, message: `${first.message}${moreText}` });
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
  const confirmationWord = t('delete');
  return await runPromptSteps(question, () => [
    createTypedConfirmationStep(confirmationWord, `${detail} ${t('Type {0} to confirm.', confirmationWord)}`),
  ]);
}

/**
 * Returns the confirmation text: each set with its statistics, and the streams that would have no verified backup left.
 */
function describeDeletionImpact(sets: readonly SetDeletionImpact[], now: number): string {
  const lines = sets.slice(0, maxSets).map((set) => describeSet(set, now));
  const moreText = sets.length > maxSets ? [t('And {0} more.', sets.length - maxSets)] : [];
  const lastBackupStreams = listStreams(sets, 'lastOf');
  const preResetStreams = listStreams(sets, 'beforeResetOf');
  const lastWarning =
    sets.length === 1
      ? t('This is the last verified backup of {0}.', lastBackupStreams)
      : t('These include the last verified backup of {0}.', lastBackupStreams);
  const resetWarning = t(
    'You are deleting the last backup of {0} from before its data loss. No later backup has its messages.',
    preResetStreams,
  );
  const preKeyChangeStreams = listStreams(sets, 'beforeKeyChangeOf');
  const keyChangeWarning = t(
    'You are deleting the last good backup of {0} from before the encryption keys changed. No newer backup has been decrypted yet: verify one with the private key first.',
    preKeyChangeStreams,
  );
  return [
    ...lines,
    ...moreText,
    ...(lastBackupStreams === '' ? [] : ['', lastWarning]),
    ...(preResetStreams === '' ? [] : ['', resetWarning]),
    ...(preKeyChangeStreams === '' ? [] : ['', keyChangeWarning]),
  ].join('\n');
}

function listStreams(
  sets: readonly SetDeletionImpact[],
  list: 'lastOf' | 'beforeResetOf' | 'beforeKeyChangeOf',
): string {
  return joinFirstStreams([...new Set(sets.flatMap((set) => set[list]))].sort(), maxStreams);
}

function describeSet({ directory, summary, bytes }: SetDeletionImpact, now: number): string {
  if (summary === undefined) return t('{0}: damaged, contents unknown', escapeInvisible(directory));
  const { context, started, outcomes, messages, safetyStream, onlyStream = safetyStream } = summary;
  const time = Date.parse(started);
  const streams = onlyStream
    ? escapeInvisible(onlyStream)
    : countOf(outcomes.backedUp + outcomes.configurationOnly, 'stream');
  const contentsLabel = outcomes.backedUp === 0 ? t('configuration of {0}', streams) : streams;
  const statistics = joinWithDots(
    contentsLabel,
    outcomes.backedUp === 0 ? '' : countOf(messages, 'message'),
    describeStoredSize(directory, bytes),
    // A local set and its copy in a bucket are otherwise described alike.
    traitsOf(directory).isOnDisk ? '' : escapeInvisible(directory),
  );
  return `${escapeInvisible(context)}, ${describeTime(time)} (${describeAge(time, now)}): ${statistics}`;
}
