import { filterSubjectsOf } from '../../../config/fields/consumerSettings';
import { hasPlaceholderSubject, isWrittenByServer } from '../../../config/names/pausedSubject';
import { effectiveSubjects } from '../../../config/names/subjects';
import { isBackupError } from '../../../errors';
import type { ArchiveSummary, ConsumerInfo, StreamInfo, StreamState } from '../../../model';
import type { JetStreamApi } from '../../../nats/api/jetstreamApi';
import { canReadMessages } from '../../../nats/api/leafNodeLimits';
import { orDenial } from '../../../nats/api/orDenial';
import { readNextMessage } from '../../../nats/messages/storedMessages';
import type { StreamFigures } from '../../../results/runResults';
import { predictLimitRemovals, type ArchiveWithLimits, type LimitRemoval } from '../checks/limitRemovals';

/** The details of a restored stream that can explain why it has fewer messages than its archive. */
export interface RestoredStream extends ArchiveWithLimits {
  summary: ArchiveWithLimits['summary'] & Pick<ArchiveSummary, 'expiring' | 'consumers'>;
  /** The stream's consumers. Undefined if the user may not list them. */
  consumers: readonly ConsumerInfo[] | undefined;
  /** Whether a message may be missing because of its own TTL. */
  canExpireByTtl: boolean;
  rollups?: Rollups | undefined;
  /** Number of the messages that have arrived since the restore and no longer exist. Default: possibly all of them. */
  newerMissingCount?: number | undefined;
  /** The result of `countSubjectEvictions`. Default: one for each new message. */
  subjectEvictions?: number | undefined;
  /** The result of `countConsumedMessages`, for a queue. */
  consumed?: QueueRemovalCause | undefined;
}

/**
 * Result of comparing a stream with its archive. `why` is undefined if the difference is unexplained, which means that
 * messages were lost or deleted messages reappeared. `isUnverified` is set if `why` is only a possible cause.
 */
type MessageComparison = { same: true } | { same: false; why?: string; isUnverified?: true };

/** A reason why messages are removed, and the maximum number that it can account for. */
interface RemovalCause {
  maxRemoved: number;
  cause: string;
}

export interface QueueRemovalCause extends RemovalCause {
  /** The part of `maxRemoved` that has arrived since the restore. */
  newerCount: number;
}

/** Compares a stream's state with its archive, and explains a difference if possible. */
export function explainMessageDifference(
  stream: RestoredStream,
  expected: StreamFigures,
  state: StreamState,
): MessageComparison {
  const newMessageCount = Number(state.lastSeq - BigInt(expected.lastSeq));
  const removedCount = expected.messages + Math.max(0, newMessageCount) - state.messages;
  if (newMessageCount === 0 && removedCount === 0) return { same: true };
  // No publisher can reach a closed stream.
  if (newMessageCount > 0 && hasPlaceholderSubject(stream.sent) && !isWrittenByServer(stream.sent))
    return { same: false };
  const knownCause =
    removedCount > 0
      ? explainFewerMessages(listRemovalCauses(stream, state, newMessageCount), removedCount)
      : explainExtraMessages(stream);
  const possibleCause = removedCount > 0 && knownCause === undefined ? findUnboundedCause(stream, state) : undefined;
  const why = [
    ...(newMessageCount > 0 ? ['new messages have arrived'] : []),
    ...(newMessageCount < 0 ? [explainLowerSequence(stream)] : []),
    ...(removedCount === 0 ? [] : [knownCause ?? possibleCause]),
  ];
  if (why.includes(undefined)) return { same: false };
  return { same: false, why: why.join('; '), ...(possibleCause !== undefined && { isUnverified: true }) };
}

/** Returns a cause that can have removed an unknown number of messages, so that a loss can be neither shown nor excluded. */
function findUnboundedCause({ sent, consumers, rollups }: RestoredStream, state: StreamState): string | undefined {
  if (consumers === undefined && removesAckedMessages(sent)) return 'consumers may have removed messages';
  // An archive's summary has no count for each subject.
  return isStored(rollups?.subject, state) ? 'the rollup of a subject may have removed messages' : undefined;
}

function isStored(seq: bigint | undefined, { lastSeq }: StreamState): boolean {
  return seq !== undefined && seq <= lastSeq;
}

export function removesAckedMessages({ retention }: RestoredStream['sent']): boolean {
  return retention === 'workqueue' || retention === 'interest';
}

/**
 * Explains missing messages with the first cause that accounts for all of them, or otherwise with all causes combined.
 * Returns undefined if even those are not enough.
 */
function explainFewerMessages(causes: readonly RemovalCause[], removedCount: number): string | undefined {
  const singleCause = causes.find(({ maxRemoved }) => removedCount <= maxRemoved);
  if (singleCause !== undefined) return singleCause.cause;
  const contributing = causes.filter(({ maxRemoved }) => maxRemoved > 0);
  const maxRemoved = contributing.reduce((sum, each) => sum + each.maxRemoved, 0);
  return removedCount <= maxRemoved ? contributing.map(({ cause }) => cause).join('; ') : undefined;
}

/** Lists the possible causes of missing messages. Each cause can remove different messages, so their counts add up. */
function listRemovalCauses(stream: RestoredStream, state: StreamState, newMessageCount: number): RemovalCause[] {
  const { summary, sent, rollups, consumed, canExpireByTtl } = stream;
  const newCount = Math.max(0, newMessageCount);
  // A new message that the stream still has, or that another cause counts, must not excuse a missing one of the archive.
  const unstoredCount = Math.min(newCount, (stream.newerMissingCount ?? Infinity) - (consumed?.newerCount ?? 0));
  const limits = predictLimitRemovals(stream).map((removal) => ({
    removal,
    cause: removal.cause,
    maxRemoved: removal.messages + countEvictedMessages(removal, stream, state, newMessageCount),
  }));
  const oldestFirstLimits = limits.filter(({ removal }) => removal.field !== 'max_msgs_per_subject');
  const perSubject = limits.filter(({ removal }) => removal.field === 'max_msgs_per_subject');
  // The server itself publishes delete markers and scheduled messages, which can have a TTL.
  const hasMarkers = Number(sent['subject_delete_marker_ttl'] ?? 0) > 0;
  const publishesWithTtl = hasMarkers || (sent['allow_msg_ttl'] === true && sent['allow_msg_schedules'] === true);
  return [
    ...oldestFirstLimits.sort((a, b) => b.maxRemoved - a.maxRemoved).slice(0, 1),
    ...perSubject,
    ...(consumed === undefined ? [] : [consumed]),
    // An overdue message schedule fires during the restore, and the published message replaces the schedule's own
    // message.
    {
      maxRemoved: sent['allow_msg_schedules'] === true ? newCount : 0,
      cause: 'message schedules fired',
    },
    {
      maxRemoved: (canExpireByTtl ? (summary.expiring ?? 0) : 0) + (publishesWithTtl ? newCount : 0),
      cause: 'per-message TTLs have expired',
    },
    sent.mirror === undefined
      ? { maxRemoved: mayDiscardNewMessages(stream) ? unstoredCount : 0, cause: 'no consumer needs the new messages' }
      : { maxRemoved: unstoredCount, cause: 'the mirror skips sequences that its origin lacks' },
    {
      maxRemoved: isStored(rollups?.all, state) ? Infinity : 0,
      cause: 'a new message rolled up older ones',
    },
  ];
}

/** Returns whether an interest stream accepts a subject that no durable consumer of its archive is known to need. */
function mayDiscardNewMessages({ sent, summary }: RestoredStream): boolean {
  if (sent.retention !== 'interest') return false;
  const filters = summary.consumers.flatMap(({ config }) =>
    config.durable_name === undefined ? [] : [filterSubjectsOf(config)],
  );
  if (filters.some((each) => each.length === 0 || each.includes('>'))) return false;
  const hasOtherSubjects = Boolean(sent.sources ?? sent['subject_transform']);
  return (
    hasOtherSubjects || !effectiveSubjects(sent).every((subject) => filters.some((each) => each.includes(subject)))
  );
}

/** Returns the maximum number of additional messages that a limit removes because new messages have arrived. */
function countEvictedMessages(
  { field, messages }: LimitRemoval,
  { summary, sent, subjectEvictions }: RestoredStream,
  state: StreamState,
  newMessageCount: number,
) {
  if (newMessageCount <= 0) return 0;
  const archivedCount = summary.messages;
  switch (field) {
    case 'max_msgs':
      return Math.max(0, archivedCount + newMessageCount - Number(sent.max_msgs)) - messages;
    case 'max_msgs_per_subject':
      return subjectEvictions ?? newMessageCount;
    case 'max_age':
      // New messages are younger than every archived message, so they can expire only if all archived messages have.
      return messages === archivedCount ? newMessageCount : 0;
    case 'max_bytes': {
      // The size of the new messages is unknown, but they evict older ones only if the stream is full.
      const largest = Math.max(0, ...(summary.spread?.parts ?? []).map(({ bytes }) => bytes));
      return state.bytes + largest > Number(sent.max_bytes) ? archivedCount + newMessageCount - messages : 0;
    }
  }
}

/**
 * Explains a last sequence that is lower than expected. Removing a message never lowers the last sequence. However, the
 * index of a stream that was backed up while in use can record later sequences than the saved messages. Servers from
 * 2.12 on discard those sequences if the stream is replicated or has `persist_mode: async`.
 */
function explainLowerSequence({ summary }: RestoredStream): string | undefined {
  return summary.exact ? undefined : 'the archive lacks messages that arrived during the backup';
}

function explainExtraMessages({ summary }: RestoredStream): string | undefined {
  return summary.exact ? undefined : 'the archive does not record all deletions';
}

const maxInspectedMessages = 100;

/** Sequences of the first new messages that roll up the whole stream, and one subject. */
interface Rollups {
  all?: bigint;
  subject?: bigint;
}

/**
 * Finds the messages after `lastSeq` that roll up older messages, such as the message of a schedule with
 * `Nats-Schedule-Rollup`. Returns undefined if there is none, or if messages cannot be read.
 */
export async function findRollup(api: JetStreamApi, info: StreamInfo, lastSeq: bigint): Promise<Rollups | undefined> {
  const { config } = info;
  if (config['allow_rollup_hdrs'] !== true || !(await canReadMessages(api, info))) return undefined;
  let seq = lastSeq;
  let found: Rollups | undefined;
  for (let count = 0; count < maxInspectedMessages; count++) {
    const message = await orDenial(readNextMessage(api, config.name, seq + 1n, '>', 0));
    if (message === undefined || isBackupError(message)) break;
    seq = message.seq;
    // The server ignores the letter case of the value.
    const scope = message.headers.find(([name]) => name === 'Nats-Rollup')?.[1].toLowerCase();
    if (scope === 'all') return { ...found, all: seq };
    if (scope === 'sub') found ??= { subject: seq };
  }
  return found;
}
