import { basename } from 'node:path';
import { formatSetFolderName, parseSetFolderTime } from '../../backupSet/layout/layout';
import { BackupError } from '../../errors';
import { bucketOf } from '../../util/bucketNames';
import { isStreamSelected } from '../../util/streamSelection';
import { joinFirstNames } from '../../util/text/format';
import type { Catalog } from '../catalog';
import { isDeleted } from '../judgement/streamHistory';
import { isDataRestorePoint, type CatalogSet } from '../restorePoint';
import { describeIgnoredSets } from './explainRestorePoints';
import { findArchivedNeeds } from './findArchivedNeeds';
import { selectPoint, type ReadBackups } from './selectDefaultRestorePoints';

/** The stream or bucket of which a set must have an archive. A bucket can also have the name of its stream. */
export interface RequiredArchive {
  kind: 'stream' | 'bucket';
  name: string;
}

/** A set that a restore of some streams needs in addition to the newest set. */
export interface ExtraSet {
  directory: string;
  streams: string[];
  /** Present if one of the streams has an open data loss. */
  hasOpenLoss?: true;
}

/**
 * Returns the newest set, and the regular sets with the other restore points that recover the streams: the latest good one, and
 * the last good one before each open loss. Deleted streams are left out. An excluded stream keeps only the points before its losses.
 *
 * @param before A time in milliseconds since 1970. The sets are then those that a restore from before it uses.
 * @throws BackupError as {@link findLatestSet}. The choice of the extra sets fails only if the store does.
 */
export async function findSetsToCopy(
  readBackups: ReadBackups,
  exclude?: readonly string[],
  before = Infinity,
): Promise<{ newest: string; extraSets: ExtraSet[]; warning: string | undefined }> {
  const listPoints = (catalog: Catalog) =>
    [...catalog.histories.values()]
      .filter((history) => !isDeleted(history) || (history.missingSince ?? 0) >= before)
      .flatMap((history) => {
        const latest = before === Infinity ? history.latest : selectPoint(catalog, history, before);
        const resets = history.resets.filter(({ seenAt }) => seenAt < before);
        return [
          latest && isStreamSelected(latest.stream, { exclude }) ? latest : undefined,
          ...resets.map((reset) => reset.before),
        ];
      })
      .filter((point) => point !== undefined);
  const backups = await readBackups({
    selectsChecked: (catalog) => [
      ...catalog.regularSets.filter(({ started }) => started < before).slice(0, 1),
      ...listPoints(catalog).map(({ set }) => set),
    ],
  });
  const newest = await findLatestSet(() => Promise.resolve(backups), undefined, before);
  const { histories, regularSets } = backups.catalog;
  const bySet = Map.groupBy(listPoints(backups.catalog), ({ set }) => set.directory);
  const readable = regularSets.flatMap(({ directory, started }) => {
    const streams = bySet.get(directory)?.map(({ stream }) => stream);
    return streams === undefined || directory === newest ? [] : { directory, started, streams };
  });
  const needed = [...readable, ...(await findArchivedNeeds(backups, exclude, before))];
  const extraSets = needed
    .sort((a, b) => b.started - a.started)
    .map(({ directory, streams }) => {
      const hasOpenLoss = streams.some((stream) => histories.get(stream)?.resets[0] !== undefined);
      return { directory, streams: streams.sort(), ...(hasOpenLoss && { hasOpenLoss }) };
    });
  const unreadableSets = backups.unreadableSets.filter(({ isArchived }) => !isArchived);
  return { newest, extraSets, warning: describeIgnoredSets({ ...backups, unreadableSets }, {}, new Map())[0] };
}

/**
 * Returns the directory of the newest set that is neither a safety backup nor salvaged. Unlike a default restore, it does not
 * pass over an archive that is empty or damaged, because the caller asked for the latest state.
 *
 * @param before Time before which the set, or its required archive, must have been started, in milliseconds since 1970.
 * @throws BackupError `streamNotFound`; `notABackup` if there is no such set, or if a newer one cannot be read.
 */
export async function findLatestSet(
  readBackups: ReadBackups,
  required?: RequiredArchive,
  before = Infinity,
): Promise<string> {
  const timeOf = ({ started, points }: CatalogSet) =>
    required ? points.find((point) => isDataRestorePoint(point) && matches(point.stream, required))?.time : started;
  const select = ({ regularSets }: Catalog) => regularSets.find((set) => (timeOf(set) ?? Infinity) < before);
  const { contextFolder, catalog, unreadableSets } = await readBackups({
    selectsChecked: (each) => [select(each) ?? []].flat(),
  });
  const latest = select(catalog);
  const unreadable = unreadableSets.find(({ directory }) => parseSetFolderTime(basename(directory)) < before);
  if (unreadable && (!latest || basename(unreadable.directory) >= formatSetFolderName(new Date(latest.started)))) {
    const advice = latest ? ` To use the newest readable one, specify ${latest.directory} as the source.` : '';
    const text = `The latest backup is unknown, because set ${basename(unreadable.directory)} cannot be read.`;
    throw new BackupError('notABackup', `${text} ${unreadable.problem}${advice}`);
  }
  if (latest !== undefined) return latest.directory;
  const oldest = catalog.regularSets.flatMap((set) => timeOf(set) ?? []).at(-1);
  if (oldest !== undefined) {
    const text = `${contextFolder} has no backup${required ? ` of ${required.kind} ${required.name}` : ''} from before ${new Date(before).toISOString()}.`;
    throw new BackupError(
      'notABackup',
      `${text} For the oldest one, specify a time after ${new Date(oldest).toISOString()}.`,
    );
  }
  if (required === undefined || catalog.regularSets.length === 0) {
    const text = `${contextFolder} has only safety backups, salvaged sets or sets that are dated in the future.`;
    throw new BackupError('notABackup', `${text} Specify a set by its name.`);
  }
  const streams = [...new Set(catalog.regularSets.flatMap(listArchives))].sort();
  const names = required.kind === 'stream' ? streams : streams.flatMap((stream) => bucketOf(stream)?.name ?? []);
  const choice = names.length === 0 ? '' : `The backups have ${joinFirstNames(names, 10)}. `;
  const text = `No regular backup in ${contextFolder} has an archive of ${required.kind} ${required.name}.`;
  throw new BackupError('streamNotFound', `${text} ${choice}To read a safety backup, specify its name as the source.`);
}

function listArchives({ points }: CatalogSet): string[] {
  return points.filter(isDataRestorePoint).map(({ stream }) => stream);
}

function matches(stream: string, { kind, name }: RequiredArchive): boolean {
  return stream === name || (kind === 'bucket' && bucketOf(stream)?.name === name);
}
