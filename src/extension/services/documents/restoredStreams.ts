import { compareNames, inParallel, toBackupError, type StreamRestoreResult } from '../../../engine';
import type { LiveStream } from '../../ui/informationText';
import { isServerAway } from '../contexts/isServerAway';

/** One restored stream, with what the server says of it; without where it does not answer. */
export interface RestoredStream {
  result: StreamRestoreResult;
  live?: LiveStream;
}

/** Streams that are asked for together: a cluster drops all questions that wait, everybody's, once they are 10,000. */
const readTogether = 32;

/** What a restore has put on the server, by name. A server that falls silent is asked no more: the waits would add up. */
export async function restoredStreams(
  results: readonly StreamRestoreResult[],
  read: (stream: string) => Promise<LiveStream>,
): Promise<RestoredStream[]> {
  const restored = results.filter(({ outcome, actual }) => outcome === 'restored' || actual !== undefined);
  restored.sort((a, b) => compareNames(a.name, b.name));
  let isSilent = false;
  let answers = 0;
  return await inParallel(restored, readTogether, async (result): Promise<RestoredStream> => {
    if (isSilent) return { result };
    const answersBefore = answers;
    try {
      const live = await read(result.restoredAs);
      answers += 1;
      return { result, live };
    } catch (error) {
      // In a cluster one stream without a leader is silent while all others answer.
      isSilent ||= answers === answersBefore && isServerAway(toBackupError(error));
      return { result };
    }
  });
}
