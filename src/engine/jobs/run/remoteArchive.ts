import type { SourceStream } from '../../backupSet/read/source';
import type { RemoteFile } from '../../backupSet/remote/downloadFile';
import { BackupError } from '../../errors';
import type { TransferProgress } from '../../progress';
import { isRemote } from '../../storage/address';

/** The fields of a stream that describe its archive. */
export type StreamArchive = Pick<SourceStream, 'name' | 'archivePath' | 'archiveBytes' | 'problem'> &
  Pick<RemoteFile, 'sha256'>;

export type NamedArchive = RemoteFile & { stream: string };

/** Returns a stream's archive if it must be downloaded to be read. A stream with a known problem is not read. */
export function toRemoteArchive(stream: StreamArchive): NamedArchive | undefined {
  const { name, archivePath: path, archiveBytes: size, sha256, problem } = stream;
  return path === undefined || !isRemote(path) || problem !== undefined
    ? undefined
    : { stream: name, path, size, sha256 };
}

export function toDownloadProgress({ stream, size }: NamedArchive, bytes: number): TransferProgress {
  return { stream, phase: 'download', bytes, total: size, archiveBytes: bytes, chunks: 0 };
}

/** Replaces the path of a temporary copy in an error with the address of its original. */
export function withAddress(error: BackupError, copyPath: string, address: string): BackupError {
  if (!error.message.includes(copyPath)) return error;
  const message = error.message.replaceAll(copyPath, () => address);
  return new BackupError(error.code, message, error);
}
