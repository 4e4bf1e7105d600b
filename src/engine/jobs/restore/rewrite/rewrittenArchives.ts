import { rm } from 'node:fs/promises';
import { basename, join } from 'node:path';
import type { SourceStream } from '../../../backupSet/read/source';
import { createTemporaryFolder, type TemporaryFolder } from '../../../disk/temporaryFolder';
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
  /** Removes the copy. Never throws, and may be called repeatedly. */
  discard: () => Promise<void>;
}

/**
 * Writes the temporary archives of one plan. A server aborts a restore after five seconds without data, so a filter
 * cannot run during the upload.
 */
export class RewrittenArchives {
  private folder: Promise<TemporaryFolder> | undefined;
  private readonly fileNames = new Set<string>();
  private nextNumber = 1;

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
    const fileName = `${this.nextNumber++}.s2`;
    this.fileNames.add(fileName);
    const discard = () => this.discard(fileName);
    try {
      this.folder ??= createTemporaryFolder('rewritten', `write a temporary copy of stream ${name}`);
      const path = join((await this.folder).path, fileName);
      const task = { ...original, kind: 'rewrite' as const, sent, changes, path };
      return { ...(await this.pool.run(task, onProgress, this.signal)), changes, path, discard };
    } catch (error) {
      await discard();
      throw error;
    }
  }

  /** Removes all copies except those at the given paths. Never throws. */
  async discardUnused(usedPaths: readonly string[] = []): Promise<void> {
    const used = new Set(usedPaths.map((path) => basename(path)));
    for (const fileName of [...this.fileNames]) if (!used.has(fileName)) await this.discard(fileName);
  }

  private async discard(fileName: string): Promise<void> {
    const { folder: pendingFolder } = this;
    if (!this.fileNames.delete(fileName)) return;
    const isLast = this.fileNames.size === 0;
    if (isLast) this.folder = undefined;
    const folder = await pendingFolder?.catch(() => undefined);
    if (folder === undefined) return;
    await (isLast ? folder.remove() : rm(join(folder.path, fileName), { force: true }).catch(() => undefined));
  }
}
