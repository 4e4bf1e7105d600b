import type { RemoteFile } from '../../backupSet/location/s3/downloadFile';
import type { SourceStream } from '../../backupSet/read/source';
import type { TransferProgress } from '../../progress';
import { traitsOf } from '../../storage/traits';

/** The fields of a stream that describe its archive. */
export type StreamArchive =
  | SourceStream
  | (Pick<SourceStream, 'name' | 'archivePath' | 'archiveBytes' | 'problem'> & Pick<RemoteFile, 'sha256'>);

export interface NamedArchive extends RemoteFile {
  stream: string;
  /** Present if the archive must be combined with its ancestors. `size` then includes those. */
  increment?: SourceStream;
}

/** Returns a stream's archive if it must be downloaded or combined to be read. */
export function findArchiveToCopy(stream: StreamArchive): NamedArchive | undefined {
  if (!('ancestors' in stream) || stream.archivePath === undefined) return toRemoteArchive(stream);
  return { stream: stream.name, path: stream.archivePath, size: chainBytesOf(stream), increment: stream };
}

/** Returns the size of a stream's archive and of those that it needs. */
export function chainBytesOf({ archiveBytes, ancestors = [] }: SourceStream): number {
  return ancestors.reduce((sum, link) => sum + link.archiveBytes, archiveBytes);
}

/** Returns a stream's archive if it must be downloaded to be read. A stream with a known problem is not read. */
export function toRemoteArchive(stream: StreamArchive): NamedArchive | undefined {
  const { name, archivePath: path, archiveBytes: size, sha256, problem } = stream;
  return path === undefined || traitsOf(path).isOnDisk || problem !== undefined
    ? undefined
    : { stream: name, path, size, sha256 };
}

export function toDownloadProgress({ stream, size }: NamedArchive, bytes: number): TransferProgress {
  return { stream, phase: 'download', bytes, total: size, archiveBytes: bytes, chunks: 0 };
}
