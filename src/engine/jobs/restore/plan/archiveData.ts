import type { StreamState } from '../../../model';
import { toStreamState } from '../../../nats/api/replies';
import { isUnusedStream } from '../../server/emptyStreams';
import type { PlannedUpload } from './restorePlan';

/**
 * Returns whether a stream's first message can be from the archive. Another client's messages would be newer than the
 * backup. Returns true for an empty stream.
 */
export function startsWithArchiveData({ messages, firstTime }: StreamState, upload: PlannedUpload): boolean {
  return messages === 0 || parseTimeMs(firstTime) <= newestTimeOf(upload);
}

/** Returns whether a stream has no message and no sequence beyond those of the archive, so that deleting it loses nothing. */
export function holdsOnlyArchiveData(state: StreamState, upload: PlannedUpload): boolean {
  const { summary, source, config } = upload;
  if (isUnusedStream({ config, state })) return true;
  if (state.lastSeq > summary.lastSeq && state.lastSeq > toStreamState(source.state).lastSeq) return false;
  if (state.messages === 0) return true;
  // After sequence 1, the archive's oldest record can belong to a removed message, so its time is only a lower bound.
  const firstTime = parseTimeMs(state.firstTime);
  const oldestTime = parseTimeMs(summary.firstTime);
  const isOldestFirst = summary.firstSeq === 1n && summary.firstTime !== undefined;
  const hasSameStart = isOldestFirst ? firstTime === oldestTime : firstTime >= oldestTime;
  const startsInArchive = state.firstSeq === summary.firstSeq ? hasSameStart : state.firstSeq > summary.firstSeq;
  return (
    startsInArchive &&
    state.messages <= summary.messages + (summary.uncounted ?? 0) &&
    parseTimeMs(state.lastTime) <= newestTimeOf(upload)
  );
}

function newestTimeOf({ source, summary }: PlannedUpload): number {
  return Math.max(parseTimeMs(toStreamState(source.state).lastTime), parseTimeMs(summary.lastTime));
}

export function parseTimeMs(text = ''): number {
  const time = Date.parse(text);
  return Number.isNaN(time) ? -Infinity : time;
}
