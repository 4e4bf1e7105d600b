import type { ManifestCache } from '../../backupSet/manifest/manifestCache';
import { listSavedConsumers, type SavedConsumers } from '../../backupSet/manifest/savedConsumers';
import type { Catalog } from '../catalog';
import { ignoreUnreadable } from '../logs/catalogFolder';
import { isDataRestorePoint, type DataRestorePoint } from '../restorePoint';

/** Number of a stream's latest backups that are searched for hints and choices. */
const recentBackupCount = 30;

/** The backups of a context. They are read only if an operation needs them. */
export interface KnownBackups {
  readCatalog(signal: AbortSignal): Promise<Catalog>;
  manifests: ManifestCache;
}

/** A restore point, and the durable consumers whose positions it has. */
export interface ConsumerBackup {
  point: DataRestorePoint;
  consumers: SavedConsumers;
}

interface SearchOptions {
  /** Time in milliseconds since 1970 that the restore points must precede. */
  before?: number | undefined;
  /** Number of restore points whose manifests are read at most. Default: the recent ones. */
  max?: number;
  /** Whether to search safety backups too. Those of a replace and salvaged sets may have other sequences, and never count. */
  includesSafety?: boolean;
}

/**
 * Yields the good restore points of a stream that have consumers, newest first.
 *
 * @throws BackupError if the object store fails.
 */
export async function* findConsumerBackups(
  catalog: Catalog,
  manifests: ManifestCache,
  stream: string,
  { before = Infinity, max = recentBackupCount, includesSafety = false }: SearchOptions = {},
): AsyncGenerator<ConsumerBackup, void> {
  const points = (catalog.histories.get(stream)?.points ?? [])
    .filter(isDataRestorePoint)
    .filter(
      ({ set: { safety } }) => safety === undefined || (includesSafety && safety !== 'replace' && safety !== 'salvage'),
    )
    .filter(({ time, consumers }) => time < before && consumers !== undefined)
    .filter((point) => catalog.isGood(point));
  for (const point of points.reverse().slice(0, max)) {
    const manifest = await manifests.read(point.set.directory).catch(ignoreUnreadable);
    const consumers = manifest && listSavedConsumers(manifest, stream);
    if (consumers !== undefined && consumers.size > 0) yield { point, consumers };
  }
}
