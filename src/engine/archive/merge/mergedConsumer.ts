import { filterSubjectsOf } from '../../config/fields/consumerSettings';
import { isSourcingConsumer } from '../../config/names/serverOwned';
import type { ConsumerConfig } from '../../model';
import { maxBigint } from '../../util/bigintBounds';
import type { ArchivedConsumer, ConsumerState } from '../bytes/consumerState';
import { createMessageFilter } from '../messages/messageFilter';
import { type MessageRecord, sequenceOf } from '../messages/messageSource';
import type { MergeLayout } from './mergeLayout';

/** Maximum number of owed messages that are written as pending entries, even if `max_ack_pending` allows more. */
const maxOwedEntries = 65_536;

/** A delivery time so early that every acknowledgment timeout has passed, in nanoseconds since the Unix epoch. */
const expiredTime = 1_000_000_000n;

/** A consumer of one of the two archives of a merge. */
export interface InputConsumer extends ArchivedConsumer {
  /** Whether the snapshot omitted the consumer. It is restored with a position, but without pending entries. */
  isOmitted: boolean;
  /** Whether the consumer was ahead of its stream, so that it has passed messages without delivering them. */
  isAhead: boolean;
}

/** The effect of a merge on one consumer. */
export interface ConsumerEffect {
  name: string;
  /** Number of returning messages behind the consumer's position that it receives. */
  owed: number;
  /** Number of other messages that it receives, although it had received them before. */
  repeated: number;
  /** Whether a client may hold a message whose acknowledgment would refer to another message after the merge. */
  mayAcknowledgeLate: boolean;
}

/** Returns a function that tests whether a consumer had acknowledged the message at a sequence. */
export function createAcknowledgmentTest({ state, isAhead }: InputConsumer): (seq: number) => boolean {
  const open = new Set([...state.pending, ...state.redelivered].map(({ seq }) => Number(seq)));
  const delivered = isAhead ? 0 : Number(state.delivered.stream);
  return (seq) => seq <= delivered && !open.has(seq);
}

/**
 * Builds the state that a live consumer needs after a merge. The consumer is *owed* each returning message that matches its
 * filter, lies behind its position and was not acknowledged in the backup. Pass it the merged messages that match its filter, in order.
 */
export class MergedConsumer {
  /** The last sequence that the consumer has passed, in the merged stream. */
  readonly livePosition: number;
  /** The sequence after which it continues, unless owed messages make it rewind further. */
  private readonly position: number;
  readonly subjects: string[];
  private readonly wasAcknowledged: (message: MessageRecord) => boolean;
  private readonly canBeOwed: boolean;
  private readonly maxEntries: number;
  /** The first owed sequences, up to one more than `maxEntries`. */
  private readonly owed: number[] = [];
  private owedCount = 0;
  /** Number of messages that a rewind to the first owed one would repeat. */
  private repeatsBehind = 0;
  /** Number of messages after the position that the consumer has had before. */
  private repeatsAhead = 0;

  /**
   * @param saved The consumer of the same name in the backup.
   * @param hasOutlivedBackup Whether the live stream was created before the backup.
   * @param receivedTailEnd The last of a mirror's messages that the consumer has received before. Default: none.
   */
  constructor(
    private readonly live: InputConsumer,
    saved: InputConsumer | undefined,
    private readonly layout: MergeLayout,
    hasOutlivedBackup: boolean,
    receivedTailEnd = 0,
  ) {
    const { config } = live;
    this.subjects = filterSubjectsOf(config);
    // A work queue removes each acknowledged message, so those in its backup are all unfinished.
    const isQueue = layout.backup.config.retention === 'workqueue';
    const wasProcessed =
      saved === undefined || isQueue ? () => false : createProcessedTest(saved, layout.shifts.returning);
    const backupEnd = layout.backup.tail?.after ?? Infinity;
    const wasReceived = (seq: number) => seq > backupEnd && seq <= receivedTailEnd;
    this.wasAcknowledged = (message) => wasReceived(sequenceOf(message)) || wasProcessed(message);
    const isOrdered = config.durable_name === undefined && config['ack_policy'] === 'none';
    const readsAll = (config['deliver_policy'] ?? 'all') === 'all';
    this.canBeOwed = !isOrdered && !isSourcingConsumer(config) && (saved !== undefined || readsAll);
    this.maxEntries = live.isOmitted ? 0 : findMaxPendingEntries(config) - live.state.pending.length;
    this.livePosition = findMergedPosition(live, layout);
    // A consumer keeps its position if the stream loses its end, and then skips the messages that reuse those sequences.
    // So does one that was restored with only the start of its stream, which then has a new creation time.
    const { firstNewerSeq, lastOlderSeq } = layout.history;
    const wasAhead =
      (hasOutlivedBackup || lastOlderSeq > 0) &&
      layout.shifts.newer > 0 &&
      (saved?.state.delivered.stream ?? 0) >= firstNewerSeq;
    const beforeNewer = layout.toMergedSeq(firstNewerSeq) - 1;
    this.position = wasAhead && this.canBeOwed ? Math.min(this.livePosition, beforeNewer) : this.livePosition;
  }

  /** Returns whether the consumer will deliver the message. */
  addReturning(message: MessageRecord): boolean {
    const seq = sequenceOf(message);
    const wasAcknowledged = this.wasAcknowledged(message);
    if (seq > this.position) {
      if (wasAcknowledged) this.repeatsAhead++;
      return true;
    }
    if (wasAcknowledged || !this.canBeOwed) {
      this.addPassed(message);
      return false;
    }
    if (this.owedCount++ <= Math.max(0, this.maxEntries)) this.owed.push(seq);
    return true;
  }

  /** Adds a message that the consumer is not owed. */
  addPassed(message: MessageRecord): void {
    const seq = sequenceOf(message);
    if (seq > this.livePosition) return;
    if (seq > this.position) this.repeatsAhead++;
    else if (this.owedCount > 0) this.repeatsBehind++;
  }

  finish(): { consumer: InputConsumer; effect: ConsumerEffect } {
    const { live, layout, owed } = this;
    const [firstOwed] = owed;
    const isRewound = firstOwed !== undefined && this.shouldRewind(firstOwed);
    const state = isRewound ? this.buildState(firstOwed - 1, []) : this.buildState(this.position, owed);
    const effect = {
      name: live.name,
      owed: this.owedCount,
      repeated: this.repeatsAhead + (isRewound ? this.repeatsBehind : 0),
      mayAcknowledgeLate:
        layout.shifts.newer > 0 &&
        live.config['ack_policy'] !== 'none' &&
        live.state.delivered.stream >= layout.history.firstNewerSeq,
    };
    return { consumer: { ...live, state }, effect };
  }

  private shouldRewind(firstOwed: number): boolean {
    const { shifts, live } = this.layout;
    // A late acknowledgment of a renumbered message would remove the pending entry that now has its old sequence.
    const wasSequenceReused = shifts.newer > 0 && firstOwed <= live.lastSeq;
    // A rewind that repeats nothing is better than pending entries, which count against `max_deliver`.
    return this.owedCount > this.maxEntries || wasSequenceReused || this.repeatsBehind === 0;
  }

  private buildState(position: number, owed: readonly number[]): ConsumerState {
    const { state, config } = this.live;
    const stream = BigInt(position);
    const owedSet = new Set(owed);
    const move = <Entry extends { seq: bigint }>(entries: readonly Entry[]) =>
      entries
        .map((entry) => ({ ...entry, seq: BigInt(this.layout.toMergedSeq(Number(entry.seq))) }))
        .filter(({ seq }) => seq <= stream && !owedSet.has(Number(seq)));
    const floor = state.ackFloor.consumer;
    // The server moves its ack floor to a message whose consumer sequence follows the floor, and then drops the entries
    // below it (`processAckMsg`, `checkPending`). Both sequences of the entries must therefore be in the same order.
    const pending = [...move(state.pending), ...owed.map((seq) => ({ seq: BigInt(seq), nanoseconds: expiredTime }))]
      .sort((a, b) => Number(a.seq - b.seq))
      .map((entry, index) => ({ ...entry, consumerSeq: floor + BigInt(index + 1) }));
    // A server treats a state of zeros as a new consumer, and would apply its deliver policy again.
    const needsState = position === 0 && this.owedCount > 0 && config['deliver_policy'] !== 'all';
    const consumer = maxBigint(state.delivered.consumer, needsState ? 1n : floor + BigInt(pending.length));
    const delivered = { consumer, stream };
    const ackFloor = pending[0] === undefined ? delivered : { consumer: floor, stream: pending[0].seq - 1n };
    return { delivered, ackFloor, pending, redelivered: move(state.redelivered) };
  }
}

/** Returns a function that tests whether a consumer of the backup had processed a message whose sequence has been shifted. */
function createProcessedTest(saved: InputConsumer, shift: number): (message: MessageRecord) => boolean {
  const matches = createMessageFilter({ subjects: filterSubjectsOf(saved.config) });
  const isAcknowledged = createAcknowledgmentTest(saved);
  return (message) => isAcknowledged(sequenceOf(message) - shift) && matches(message);
}

/** Returns how many messages a consumer can safely receive as redeliveries. */
function findMaxPendingEntries(config: ConsumerConfig): number {
  // Other consumers never deliver a pending entry, or cover it with the acknowledgment of a later message.
  if (config['ack_policy'] !== 'explicit' || config['max_deliver'] === 1) return 0;
  // Redeliveries ignore `max_ack_pending`, so more of them would flood the clients.
  const limit = Number(config['max_ack_pending'] ?? 0);
  return limit > 0 ? Math.min(limit, maxOwedEntries) : maxOwedEntries;
}

function findMergedPosition({ state, isAhead }: InputConsumer, layout: MergeLayout): number {
  const { firstNewerSeq, lastOlderSeq } = layout.history;
  const delivered = Number(state.delivered.stream);
  const beforeNewer = layout.toMergedSeq(firstNewerSeq) - 1;
  if (isAhead) return beforeNewer;
  const hasPassedOlder = layout.shifts.newer > 0 && delivered >= lastOlderSeq;
  if (delivered < firstNewerSeq) return hasPassedOlder ? beforeNewer : delivered;
  return layout.toMergedSeq(Math.min(delivered, layout.live.lastSeq));
}
