import { textOfWarning } from '../../src/engine/jobs/run/planNotes';
import { isServerPatchAtLeast, minorVersionOf } from '../../src/engine/util/serverVersion';
import { hasArchiveV2 } from '../support/servers/tools';
import { findMatchingMessages, hasPassedPending, isAckFloorSafe } from './compareConsumers';
import {
  countExtraMessages,
  countsLaterSequencesAsPending,
  findKeptMessages,
  findOwedSequences,
  findRemovalsKnownOnlyToIndex,
  isConvertedToV1,
  isReappearanceReported,
  lacksOnly,
  matchConsumer,
  matchesExtraMessages,
  parseConsumerChange,
  parseMissingSequence,
  type DifferenceContext,
  type DifferenceMatcher,
} from './matchDifferences';
import { isOverLimit } from './observedStream';
import { hasReportedBlockDamage, isBlockDamagedOnDisk } from './serverDamage';
import { listConfigs } from './streamBackupStates';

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
  matches: DifferenceMatcher;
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
      const isWarned = planned?.warnings.map(textOfWarning).some((text) => text.includes(field)) === true;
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
      const isWarned =
        context.planned?.warnings.map(textOfWarning).some((text) => text.includes('filter_subjects')) === true;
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
    origin: (version) => isAfter29(version) && !isServerPatchAtLeast(version, [14, 11], [15, 4]),
    isRare: true,
    matches: matchConsumer((change, { backedUp: { ledger, result } }) => {
      const { field, saved, found, restored } = change;
      const isReported = new RegExp(`unacknowledged messages to .*\\b${saved.name}\\b`).test(
        result.error?.message ?? '',
      );
      if (!isReported || !hasPassedPending(saved, ledger)) return false;
      if (field === 'ack_floor') return isAckFloorSafe(saved, found, restored, ledger);
      if (field !== 'num_ack_pending' && field !== 'num_redelivered') return false;
      const owed = findOwedSequences(change, ledger);
      const redelivered = owed.filter((seq) => ledger.deliveries.get(saved.name)?.get(seq)?.count !== 1);
      return found[field] < saved[field] && found[field] >= (field === 'num_ack_pending' ? owed : redelivered).length;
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
      isReappearanceReported(context) &&
      matchesExtraMessages(difference, context, findRemovalsKnownOnlyToIndex(context.backedUp)),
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
    name: '2.9 can count fewer messages than it has, which makes a complete backup differ',
    origin: is29,
    isRare: true,
    matches: (difference, context) => {
      const { miscount = Infinity, messages } = context.backedUp.before;
      const isComplete = countExtraMessages(difference, context.backedUp) === 0;
      return isComplete && miscount < messages.size && isReappearanceReported(context);
    },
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
    matches: matchConsumer((change, { backedUp: { ledger, result } }) => {
      const { field, saved, found, restored } = change;
      if (result.chunks === 0) return false;
      if (field === 'ack_floor') return isAckFloorSafe(saved, found, restored, ledger);
      const deliveries = [...(ledger.deliveries.get(saved.name)?.values() ?? [])];
      if (field === 'num_redelivered')
        return (
          found.num_redelivered <= Math.max(saved.num_redelivered, deliveries.filter(({ count }) => count > 1).length)
        );
      const owed = findOwedSequences(change, ledger);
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
