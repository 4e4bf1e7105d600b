import { filterMessages } from '../../archive/messages/messageSource';
import { readEntries } from '../../archive/messages/readEntries';
import { readOwnFile } from '../../encryption/encryptedFile';
import type { OmitReadersTask, SnapshotRewriteResult } from '../threads/transferTasks';
import { replaceSnapshot, rewriteSnapshot } from './rewriteSnapshot';

/**
 * Rewrites a V2 snapshot without the temporary consumers of other backups.
 *
 * @throws BackupError as {@link replaceSnapshot}
 */
export async function omitReaders(task: OmitReadersTask, signal: AbortSignal): Promise<SnapshotRewriteResult> {
  const readOriginalEntries = () => readEntries(readOwnFile(task.archivePath, task.key, signal));
  const readMessages = () => filterMessages(readOriginalEntries(), ({ seq }) => seq > 0n);
  return await replaceSnapshot(task, signal, () => rewriteSnapshot(task, readOriginalEntries(), readMessages(), {}));
}
