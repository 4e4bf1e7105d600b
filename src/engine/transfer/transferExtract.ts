import { createHash } from 'node:crypto';
import { adaptArchiveForServer } from '../archive/adaptArchiveForServer';
import { convertToStoreTar } from '../archive/applyStreamChanges';
import { writeGzipFile } from '../disk/gzipFile';
import { BackupError } from '../errors';
import type { TransferProgress } from '../progress';
import { writeStreamFolder } from '../serverStore/writeStreamFolder';
import { openArchiveStream } from './archiveStream';
import type { ExtractTask } from './threads/transferTasks';

/**
 * Extracts the files of a verified archive in the calling thread, and hashes a stored archive again while reading it.
 *
 * @throws BackupError `archiveMismatch` if the archive changed after verification, in which case the output must be
 * discarded
 */
export async function transferExtract(
  {
    archivePath,
    stream,
    streamChanges,
    sha256,
    identity,
    changes,
    indexVersion,
    outputFormat,
    path,
    owner,
  }: ExtractTask,
  emit: (progress: TransferProgress) => void,
  signal: AbortSignal,
): Promise<void> {
  const hash = sha256 === undefined ? undefined : createHash('sha256');
  const archive = await openArchiveStream(archivePath, identity, signal, { hash });
  const report = () => {
    const bytes = archive.fileBytes;
    emit({ stream, phase: 'extract', bytes, total: identity.size, archiveBytes: bytes, chunks: 0 });
  };
  const chunks = adaptArchiveForServer(archive.chunks, stream, changes, indexVersion);
  const tar = withProgress(convertToStoreTar(chunks, streamChanges), report);
  if (outputFormat === 'tgz') await writeGzipFile(path, tar);
  else await writeStreamFolder(path, tar, owner);
  if (hash?.digest('hex') === sha256) return;
  const text = `${archivePath} changed after it was verified, so the extracted data was discarded. Verify the backup again.`;
  throw new BackupError('archiveMismatch', text);
}

async function* withProgress(chunks: AsyncIterable<Uint8Array>, report: () => void): AsyncGenerator<Uint8Array, void> {
  for await (const chunk of chunks) {
    report();
    yield chunk;
  }
}
