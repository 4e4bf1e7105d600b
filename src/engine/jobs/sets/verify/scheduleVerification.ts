import type { SourceStream } from '../../../backupSet/read/source';
import { maxVerificationsPerWorker } from '../../../transfer/threads/workerPool';
import { inParallel } from '../../../util/async/inParallel';
import { chainBytesOf } from '../../source/fetchArchives';

/** Maximum size of a small archive, in bytes. Many small archives are verified concurrently. */
const maxSmallArchiveBytes = 256 * 1024;
/** Total size up to which all archives count as small, because a second thread would start after they are verified. */
const maxSingleThreadBytes = 4 * 1024 * 1024;
/** Number of archives or bytes that takes as long to verify as starting and warming up another thread. */
const minWorkPerThread = { archives: 500, bytes: 16 * 1024 * 1024 };

/**
 * Calls `verify` for every stream: first for the small ones with high concurrency, then for the rest.
 *
 * @param parallel Maximum number of threads.
 * @returns The results in the order of the streams.
 */
export async function scheduleVerification<T extends object>(
  streams: readonly SourceStream[],
  parallel: number,
  verify: (stream: SourceStream, isSmall: boolean) => Promise<T>,
): Promise<T[]> {
  const results = new Map<SourceStream, T>();
  const needsOneThread = streams.reduce((sum, stream) => sum + chainBytesOf(stream), 0) <= maxSingleThreadBytes;
  const isSmall = (stream: SourceStream) => needsOneThread || chainBytesOf(stream) <= maxSmallArchiveBytes;
  const verifyOne = async (stream: SourceStream) => void results.set(stream, await verify(stream, isSmall(stream)));
  const small = streams.filter(isSmall);
  const big = streams.filter((stream) => !isSmall(stream));
  const bytes = small.reduce((sum, { archiveBytes }) => sum + archiveBytes, 0);
  const threads = Math.min(
    parallel,
    Math.ceil(small.length / minWorkPerThread.archives + bytes / minWorkPerThread.bytes),
  );
  await inParallel(small, threads * maxVerificationsPerWorker, verifyOne);
  await inParallel(big, parallel, verifyOne);
  return streams.flatMap((stream) => results.get(stream) ?? []);
}
