import type { ArchiveSummary, ConsumerInfo, StreamState } from '../../model';
import type { StreamFigures } from '../../results';
import { removalsByLimits, type LimitedArchive, type Removal } from './checks/limitRemovals';

/** What is known of a restored stream that can have fewer messages than its archive for a good reason. */
export interface RestoredStream extends LimitedArchive {
  summary: LimitedArchive['summary'] & Pick<ArchiveSummary, 'format' | 'expiring' | 'firstSeq' | 'consumers'>;
  consumers: readonly ConsumerInfo[];
}

/** `why` is absent where nothing explains the state: messages were lost, or deleted ones came back. */
export type Verdict = { same: true } | { same: false; why?: string };

/** Something that removes messages: at most so many. */
interface Cause {
  most: number;
  cause: string;
}

/** Whether a state of the stream is what the archive gives, or why it can be another one. */
export function judgeMessages(stream: RestoredStream, expected: StreamFigures, state: StreamState): Verdict {
  const came = Number(state.lastSeq - BigInt(expected.lastSeq));
  const gone = expected.messages + Math.max(0, came) - state.messages;
  if (came === 0 && gone === 0) return { same: true };
  const why = [
    ...(came > 0 ? ['messages came since'] : []),
    ...(came < 0 ? [whyEarlier(stream)] : []),
    ...(gone === 0 ? [] : [gone > 0 ? whyFewer(causesOf(stream, state, came), gone) : whyMore(stream)]),
  ];
  return why.includes(undefined) ? { same: false } : { same: false, why: why.join('; ') };
}

/** The first cause that reaches so far by itself, or else all that do together. */
function whyFewer(causes: readonly Cause[], gone: number): string | undefined {
  const alone = causes.find(({ most }) => gone <= most);
  if (alone !== undefined) return alone.cause;
  const together = causes.filter(({ most }) => most > 0);
  const most = together.reduce((sum, each) => sum + each.most, 0);
  return gone <= most ? together.map(({ cause }) => cause).join('; ') : undefined;
}

/** Each can take other messages than the others, so that their figures add up. */
function causesOf(stream: RestoredStream, state: StreamState, came: number): Cause[] {
  const { summary, sent } = stream;
  const limits = removalsByLimits(stream).map((removal) => ({
    removal,
    cause: removal.cause,
    most: removal.messages + pushedOut(removal, stream, state, came),
  }));
  const oldest = limits.filter(({ removal }) => removal.field !== 'max_msgs_per_subject');
  const perSubject = limits.filter(({ removal }) => removal.field === 'max_msgs_per_subject');
  // Archive V2 is restored without what is past its time, whatever the configuration says (measured 2.15.2).
  const expires = sent['allow_msg_ttl'] === true || summary.format === 'v2';
  return [
    ...oldest.sort((a, b) => b.most - a.most).slice(0, 1),
    ...perSubject,
    taken(stream),
    // An overdue schedule fires during the restore, and the message that it stores replaces it.
    { most: sent['allow_msg_schedules'] === true ? Math.max(0, came) : 0, cause: 'message schedules fired' },
    {
      most: expires ? (summary.expiring ?? 0) : 0,
      cause: 'messages had a time to live of their own, which has passed',
    },
  ];
}

/** How many more a limit removes at most because messages came since. */
function pushedOut({ field, messages }: Removal, { summary, sent }: RestoredStream, state: StreamState, came: number) {
  if (came <= 0) return 0;
  const all = summary.messages;
  switch (field) {
    case 'max_msgs':
      return Math.max(0, all + came - Number(sent.max_msgs)) - messages;
    case 'max_msgs_per_subject':
      return came;
    case 'max_age':
      // Those that came are younger than all of the archive.
      return messages === all ? came : 0;
    case 'max_bytes': {
      // How large they are is not known, but a stream from which they push others out is full.
      const largest = Math.max(0, ...(summary.spread?.parts ?? []).map(({ bytes }) => bytes));
      return state.bytes + largest > Number(sent.max_bytes) ? all + came - messages : 0;
    }
  }
}

/**
 * Nothing that removes a message takes its sequence back. But of a stream that was in use an index may know later ones
 * than the messages saved, which servers from 2.12 on forget where a stream has replicas or `persist_mode: async`.
 */
function whyEarlier({ summary }: RestoredStream): string | undefined {
  return summary.exact ? undefined : 'the archive lacks messages that came while it was made';
}

function whyMore({ summary }: RestoredStream): string | undefined {
  return summary.exact ? undefined : 'the archive does not tell all that was deleted';
}

/**
 * At most so many messages can consumers have removed: what was delivered since the backup, or waited for its answer then.
 * Of a stream in use they are saved last, and have acknowledged messages that the archive still holds; others lie before
 * the start of each.
 */
function taken({ summary, sent, consumers }: RestoredStream): Cause {
  const saved = new Map(summary.consumers.map(({ name, position }) => [name, position]));
  let [since, before] = [0, 0];
  if (sent.retention === 'workqueue' || sent.retention === 'interest') {
    for (const { name, position } of consumers) {
      const was = saved.get(name);
      since += Number(position.delivered.consumer - (was?.delivered.consumer ?? 0n));
      const passed = Math.max(0, Number((was?.delivered.stream ?? 0n) - summary.firstSeq) + 1);
      before += Math.max(passed, was?.ackPending ?? 0);
    }
  }
  // A server keeps some of these until it starts again, or restores the stream (measured 2.14.9, 2.15.2).
  const cause = since > 0 ? 'consumers took messages since' : 'no consumer waits for them';
  return { most: since + before, cause };
}
