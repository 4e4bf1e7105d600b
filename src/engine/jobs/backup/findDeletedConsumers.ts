import type { ManifestCache } from '../../backupSet/manifest/manifestCache';
import { listSavedConsumers } from '../../backupSet/manifest/savedConsumers';
import type { Catalog } from '../../catalog/catalog';
import { ignoreUnreadable } from '../../catalog/logs/catalogFolder';
import type { DeletedConsumers } from '../../results/runResults';
import { EventLoopYielder } from '../../util/async/eventLoopYielder';
import type { StreamBackup } from './buildBackupManifest';

/**
 * Finds the durable consumers that the previous backup of each stream has, and that the stream no longer has.
 *
 * @param backups The streams of a backup that includes consumers.
 * @throws BackupError if the object store fails.
 */
export async function findDeletedConsumers(
  backups: readonly StreamBackup[],
  catalog: Catalog,
  manifests: ManifestCache,
): Promise<DeletedConsumers[]> {
  const found: DeletedConsumers[] = [];
  const yielder = new EventLoopYielder();
  for (const { result, consumers, offlineConsumers = [], summary, listingDenial } of backups) {
    await yielder.yieldIfDue();
    const { name: stream, outcome } = result;
    // A stream that is not saved has no entry to compare the next backup with, which would then repeat the report.
    const isListed = (outcome === 'backedUp' || outcome === 'configurationOnly') && listingDenial === undefined;
    const points = catalog.histories.get(stream)?.points;
    const previous = points?.findLast((point) => point.set.safety === undefined && point.consumers !== undefined);
    if (!isListed || consumers === undefined || previous === undefined) continue;
    const { directory } = previous.set;
    const manifest = await manifests.read(directory).catch(ignoreUnreadable);
    if (manifest === undefined) continue;
    const existing = new Set([...consumers, ...(summary?.consumers ?? [])].map(({ name }) => name));
    const deleted = [...listSavedConsumers(manifest, stream).keys()].filter(
      (name) => !existing.has(name) && !offlineConsumers.includes(name),
    );
    if (deleted.length > 0) found.push({ stream, consumers: deleted.sort(), directory });
  }
  return found;
}
