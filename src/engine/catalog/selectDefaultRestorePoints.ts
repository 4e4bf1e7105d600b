import { basename, dirname } from 'node:path';
import { formatSetFolderName } from '../backupSet/layout/layout';
import { createMissingParentError } from '../backupSet/read/ancestorFinder';
import { BackupError } from '../errors';
import type { VerifiedBackup } from '../results/recoveryResults';
import { countOf } from '../util/countOf';
import { isStreamSelected, selectStreams, type StreamSelection } from '../util/streamSelection';
import type { Catalog } from './catalog';
import type { ContextBackups } from './readLocation';

/** The restore points of a restore for which the user named no backup. */
export interface DefaultRestorePoints {
  /** The restore point of each stream, by stream name. */
  points: Map<string, VerifiedBackup>;
  /** Sentences about the choice, such as a stream that is left out because it was deleted. */
  notes: string[];
  /** Sentences about ignored sets that may hold the only or the latest backup of a selected stream. */
  gaps: string[];
  /** The selected streams that have no restore point to use, each with the reason. */
  unavailable: Map<string, BackupError>;
}

/**
 * Selects the latest good restore point of each selected stream. A stream that was deleted before a later backup is
 * included only if it is named, and a safety backup never is.
 *
 * @throws BackupError `invalidOption` if a stream has restore points from both before and after an open reset.
 */
export async function selectDefaultRestorePoints(
  location: ContextBackups,
  selection: StreamSelection,
): Promise<DefaultRestorePoints> {
  const { catalog } = location;
  const backups = await catalog.selectRecoveryBackups();
  const deleted = new Set(catalog.listMissingStreams());
  const failed = catalog.regularSets
    .flatMap(({ failures }) => [...failures.keys()])
    .filter((stream) => catalog.findLastFailedSet(stream) !== undefined && !catalog.isAbsentFromLaterBackup(stream));
  const selected = selectStreams([...catalog.histories.keys(), ...failed], selection).sort();
  assertNoOpenReset(selected, backups);
  const result: DefaultRestorePoints = { points: new Map(), notes: [], gaps: [], unavailable: new Map() };
  for (const stream of selected) {
    const backup = backups.get(stream);
    const isNamed = selection.streams?.includes(stream) === true;
    if (backup?.safety !== undefined) {
      const text = `The only copy of stream ${stream} is a safety backup. To restore it, specify the source ${backup.directory}`;
      if (isNamed) result.unavailable.set(stream, new BackupError('notABackup', text));
      else result.notes.push(text);
    } else if (deleted.has(stream) && backup?.reset === undefined && !isNamed) {
      result.notes.push(
        `Stream ${stream} is left out, because it no longer existed at a later backup. Name it to restore it.`,
      );
    } else if (backup === undefined) {
      result.unavailable.set(stream, noRestorePointError(catalog, stream));
    } else {
      result.points.set(stream, backup);
      result.notes.push(
        ...describeOlderChoice(catalog, stream, backup),
        ...describeOmittedConsumers(catalog, stream, backup),
      );
    }
  }
  return { ...result, gaps: describeIgnoredSets(location, selection, result.points) };
}

function assertNoOpenReset(streams: readonly string[], backups: ReadonlyMap<string, VerifiedBackup>): void {
  const describe = ({ directory, messages }: VerifiedBackup) => `${directory} (${countOf(messages, 'message')})`;
  const choices = streams.flatMap((stream) => {
    const before = backups.get(stream);
    if (before?.reset?.latest === undefined) return [];
    const { reason, latest } = before.reset;
    return `Stream ${stream} was reset: ${reason}. Before the reset: ${describe(before)}. After it: ${describe(latest)}.`;
  });
  if (choices.length === 0) return;
  const advice = 'Specify the backup to restore as the source, exclude the stream, or accept the reset.';
  throw new BackupError('invalidOption', `${choices.join(' ')} ${advice}`, { option: 'source' });
}

/** Describes the unreadable and future sets, unless a later backup is known to cover every selected stream. */
function describeIgnoredSets(
  { catalog, unreadableSets }: ContextBackups,
  selection: StreamSelection,
  points: ReadonlyMap<string, VerifiedBackup>,
): string[] {
  // If only named streams are selected, a set cannot hold a selected stream that the catalog does not know.
  const isEveryStreamNamed = selection.streams?.every((name) => points.has(name)) === true;
  const coveredUntil = isEveryStreamNamed
    ? Math.min(...[...points.values()].map(({ takenAt }) => Date.parse(takenAt)))
    : (catalog.findLastAccountBackup('messages')?.started ?? 0);
  const unreadable = unreadableSets.filter(
    ({ directory }) => basename(directory) >= formatSetFolderName(new Date(coveredUntil)),
  );
  const future = catalog.input.sets.filter(
    (set) => catalog.isFuture(set) && set.points.some(({ stream }) => isStreamSelected(stream, selection)),
  );
  return [
    ...unreadable.map(
      ({ directory, problem }) => `${directory} was not used, and may have other or later data. ${problem}`,
    ),
    ...future.map(
      ({ directory }) =>
        `${directory} was not used, because its date is in the future. Check the clock, or specify it as the source.`,
    ),
  ];
}

/** Returns a note if the restore point is not the stream's newest one. */
function describeOlderChoice(catalog: Catalog, stream: string, { reset, takenAt }: VerifiedBackup): string[] {
  if (reset !== undefined) return [`Stream ${stream} is restored from before its reset: ${reset.reason}.`];
  const opening = `Stream ${stream} is restored from an older backup, because`;
  const failedSet = catalog.findLastFailedSet(stream);
  if (failedSet !== undefined && failedSet.started > Date.parse(takenAt))
    return [`${opening} its backup failed in ${failedSet.directory}`];
  const newest = catalog.histories
    .get(stream)
    ?.points.findLast(({ set, sample }) => set.safety === undefined && sample !== undefined);
  if (newest === undefined || newest.takenAt === takenAt) return [];
  const reason = !catalog.isGood(newest)
    ? catalog.input.drillFailures.has(newest)
      ? 'failed a drill'
      : 'is damaged'
    : !newest.isComplete
      ? 'is incomplete'
      : newest.consumers === undefined
        ? 'has the same messages but no consumers'
        : 'holds a state that a later restore replaced';
  return [`${opening} ${newest.set.directory} ${reason}.`];
}

function describeOmittedConsumers(catalog: Catalog, stream: string, { withoutConsumers }: VerifiedBackup): string[] {
  if (withoutConsumers !== true) return [];
  const earlier = catalog.histories
    .get(stream)
    ?.points.findLast((point) => (point.consumers ?? 0) > 0 && catalog.isGood(point));
  const advice = earlier === undefined ? '' : ` To create them without their positions, apply ${earlier.set.directory}`;
  return [`The backup of stream ${stream} was made without consumers.${advice}`];
}

function noRestorePointError(catalog: Catalog, stream: string): BackupError {
  const { points = [] } = catalog.histories.get(stream) ?? {};
  const withData = points.findLast(({ sample }) => sample !== undefined);
  if (withData !== undefined) {
    const missing = catalog.chains.findMissingAncestor(withData);
    if (missing !== undefined) return createMissingParentError(stream, missing, dirname(withData.set.directory));
    const text = `Every backup of stream ${stream} ${catalog.input.drillFailures.has(withData) ? 'failed a drill or is damaged' : 'is damaged or incomplete'}. To use what is left, specify the source ${withData.set.directory}`;
    return new BackupError('archiveDamaged', text);
  }
  const [newest, failure] = [points.at(-1), catalog.findLastFailedSet(stream)?.failures.get(stream)];
  if (newest !== undefined) {
    return new BackupError(
      'notABackup',
      `Only the configuration of stream ${stream} was backed up. Apply it from ${newest.set.directory}`,
    );
  }
  if (failure !== undefined)
    return new BackupError('notABackup', `Every backup of stream ${stream} failed. ${failure.message}`);
  return new BackupError('streamNotFound', `There is no backup of stream ${stream} in ${catalog.input.context}.`);
}
