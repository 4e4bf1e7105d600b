import { readArchivePage } from '../archive/messages/archivePage';
import { MessageIndexer, type MessageIndex } from '../archive/messages/messageIndex';
import type { ArchiveBytes } from '../archive/messages/readSections';
import { readFileIdentity, type FileIdentity } from '../disk/archiveFile';
import { BackupError, toBackupError } from '../errors';
import type { TransferProgress } from '../progress';
import { openArchiveBytes } from './archiveStream';
import type { MessagesTask, MessagesTaskResult, VerifyTask } from './threads/transferTasks';
import { transferVerify } from './transferVerify';

/** Maximum number of cached message indexes. The least recently used index is evicted first. */
const maxCachedIndexes = 4;

interface IndexedArchive {
  index: MessageIndex;
  identity: FileIdentity;
}

type EmitProgress = (progress: TransferProgress) => void;

/**
 * Reads pages of messages in the calling thread. An archive is verified and indexed on first use, and again if it
 * changes.
 */
export class MessageReader {
  private readonly cache = new Map<string, IndexedArchive>();

  /**
   * Reads one page of messages from an archive, using its cached index if the file is unchanged.
   *
   * @throws The same errors as {@link transferVerify}.
   */
  async read(
    { archive, stream, query }: MessagesTask,
    emit: EmitProgress,
    signal: AbortSignal,
  ): Promise<MessagesTaskResult> {
    const { index, bytes: source, size, wasCached } = await this.open(archive, emit, signal);
    let bytes = 0;
    async function* read(begin: number, end: number): AsyncGenerator<Uint8Array, void> {
      for await (const chunk of source.read(begin, end)) {
        bytes += chunk.length;
        emit({ stream, phase: 'read', bytes, total: size, archiveBytes: bytes, chunks: 0 });
        yield chunk;
      }
    }
    try {
      const page = await readArchivePage(index, { canSeek: source.canSeek, read }, query);
      return { page, bytesRead: bytes + (wasCached ? 0 : size) };
    } catch (thrown) {
      const error = toBackupError(thrown);
      if (!['archiveDamaged', 'archiveTruncated', 'limitExceeded'].includes(error.code)) throw error;
      for (const [key, cached] of this.cache) if (cached.index === index) this.cache.delete(key);
      const text = `The messages in ${archive.archivePath} cannot be read: ${error.message}. Verify the backup.`;
      throw new BackupError(error.code, text, { cause: error });
    }
  }

  /**
   * Returns the index of an archive and access to its bytes. Verifies the archive unless its index is cached.
   *
   * @throws The same errors as {@link transferVerify}.
   */
  async open(
    archive: VerifyTask,
    emit: EmitProgress,
    signal: AbortSignal,
  ): Promise<{ index: MessageIndex; bytes: ArchiveBytes; size: number; wasCached: boolean }> {
    const path = archive.archivePath;
    const key = JSON.stringify([archive, await readFileIdentity(path)]);
    const cached = this.cache.get(key);
    const { index, identity } = this.cacheIndex(key, cached ?? (await buildIndex(archive, emit, signal)));
    const bytes = await openArchiveBytes(path, identity, signal);
    return { index, bytes, size: identity.size, wasCached: cached !== undefined };
  }

  private cacheIndex(key: string, archive: IndexedArchive): IndexedArchive {
    this.cache.delete(key);
    this.cache.set(key, archive);
    for (const evictedKey of [...this.cache.keys()].slice(0, -maxCachedIndexes)) this.cache.delete(evictedKey);
    return archive;
  }
}

async function buildIndex(task: VerifyTask, emit: EmitProgress, signal: AbortSignal): Promise<IndexedArchive> {
  const indexer = new MessageIndexer();
  const { summary, identity } = await transferVerify(task, emit, signal, { observer: indexer, needsHash: false });
  return { index: indexer.end({ ...summary, exact: summary.exact || task.isCombined === true }), identity };
}
