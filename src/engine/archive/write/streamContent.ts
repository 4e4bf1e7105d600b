import type { JsonObject, StreamConfig, StreamState } from '../../model';
import { isServerTime, parseTimeToNanoseconds } from '../../util/serverTime';
import type { ArchivedConsumer } from '../bytes/consumerState';
import type { MessageBatches, SequenceBounds } from '../messages/messageSource';
import type { ReusableBlock } from '../messages/reusableBlocks';

/** The last message that a stream stored, even if it has since been removed. The sequence is 0 if there was none. */
export interface LastMessage {
  seq: bigint;
  nanoseconds: bigint;
}

/** Everything that an archive holds, independent of its format and origin. */
export interface StreamContent {
  config: StreamConfig;
  /** Creation time of the stream (RFC 3339), which only V1 records. Default: the current time. */
  created?: string | undefined;
  /** Starts a pass over the messages. A range is requested only between `reusableBlocks`, or for one of them. */
  messages: (range?: SequenceBounds) => MessageBatches;
  /** Blocks of an archive or a store of the same stream whose messages all occur unchanged in `messages`. */
  reusableBlocks?: readonly ReusableBlock[];
  /** Number of subjects, if it is known without reading the messages. */
  subjectCount?: number | undefined;
  /** The end of the stream, which is preserved so that the restored stream does not reuse a sequence. */
  last: LastMessage;
  consumers: readonly ArchivedConsumer[];
}

/** Returns a stream's last message. Its time is 0 if the server does not know it. */
export function lastMessageOf({ lastSeq, lastTime }: StreamState): LastMessage {
  const nanoseconds = isServerTime(lastTime) ? parseTimeToNanoseconds(lastTime) : 0n;
  return { seq: lastSeq, nanoseconds: nanoseconds > 0n ? nanoseconds : 0n };
}

/** Returns the number of subjects in a stream state, if the server reported it. */
export function subjectCountOf(state: JsonObject = {}): number | undefined {
  const count = state['num_subjects'];
  return typeof count === 'number' ? count : undefined;
}

/** Receives the next bytes of an archive. They are valid only during the call. */
export type WriteBytes = (bytes: Uint8Array) => void;
