import { isCancelled } from '../../../../errors';
import type { StreamInfo } from '../../../../model';
import type { JetStreamApi } from '../../../../nats/api/jetstreamApi';
import { canReadMessages } from '../../../../nats/api/leafNodeLimits';
import { toStreamState } from '../../../../nats/api/replies';
import { readNextMessage } from '../../../../nats/messages/storedMessages';
import { maxBigint, minBigint } from '../../../../util/bigintBounds';
import { isServerTime, parseTimeToNanoseconds } from '../../../../util/serverTime';
import { countOf } from '../../../../util/text/format';
import type { PlannedUpload } from '../restorePlan';
import { toDetail, type PlanWarning } from '../../../run/planNotes';

/** How an existing stream relates to the backup that replaces it. */
interface NewerMessages {
  /** Upper bound for the number of messages that were stored after the backup's last message. */
  count: number;
  /** Whether the stream reused sequences of the backup for other messages, because it was recreated or rewound. */
  hasReusedSequences: boolean;
  /** Whether messages could not be read, so that `count` assumes that the stream continues the backup. */
  isEstimate?: boolean;
}

/**
 * Counts the messages of an existing stream that are newer than a backup, and detects reused sequences. Compares
 * timestamps, because a fresh stream reuses sequences.
 */
export async function findNewerMessages(
  api: JetStreamApi,
  live: StreamInfo,
  upload: PlannedUpload,
): Promise<NewerMessages> {
  const { original: summary = upload.summary, originalState = upload.source.state } = upload.rewritten ?? {};
  const { messages, lastSeq, lastTime } = live.state;
  // The state that the server announced covers deleted last messages. On a busy stream it can be ahead of the archive.
  const state = toStreamState(originalState);
  const announced = state.lastSeq > summary.lastSeq ? 0n : parseTimeOrZero(state.lastTime);
  const archived = parseTimeOrZero(summary.lastTime);
  const backupEnd = maxBigint(announced, archived);
  const liveEnd = parseTimeOrZero(lastTime);
  // A stream that was restored from this backup ends at the same time, even if it then skipped sequences.
  if (liveEnd <= backupEnd)
    return { count: 0, hasReusedSequences: liveEnd !== backupEnd && liveEnd !== archived && lastSeq > summary.lastSeq };
  if (messages === 0) return { count: 0, hasReusedSequences: lastSeq <= summary.lastSeq };
  const estimate = lastSeq > summary.lastSeq ? summary.lastSeq + 1n : live.state.firstSeq;
  const found = await findFirstNewerSequence(api, live, estimate, backupEnd);
  const firstNewer = found ?? estimate;
  return {
    count: Math.min(messages, Number(lastSeq - firstNewer) + 1),
    // The index in the archive of a busy stream can end with messages that arrived too late to be saved.
    hasReusedSequences: firstNewer <= minBigint(summary.lastSeq, state.lastSeq || summary.lastSeq),
    isEstimate: found === undefined && estimate > live.state.firstSeq,
  };
}

/** Counts the other messages that a backup lacks, such as those that a merge has brought back since. */
export function countOlderMessages({ state }: StreamInfo, upload: PlannedUpload, newer: NewerMessages): number {
  const backup = upload.rewritten?.original ?? upload.summary;
  const candidates = state.messages - newer.count;
  if (parseTimeOrZero(state.lastTime) < parseTimeOrZero(backup.firstTime)) return candidates;
  return Math.min(candidates, Math.max(0, candidates - backup.messages, Number(backup.firstSeq - state.firstSeq)));
}

/** Returns the plan's warning about the messages that a replace deletes. */
export function describeMessagesLost(
  { state }: StreamInfo,
  { count, hasReusedSequences, isEstimate }: NewerMessages,
  olderCount: number,
): PlanWarning {
  if (state.messages === 0) return toDetail('The existing stream will be deleted. It has no messages.');
  const deleted = `The existing stream will be deleted with its ${countOf(state.messages, 'message')}`;
  if (count === 0 && hasReusedSequences)
    return `${deleted}. It is a different stream than the one in the backup, so all of them may be lost.`;
  if (olderCount > 0)
    return `${deleted}, including up to ${countOf(count + olderCount, 'message')} that the backup lacks.`;
  if (count === 0) return toDetail(`${deleted}. None is newer than the backup.`);
  const newer = count === 1 ? '1 message that is' : `up to ${countOf(count, 'message')} that are`;
  const rewoundNote = hasReusedSequences ? ' It was recreated or rewound after the backup.' : '';
  const text = `${deleted}, including ${newer} newer than the backup (the latest from ${state.lastTime}).${rewoundNote}`;
  return isEstimate === true
    ? `${text} More messages may be lost if the stream was rewound, which could not be checked.`
    : { kind: 'newerRemoved', text };
}

/**
 * Returns the sequence from which all messages are newer than `backupEnd`, or undefined if messages cannot be read. The
 * stream's last message must be newer.
 */
async function findFirstNewerSequence(
  api: JetStreamApi,
  live: StreamInfo,
  estimate: bigint,
  backupEnd: bigint,
): Promise<bigint | undefined> {
  const { config, state } = live;
  if (parseTimeOrZero(state.firstTime) > backupEnd) return state.firstSeq;
  if (!(await canReadMessages(api, live))) return undefined;
  try {
    // Binary search. If the stream continues the backup, the first read is enough.
    let low = state.firstSeq;
    let high = estimate > state.firstSeq ? estimate : state.lastSeq;
    for (let seq = high - 1n; low < high; seq = (low + high) / 2n) {
      const message = await readNextMessage(api, config.name, seq, '>', 0);
      if (message !== undefined && parseTimeOrZero(message.time) <= backupEnd) low = message.seq + 1n;
      else high = seq;
    }
    // If the backup's last messages were deleted since, the search ends in that gap.
    return (await readNextMessage(api, config.name, low, '>', 0))?.seq ?? state.lastSeq + 1n;
  } catch (error) {
    if (isCancelled(error)) throw error;
    // The user may not be allowed to read messages.
    return undefined;
  }
}

function parseTimeOrZero(time = ''): bigint {
  return isServerTime(time) ? parseTimeToNanoseconds(time) : 0n;
}
