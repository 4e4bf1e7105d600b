import type { StreamConfig, StreamState } from '../../model';
import { countOf } from '../../util/text/format';

export const stopCreatorAdvice = 'Stop the application or controller that manages the stream, then restore it again.';

type ObservedStream = { config: StreamConfig; state: Pick<StreamState, 'messages' | 'lastSeq'> };

/** Returns whether a stream has never held a message. A stream with `first_seq` starts just below that sequence. */
export function isUnusedStream({ config, state }: ObservedStream): boolean {
  return state.messages === 0 && (state.lastSeq === 0n || state.lastSeq === BigInt(config.first_seq ?? 0) - 1n);
}

/** Returns the warning for skipping an empty stream whose backup has messages, or undefined for any other stream. */
export function describeSkippedEmptyStream(live: ObservedStream, backedUpMessages: number): string | undefined {
  if (live.state.messages > 0 || backedUpMessages === 0) return undefined;
  const state = isUnusedStream(live) ? 'has never held a message' : 'is empty';
  return (
    `Skipping ${live.config.name} leaves out the ${countOf(backedUpMessages, 'message')} of its backup, and the ` +
    `existing stream ${state}. To restore the backup, replace the stream.`
  );
}
