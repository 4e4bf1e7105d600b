import { isDeepStrictEqual } from 'node:util';
import type { PlannedStream } from '../../src/engine/jobs/restore/plan/restorePlan';
import type { StreamRestoreResult } from '../../src/engine/results/runResults';
import type { NatsServer } from '../support/servers/natsServer';
import { hasArchiveV2 } from '../support/servers/tools';
import { mayHaveExpired, wasIdleDuringBackup, type StreamBackupStates } from './checkResults';
import { hasReportedBlockDamage, isBlockDamagedOnDisk } from './serverDamage';
import type { ObservedConsumer, ObservedMessage, ObservedStream } from './observedStream';

/** Servers, results and stream states that determine whether a known server limitation explains a difference. */
export interface DifferenceContext {
  origin: NatsServer;
  target?: NatsServer;
  backedUp: StreamBackupStates;
  /** All operations on the stream, with the server's errors. */
  history: readonly string[];
  planned?: PlannedStream;
  reported?: StreamRestoreResult;
  restored?: ObservedStream;
}

interface Limitation {
  name: string;
  matches: (difference: string, context: DifferenceContext) => boolean;
}

/** Known server limitations, each matched as narrowly as possible. */
const limitations: readonly Limitation[] = [
  {
    name: 'backing up memory streams requires 2.15',
    matches: (difference, { origin, backedUp }) =>
      /^backup configurationOnly/.test(difference) &&
      backedUp.before.config['storage'] === 'memory' &&
      !hasArchiveV2(origin.version),
  },
  {
    name: '2.9 has no filter_subjects, and rejects a last_per_subject consumer without a filter',
    matches: (difference, { target }) =>
      /^refused: .* "last_per_subject" requires filter_subject/.test(difference) && target?.version === '2.9.10',
  },
  {
    name: 'a consumer with memory storage keeps its position in a V1 archive only if it gets file storage',
    matches: (difference, context) => {
      const [, name = ''] = /^consumer (\S+): config is [^;]*$/.exec(difference) ?? [];
      const { mem_storage: hadMemoryStorage, ...saved } = context.backedUp.before.consumers.get(name)?.config ?? {};
      const restored = context.restored?.consumers.get(name)?.config;
      return hadMemoryStorage === true && isConvertedToV1(context) && isDeepStrictEqual(saved, restored);
    },
  },
  {
    name: '2.9 counts the missing sequences between two blocks as pending for a consumer without a filter',
    matches: (difference, { target, restored }) => {
      const [, name = '', actual, expected] =
        /^consumer (\S+): num_pending is (\d+), was (\d+)$/.exec(difference) ?? [];
      const consumer = restored?.consumers.get(name);
      if (target?.version !== '2.9.10' || restored === undefined || consumer === undefined) return false;
      const laterSequences = restored.lastSeq - consumer.delivered.stream_seq;
      const hasFilter = consumer.config['filter_subject'] !== undefined;
      return !hasFilter && Number(actual) > Number(expected) && Number(actual) <= laterSequences;
    },
  },
  {
    name: '2.9 ignores filter_subjects, as the plan warns',
    matches: (difference, { target, backedUp, planned }) => {
      const [, name = ''] = /^consumer (\w+)/.exec(difference) ?? [];
      const hadFilters = backedUp.before.consumers.get(name)?.config['filter_subjects'] !== undefined;
      const isWarned = planned?.warnings.some((text) => text.includes('filter_subjects'));
      return target?.version === '2.9.10' && hadFilters && isWarned === true;
    },
  },
  {
    name: 'a V2 archive has no position beyond the last message, and 2.9 does not return to the configured start',
    matches: (difference, { target, backedUp: { before, result } }) => {
      const [, name = ''] = /^consumer (\S+): (delivered|ack_floor) is [^;]*$/.exec(difference) ?? [];
      const startSeq = Number(before.consumers.get(name)?.config['opt_start_seq'] ?? 0);
      return target?.version === '2.9.10' && result.format === 'v2' && startSeq > before.lastSeq + 1;
    },
  },
  {
    name: 'a purge by subject can move an ack floor past pending messages, which makes the backup incomplete',
    matches: (difference, { backedUp: { result } }) => {
      const [, name = ''] = /^consumer (\w+)/.exec(difference) ?? [];
      const isReported = new RegExp(`unacknowledged messages to .*\\b${name}\\b`).test(result.error?.message ?? '');
      return name !== '' && isReported && !difference.includes('config is');
    },
  },
  {
    name: 'newer servers hide the redelivery count of a consumer with max_deliver 1, but 2.9 reports it',
    matches: (difference, { target, backedUp: { before } }) => {
      const [, name = ''] = /^consumer (\S+): num_redelivered is \d+, was 0$/.exec(difference) ?? [];
      return target?.version === '2.9.10' && before.consumers.get(name)?.config['max_deliver'] === 1;
    },
  },
  {
    name: 'reading tombstones requires 2.10',
    matches: (difference, { target }) =>
      /^refused: .* contains deletion markers/.test(difference) && target?.version === '2.9.10',
  },
  {
    name: 'a stream whose messages are all older than its max_age would be emptied immediately',
    matches: (difference, { backedUp: { before, inUse } }) =>
      /^refused: .* the server would delete all messages immediately, because max_age/.test(difference) &&
      (inUse ||
        [...before.messages.values()].every((message) => mayHaveExpired(message, { ...before, at: Date.now() }))),
  },
  {
    name: '2.9 can lose the last sequence of an empty stream, which is reported',
    matches: (difference, { origin, backedUp: { result }, reported }) =>
      /^(last sequence |backup is |consumer \S+: delivered|restore is reported as equal)/.test(difference) &&
      isServer29(origin) &&
      /^the server saved \d+ as the last sequence/.test(result.differsBecause ?? '') &&
      (reported === undefined || reported.explained.some((each) => each.what === 'lastSeq')),
  },
  {
    name: 'removed messages reappear if 2.9 miscounts its deletes or a V1 index is outdated, which is reported',
    matches: (difference, { origin, backedUp }) =>
      /^(backup is |message \d+ did not exist|consumer \S+: num_pending|restore is reported as equal)/.test(
        difference,
      ) &&
      (isServer29(origin) || (!wasIdleDuringBackup(backedUp) && backedUp.result.format === 'v1')) &&
      backedUp.result.differsBecause?.endsWith('the server did not record which') === true,
  },
  {
    name: '2.9 can report another message count than it has, which fails the backup',
    matches: (difference, { origin, backedUp: { before, after }, history }) =>
      /^backup failed: .* does not match the state that the server reported/.test(difference) &&
      isServer29(origin) &&
      ((before.miscount ?? after.miscount) !== undefined || hasReportedBlockDamage(history)),
  },
  {
    name: '2.9 can damage its own block, which fails the backup',
    matches: (difference, { origin, backedUp: { result }, history }) => {
      const [, block] = /^backup failed: .* is damaged: (msgs\/\d+\.blk)/.exec(difference) ?? [];
      if (block === undefined || !isServer29(origin)) return false;
      return hasReportedBlockDamage(history) || isBlockDamagedOnDisk(origin, result.name, block);
    },
  },
  {
    name: '2.9 can fail to return messages that it counts and that its snapshot contains',
    matches: (difference, { origin, backedUp: { before, result } }) =>
      /^(backup is |message \d+ did not exist|consumer \S+: num_pending)/.test(difference) &&
      isServer29(origin) &&
      result.messages > before.messages.size &&
      result.messages === before.miscount,
  },
  {
    name: 'a 2.9 snapshot has the stored acknowledgments of a consumer, which can differ from the reported ones',
    matches: (difference, { origin, backedUp: { result } }) =>
      /^consumer \S+: (ack_floor|num_ack_pending|num_redelivered) is [^;]*$/.test(difference) &&
      isServer29(origin) &&
      result.chunks > 0,
  },
  {
    name: 'messages that reappear from a 2.9 snapshot can push others over a limit, as the plan warns',
    matches: (difference, { origin, backedUp: { result }, planned }) =>
      /^message \d+ is missing/.test(difference) &&
      isServer29(origin) &&
      result.differsBecause?.endsWith('the server did not record which') === true &&
      planned?.trimmed === true,
  },
  {
    name: 'a limit that was added later can remove more messages during a restore, as the plan warns',
    matches: (difference, { backedUp: { before, after }, planned, restored }) => {
      const overLimit = [...before.messages.keys()].filter(
        (seq) => isOverLimit(seq, before) || isOverLimit(seq, after),
      );
      const wasTrimmed = overLimit.some((seq) => restored?.messages.has(seq) === false);
      // Trimming also reduces the pending and ack-pending counts of consumers.
      const isConsumer = /^consumer \S+: /.test(difference) && !difference.includes('config is') && wasTrimmed;
      return planned?.trimmed === true && (overLimit.includes(parseMissingSequence(difference)) || isConsumer);
    },
  },
  {
    name: 'an interest stream may hold messages that no consumer needs until it is restored or its server restarts',
    matches: (difference, { backedUp: { before }, reported }) => {
      const message = before.messages.get(parseMissingSequence(difference));
      const isReported =
        reported?.explained.some(({ because }) => because.includes('no consumer needs the removed messages')) === true;
      return (
        message !== undefined &&
        isReported &&
        [...before.consumers.values()].every((each) => isAckedOrFilteredOut(each, message))
      );
    },
  },
  {
    name: 'consumers can have pending acknowledgments for deleted messages until they are restored',
    matches: (difference, { reported }) => {
      const [, name = '', changed = ''] = /^consumer (\S+): (.*)$/.exec(difference) ?? [];
      const fields = changed.split('; ').map((each) => each.split(' ')[0]);
      const isReported = ({ what: explainedField, because }: { what: string; because: string }) =>
        explainedField === `consumer ${name}: ack pending` &&
        because === 'its pending messages were acknowledged or no longer exist';
      const allowedFields = ['ack_floor', 'num_ack_pending', 'num_redelivered'];
      return (
        name !== '' &&
        fields.every((field) => allowedFields.includes(field ?? '')) &&
        reported?.explained.some(isReported) === true
      );
    },
  },
];

/** An increment is merged into an archive that is written in the same way as a converted one. */
function isConvertedToV1({ target, backedUp: { result } }: DifferenceContext): boolean {
  return (
    (result.format === 'v2' || result.increment !== undefined) && target !== undefined && !hasArchiveV2(target.version)
  );
}

function isServer29({ version }: NatsServer): boolean {
  return version.startsWith('2.9.');
}

/** Extracts the sequence from a "message N is missing" difference, or returns NaN. */
function parseMissingSequence(difference: string): number {
  return Number(/^message (\d+) is missing/.exec(difference)?.[1] ?? NaN);
}

function isAckedOrFilteredOut({ ack_floor, config }: ObservedConsumer, { seq, subject }: ObservedMessage): boolean {
  const { filter_subject: singleFilter = '', filter_subjects: multipleFilters = [] } = config;
  const filters = [singleFilter, ...(multipleFilters as unknown[])].filter((filter) => filter !== '');
  return seq <= ack_floor.stream_seq || (filters.length > 0 && !filters.includes(subject));
}

/** Returns whether the stream exceeds a message limit and this message is among the oldest excess messages. */
function isOverLimit(seq: number, { config, messages }: ObservedStream): boolean {
  const subject = messages.get(seq)?.subject;
  const newer = [...messages.values()].filter((message) => message.seq > seq);
  const isOver = (limit: unknown, count: number) => Number(limit) > 0 && count >= Number(limit);
  const sameSubject = newer.filter((message) => message.subject === subject);
  return isOver(config['max_msgs'], newer.length) || isOver(config['max_msgs_per_subject'], sameSubject.length);
}

/** Returns the name of the known limitation that explains a difference, or undefined if the difference is a bug. */
export function findKnownLimitation(difference: string, context: DifferenceContext): string | undefined {
  const find = (text: string) => limitations.find(({ matches }) => matches(text, context))?.name;
  // Each changed field of a consumer can have its own explanation.
  const [, prefix, fields] = /^(consumer \S+: )(.*; .*)$/.exec(difference) ?? [];
  const names = fields?.split('; ').map((field) => find(`${prefix}${field}`)) ?? [undefined];
  return find(difference) ?? (names.includes(undefined) ? undefined : names.join('; '));
}
