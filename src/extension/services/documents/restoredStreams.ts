import { compareNames, toBackupError, type StreamRestoreResult } from '../../../engine';
import { inParallel } from '../../../engine/helpers';
import type { LiveStream } from '../../ui/texts/informationText';
import { isServerUnreachable } from '../contexts/isServerUnreachable';

/** A restored stream and its live information. `live` is undefined if the server did not respond. */
export interface RestoredStream {
  result: StreamRestoreResult;
  live?: LiveStream;
}

/**
 * Maximum number of streams queried concurrently. A cluster drops all pending requests from all clients once 10,000 are
 * queued.
 */
const maxConcurrentReads = 32;

/**
 * Reads the live information of the restored streams, sorted by name. Stops querying a server that no longer responds,
 * because the timeouts would add up.
 */
export async function readRestoredStreams(
  results: readonly StreamRestoreResult[],
  read: (stream: string) => Promise<LiveStream>,
): Promise<RestoredStream[]> {
  const restored = results.filter(({ outcome, actual }) => outcome === 'restored' || actual !== undefined);
  restored.sort((a, b) => compareNames(a.name, b.name));
  let isUnresponsive = false;
  let responseCount = 0;
  return await inParallel(restored, maxConcurrentReads, async (result): Promise<RestoredStream> => {
    if (isUnresponsive) return { result };
    const responseCountBefore = responseCount;
    try {
      const live = await read(result.restoredAs);
      responseCount += 1;
      return { result, live };
    } catch (error) {
      // In a cluster, a single leaderless stream can time out while all others respond.
      isUnresponsive ||= responseCount === responseCountBefore && isServerUnreachable(toBackupError(error));
      return { result };
    }
  });
}

/** Returns whether a stream differs from its backup, or was not compared with it. */
export function isUnmatched({ outcome, compared, changedConsumers }: StreamRestoreResult): boolean {
  return outcome !== 'restored' || compared !== 'equal' || changedConsumers !== undefined;
}
