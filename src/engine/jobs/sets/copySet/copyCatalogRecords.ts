import { dirname } from 'node:path';
import type { Manifest } from '../../../backupSet/manifest/manifest';
import { GapLog } from '../../../catalog/logs/gapLog';
import { copyHistory } from '../../../catalog/logs/historyLog';
import { toBackupError } from '../../../errors';

/**
 * Copies the decisions and findings that the catalog keeps next to a set, so that its copy is judged in the same way.
 *
 * @throws BackupError An error of the storage.
 */
export async function copyCatalogRecords(source: string, copy: string, { context, started }: Manifest): Promise<void> {
  await copyHistory(dirname(source), dirname(copy), context);
  const gaps = new GapLog();
  for (const gap of await gaps.read(dirname(source))) {
    const isOfSet = gap.context === context && gap.started === Date.parse(started);
    const error = isOfSet ? await gaps.record(dirname(copy), gap) : undefined;
    if (error !== undefined) throw toBackupError(error);
  }
}
