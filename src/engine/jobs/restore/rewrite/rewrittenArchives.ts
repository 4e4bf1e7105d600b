import { join } from 'node:path';
import type { SourceStream } from '../../../backupSet/read/source';
import { createTemporaryFolder, type TemporaryFolder } from '../../../disk/temporary/temporaryFolder';
import { removeWithRetry } from '../../../disk/retryWhileFileBusy';
import type { StreamConfig } from '../../../model';
import type { TransferProgress } from '../../../progress';
import type { ArchiveChanges, RewriteTaskResult } from '../../../transfer/threads/rewriteTask';
import type { WorkerPool } from '../../../transfer/threads/workerPool';
import { buildVerifyTask } from '../../verify/archiveStatistics';

/** A temporary copy of an archive with the changes that a restore needs. */
export interface RewrittenArchive extends RewriteTaskResult {
  changes: ArchiveChanges;
  /** Absolute path of the copy. */
  path: string;
}

/** The function that removes each existing copy, by path. Plans hold only the path, so that they remain plain data. */
const removers = new Map<string, () => Promise<void>>();

/** Removes a copy if it still exists. Never throws. */
export async function discardRewrittenArchive({ path }: Pick<RewrittenArchive, 'path'>): Promise<void> {
  const remove = removers.get(path);
  removers.delete(path);
  await remove?.();
}

/**
 * Writes the temporary archives of one plan. A server aborts a restore after five seconds without data, so a filter
 * cannot run during the upload.
 */
export class RewrittenArchives {
  private folder: Promise<TemporaryFolder> | undefined;
  private readonly paths = new Set<string>();
  private nextNumber = 1;
  private isClosed = false;

  constructor(
    private readonly pool: WorkerPool,
    private readonly signal: AbortSignal,
  ) {}

  /**
   * Verifies a stream's archive and writes a changed copy.
   *
   * @param sent The configuration that the restore will send.
   * @throws BackupError if the archive is damaged or the copy cannot be written.
   */
  async write(
    source: SourceStream,
    changes: ArchiveChanges,
    sent: StreamConfig,
    onProgress: (progress: TransferProgress) => void,
  ): Promise<RewrittenArchive> {
    const { name, config, state } = source;
    const original = { ...buildVerifyTask(source), ...(config && { config }), ...(state && { state }) };
    this.folder ??= createTemporaryFolder('rewritten', `write a temporary copy of stream ${name}`);
    const path = join((await this.folder).path, `${this.nextNumber++}.s2`);
    this.paths.add(path);
    removers.set(path, () => this.remove(path));
    try {
      const task = { ...original, kind: 'rewrite' as const, sent, changes, path };
      return { ...(await this.pool.run(task, onProgress, this.signal)), changes, path };
    } catch (error) {
      await discardRewrittenArchive({ path });
      throw error;
    }
  }

  /** Removes all copies except the given ones. The folder is removed with its last copy. Never throws. */
  async close(keptPaths: readonly string[]): Promise<void> {
    const kept = new Set(keptPaths);
    for (const path of [...this.paths]) if (!kept.has(path)) await discardRewrittenArchive({ path });
    this.isClosed = true;
    await this.removeFolderIfUnused();
  }

  private async remove(path: string): Promise<void> {
    await removeWithRetry(path, { force: true }).catch(() => undefined);
    this.paths.delete(path);
    await this.removeFolderIfUnused();
  }

  private async removeFolderIfUnused(): Promise<void> {
    if (this.isClosed && this.paths.size === 0) await (await this.folder?.catch(() => undefined))?.remove();
  }
}
