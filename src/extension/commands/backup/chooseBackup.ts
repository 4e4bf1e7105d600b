import { basename } from 'node:path';
import { isSetFolderName } from '../../../engine';
import { formatBytes, isWithin } from '../../../engine/helpers';
import type { BackupSets } from '../../services/backups/backupSets';
import { isSafetyBackup, type ListedBackup, type UnreadLocation } from '../../services/backups/listedBackup';
import { withWaitingIndicator } from '../../ui/progress';
import { pickOne, type Choice } from '../../ui/questions/ask';
import { nameOfConfigurationFolder } from '../../ui/texts/describeAccount';
import { chooseFolder } from '../../ui/questions/dialogs';
import { countOf, describeAge, describeTime, joinWithDots } from '../../ui/format';
import { t } from '../../ui/l10n';
import { safetyLabel } from '../../ui/texts/safetyLabel';

/** The part of a backup that the caller needs: only its configuration, its messages, or the backup set itself. */
type BackupPurpose = 'configuration' | 'data' | 'set';

/** Recommendation from the backup catalog, shown in the backup quick pick. */
export interface BackupRecommendation {
  /** Notes to show next to backup sets, keyed by set directory. */
  notes: ReadonlyMap<string, string>;
  /** Directory of the default choice. */
  preselected?: string;
  /** The first item, which explains why no backup is preselected. Picking it runs `run`, or does nothing. */
  warning?: Warning;
}

interface Warning {
  label: string;
  description?: string;
  run?: () => unknown;
}

interface ChooseBackupOptions {
  /** The context whose backups are listed first. */
  context?: string | undefined;
  /** A path that was already chosen. The backup that contains it is not offered again. */
  without?: string | undefined;
  recommendation?: BackupRecommendation;
}

const browse = Symbol('browse');
const runWarningAction = Symbol('runWarningAction');

/** The value of a quick pick item: the path of a backup, an action, or null if the item only informs. */
type PickedItem = string | typeof browse | typeof runWarningAction | null;

/** Lets the user choose one of the backups in the view, or any folder. Returns undefined if the user cancels. */
export async function chooseBackup(
  sets: BackupSets,
  question: string,
  purpose: BackupPurpose,
  { context, without, recommendation }: ChooseBackupOptions = {},
): Promise<string | undefined> {
  const contextRank = (backup: ListedBackup) => Number(backup.kind !== 'set' || backup.summary.context !== context);
  // A recommendation was made from a new listing.
  if (recommendation === undefined) sets.remote.reload();
  const { backups: all, unread } = await withWaitingIndicator(t('Reading the backups'), sets.listEverywhere());
  const listed = all.filter(({ path }) => without === undefined || !isWithin(without, path));
  const backups = context === undefined ? listed : listed.toSorted((a, b) => contextRank(a) - contextRank(b));
  const toChoices = (group: ListedBackup[]) =>
    group.flatMap((backup) => buildBackupChoices(backup, purpose, recommendation?.notes.get(backup.path)));
  const regular = toChoices(backups.filter((backup) => !isSafetyBackup(backup)));
  const safety = toChoices(backups.filter(isSafetyBackup));
  if (regular.length + safety.length + unread.length === 0) return await chooseFolder(question, t('Choose'));
  // The first item is the default, which must never be a safety backup.
  const onlySafety =
    regular.length === 0 && safety.length > 0 ? { label: t('There are only safety backups.') } : undefined;
  const { run, ...warning }: Warning = recommendation?.warning ?? onlySafety ?? { label: '' };
  const warningChoice: Choice<PickedItem> = { ...warning, value: run === undefined ? null : runWarningAction };
  const allChoices: Choice<PickedItem>[] = [
    ...unread.map(buildUnreadLocationChoice),
    ...(warning.label === '' ? [] : [warningChoice]),
    ...regular,
    ...safety,
    { label: t('Choose a Folder…'), value: browse },
  ];
  // The latest backup may be in a location that could not be read.
  const active = unread.length === 0 ? recommendation?.preselected : undefined;
  let chosen: PickedItem | undefined = null;
  while (chosen === null) chosen = await pickOne<PickedItem>(t('JetStream Backups'), question, allChoices, active);
  if (chosen === runWarningAction) return void (await run?.());
  return chosen === browse ? await chooseFolder(question, t('Choose')) : chosen;
}

/** Returns a quick pick item that reports a location whose backups may be missing from the list. It selects nothing. */
export function buildUnreadLocationChoice({ url, error }: UnreadLocation): Choice<null> {
  return { label: t('Backups in {0} may be missing from this list', url), detail: error.message, value: null };
}

function buildBackupChoices(backup: ListedBackup, purpose: BackupPurpose, note = ''): Choice<string>[] {
  switch (backup.kind) {
    case 'set': {
      const { context, outcomes, partial, safety } = backup.summary;
      const description = joinWithDots(
        isSetFolderName(basename(backup.path)) ? '' : basename(backup.path),
        context,
        countOf(outcomes.backedUp + outcomes.configurationOnly, 'stream'),
        outcomes.backedUp === 0 ? t('configuration only') : formatBytes(backup.summary.bytes),
        describeAge(backup.time, Date.now()),
        backup.condition.state === 'damaged' ? t('damaged') : '',
        backup.drills?.failures.size ? t('drill failed') : '',
        outcomes.failed + outcomes.cancelled + partial > 0 || backup.condition.gaps ? t('incomplete') : '',
        backup.summary.withoutConsumers ? t('without consumers') : '',
        backup.summary.encryption && t('encrypted'),
        backup.summary.safetyStream,
        safetyLabel(safety),
        backup.summary.isAfterLoss && note === '' ? t('after data loss') : '',
        note,
      );
      return [{ label: describeTime(backup.time), description, detail: backup.path, value: backup.path }];
    }
    case 'accountFolder':
    case 'streamFolder':
    case 'flatFolder':
      if (purpose === 'set') return [];
      return [{ label: basename(backup.path), description: t('NATS CLI'), detail: backup.path, value: backup.path }];
    case 'damaged': {
      const description = backup.condition.state === 'damaged' ? t('damaged') : t('not verified');
      return [{ label: basename(backup.path), description, detail: backup.path, value: backup.path }];
    }
    case 'configurationFolder': {
      const description = t('configuration of {0}', countOf(backup.streams, 'stream'));
      return purpose !== 'configuration'
        ? []
        : [{ label: nameOfConfigurationFolder(backup.path), description, detail: backup.path, value: backup.path }];
    }
    case 'undoFolder':
    case 'partial':
      return [];
  }
}
