import type { Catalog } from '../../catalog/catalog';
import { readCatalog } from '../../catalog/catalogReader';
import { recordObservations } from '../../catalog/recordObservations';
import type { BackupResult, FoundReset } from '../../results/runResults';
import type { BackupRequest } from './backupRequest';

type CatalogFindings = Pick<BackupResult, 'resets' | 'missingStreams'>;

/**
 * Compares a finished backup with the earlier ones in its location. Returns newly detected resets and the streams that
 * have disappeared from the account since its previous backup.
 *
 * @throws BackupError `cancelled`
 */
export async function compareWithCatalog(
  request: BackupRequest,
  result: BackupResult,
  signal: AbortSignal,
): Promise<CatalogFindings> {
  const { backupFolder, settings } = request;
  let catalog = await readCatalog(backupFolder, settings.context, { signal });
  const isAccountListed = request.streams === undefined && result.mayLackStreams === undefined;
  const missingStreams = isAccountListed ? await findMissingStreams(catalog, result) : [];
  const time = Date.now();
  if (missingStreams.length > 0 && result.streams.every(({ name }) => !hasEarlierRestorePoint(catalog, name, result))) {
    // If every stream has disappeared, record them as reset. A backup of an empty account creates no set from which the
    // catalog could detect this.
    const observations = missingStreams.map((stream) => ({ stream, time, isConfirmed: false }));
    await recordObservations([backupFolder], settings.context, observations);
    catalog = await readCatalog(backupFolder, settings.context, { signal });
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
  return { ...(resets.length > 0 && { resets }), ...(missingStreams.length > 0 && { missingStreams }) };
}

/**
 * Returns the streams that are absent from this backup, although they were backed up in or after the previous account
 * backup and were not deleted with this product.
 */
async function findMissingStreams(catalog: Catalog, { directory, streams }: BackupResult): Promise<string[]> {
  const presentStreams = new Set(streams.map(({ name }) => name));
  const earlierCatalog = directory === undefined ? catalog : await catalog.withoutSets(new Set([directory]));
  const previousBackupTime = earlierCatalog.findLastAccountBackup('configuration')?.started ?? 0;
  const missing = [...earlierCatalog.histories].filter(([stream, { points, baseline }]) => {
    const isKnownDeleted = baseline?.lastSeq === '0' && baseline.messages === 0;
    const last = points.findLast(({ set }) => set.safety === undefined);
    return (
      !presentStreams.has(stream) && !isKnownDeleted && last !== undefined && last.set.started >= previousBackupTime
    );
  });
  return missing.map(([stream]) => stream).sort();
}

function hasEarlierRestorePoint({ histories }: Catalog, stream: string, { directory }: BackupResult): boolean {
  return histories.get(stream)?.points.some(({ set }) => set.directory !== directory) === true;
}
