import { isCancelled } from '../../errors';
import type { StreamInfo } from '../../model';
import type { JetStreamApi } from '../../nats/api/jetstreamApi';
import { toStreamState } from '../../nats/api/replies';
import { nextMessage } from '../../nats/api/storedMessages';
import { countOf } from '../../util/countOf';
import { isServerTime, nanosecondsOf } from '../../util/serverTime';
import type { PlannedUpload } from './restorePlan';

/** How an existing stream relates to the backup that replaces it. */
export interface NewerMessages {
  /** Upper bound for the messages that were stored after the backup's last one. */
  count: number;
  /** Whether the stream reused sequences of the backup for other messages, because it was recreated or rewound. */
  hasReusedSequences: boolean;
}

/** Finds the messages that are newer than a backup. Times decide, because a recreated stream reuses sequences. */
export async function findNewerMessages(
  api: JetStreamApi,
  live: StreamInfo,
  { summary, source }: PlannedUpload,
): Promise<NewerMessages> {
  const { messages, lastSeq, lastTime } = live.state;
  const [announced, archived] = [timeOf(toStreamState(source.state).lastTime), timeOf(summary.lastTime)];
  const backupEnd = announced > archived ? announced : archived;
  if (timeOf(lastTime) <= backupEnd) return { count: 0, hasReusedSequences: false };
  if (messages === 0) return { count: 0, hasReusedSequences: lastSeq <= summary.lastSeq };
  const firstNewer = await findFirstNewer(api, live, summary.lastSeq, backupEnd);
  return {
    count: Math.min(messages, Number(lastSeq - firstNewer) + 1),
    hasReusedSequences: firstNewer <= summary.lastSeq,
  };
}

/** Returns the plan's sentences about the messages that a replace deletes. */
export function describeMessagesLost({ state }: StreamInfo, { count, hasReusedSequences }: NewerMessages): string {
  if (state.messages === 0) return 'The existing stream will be deleted. It has no messages.';
  const deleted = `The existing stream will be deleted with its ${countOf(state.messages, 'message')}`;
  if (count === 0) return `${deleted}. None is newer than the backup.`;
  const newer = count === 1 ? '1 message that is' : `up to ${countOf(count, 'message')} that are`;
  const reused = hasReusedSequences ? ' It was recreated or rewound after the backup.' : '';
  return `${deleted}, including ${newer} newer than the backup (the latest from ${state.lastTime}).${reused}`;
}

/** Returns the sequence from which all messages are newer than `backupEnd`. The stream's last message must be newer. */
async function findFirstNewer(
  api: JetStreamApi,
  { config, state }: StreamInfo,
  backupLastSeq: bigint,
  backupEnd: bigint,
): Promise<bigint> {
  if (timeOf(state.firstTime) > backupEnd) return state.firstSeq;
  const estimate = state.lastSeq > backupLastSeq ? backupLastSeq + 1n : state.firstSeq;
  // A reply above max_payload closes a leaf connection (2.11+), so messages are not read across one.
  if (!api.answersItself) return estimate;
  try {
    // Binary search. If the stream continues the backup, the first message that is read settles it.
    let [low, high] = [state.firstSeq, estimate > state.firstSeq ? estimate : state.lastSeq];
    for (let seq = high - 1n; low < high; seq = (low + high) / 2n) {
      const message = await nextMessage(api, config.name, seq, '>', 0);
      if (message !== undefined && timeOf(message.time) <= backupEnd) low = message.seq + 1n;
      else high = seq;
    }
    // If the backup's last messages were deleted since, the search ends in that gap.
    return (await nextMessage(api, config.name, low, '>', 0))?.seq ?? low;
  } catch (error) {
    if (isCancelled(error)) throw error;
    // The user may not be allowed to read messages.
    return estimate;
  }
}

function timeOf(time = ''): bigint {
  return isServerTime(time) ? nanosecondsOf(time) : 0n;
}
