import { toCheckpointTime } from '../../../../archive/bytes/sequenceRecorder';
import { isCancelled } from '../../../../errors';
import type { StreamInfo } from '../../../../model';
import type { JetStreamApi } from '../../../../nats/api/jetstreamApi';
import { canReadMessages } from '../../../../nats/api/leafNodeLimits';
import { toStreamState } from '../../../../nats/api/replies';
import { readLiveSequences } from '../../../../nats/messages/readLiveSequences';
import { readNextMessage } from '../../../../nats/messages/storedMessages';
import { maxBigint, minBigint } from '../../../../util/bigintBounds';
import { clipRanges, containsRange, countCommonSequences, countSequences } from '../../../../util/sequenceRanges';
import { isServerTime, parseTimeToNanoseconds } from '../../../../util/serverTime';
import { countOf } from '../../../../util/text/format';
import type { PlannedUpload } from '../restorePlan';
import { treatAsUnknown, type ArchiveLookup } from './archiveLookup';
import { toDetail, type PlanWarning } from '../../../run/planNotes';

/** How an existing stream relates to the backup that replaces it. */
interface NewerMessages {
  /** Upper bound for the number of messages that were stored after the backup's last message. */
  count: number;
  /** The sequence at which those messages start. Undefined if there are none. */
  firstSeq?: bigint;
  /** Whether the stream reused sequences of the backup for other messages, because it was recreated or rewound. */
  hasReusedSequences: boolean;
  /** Whether messages could not be read, so that `count` assumes that the stream continues the backup. */
  isEstimate?: boolean;
  /** Time of the last message that `count` does not include. Undefined if there is none, or it could not be read. */
  precedingTime?: string | undefined;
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
  const { messages, lastSeq, lastTime } = live.state;
  const { summary, state, archived, backupEnd } = inspectBackup(upload);
  const liveEnd = parseTimeOrZero(lastTime);
  // A stream that was restored from this backup ends at the same time, even if it then skipped sequences.
  if (liveEnd <= backupEnd) {
    const hasReusedSequences = liveEnd !== backupEnd && liveEnd !== archived && lastSeq > summary.lastSeq;
    return { count: 0, hasReusedSequences, precedingTime: lastTime };
  }
  if (messages === 0) return { count: 0, hasReusedSequences: lastSeq <= summary.lastSeq };
  const estimate = lastSeq > summary.lastSeq ? summary.lastSeq + 1n : live.state.firstSeq;
  const found = await findFirstNewerSequence(api, live, estimate, backupEnd);
  const firstNewer = found?.seq ?? estimate;
  return {
    count: Math.min(messages, Number(lastSeq - firstNewer) + 1),
    firstSeq: firstNewer,
    // The index in the archive of a busy stream can end with messages that arrived too late to be saved.
    hasReusedSequences: firstNewer <= minBigint(summary.lastSeq, state.lastSeq || summary.lastSeq),
    isEstimate: found === undefined && estimate > live.state.firstSeq,
    precedingTime: found?.precedingTime,
  };
}

/**
 * Returns an upper bound for the other messages that a backup lacks. Sequences prove nothing, because the stream may come from
 * another server. Its history matches only if the backup has the last of those messages, which its time in nanoseconds identifies.
 */
export async function countOlderMessages(
  api: JetStreamApi,
  live: StreamInfo,
  upload: PlannedUpload,
  { count, firstSeq = live.state.lastSeq + 1n, precedingTime, hasReusedSequences }: NewerMessages,
  lookup: ArchiveLookup,
): Promise<number> {
  const { state, created } = live;
  const { summary, state: saved, archived, backupEnd } = inspectBackup(upload);
  const candidates = state.messages - count;
  const time = parseTimeOrZero(precedingTime);
  if (precedingTime === undefined || time < parseTimeOrZero(summary.firstTime ?? saved.firstTime)) return candidates;
  const reachesEnd = time === backupEnd || time === archived;
  // A stream that stopped before the backup's end can still have the messages that were deleted later.
  const isBehind = !reachesEnd && (count === 0 || hasReusedSequences);
  // So can another copy of the stream, which hides them in its totals if it lacks other messages.
  const mayHideGaps =
    (state.firstSeq > summary.firstSeq || state.numDeleted > 0) &&
    created !== upload.source.manifestEntry?.sample?.['created'];
  const gaps = Number(summary.lastSeq - summary.firstSeq) + 1 - summary.messages;
  const counted =
    gaps > 0 && candidates > 0
      ? await countLackingSequences(api, live, upload, firstSeq, lookup).catch(treatAsUnknown)
      : undefined;
  const excess = Math.max(0, candidates - summary.messages, Number(summary.firstSeq - state.firstSeq));
  const lacking = counted ?? (isBehind || mayHideGaps ? gaps : 0) + excess;
  if (lacking >= candidates) return candidates;
  if (reachesEnd) return lacking;
  const found = await lookup.readMessage(upload.source, { since: precedingTime });
  return found && parseTimeOrZero(found.time) === time ? lacking : candidates;
}

/**
 * Counts the messages below `endSeq` whose sequences the backup lacks. Returns undefined if the sequences cannot be listed, or
 * may belong to other messages in the backup, as they do after a merge.
 */
async function countLackingSequences(
  api: JetStreamApi,
  live: StreamInfo,
  { source }: PlannedUpload,
  endSeq: bigint,
  lookup: ArchiveLookup,
): Promise<number | undefined> {
  const { ranges } = await readLiveSequences(api.connection, live.config.name);
  if (ranges === undefined || !(await canReadMessages(api, live))) return undefined;
  const older = clipRanges(ranges, 0, Number(endSeq) - 1);
  const saved = (await lookup.readSummary(source))?.sequences;
  const [seq, time] = saved?.checkpoints.findLast(([each]) => containsRange(older, each)) ?? [];
  if (saved === undefined || seq === undefined) return undefined;
  const message = await readNextMessage(api, live.config.name, BigInt(seq), '>', 0);
  if (toCheckpointTime(Number(parseTimeOrZero(message?.time))) !== time) return undefined;
  return countSequences(older) - countCommonSequences(older, saved.ranges);
}

/** Returns a backup as it was before any filter, with the times of its end and of its last record, which are 0 if unknown. */
function inspectBackup(upload: PlannedUpload) {
  const { original: summary = upload.summary, originalState = upload.source.state } = upload.rewritten ?? {};
  // The state that the server announced covers deleted last messages. On a busy stream it can be ahead of the archive.
  const state = toStreamState(originalState);
  const announced = state.lastSeq > summary.lastSeq ? 0n : parseTimeOrZero(state.lastTime);
  const archived = parseTimeOrZero(summary.lastTime);
  return { summary, state, archived, backupEnd: maxBigint(announced, archived) };
}

/** Returns the plan's warning about the messages that a replace deletes. */
export function describeMessagesLost(
  { state }: StreamInfo,
  { count, hasReusedSequences, isEstimate }: NewerMessages,
  olderCount: number,
): PlanWarning {
  if (state.messages === 0) return toDetail('The existing stream will be deleted. It has no messages.');
  const deleted = `The existing stream will be deleted with its ${countOf(state.messages, 'message')}`;
  if (olderCount === state.messages && hasReusedSequences)
    return `${deleted}. It is a different stream than the one in the backup, so all of them may be lost.`;
  if (isEstimate)
    return `${deleted}. The backup may lack the last ${countOf(count, 'message')} or all of them, because they could not be read for a comparison.`;
  if (olderCount > 0 && count + olderCount === state.messages) return `${deleted}, which the backup may not have.`;
  if (olderCount > 0)
    return `${deleted}, including up to ${countOf(count + olderCount, 'message')} that the backup lacks.`;
  if (count === 0) return toDetail(`${deleted}. None is newer than the backup.`);
  const newer = count === 1 ? '1 message that is' : `up to ${countOf(count, 'message')} that are`;
  const rewoundNote = hasReusedSequences ? ' It was recreated or rewound after the backup.' : '';
  const text = `${deleted}, including ${newer} newer than the backup (the latest from ${state.lastTime}).${rewoundNote}`;
  return { kind: 'newerRemoved', text };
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
): Promise<{ seq: bigint; precedingTime?: string | undefined } | undefined> {
  const { config, state } = live;
  if (parseTimeOrZero(state.firstTime) > backupEnd) return { seq: state.firstSeq };
  if (!(await canReadMessages(api, live))) return undefined;
  try {
    // Binary search. If the stream continues the backup, the first read is enough.
    let precedingTime: string | undefined;
    let low = state.firstSeq;
    let high = estimate > state.firstSeq ? estimate : state.lastSeq;
    for (let seq = high - 1n; low < high; seq = (low + high) / 2n) {
      const message = await readNextMessage(api, config.name, seq, '>', 0);
      if (message !== undefined && parseTimeOrZero(message.time) <= backupEnd) {
        low = message.seq + 1n;
        precedingTime = message.time;
      } else high = seq;
    }
    // If the backup's last messages were deleted since, the search ends in that gap.
    const next = await readNextMessage(api, config.name, low, '>', 0);
    return { seq: next?.seq ?? state.lastSeq + 1n, precedingTime };
  } catch (error) {
    if (isCancelled(error)) throw error;
    // The user may not be allowed to read messages.
    return undefined;
  }
}

export function parseTimeOrZero(time = ''): bigint {
  return isServerTime(time) ? parseTimeToNanoseconds(time) : 0n;
}
