import type { Catalog } from '../../catalog/catalog';
import { recordObservations } from '../../catalog/recordObservations';
import { isDataRestorePoint } from '../../catalog/restorePoint';
import type { BackupResult, FoundReset } from '../../results/runResults';
import { isStreamSelected, type StreamSelection } from '../../util/streamSelection';
import { contextFolderOf, type StartedBackupRequest } from './common/backupRequest';

type CatalogFindings = Pick<BackupResult, 'resets' | 'missingStreams' | 'isNoLongerEncrypted'>;

/**
 * Compares a finished backup with the earlier ones in its location. Returns newly detected resets and the streams that
 * have disappeared from its selection since the previous backup.
 *
 * @throws BackupError `cancelled`
 */
export async function compareWithCatalog(
  request: StartedBackupRequest,
  result: BackupResult,
  signal: AbortSignal,
): Promise<CatalogFindings> {
  const { backupFolder, settings } = request;
  const started = Date.now() - result.seconds * 1000;
  const readCatalog = () => request.catalogReader.read([contextFolderOf(request)], settings.context, { signal });
  let catalog = await readCatalog();
  const listed = request.selection ?? (request.streams === undefined ? {} : undefined);
  const isListed = listed !== undefined && result.mayLackStreams === undefined;
  const missingStreams = isListed ? await findMissingStreams(catalog, result, listed, started) : [];
  const time = Date.now();
  if (missingStreams.length > 0 && result.streams.every(({ name }) => !hasSurvived(catalog, name, result))) {
    // If every stream has disappeared, record them as reset. A backup of an empty account creates no set from which the
    // catalog could detect this.
    const observations = missingStreams.map((stream) => ({ stream, time, isConfirmed: false }));
    await recordObservations([backupFolder], settings.context, observations);
    catalog = await readCatalog();
  }
  const resets = [...catalog.histories].flatMap(([stream, history]) =>
    history.resets.flatMap(({ lost, before, after, seenAt, reason }): FoundReset[] => {
      const isNew = after === undefined ? seenAt === time : after.set.directory === result.directory;
      const point = before ?? lost.findLast(({ sample }) => sample.messages > 0);
      if (!isNew || point === undefined) return [];
      const { set, sample } = point;
      return [{ stream, reason, directory: set.directory, isVerified: point === before, messages: sample.messages }];
    }),
  );
  return {
    ...(resets.length > 0 && { resets }),
    ...(missingStreams.length > 0 && { missingStreams }),
    ...(hasDroppedEncryption(catalog, result) && { isNoLongerEncrypted: true }),
  };
}

function hasDroppedEncryption({ regularSets }: Catalog, { directory }: BackupResult): boolean {
  const [newest, previous] = regularSets.filter(({ points }) => points.some(isDataRestorePoint));
  return previous?.recipientsId !== undefined && newest?.directory === directory && newest?.recipientsId === undefined;
}

/**
 * Returns the selected streams that this backup is the first to miss, unless they were deleted with this product.
 *
 * @param started Start of this backup. A stream that another run has backed up since may be newer than the listing.
 */
async function findMissingStreams(
  catalog: Catalog,
  { directory, streams }: BackupResult,
  selection: StreamSelection,
  started: number,
): Promise<string[]> {
  const presentStreams = new Set(streams.map(({ name }) => name));
  const earlierCatalog = directory === undefined ? catalog : await catalog.withoutSets(new Set([directory]));
  const missing = [...earlierCatalog.histories].filter(([stream, { points, baseline }]) => {
    if (presentStreams.has(stream) || !isStreamSelected(stream, selection)) return false;
    const isKnownDeleted = baseline?.lastSeq === '0' && baseline.messages === 0;
    const last = points.findLast(({ set }) => set.safety === undefined);
    return (
      !isKnownDeleted && last !== undefined && last.time <= started && !earlierCatalog.isAbsentFromLaterBackup(stream)
    );
  });
  return missing.map(([stream]) => stream).sort();
}

/**
 * Returns whether a stream of this backup also existed at an earlier one. A stream that had never received a message at
 * either time does not count, because it cannot be distinguished from a recreated stream.
 */
function hasSurvived({ histories }: Catalog, stream: string, { directory }: BackupResult): boolean {
  const points = histories.get(stream)?.points ?? [];
  const current = points.find(({ set }) => set.directory === directory);
  return current?.sample?.lastSeq !== '0' && points.some((point) => point !== current && point.sample?.lastSeq !== '0');
}
