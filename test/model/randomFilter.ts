import type { MessageFilter } from '../../src/engine/model';
import { parseTimeToNanoseconds } from '../../src/engine/util/serverTime';
import type { SeededRandom } from '../support/mutation/seededRandom';
import type { ObservedMessage, ObservedStream } from './observedStream';
import type { StreamBackupStates } from './streamBackupStates';

/** A restore filter, with an independent implementation of the same condition. */
export interface ModelFilter {
  filter: MessageFilter;
  description: string;
  isKept: (message: ObservedMessage) => boolean;
}

const subjectConditions: readonly [subjects: string[], pattern: RegExp][] = [
  [['*.a', '*.ü'], /^\w+\.[aü]$/],
  [['*.*'], /^\w+\.[^.]+$/],
  [['*.*.>', '*.b'], /^\w+\.([^.]+\..+|b)$/],
  [['*.日本.*'], /^\w+\.日本\.語$/],
  [['none'], /^none$/],
];

/** Returns a filter by subject, by the sequence or time of one of the backed-up messages, or by both. */
export function randomFilter(random: SeededRandom, backups: readonly StreamBackupStates[]): ModelFilter {
  const last = random.pickFrom(backups.flatMap(({ before }) => [...before.messages.values()]));
  const kind = last === undefined ? 'none' : random.pick(['none', 'seq', 'time']);
  const { seq = 0, time = '' } = last ?? {};
  const until = { none: undefined, seq: { seq: BigInt(seq) }, time: { time } }[kind];
  const [subjects, pattern] =
    (kind === 'none' || random.chance(0.4) ? random.pickFrom(subjectConditions) : undefined) ?? [];
  const isEarlyEnough = (message: ObservedMessage) =>
    kind === 'time'
      ? parseTimeToNanoseconds(message.time) <= parseTimeToNanoseconds(time)
      : kind === 'none' || message.seq <= seq;
  return {
    filter: { ...(until && { until }), ...(subjects && { subjects }) },
    description: `until ${{ none: 'the end', seq, time }[kind]} on ${subjects?.join(' ') ?? '>'}`,
    isKept: (message) => isEarlyEnough(message) && pattern?.test(message.subject) !== false,
  };
}

/** Returns the states of a stream without the messages that a filter drops. */
export function applyModelFilter(states: StreamBackupStates, { isKept }: ModelFilter): StreamBackupStates {
  const apply = (stream: ObservedStream) => ({
    ...stream,
    messages: new Map([...stream.messages].filter(([, message]) => isKept(message))),
  });
  return { ...states, before: apply(states.before), after: apply(states.after), unfiltered: states };
}
