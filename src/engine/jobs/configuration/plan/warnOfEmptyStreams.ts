import type { IdentifiedSource } from '../../../backupSet/manifest/identifySource';
import { ManifestCache } from '../../../backupSet/manifest/manifestCache';
import { selectBackup, type Catalog } from '../../../catalog/catalog';
import type { KnownBackups } from '../../../catalog/queries/findConsumerBackups';
import { skipUnlessCanceled } from '../../../errors';
import type { NextStep } from '../../../nextStep';
import { createsEmptyStream, type PlannedConfiguration } from './plan';

/**
 * Adds a warning to each stream that would be created empty although a backup has its messages. Backups that cannot be
 * read are skipped, because the plan does not depend on them.
 *
 * @throws BackupError `cancelled`
 */
export async function warnOfEmptyStreams(
  items: readonly PlannedConfiguration[],
  sources: readonly IdentifiedSource[],
  backups: KnownBackups | undefined,
  signal: AbortSignal,
): Promise<readonly PlannedConfiguration[]> {
  if (!items.some(createsEmptyStream)) return items;
  const catalog = await backups?.readCatalog(signal).catch(skipUnlessCanceled);
  const manifests = backups?.manifests ?? new ManifestCache();
  const sourceSets = new Map<string, string>();
  for (const { set } of sources) {
    if (set === undefined) continue;
    for (const { name, outcome, messages } of (await manifests.read(set.path).catch(skipUnlessCanceled))?.streams ?? [])
      if (outcome === 'backedUp' && messages > 0) sourceSets.set(name, set.path);
  }
  const findBackup = ({ change: { stream }, source }: PlannedConfiguration) =>
    (catalog && findBackupWithMessages(catalog, stream)) ??
    sourceSets.get(stream) ??
    (source.form === 'archive' ? source.file : undefined);
  return items.map((item) => {
    const backup = createsEmptyStream(item) ? findBackup(item) : undefined;
    if (backup === undefined) return item;
    const warning = `The stream will be empty, but a backup has its messages. To get them back, restore the stream instead, from the backup ${backup}`;
    // The step must also work after the plan has created the empty stream.
    const steps: NextStep[] = [
      { kind: 'restore', source: backup, streams: [item.change.stream], existing: 'replace-empty' },
    ];
    return { ...item, change: { ...item.change, warnings: [...item.change.warnings, warning], steps } };
  });
}

/** Returns the backup that Recovery recommends, which precedes an open data loss, or else the last one with messages. */
function findBackupWithMessages(catalog: Catalog, stream: string): string | undefined {
  const history = catalog.histories.get(stream);
  const recommended = history && selectBackup(history);
  if (recommended !== undefined && recommended.messages > 0 && !recommended.isDamaged) return recommended.directory;
  return history?.points.findLast((point) => (point.sample?.messages ?? 0) > 0 && catalog.isGood(point))?.set.directory;
}
