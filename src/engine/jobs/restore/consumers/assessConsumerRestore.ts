import type { ConsumerMove, OtherPosition, RestoreConsumersResult } from '../../../results/consumerResults';
import { countOf } from '../../../util/text/format';
import { createAssessment, toFindings, type Assessment, type Finding } from '../../run/assessment';
import type { RunStatus } from '../../run/exitCodes';
import { describeKnownServer } from '../../server/knownServer';
import { mayDeleteMessages, type ConsumerRestorePlan } from './consumerRestorePlan';

/** Assesses a restore of consumers, or its plan. The status is `ok` only if every selected consumer gets to its position. */
export function assessConsumerRestore({
  stream,
  consumers,
  notes,
  otherPositions = [],
}: RestoreConsumersResult): Assessment {
  const findings = [
    ...consumers.flatMap((move) => [
      ...toFindings('error', [move.error?.message], { stream }),
      ...toFindings(
        'warning',
        move.error === undefined ? listWarnings(move).map((text) => `${move.name}: ${text}`) : [],
        { stream },
      ),
    ]),
    ...toFindings('note', notes),
    ...otherPositions.map((position) => findOtherPosition(stream, position)),
  ];
  const done = consumers.filter(({ error }) => error === undefined);
  const isCanceled = consumers.some(({ error }) => error?.code === 'cancelled');
  const status: RunStatus = isCanceled
    ? 'cancelled'
    : done.length === consumers.length
      ? 'ok'
      : done.length > 0
        ? 'incomplete'
        : 'failed';
  const changed = countChangedConsumers(consumers);
  const unchanged = changed === done.length ? '' : ` Already in position: ${done.length - changed}.`;
  const count =
    changed === consumers.length
      ? countOf(changed, 'consumer')
      : `${changed} of ${countOf(consumers.length, 'consumer')}`;
  const summary =
    status === 'ok' && changed === 0
      ? `Nothing was changed, because no message of ${stream} would be delivered again or skipped.`
      : `Restored ${count} of stream ${stream}.${unchanged}`;
  return createAssessment(status, summary, findings);
}

/** Returns a plan's text, the number of consumers that it changes, and the stream if the user must confirm its name. */
export function assessConsumerPlan(plan: ConsumerRestorePlan): { lines: string[]; count: number; destroyed: string[] } {
  const { stream, source, consumers, notes, otherPositions = [] } = plan.preview;
  const lines = [
    `Plan for the consumers of stream ${stream} in ${plan.context} (${describeKnownServer(plan.server)}):`,
    ...(source === undefined ? [] : [`Backup: ${source}`]),
    ...consumers.flatMap((move) => describeConsumerMove(move).map((text, at) => `${at === 0 ? '  ' : '    '}${text}`)),
    ...notes,
    ...otherPositions.map(describeOtherPosition),
  ];
  return { lines, count: countChangedConsumers(consumers), destroyed: mayDeleteMessages(plan.preview) ? [stream] : [] };
}

function countChangedConsumers(consumers: readonly ConsumerMove[]): number {
  return consumers.filter(({ action, error }) => action !== 'unchanged' && error === undefined).length;
}

function findOtherPosition(stream: string, position: OtherPosition): Finding {
  const { name: consumer, nextSeq, source, needsStartSequence = false } = position;
  const goal = `put consumer ${consumer} at sequence ${nextSeq}`;
  return {
    severity: 'warning',
    stream,
    text: describeOtherPosition(position),
    steps: [{ kind: 'restoreConsumer', stream, consumer, source, needsStartSequence, goal }],
  };
}

function describeOtherPosition({ name, nextSeq, source }: OtherPosition): string {
  return `Consumer ${name} is at sequence ${nextSeq} in another backup: ${source}`;
}

/** Returns the sentences that describe the change of one consumer in a plan, the first of which has its positions. */
export function describeConsumerMove(move: ConsumerMove): string[] {
  const { name, action, previousSeq, nextSeq, redelivered, skipped, isExact, deletesMessages, error } = move;
  if (error !== undefined) return [`${name}: rejected.`, error.message];
  if (action === 'unchanged') return [`${name}: unchanged at sequence ${previousSeq}.`, ...listWarnings(move)];
  const count = (messages: number) => `${isExact ? '' : 'up to '}${countOf(messages, 'message')}`;
  const isMissing = previousSeq === undefined;
  const repetition = move.wasAhead ? ', including any that it has already processed' : ' again';
  const movement =
    previousSeq === nextSeq
      ? `starts again at sequence ${nextSeq}`
      : `moves from sequence ${previousSeq} to ${nextSeq}`;
  return [
    `${name}: ${isMissing ? `is missing, and is created at sequence ${nextSeq}` : movement}.`,
    action.startsWith('recreate') && 'It is deleted and created again.',
    isMissing && `It will deliver ${count(redelivered)}, including any that it had processed after that position.`,
    !isMissing && redelivered > 0 && `It will deliver ${count(redelivered)}${repetition}.`,
    skipped > 0 && `It will skip ${count(skipped)}${deletesMessages ? ', which the stream can then delete' : ''}.`,
    ...listWarnings(move),
  ].filter((text) => typeof text === 'string');
}

function listWarnings({ removed, isExact, previousSeq, nextSeq = '0', warnings }: ConsumerMove): string[] {
  if (removed === 0) return warnings;
  const isForward = previousSeq !== undefined && BigInt(nextSeq) > BigInt(previousSeq);
  const count = `${isExact ? '' : 'at least '}${countOf(removed, 'message')}`;
  const text = isForward
    ? `The stream no longer has ${count} between the two positions.`
    : `The stream no longer has ${count} from sequence ${nextSeq} on, which cannot be delivered.`;
  return [text, ...warnings];
}
