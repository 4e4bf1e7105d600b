import { basename } from 'node:path';
import { commands } from 'vscode';
import {
  findLatestSetWithMessages,
  findMismatches,
  findSetBeforeLoss,
  findStraySets,
  isSetFolderName,
  latestBackupOf,
  listBackupsBeforeResets,
  listDeletionBackups,
  type StreamMismatch,
  type VerifiedBackup,
} from '../../../engine';
import { formatBytes, isWithin } from '../../../engine/helpers';
import { commandId } from '../../ids';
import type { BackupSets } from '../../services/backups/backupSets';
import {
  isSafetyBackup,
  maxRecentSafetyBackups,
  type ListedBackup,
  type UnreadLocation,
} from '../../services/backups/listedBackup';
import { isDisposableContext, isMarkedAfterLoss } from '../../services/disposableContexts';
import { createCommandTarget } from '../../ui/commandTarget';
import {
  countOf,
  describeAge,
  describeTime,
  formatLostCount,
  formatStreamNameOrCount,
  joinWithDots,
} from '../../ui/format';
import { t } from '../../ui/l10n';
import { withWaitingIndicator } from '../../ui/progress';
import { pickOne, type Choice } from '../../ui/questions/ask';
import { chooseFolder } from '../../ui/questions/dialogs';
import { nameOfConfigurationFolder } from '../../ui/texts/describeAccount';
import { safetyLabel } from '../../ui/texts/recoveryTexts';

/** The part of a backup that the caller needs: only its configuration, its messages, or the backup set itself. */
type BackupPurpose = 'configuration' | 'data' | 'set';

/** Recommendation from the backup catalog, shown in the backup quick pick. */
interface BackupRecommendation {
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
  detail?: string;
  run?: () => unknown;
}

interface ChooseBackupOptions {
  /** The context whose backups are listed first. */
  context?: string | undefined;
  /** The streams that are needed. The safety backups of other streams are not offered. Default: all streams. */
  streams?: readonly string[] | undefined;
  /** A path that was already chosen. The backup that contains it is not offered again. */
  without?: string | undefined;
  recommendation?: BackupRecommendation;
}

const browse = Symbol('browse');
const showOlder = Symbol('showOlder');
const runWarningAction = Symbol('runWarningAction');

/** The value of a quick pick item: the path of a backup, an action, or null if the item only informs. */
type PickedItem = string | typeof browse | typeof showOlder | typeof runWarningAction | null;

/** Lets the user choose one of the backups in the view, or any folder. Returns undefined if the user cancels. */
export async function chooseBackup(
  sets: BackupSets,
  question: string,
  purpose: BackupPurpose,
  { context, streams, without, recommendation }: ChooseBackupOptions = {},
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
  const safety = toChoices(backups.filter((backup) => isSafetyBackup(backup) && mayHoldAny(backup, streams)));
  if (regular.length + safety.length + unread.length === 0) return await chooseFolder(question, t('Choose'));
  // The first item is the default, and a safety backup must not become that by its position alone.
  const onlySafety =
    regular.length === 0 && safety.length > 0 ? { label: t('There are only safety backups.') } : undefined;
  const { run, ...warning }: Warning = recommendation?.warning ?? onlySafety ?? { label: '' };
  const warningChoice: Choice<PickedItem> = { ...warning, value: run === undefined ? null : runWarningAction };
  const older = safety.slice(maxRecentSafetyBackups).filter(({ value }) => !recommendation?.notes.has(value));
  const folded = new Set(older.length > 1 ? older : []);
  const olderChoice: Choice<PickedItem> = {
    label: t('Older Safety Backups…'),
    description: countOf(older.length, 'backup'),
    value: showOlder,
  };
  const allChoices: Choice<PickedItem>[] = [
    ...unread.map(buildUnreadLocationChoice),
    ...(warning.label === '' ? [] : [warningChoice]),
    ...regular,
    ...safety.filter((choice) => !folded.has(choice)),
    ...(folded.size > 0 ? [olderChoice] : []),
    { label: t('Choose a Folder…'), value: browse },
  ];
  // The latest backup may be in a location that could not be read.
  const active = unread.length === 0 ? recommendation?.preselected : undefined;
  let chosen: PickedItem | undefined = null;
  while (chosen === null) chosen = await pickOne<PickedItem>(t('JetStream Backups'), question, allChoices, active);
  if (chosen === showOlder) return await pickOne(t('Older Safety Backups'), question, older);
  if (chosen === runWarningAction) return void (await run?.());
  return chosen === browse ? await chooseFolder(question, t('Choose')) : chosen;
}

function mayHoldAny(backup: ListedBackup, streams: readonly string[] | undefined): boolean {
  const onlyStream = backup.kind === 'set' ? backup.summary.safetyStream : undefined;
  return streams === undefined || onlyStream === undefined || streams.includes(onlyStream);
}

/** Returns a quick pick item that reports a location whose backups may be missing from the list. It selects nothing. */
export function buildUnreadLocationChoice({ url, error }: UnreadLocation): Choice<null> {
  return { label: t('Backups in {0} may be missing from this list', url), detail: error.message, value: null };
}

function buildBackupChoices(backup: ListedBackup, purpose: BackupPurpose, note = ''): Choice<string>[] {
  switch (backup.kind) {
    case 'set': {
      const { context, outcomes, safety, safetyStream, onlyStream } = backup.summary;
      const description = joinWithDots(
        isSetFolderName(basename(backup.path)) ? '' : basename(backup.path),
        context,
        // The note of a safety backup names its stream, and would be cut off after the long safety label.
        safetyStream
          ? note || safetyStream
          : (onlyStream ?? countOf(outcomes.backedUp + outcomes.configurationOnly, 'stream')),
        outcomes.backedUp === 0 ? t('configuration only') : formatBytes(backup.summary.bytes),
        describeAge(backup.time, Date.now()),
        backup.condition.state === 'damaged' ? t('damaged') : '',
        backup.drills?.failures.size ? t('drill failed') : '',
        backup.condition.isIncomplete ? t('incomplete') : '',
        backup.summary.withoutConsumers ? t('without consumers') : '',
        backup.summary.encryption && t('encrypted'),
        safetyLabel(safety),
        isMarkedAfterLoss(backup.summary) && note === '' ? t('after data loss') : '',
        safetyStream ? '' : note,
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

/**
 * Uses the backup catalog to determine which backup sets to annotate in a picker, and which set to preselect.
 *
 * @param context Context whose backups are considered. Default: every context that has backups.
 * @param streams Streams whose backups are considered. Default: all streams.
 * @param isRestore Whether to offer _Restore Lost Streams…_ after a data loss, and the safety backup after a deletion.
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
  const mismatches = new Map<VerifiedBackup, StreamMismatch>();
  const straySets: string[] = [];
  const beforeLosses: { directory: string; started: number }[] = [];
  /** The backups of disposable contexts, whose losses do not determine the default. */
  const disposable = new Set<VerifiedBackup>();
  const defaults: Pick<VerifiedBackup, 'directory' | 'takenAt'>[] = [];
  const deletions: ReturnType<typeof listDeletionBackups> = [];
  // A context without backups of its own may be the restore target for any other context.
  for (const each of context !== undefined && contextsWithBackups.has(context) ? [context] : contextsWithBackups) {
    const { catalog } = await sets.readCatalog(each);
    const isDisposable = isDisposableContext(each);
    const latest = isDisposable ? await findLatestSetWithMessages(catalog, streams) : undefined;
    if (latest !== undefined)
      defaults.push({ directory: latest.directory, takenAt: new Date(latest.started).toISOString() });
    const beforeLoss = isDisposable ? undefined : await findSetBeforeLoss(catalog, streams);
    if (beforeLoss !== undefined) beforeLosses.push(beforeLoss);
    if (isRestore)
      deletions.push(...listDeletionBackups(catalog).filter(({ stream }) => streams?.includes(stream) ?? true));
    const mismatchByStream = await findMismatches(catalog);
    straySets.push(...(await findStraySets(catalog, mismatchByStream)));
    for (const [name, backup] of await catalog.selectRecoveryBackups()) {
      if (streams?.includes(name) === false) continue;
      entries.push([name, backup]);
      if (isDisposable) disposable.add(backup);
      if (latest === undefined) defaults.push(...[latestBackupOf(backup) ?? []].flat());
      const mismatch = mismatchByStream.get(name);
      if (mismatch !== undefined) mismatches.set(backup, mismatch);
    }
  }
  const notes = new Map<string, string>();
  const addNotes = (
    text: (names: string) => string,
    select: (backup: VerifiedBackup) => VerifiedBackup | VerifiedBackup[] | undefined,
  ) => {
    const selected = entries.flatMap(([name, backup]) =>
      [select(backup) ?? []].flat().map(({ directory }) => ({ name, directory })),
    );
    for (const [directory, group] of Map.groupBy(selected, (each) => each.directory))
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
    (names) => t('after the mismatch of {0}', names),
    (backup) => mismatches.get(backup) && backup.reset?.latest,
  );
  addNotes(
    (names) => t('before the mismatch of {0}', names),
    (backup) => mismatches.get(backup) && listBackupsBeforeResets(backup),
  );
  addNotes(
    (names) => t('after the data loss of {0}', names),
    (backup) => (mismatches.has(backup) || disposable.has(backup) ? undefined : backup.reset?.latest),
  );
  addNotes(
    (names) => t('damaged or unverified, before the data loss of {0}', names),
    (backup) => backup.isDamaged && backup,
  );
  addNotes(
    (names) => t('before the data loss of {0}', names),
    (backup) => (mismatches.has(backup) ? undefined : listBackupsBeforeResets(backup)),
  );
  for (const directory of straySets) notes.set(directory, t('seems to be from another server'));
  for (const { stream, set } of deletions) notes.set(set.directory, t('newest messages of {0}', stream));
  const reset = entries.filter(
    ([, backup]) => backup.reset !== undefined && !mismatches.has(backup) && !disposable.has(backup),
  );
  if (reset.length > 0 && isRestore) {
    const targets = (streams ?? [undefined]).map((stream) => createCommandTarget({ context, stream }));
    const run = () => commands.executeCommand(commandId('restoreLostStreams'), targets[0], targets);
    return { notes, warning: { label: t('Restore Lost Streams…'), description: formatLostCount(reset.length), run } };
  }
  const [mismatch] = mismatches.values();
  // Only the user knows which of the two servers or streams is the right one.
  if (mismatch !== undefined && isRestore)
    return { notes, warning: { label: t('The backups do not match. Choose one below.'), detail: mismatch.text } };
  const [beforeLoss] = beforeLosses.sort((a, b) => b.started - a.started);
  if (beforeLoss !== undefined) return { notes, preselected: beforeLoss.directory };
  const [newest] = defaults.sort((a, b) => b.takenAt.localeCompare(a.takenAt));
  // Deleting streams is also a way to wipe a disposable context, so the default for all its streams is a regular backup.
  const [deletion] = deletions
    .filter(({ set }) => streams !== undefined || !isDisposableContext(set.context))
    .sort((a, b) => b.time - a.time);
  if (newest !== undefined) {
    // A safety backup has only one stream.
    const followsDeletion =
      deletion !== undefined && deletion.time > Date.parse(newest.takenAt) && (streams?.length ?? 1) === 1;
    return { notes, preselected: followsDeletion ? deletion.set.directory : newest.directory };
  }
  return notes.size === 0
    ? { notes }
    : {
        notes,
        warning: { label: t('Only a safety backup or a salvaged copy is left. Choose it below.') },
      };
}
