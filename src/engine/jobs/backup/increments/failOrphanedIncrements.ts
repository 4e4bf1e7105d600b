import { AncestorFinder } from '../../../backupSet/read/ancestorFinder';
import { BackupError } from '../../../errors';
import { createFailedStreamResult } from '../backupStreams';
import type { StreamBackup } from '../buildBackupManifest';

/**
 * Marks the increments as failed whose parent was removed during the run. This product does not do that, but another
 * tool may.
 *
 * @throws BackupError A failure of the store.
 */
export async function failOrphanedIncrements(
  backups: readonly StreamBackup[],
  contextFolder: string,
): Promise<StreamBackup[]> {
  const finder = new AncestorFinder(contextFolder);
  const checked: StreamBackup[] = [];
  for (const backup of backups) {
    const {
      link,
      result: { name },
    } = backup;
    const isOrphaned = link !== undefined && (await finder.findPoint(name, link.increment.parent)) === undefined;
    const text = `The increment of stream ${name} was discarded, because the backup that it continues was removed. Back up again.`;
    const createFailure = () => createFailedStreamResult(name, new BackupError('changedMeanwhile', text));
    checked.push(isOrphaned ? { result: createFailure(), missingConsumers: [] } : backup);
  }
  return checked;
}
