import { writeBackupJson } from '../../backupSet/read/backupJson';
import { removeSnapshot } from '../../backupSet/write/removeSnapshot';
import { toPlainError } from '../../errors';
import { throwIfAborted } from '../../util/async/abort';
import type { SnapshotRewriteResult, SnapshotToRewrite } from '../threads/transferTasks';
import type { RewrittenSnapshot } from './rewriteSnapshot';

/**
 * Replaces a snapshot's files with the archive that `build` returns, if any. A failure of `build` leaves the snapshot
 * unchanged and is returned as `error`.
 *
 * @throws BackupError `cancelled`; `diskFull` or `fileAccess` if the snapshot's files could not be replaced, which
 * leaves the folder unusable
 */
export async function replaceSnapshot(
  task: SnapshotToRewrite,
  signal: AbortSignal,
  build: () => Promise<RewrittenSnapshot | undefined>,
): Promise<SnapshotRewriteResult> {
  let archive: RewrittenSnapshot | undefined;
  try {
    archive = await build();
  } catch (error) {
    throwIfAborted(signal, `The backup of stream ${task.stream}`);
    return { error: toPlainError(error) };
  }
  if (archive === undefined) return {};
  try {
    await removeSnapshot(task.archivePath);
    const backupJson = { config: task.config, state: archive.state };
    const { sequences } = archive.summary;
    const files = [await archive.file.finish('v2'), writeBackupJson(task.folder, backupJson, { sequences })];
    return { rewritten: { summary: archive.summary, files } };
  } finally {
    archive.file.abort();
  }
}
