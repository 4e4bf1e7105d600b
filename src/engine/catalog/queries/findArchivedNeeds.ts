import { basename } from 'node:path';
import { dataFolder, parseSetFolderTime } from '../../backupSet/layout/layout';
import { listFolder } from '../../backupSet/layout/listFolder';
import { hashedStreamPartOf, unescapeStreamName } from '../../backupSet/layout/names';
import { joinPath } from '../../storage/address';
import { isStreamSelected } from '../../util/streamSelection';
import { isDeleted, listRegularPoints } from '../judgement/streamHistory';
import type { ContextBackups } from '../readLocation';
import { mapSets } from '../setCache';

/** A set whose manifest is archived, and the streams whose latest backup it holds. */
interface ArchivedNeed {
  directory: string;
  /** Start of the backup to the second, in milliseconds since 1970. */
  started: number;
  streams: string[];
}

/**
 * Finds the sets that the catalog omits because their manifest is archived, although they hold the latest backup of a
 * stream. A listing needs no thawing, and shows the folders of a set's streams.
 *
 * @param before Time from which backups do not count, in milliseconds since 1970.
 * @returns The sets, newest first.
 * @throws BackupError A failure of the store.
 */
export async function findArchivedNeeds(
  { contextFolder, catalog, unreadableSets }: ContextBackups,
  exclude: readonly string[] | undefined,
  before: number,
): Promise<ArchivedNeed[]> {
  // A name omits the fraction of its second.
  const isAfter = (time: number | undefined, started: number) => time !== undefined && time >= started + 1000;
  const lastAccountBackup = catalog.findLastAccountBackup('messages', before)?.started;
  const archived = unreadableSets
    .filter(({ isArchived }) => isArchived)
    .map(({ directory }) => ({ directory, started: parseSetFolderTime(basename(directory)) }))
    .filter(({ started }) => started < before && !isAfter(lastAccountBackup, started));
  const isSuperseded = (stream: string, started: number) => {
    const history = catalog.histories.get(stream);
    if (history === undefined) return false;
    const deletedAt = isDeleted(history) ? history.missingSince : undefined;
    const goodPoints = listRegularPoints(history).filter((point) => point.isComplete && catalog.isGood(point));
    return [deletedAt ?? 0, ...goodPoints.map(({ set }) => set.started)].some(
      (time) => time < before && isAfter(time, started),
    );
  };
  const streamOf = (folder: string) =>
    unescapeStreamName(folder) ?? [...catalog.histories.keys()].find((name) => hashedStreamPartOf(name) === folder);
  const listings = await mapSets(contextFolder, archived, undefined, async ({ directory }) => {
    return (await listFolder(joinPath(directory, dataFolder))).folders;
  });
  const seenFolders = new Set<string>();
  return archived.flatMap((set, index) => {
    const folders = listings[index]!.filter((folder) => !seenFolders.has(folder));
    for (const folder of folders) seenFolders.add(folder);
    const streams = folders
      .map((folder) => streamOf(folder) ?? folder)
      .filter((stream) => isStreamSelected(stream, { exclude }) && !isSuperseded(stream, set.started));
    return streams.length === 0 ? [] : { ...set, streams };
  });
}
