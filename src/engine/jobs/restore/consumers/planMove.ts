import {
  configuredStartSequence,
  firstUnacknowledgedSequence,
  isAheadOfStream,
  isOnHold,
} from '../../../config/fields/consumerSettings';
import { BackupError, toPlainError } from '../../../errors';
import type { ConsumerConfig, ConsumerInfo } from '../../../model';
import { textOf } from '../../../nats/api/replies';
import type { ConsumerMove, PositionEffect } from '../../../results/consumerResults';
import { maxBigint, minBigint } from '../../../util/bigintBounds';
import { countOf } from '../../../util/text/format';
import { optionName } from '../../../util/userTerms';
import { hasResettablePolicy } from '../../server/consumerPositioning';
import { findConsumersAhead } from '../../server/consumersAhead';
import type { ConsumerTarget } from './consumerRestorePlan';
import type { LiveStream } from './liveStream';

/** The change of one consumer, and the facts that are needed to make it. */
export interface PlannedMove {
  move: ConsumerMove;
  target: ConsumerTarget;
  existing: ConsumerInfo | undefined;
  /** The sequence of the reset. Undefined if a new consumer is in position without one. */
  resetSeq: bigint | undefined;
}

interface Situation extends Pick<PlannedMove, 'target' | 'existing'> {
  config: ConsumerConfig;
  /** The lowest sequence that `config` lets the consumer deliver. */
  start: bigint;
  isAhead: boolean;
  effect: PositionEffect;
}

type MoveMethod = Pick<ConsumerMove, 'action'> & Partial<ConsumerMove> & { resetSeq?: bigint };

const startSequenceWarning =
  'Its deliver policy becomes by_start_sequence. An application that creates this consumer with its usual configuration will then fail, until the consumer is deleted.';

const aheadWarning =
  'It was ahead of the stream, so it may never have delivered some messages before its new position.';
const restartWarning = 'Restart its clients, because some stop permanently when their consumer is deleted.';

/**
 * Reads a consumer, and decides how it gets to its target.
 *
 * @param allowsStartSequence Whether its configuration may be changed if it cannot be reset.
 * @throws BackupError as `apiRequest`
 */
export async function planMove(
  stream: LiveStream,
  requested: ConsumerTarget,
  allowsStartSequence: boolean,
): Promise<PlannedMove> {
  const { retention = 'limits' } = stream.info.config;
  const { lastSeq } = stream.info.state;
  const situation = await readSituation(stream, requested);
  const { target, existing, config, start, isAhead, effect } = situation;
  const { nextSeq } = target;
  const previousSeq = existing && firstUnacknowledgedSequence(existing, existing.position.delivered.stream);
  const { redelivered, skipped } = effect;
  // A stream with limits retention also keeps the messages that a lost consumer had acknowledged.
  const shownEffect = existing === undefined && retention === 'limits' ? { ...effect, skipped: 0 } : effect;
  // The effect covers only the messages that the stream had when it was read.
  const isUnchanged =
    existing !== undefined && redelivered + skipped === 0 && !isAheadOfStream(existing, lastSeq) && !isOnHold(config);
  // A message that has used up its deliveries is not pending, but stays in the stream until a reset passes it.
  const stored =
    retention === 'limits' || isUnchanged ? 0 : (await stream.countMessages(start, nextSeq - 1n, config)).count;
  const { resetSeq, action, ...fields }: MoveMethod = isUnchanged
    ? { action: 'unchanged', ...(nextSeq >= (previousSeq ?? 0n) && { removed: 0 }) }
    : await chooseMethod(stream, situation, allowsStartSequence);
  const move: ConsumerMove = {
    name: target.name,
    action,
    ...(previousSeq !== undefined && { previousSeq: String(previousSeq) }),
    ...(isAhead && { wasAhead: true }),
    nextSeq: String(nextSeq),
    ...shownEffect,
    deletesMessages: stored > 0,
    ...fields,
    warnings: [...describeSideEffects(stream, situation, stored), ...(fields.warnings ?? [])],
  };
  return { move, target, existing, resetSeq };
}

async function readSituation(stream: LiveStream, requested: ConsumerTarget): Promise<Situation> {
  const { firstSeq, lastSeq } = stream.info.state;
  const existing = await stream.findConsumer(requested.name);
  const config = existing?.config ?? requested.config;
  const start = await findConfiguredStart(stream, config);
  const isAhead = existing !== undefined && (await findConsumersAhead(stream.api, stream.info, [existing])).length > 0;
  // Such a consumer is moved back as far as its configuration allows, unless that start is beyond the stream's end too.
  const nextSeq =
    isAhead && start <= lastSeq + 1n ? maxBigint(requested.nextSeq, maxBigint(start, firstSeq)) : requested.nextSeq;
  const target = { ...requested, nextSeq };
  const effect =
    existing === undefined
      ? await measureCreation(stream, target, start)
      : await measureReset(stream, existing, nextSeq);
  return { target, existing, config, start, isAhead, effect };
}

async function chooseMethod(
  stream: LiveStream,
  situation: Situation,
  allowsStartSequence: boolean,
): Promise<MoveMethod> {
  const { target, existing, config, start, isAhead, effect } = situation;
  const { nextSeq } = target;
  const obstacle = await findResetObstacle(stream, config, nextSeq, start);
  if (existing === undefined && effect.skipped === 0 && obstacle?.isConfigured !== true) return { action: 'create' };
  // Without an obstacle, a sequence below the start has no message.
  if (obstacle === undefined)
    return { action: existing === undefined ? 'create' : 'reset', resetSeq: maxBigint(nextSeq, start) };
  const isAtStart = nextSeq <= maxBigint(start, stream.info.state.firstSeq);
  if (isAhead && !obstacle.isConfigured && stream.info.config.retention !== 'interest' && isAtStart)
    return { action: 'recreate', warnings: [restartWarning] };
  return planStartSequence(stream, situation, obstacle.reason, allowsStartSequence);
}

/** Gives a start sequence to a consumer that cannot be reset, or rejects the move. */
function planStartSequence(
  stream: LiveStream,
  { target, existing }: Situation,
  reason: string,
  allowsStartSequence: boolean,
): MoveMethod {
  const { retention } = stream.info.config;
  const refusal = `Consumer ${target.name} cannot be moved to sequence ${target.nextSeq}, because ${reason}.`;
  const refuse = (advice: string, option?: string): MoveMethod => {
    const error = new BackupError('notSupported', `${refusal} ${advice}`, option === undefined ? {} : { option });
    return { action: 'refused', error: toPlainError(error) };
  };
  if (retention === 'workqueue')
    return refuse(
      `A work queue does not accept a start sequence either. ${existing === undefined ? 'Apply its configuration instead, and it delivers all remaining messages.' : 'Restore the stream instead.'}`,
    );
  if (retention === 'interest' && existing !== undefined)
    return refuse(
      'Recreating it with a start sequence would remove its messages, because the stream has interest retention. Restore the stream instead.',
    );
  if (!allowsStartSequence) {
    const advice = `With ${optionName('startSequence')}, it is created with that start sequence instead.`;
    return refuse(`${advice} ${startSequenceWarning}`, 'startSequence');
  }
  return {
    action: existing === undefined ? 'createWithStart' : 'recreateWithStart',
    warnings: [`It cannot be reset, because ${reason}. ${startSequenceWarning}`],
  };
}

/** @param stored Number of the consumer's messages before its target that the stream can delete. */
function describeSideEffects(
  stream: LiveStream,
  { target, config, isAhead, effect }: Situation,
  stored: number,
): string[] {
  const storedWarning = `The stream has ${countOf(stored, 'earlier message')} for this consumer, and can delete those that no other consumer needs.`;
  const until = textOf(config['pause_until']);
  return [
    ...(stored > effect.skipped ? [storedWarning] : []),
    ...(isAhead && target.nextSeq > maxBigint(stream.info.state.firstSeq, 1n) ? [aheadWarning] : []),
    ...(Date.parse(until) > Date.now() && !isOnHold(config) ? [`It stays paused until ${until}.`] : []),
  ];
}

/** Returns the lowest sequence that a consumer's configuration lets it deliver. */
async function findConfiguredStart(stream: LiveStream, config: ConsumerConfig): Promise<bigint> {
  if (config['deliver_policy'] !== 'by_start_time') return configuredStartSequence(config);
  return await stream.findFirstSequenceSince(textOf(config['opt_start_time']));
}

/** Returns why a reset is not possible, as a clause, and whether the consumer's configuration is the cause. */
async function findResetObstacle(
  stream: LiveStream,
  config: ConsumerConfig,
  nextSeq: bigint,
  start: bigint,
): Promise<{ reason: string; isConfigured: boolean } | undefined> {
  const { rules } = stream.api;
  if (!hasResettablePolicy(config))
    return {
      reason: `no server moves a consumer with the deliver policy ${textOf(config['deliver_policy'])}`,
      isConfigured: true,
    };
  if ((await stream.countMessages(nextSeq, start - 1n, config)).count > 0)
    return { reason: `its configuration starts at sequence ${start}`, isConfigured: true };
  if (rules.supportsConsumerReset) return undefined;
  return { reason: `that needs nats-server 2.14 or later, and this is ${rules.version}`, isConfigured: false };
}

async function measureCreation(
  stream: LiveStream,
  { config, nextSeq }: ConsumerTarget,
  start: bigint,
): Promise<PositionEffect> {
  const { lastSeq } = stream.info.state;
  const delivered = await stream.countMessages(nextSeq, lastSeq, config);
  const skipped = await stream.countMessages(start, nextSeq - 1n, config);
  const removed = stream.countRemoved(nextSeq, lastSeq);
  const isSkipExact = skipped.isExact || stream.info.config.retention === 'limits';
  const isExact = delivered.isExact && isSkipExact && removed.isExact;
  return { redelivered: delivered.count, skipped: skipped.count, removed: removed.count, isExact };
}

async function measureReset(stream: LiveStream, consumer: ConsumerInfo, nextSeq: bigint): Promise<PositionEffect> {
  const { config, position } = consumer;
  const { lastSeq } = stream.info.state;
  const lastDelivered = minBigint(position.delivered.stream, lastSeq);
  if (nextSeq > lastDelivered) {
    const undelivered = await stream.countMessages(lastDelivered + 1n, nextSeq - 1n, config);
    const removed = stream.countRemoved(lastDelivered + 1n, nextSeq - 1n);
    const isExact = undelivered.isExact && removed.isExact;
    return { redelivered: 0, skipped: undelivered.count + position.ackPending, removed: removed.count, isExact };
  }
  const again = await stream.countMessages(nextSeq, lastDelivered, config);
  const removed = stream.countRemoved(nextSeq, lastDelivered);
  // A server reports how many delivered messages are unacknowledged, but not which ones.
  const passed = await stream.countMessages(firstUnacknowledgedSequence(consumer, lastSeq), nextSeq - 1n, config);
  const skipped = Math.min(passed.count, position.ackPending);
  const isExact = again.isExact && removed.isExact && skipped === 0;
  return { redelivered: again.count, skipped, removed: removed.count, isExact };
}
