import type { PlannedStream } from '../../src/engine/jobs/restore/plan/restorePlan';
import type { StreamRestoreResult } from '../../src/engine/results/runResults';
import type { NatsServer } from '../support/servers/natsServer';
import { hasArchiveV2 } from '../support/servers/tools';
import { mayHaveExpired, type BackupObservation } from './checkResults';
import type { ObservedConsumer, ObservedMessage, ObservedStream } from './observedStream';

/** The context in which a difference was observed. */
export interface DifferenceContext {
  origin: NatsServer;
  target?: NatsServer;
  backedUp: BackupObservation;
  planned?: PlannedStream;
  told?: StreamRestoreResult;
  restored?: ObservedStream;
}

interface Limitation {
  name: string;
  matches: (what: string, context: DifferenceContext) => boolean;
}

/** Known server limitations, each matched as narrowly as possible. */
const limitations: readonly Limitation[] = [
  {
    name: 'streams in memory are saved from 2.15 on',
    matches: (what, { origin, backedUp }) =>
      /^backup configurationOnly/.test(what) &&
      backedUp.before.config['storage'] === 'memory' &&
      !hasArchiveV2(origin.version),
  },
  {
    name: 'archives V2 are read from 2.15 on',
    matches: (what, { origin, target }) =>
      /^refused: .* the archive is of server 2\.15 or later/.test(what) &&
      hasArchiveV2(origin.version) &&
      target !== undefined &&
      !hasArchiveV2(target.version),
  },
  {
    name: 'tombstones are understood from 2.10 on',
    matches: (what, { target }) => /^refused: .* holds deletes in a form/.test(what) && target?.version === '2.9.10',
  },
  {
    name: 'a stream whose messages are all older than its max_age would be empty at once',
    matches: (what, { backedUp: { before, inUse } }) =>
      /^refused: .* so the server would drop all of them at once/.test(what) &&
      (inUse ||
        [...before.messages.values()].every((message) => mayHaveExpired(message, { ...before, at: Date.now() }))),
  },
  {
    name: '2.9 does not save sequences of messages that nobody was interested in, which is told',
    matches: (what, { origin, backedUp: { before, result }, told }) =>
      /^(last sequence |backup is |consumer \S+: delivered|restore is told as equal)/.test(what) &&
      isServer29(origin) &&
      before.messages.size === 0 &&
      result.differsBecause?.startsWith('the server saved sequence') === true &&
      (told === undefined || told.explained.some((each) => each.what === 'lastSeq')),
  },
  {
    name: '2.9 miscounts deletes after some purges, so that removed messages come back, which is told',
    matches: (what, { origin, backedUp: { result } }) =>
      /^(backup is |message \d+ was not there|consumer \S+: num_pending|restore is told as equal)/.test(what) &&
      isServer29(origin) &&
      result.differsBecause?.endsWith('the server did not save which ones') === true,
  },
  {
    name: 'a limit that was set later may have spared messages, and acts on them when they are restored, as the plan says',
    matches: (what, { backedUp: { before }, planned, restored }) => {
      const spared = [...before.messages.keys()].filter((seq) => isOverLimit(seq, before));
      const wasTrimmed = spared.some((seq) => restored?.messages.has(seq) === false);
      // Trimming also reduces the pending and ack-pending counts of consumers.
      const isConsumer = /^consumer \S+: /.test(what) && !what.includes('config is') && wasTrimmed;
      return planned?.trimmed === true && (spared.includes(parseMissingSequence(what)) || isConsumer);
    },
  },
  {
    name: 'an interest stream may hold messages that no consumer waits for, until it is restored or its server starts again',
    matches: (what, { backedUp: { before }, told }) => {
      const message = before.messages.get(parseMissingSequence(what));
      const isReported = told?.explained.some(({ because }) => because.includes('no consumer waits for them')) === true;
      return (
        message !== undefined && isReported && [...before.consumers.values()].every((each) => isDone(each, message))
      );
    },
  },
  {
    name: 'consumers may wait for answers to messages that are no more, until they are restored',
    matches: (what, { told }) => {
      const [, name = '', changed = ''] = /^consumer (\S+): (.*)$/.exec(what) ?? [];
      const fields = changed.split('; ').map((each) => each.split(' ')[0]);
      const isReported = ({ what: named, because }: { what: string; because: string }) =>
        named === `consumer ${name}: ack pending` && because === 'what it waited for is acknowledged or gone';
      const allowedFields = ['ack_floor', 'num_ack_pending', 'num_redelivered'];
      return (
        name !== '' &&
        fields.every((field) => allowedFields.includes(field ?? '')) &&
        told?.explained.some(isReported) === true
      );
    },
  },
];

function isServer29({ version }: NatsServer): boolean {
  return version.startsWith('2.9.');
}

/** Extracts the sequence from a "message N is missing" difference, or returns NaN. */
function parseMissingSequence(what: string): number {
  return Number(/^message (\d+) is missing/.exec(what)?.[1] ?? NaN);
}

function isDone({ ack_floor, config }: ObservedConsumer, { seq, subject }: ObservedMessage): boolean {
  const { filter_subject: one = '', filter_subjects: several = [] } = config;
  const filters = [one, ...(several as unknown[])].filter((filter) => filter !== '');
  return seq <= ack_floor.stream_seq || (filters.length > 0 && !filters.includes(subject));
}

/** Returns whether the stream exceeds a message limit and this message is among the oldest excess messages. */
function isOverLimit(seq: number, { config, messages }: ObservedStream): boolean {
  const subject = messages.get(seq)?.subject;
  const newer = [...messages.values()].filter((message) => message.seq > seq);
  const isOver = (limit: unknown, count: number) => Number(limit) > 0 && count >= Number(limit);
  const ofSubject = newer.filter((message) => message.subject === subject);
  return isOver(config['max_msgs'], newer.length) || isOver(config['max_msgs_per_subject'], ofSubject.length);
}

/** Returns the name of the known limitation that explains a difference, or undefined if the difference is a bug. */
export function findKnownLimitation(what: string, context: DifferenceContext): string | undefined {
  return limitations.find(({ matches: holds }) => holds(what, context))?.name;
}
