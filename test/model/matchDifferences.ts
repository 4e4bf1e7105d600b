import { isDeepStrictEqual } from 'node:util';
import type { PlannedStream } from '../../src/engine/jobs/restore/plan/restorePlan';
import type { StreamRestoreResult } from '../../src/engine/results/runResults';
import type { NatsServer } from '../support/servers/natsServer';
import { pairConsumer, type ConsumerPair } from './compareConsumers';
import { findUnsettledSequences, wasPublished, type Ledger } from './ledger';
import type { ObservedConsumer, ObservedMessage, ObservedStream } from './observedStream';
import type { StreamBackupStates } from './streamBackupStates';

/** Servers, results and stream states that determine whether a known server limitation explains a difference. */
export interface DifferenceContext {
  origin: Pick<NatsServer, 'version' | 'storeDirectory'>;
  target?: Pick<NatsServer, 'version'>;
  backedUp: StreamBackupStates;
  /** All operations on the stream, with the server's errors. */
  history: readonly string[];
  planned?: Pick<PlannedStream, 'warnings' | 'trimmed'>;
  reported?: Pick<StreamRestoreResult, 'explained'>;
  restored?: ObservedStream;
}

/** Returns whether a limitation explains a difference. */
export type DifferenceMatcher = (difference: string, context: DifferenceContext) => boolean;

/** A changed field of a consumer. */
interface ConsumerChange extends ConsumerPair {
  field: string;
  restored: ObservedStream;
}

/** An increment is merged into an archive that is written in the same way as a converted one. */
export function isConvertedToV1({ backedUp: { result } }: DifferenceContext): boolean {
  return result.format === 'v2' || result.increment !== undefined;
}

/** Returns a matcher that considers only changed fields of a consumer that exists before and after the restore. */
export function matchConsumer(
  matches: (change: ConsumerChange, context: DifferenceContext) => boolean,
): DifferenceMatcher {
  return (difference, context) => {
    const change = parseConsumerChange(difference, context);
    return change !== undefined && matches(change, context);
  };
}

export function parseConsumerChange(
  difference: string,
  { backedUp, restored }: DifferenceContext,
): ConsumerChange | undefined {
  const [, name = '', field = ''] = /^consumer (\S+): (\w+) is /.exec(difference) ?? [];
  if (restored === undefined) return undefined;
  const pair = pairConsumer(name, backedUp, restored);
  return pair && { ...pair, field, restored };
}

/** Returns whether the restored consumer has the saved configuration without these fields. */
export function lacksOnly(fields: readonly string[], saved: ObservedConsumer, found: ObservedConsumer): boolean {
  const kept = Object.entries(saved.config).filter(([field]) => !fields.includes(field));
  return isDeepStrictEqual(Object.fromEntries(kept), found.config);
}

/** Returns whether the pending count has risen, at most to the number of sequences after the saved position. */
export function countsLaterSequencesAsPending({ field, saved, found, restored }: ConsumerChange): boolean {
  const position = restored.consumers.get(saved.name)?.delivered.stream_seq ?? restored.lastSeq;
  return (
    field === 'num_pending' && found.num_pending > saved.num_pending && found.num_pending <= restored.lastSeq - position
  );
}

/** Returns the existing messages above the ack floor that a consumer has delivered and must still redeliver. */
export function findOwedSequences({ saved, restored }: ConsumerChange, ledger: Ledger): number[] {
  return findUnsettledSequences(ledger, saved.name).filter(
    (seq) => seq > saved.ack_floor.stream_seq && seq <= saved.delivered.stream_seq && restored.messages.has(seq),
  );
}

/** Returns the messages that existed during the entire backup. */
export function findKeptMessages({ before, after }: StreamBackupStates): ObservedMessage[] {
  return [...before.messages.values()].filter(({ seq }) => after.messages.has(seq));
}

/**
 * Returns the removed sequences that an outdated V1 index lets reappear. A snapshot reads the index after the blocks
 * (`streamSnapshot` in filestore.go), so the index is outdated only if the messages changed during the backup. A message
 * that a client deleted stays deleted, because the blocks have its tombstone.
 */
export function findRemovalsKnownOnlyToIndex(backedUp: StreamBackupStates): number[] {
  const { before, after, ledger } = backedUp.unfiltered ?? backedUp;
  if (before.lastSeq === after.lastSeq && before.messages.size === after.messages.size) return [];
  return [...ledger.published.keys()].filter(
    (seq) => seq <= before.lastSeq && !before.messages.has(seq) && !ledger.deleted.has(seq),
  );
}

export function isReappearanceReported({ backedUp: { result } }: DifferenceContext): boolean {
  return result.differsBecause?.endsWith('the server did not record which') === true;
}

/** Returns how many more messages a backup has than its stream, or NaN if the difference is of another kind. */
export function countExtraMessages(difference: string, { before, result }: StreamBackupStates): number {
  return difference.startsWith('backup is ') ? result.messages - before.messages.size : NaN;
}

/** Returns whether a difference results from additional messages that the model published at one of `sequences`. */
export function matchesExtraMessages(
  difference: string,
  context: DifferenceContext,
  sequences: readonly number[],
): boolean {
  const { backedUp, restored } = context;
  const extraCount = countExtraMessages(difference, backedUp);
  if (restored === undefined) return sequences.length > 0 && extraCount >= 0 && extraCount <= sequences.length;
  const extra = [...restored.messages.values()].filter(
    (message) => sequences.includes(message.seq) && wasPublished(backedUp.ledger, message),
  );
  const change = parseConsumerChange(difference, context);
  if (change === undefined) return extra.some(({ seq }) => difference === `message ${seq} did not exist`);
  const increase = change.found.num_pending - change.saved.num_pending;
  return change.field === 'num_pending' && increase > 0 && increase <= extra.length;
}

/** Extracts the sequence from a "message N is missing" difference, or returns NaN. */
export function parseMissingSequence(difference: string): number {
  return Number(/^message (\d+) is missing/.exec(difference)?.[1] ?? NaN);
}
