import { isDeepStrictEqual } from 'node:util';
import type { PlannedStream } from '../../src/engine/jobs/restore/plan/restorePlan';
import type { StreamRestoreResult } from '../../src/engine/results/runResults';
import { minorVersionOf } from '../../src/engine/util/serverVersion';
import type { NatsServer } from '../support/servers/natsServer';
import { hasArchiveV2 } from '../support/servers/tools';
import {
  findMatchingMessages,
  isAckFloorSafe,
  listConfigs,
  normalizePositions,
  wasIdleDuringBackup,
  type StreamBackupStates,
} from './checkResults';
import { findUnsettledSequences, wasPublished } from './ledger';
import { isOverLimit, type ObservedConsumer, type ObservedMessage, type ObservedStream } from './observedStream';
import { hasReportedBlockDamage, isBlockDamagedOnDisk } from './serverDamage';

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

/**
 * Server behavior that makes a backup or a restore differ from the original. `matches` must rest on evidence from the
 * model's ledger or from a server. It may also require the engine to report the difference, but a report is no evidence.
 */
export interface Limitation {
  name: string;
  /** Versions of the backed-up server that are affected. Default: all. */
  origin?: (version: string) => boolean;
  /** Versions of the restoring server that are affected. Default: all. */
  target?: (version: string) => boolean;
  /** Whether runs with `--chains` cannot cause it. Default: false. */
  isAbsentFromChains?: boolean;
  /** Whether it can take hundreds of runs to occur. Default: false. */
  isRare?: boolean;
  matches: (difference: string, context: DifferenceContext) => boolean;
}

/** A changed field of a consumer. Both states have normalized positions. */
interface ConsumerChange {
  field: string;
  saved: ObservedConsumer;
  found: ObservedConsumer;
  restored: ObservedStream;
}

/** Minor version that introduced each field of the model's stream configurations, from the server's `StreamConfig`. */
const minorVersionByField: Readonly<Record<string, number>> = {
  compression: 10,
  first_seq: 10,
  metadata: 10,
  subject_transform: 10,
  allow_msg_ttl: 11,
  subject_delete_marker_ttl: 11,
  persist_mode: 12,
  allow_batched: 14,
};

/** Known server limitations, each matched as narrowly as possible. */
export const limitations: readonly Limitation[] = [
  {
    name: 'backing up memory streams requires 2.15',
    origin: (version) => !hasArchiveV2(version),
    isAbsentFromChains: true,
    matches: (difference, { backedUp }) =>
      difference.startsWith('backup configurationOnly') && backedUp.before.config['storage'] === 'memory',
  },
  {
    name: 'a server drops the configuration fields of later versions',
    origin: isAfter29,
    target: (version) => minorVersionOf(version) < Math.max(...Object.values(minorVersionByField)),
    matches: (difference, { target, planned }) => {
      const [, field = ''] = /^config (\w+) is undefined, /.exec(difference) ?? [];
      const isWarned = planned?.warnings.some((text) => text.includes(field)) === true;
      return target !== undefined && minorVersionOf(target.version) < (minorVersionByField[field] ?? 0) && isWarned;
    },
  },
  {
    name: '2.9 has no filter_subjects, and rejects a last_per_subject consumer without a filter',
    origin: isAfter29,
    target: is29,
    isRare: true,
    matches: (difference, { backedUp: { before, after } }) =>
      /^refused: .* "last_per_subject" requires filter_subject/.test(difference) &&
      [...before.consumers.values(), ...after.consumers.values()].some(
        ({ config }) => config['deliver_policy'] === 'last_per_subject' && config['filter_subject'] === undefined,
      ),
  },
  {
    name: 'a consumer with memory storage keeps its position in a V1 archive only if it gets file storage',
    target: (version) => !hasArchiveV2(version),
    isRare: true,
    matches: matchConsumer(
      ({ field, saved, found }, context) =>
        field === 'config' &&
        isConvertedToV1(context) &&
        saved.config['mem_storage'] === true &&
        lacksOnly(['mem_storage'], saved, found),
    ),
  },
  {
    name: '2.9 counts the missing sequences between two blocks as pending for a consumer without a filter',
    target: is29,
    isRare: true,
    matches: matchConsumer(
      (change) =>
        change.saved.config['filter_subject'] === undefined &&
        change.saved.config['filter_subjects'] === undefined &&
        countsLaterSequencesAsPending(change),
    ),
  },
  {
    name: '2.9 ignores filter_subjects',
    origin: isAfter29,
    target: is29,
    matches: matchConsumer((change, context) => {
      const { field, saved, found } = change;
      const isWarned = context.planned?.warnings.some((text) => text.includes('filter_subjects')) === true;
      if (saved.config['filter_subjects'] === undefined || !isWarned) return false;
      if (field !== 'config') return countsLaterSequencesAsPending(change);
      return (
        lacksOnly(['filter_subjects'], saved, found) ||
        (isConvertedToV1(context) && lacksOnly(['filter_subjects', 'mem_storage'], saved, found))
      );
    }),
  },
  {
    name: 'a V2 archive has no position beyond the last message, and 2.9 does not return to the configured start',
    target: is29,
    isRare: true,
    matches: matchConsumer(
      ({ field, saved, found, restored }, { backedUp: { result } }) =>
        result.format === 'v2' &&
        (field === 'delivered' || field === 'ack_floor') &&
        Number(saved.config['opt_start_seq'] ?? 0) > restored.lastSeq + 1 &&
        found[field].stream_seq === restored.lastSeq &&
        found.delivered.consumer_seq === 0,
    ),
  },
  {
    name: 'a purge by subject can move an ack floor past pending messages, which makes the backup incomplete',
    origin: isAfter29,
    isRare: true,
    matches: matchConsumer(({ field, saved, found }, { backedUp: { ledger, result } }) => {
      const { name, ack_floor: floor, delivered } = saved;
      const isReported = new RegExp(`unacknowledged messages to .*\\b${name}\\b`).test(result.error?.message ?? '');
      const hasPassedPending = findUnsettledSequences(ledger, name).some((seq) => seq <= floor.stream_seq);
      if (!isReported || !ledger.purgedBySubject.has(name) || !hasPassedPending) return false;
      if (field === 'delivered' || field === 'ack_floor') return found[field].stream_seq <= delivered.stream_seq;
      return (field === 'num_ack_pending' || field === 'num_redelivered') && found[field] < saved[field];
    }),
  },
  {
    name: 'newer servers hide the redelivery count of a consumer with max_deliver 1, but 2.9 reports it',
    origin: isAfter29,
    target: is29,
    isRare: true,
    matches: matchConsumer(
      ({ field, saved, found }, { backedUp: { ledger } }) =>
        field === 'num_redelivered' &&
        saved.config['max_deliver'] === 1 &&
        saved.num_redelivered === 0 &&
        found.num_redelivered <= (ledger.deliveries.get(saved.name)?.size ?? 0),
    ),
  },
  {
    name: 'reading tombstones requires 2.10',
    origin: (version) => isAfter29(version) && !hasArchiveV2(version),
    target: is29,
    matches: (difference, { backedUp }) => {
      const { after } = backedUp.unfiltered ?? backedUp;
      return /^refused: .* contains deletion markers/.test(difference) && after.messages.size < after.lastSeq;
    },
  },
  {
    name: '2.9 can lose the last sequence of an empty stream',
    origin: is29,
    isRare: true,
    matches: (difference, context) => {
      const { backedUp, reported, restored } = context;
      const isReported =
        /^the server saved \d+ as the last sequence/.test(backedUp.result.differsBecause ?? '') &&
        (reported === undefined || reported.explained.some(({ what }) => what === 'lastSeq'));
      if (!isReported || findKeptMessages(backedUp.unfiltered ?? backedUp).length > 0) return false;
      if (restored === undefined) return countExtraMessages(difference, backedUp) === 0;
      const change = parseConsumerChange(difference, context);
      const isMovedBack =
        change?.field === 'delivered' && change.found.delivered.stream_seq < change.saved.delivered.stream_seq;
      return restored.lastSeq < backedUp.before.lastSeq && (difference.startsWith('last sequence ') || isMovedBack);
    },
  },
  {
    name: 'removed messages reappear if the files of 2.9 do not record their removal',
    origin: is29,
    isRare: true,
    matches: (difference, context) =>
      isReappearanceReported(context) && matchesExtraMessages(difference, context, context.backedUp.unrecordedRemovals),
  },
  {
    name: 'removed messages reappear if the V1 index of a stream in use is outdated',
    origin: (version) => isAfter29(version) && !hasArchiveV2(version),
    isRare: true,
    matches: (difference, context) =>
      !wasIdleDuringBackup(context.backedUp) &&
      isReappearanceReported(context) &&
      matchesExtraMessages(difference, context, findRemovedSequences(context.backedUp)),
  },
  {
    name: '2.9 can report another message count than it has, which fails the backup',
    origin: is29,
    isRare: true,
    matches: (difference, { backedUp: { before, after }, history }) =>
      /^backup failed: .* does not match the state that the server reported/.test(difference) &&
      ((before.miscount ?? after.miscount) !== undefined || hasReportedBlockDamage(history)),
  },
  {
    name: '2.9 can damage its own block, which fails the backup',
    origin: is29,
    isRare: true,
    matches: (difference, { origin, backedUp: { result }, history }) => {
      const [, block] = /^backup failed: .* is damaged: (msgs\/\d+\.blk)/.exec(difference) ?? [];
      if (block === undefined) return false;
      return hasReportedBlockDamage(history) || isBlockDamagedOnDisk(origin, result.name, block);
    },
  },
  {
    name: '2.9 can fail to return messages that it counts and that its snapshot contains',
    origin: is29,
    isRare: true,
    matches: (difference, context) => {
      const { before, result, unrecordedRemovals } = context.backedUp;
      return result.messages === before.miscount && matchesExtraMessages(difference, context, unrecordedRemovals);
    },
  },
  {
    // In 2.9.10, `processAckMsg` in consumer.go and `UpdateAcks` in filestore.go apply acknowledgments differently.
    name: 'a 2.9 snapshot has the stored acknowledgments of a consumer, which can differ from the reported ones',
    origin: is29,
    matches: matchConsumer(({ field, saved, found, restored }, { backedUp: { ledger, result } }) => {
      if (result.chunks === 0) return false;
      if (field === 'ack_floor') return isAckFloorSafe(saved, found, restored, ledger);
      const deliveries = [...(ledger.deliveries.get(saved.name)?.values() ?? [])];
      if (field === 'num_redelivered')
        return (
          found.num_redelivered <= Math.max(saved.num_redelivered, deliveries.filter(({ count }) => count > 1).length)
        );
      const owed = findUnsettledSequences(ledger, saved.name).filter(
        (seq) => seq > saved.ack_floor.stream_seq && restored.messages.has(seq),
      );
      return (
        field === 'num_ack_pending' &&
        found.num_ack_pending >= Math.min(saved.num_ack_pending, owed.length) &&
        found.num_ack_pending <= deliveries.length
      );
    }),
  },
  {
    name: 'messages that reappear from a 2.9 snapshot can push others over a limit',
    origin: is29,
    isRare: true,
    matches: (difference, { backedUp, planned, restored }) => {
      const message = backedUp.before.messages.get(parseMissingSequence(difference));
      if (message === undefined || restored === undefined || planned?.trimmed !== true) return false;
      return (
        backedUp.unrecordedRemovals.some((seq) => seq > message.seq && restored.messages.has(seq)) &&
        listConfigs(backedUp).some((config) => isOverLimit(message, config, restored))
      );
    },
  },
  {
    name: 'a limit that was added later can remove more messages during a restore',
    matches: (difference, context) => {
      const { backedUp, planned, restored } = context;
      const { before, after, ledger } = backedUp;
      if (restored === undefined || planned?.trimmed !== true) return false;
      const trimmed = [...before.messages.values()].filter(
        (message) =>
          !restored.messages.has(message.seq) &&
          listConfigs(backedUp).some((config) => [before, after].some((each) => isOverLimit(message, config, each))),
      );
      const change = parseConsumerChange(difference, context);
      if (change === undefined) return trimmed.some(({ seq }) => seq === parseMissingSequence(difference));
      const { field, saved, found } = change;
      if (field === 'ack_floor') return trimmed.length > 0 && isAckFloorSafe(saved, found, restored, ledger);
      const isCount = field === 'num_pending' || field === 'num_ack_pending' || field === 'num_redelivered';
      return isCount && found[field] < saved[field] && saved[field] - found[field] <= trimmed.length;
    },
  },
  {
    name: 'an interest stream may hold messages that no consumer needs until it is restored or its server restarts',
    isAbsentFromChains: true,
    isRare: true,
    matches: (difference, { backedUp: { before }, reported }) => {
      const message = before.messages.get(parseMissingSequence(difference));
      const isReported =
        reported?.explained.some(({ because }) => because.includes('no consumer needs the removed messages')) === true;
      if (message === undefined || !isReported || before.config['retention'] !== 'interest') return false;
      return [...before.consumers.values()].every(
        (each) => message.seq <= each.ack_floor.stream_seq || !findMatchingMessages(each, before).includes(message),
      );
    },
  },
  {
    name: 'consumers can have pending acknowledgments for deleted messages until they are restored',
    isRare: true,
    matches: matchConsumer(({ field, saved, found, restored }, { backedUp: { ledger }, reported }) => {
      const isReported = reported?.explained.some(({ what }) => what === `consumer ${saved.name}: ack pending`);
      const delivered = [...(ledger.deliveries.get(saved.name)?.keys() ?? [])];
      const removedCount = delivered.filter((seq) => !restored.messages.has(seq)).length;
      const isLowered = (count: 'num_ack_pending' | 'num_redelivered') =>
        found[count] < saved[count] && saved[count] - found[count] <= removedCount;
      if (isReported !== true || !isLowered('num_ack_pending')) return false;
      if (field === 'ack_floor') return isAckFloorSafe(saved, found, restored, ledger);
      return (field === 'num_ack_pending' || field === 'num_redelivered') && isLowered(field);
    }),
  },
];

/** Returns the name of the known limitation that explains a difference, or undefined if the difference is a bug. */
export function findKnownLimitation(difference: string, context: DifferenceContext): string | undefined {
  const { origin, target } = context;
  return limitations.find(
    (limitation) =>
      affectsVersions(limitation, origin.version, target?.version) && limitation.matches(difference, context),
  )?.name;
}

/** Returns whether a limitation affects a backup on `origin`, or its restore to `target`. */
export function affectsVersions(limitation: Limitation, origin: string, target: string | undefined): boolean {
  if (limitation.origin?.(origin) === false) return false;
  return limitation.target === undefined || (target !== undefined && limitation.target(target));
}

function is29(version: string): boolean {
  return minorVersionOf(version) === 9;
}

function isAfter29(version: string): boolean {
  return minorVersionOf(version) > 9;
}

/** An increment is merged into an archive that is written in the same way as a converted one. */
function isConvertedToV1({ backedUp: { result } }: DifferenceContext): boolean {
  return result.format === 'v2' || result.increment !== undefined;
}

/** Returns a matcher that considers only changed fields of a consumer that exists before and after the restore. */
function matchConsumer(
  matches: (change: ConsumerChange, context: DifferenceContext) => boolean,
): Limitation['matches'] {
  return (difference, context) => {
    const change = parseConsumerChange(difference, context);
    return change !== undefined && matches(change, context);
  };
}

function parseConsumerChange(
  difference: string,
  { backedUp, restored }: DifferenceContext,
): ConsumerChange | undefined {
  const [, name = '', field = ''] = /^consumer (\S+): (\w+) is /.exec(difference) ?? [];
  const original = backedUp.before.consumers.get(name);
  const actual = restored?.consumers.get(name);
  if (original === undefined || actual === undefined || restored === undefined) return undefined;
  const saved = normalizePositions(original, restored);
  return { field, saved, found: normalizePositions(actual, restored, original), restored };
}

/** Returns whether the restored consumer has the saved configuration without these fields. */
function lacksOnly(fields: readonly string[], saved: ObservedConsumer, found: ObservedConsumer): boolean {
  const kept = Object.entries(saved.config).filter(([field]) => !fields.includes(field));
  return isDeepStrictEqual(Object.fromEntries(kept), found.config);
}

/** Returns whether the pending count has risen, at most to the number of sequences after the saved position. */
function countsLaterSequencesAsPending({ field, saved, found, restored }: ConsumerChange): boolean {
  const position = restored.consumers.get(saved.name)?.delivered.stream_seq ?? restored.lastSeq;
  return (
    field === 'num_pending' && found.num_pending > saved.num_pending && found.num_pending <= restored.lastSeq - position
  );
}

/** Returns the messages that existed during the entire backup. */
function findKeptMessages({ before, after }: StreamBackupStates): ObservedMessage[] {
  return [...before.messages.values()].filter(({ seq }) => after.messages.has(seq));
}

/** Returns the sequences that the model published and that no longer existed when the backup began. */
function findRemovedSequences(backedUp: StreamBackupStates): number[] {
  const { before, ledger } = backedUp.unfiltered ?? backedUp;
  return [...ledger.published.keys()].filter((seq) => seq <= before.lastSeq && !before.messages.has(seq));
}

function isReappearanceReported({ backedUp: { result } }: DifferenceContext): boolean {
  return result.differsBecause?.endsWith('the server did not record which') === true;
}

/** Returns how many more messages a backup has than its stream, or NaN if the difference is of another kind. */
function countExtraMessages(difference: string, { before, result }: StreamBackupStates): number {
  return difference.startsWith('backup is ') ? result.messages - before.messages.size : NaN;
}

/** Returns whether a difference results from additional messages that the model published at one of `sequences`. */
function matchesExtraMessages(difference: string, context: DifferenceContext, sequences: readonly number[]): boolean {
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
function parseMissingSequence(difference: string): number {
  return Number(/^message (\d+) is missing/.exec(difference)?.[1] ?? NaN);
}
