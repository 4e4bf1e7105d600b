import { writeBackupJson } from '../backupSet/read/backupJson';
import { openArchiveFile } from '../backupSet/write/openArchiveFile';
import type { TransferProgress } from '../progress';
import type { ExportTask, ExportTaskResult } from './threads/transferTasks';
import { transferVerify } from './transferVerify';

/**
 * Verifies an archive, and writes it without encryption into a stream's folder, with its `backup.json`.
 *
 * @throws BackupError like `transferVerify`; `diskFull`, `fileAccess`
 */
export async function transferExport(
  { archive, folder, config, state }: ExportTask,
  emit: (progress: TransferProgress) => void,
  signal: AbortSignal,
): Promise<ExportTaskResult> {
  const file = await openArchiveFile(folder);
  try {
    const report = (progress: TransferProgress) => emit({ ...progress, phase: 'copy' });
    const { summary } = await transferVerify(archive, report, signal, { onChunk: (bytes) => file.write(bytes) });
    return { summary, files: [await file.finish(summary.format), writeBackupJson(folder, { config, state })] };
  } finally {
    file.abort();
  }
}
