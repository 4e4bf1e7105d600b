/** How a restore creates the consumers that it cannot upload, and what that means for their applications. */
import { mayLoseZeroPosition } from '../../../../archive/merge/redefineConsumers';
import {
  configuredStartSequence,
  resumeAfterSequence,
  seemsReset,
  startsAfterPosition,
} from '../../../../config/fields/consumerSettings';
import { isUsersDurableConsumer } from '../../../../config/names/serverOwned';
import type { ConsumerSnapshot, StreamConfig, StreamState } from '../../../../model';
import { textOf } from '../../../../nats/api/replies';
import type { ServerRules } from '../../../../nats/api/serverRules';
import type { StreamRestoreResult } from '../../../../results/runResults';
import { joinFirstNames } from '../../../../util/text/format';
import { hasResettablePolicy } from '../../../server/consumerPositioning';
import type { PlannedUpload } from '../restorePlan';

/** Maximum number of consumers that one warning names. */
const maxNamedConsumers = 10;

/** The way in which a new consumer gets to its saved position. */
export type RecreationStrategy =
  /** It needs no position, because a work queue has only unacknowledged messages. */
  | 'workQueue'
  /** Its own configuration starts there. */
  | 'asItWas'
  /** Its deliver policy `new` starts there, unless a message arrives first. */
  | 'atEnd'
  /** It is reset to the position. */
  | 'move'
  /** It gets a start sequence, which changes its configuration. */
  | 'start';

export interface RecreationTarget {
  rules: ServerRules;
  stream: StreamConfig;
  state: Pick<StreamState, 'firstSeq' | 'lastSeq'>;
  /** Whether a consumer can be paused until it is in position. */
  canHold: boolean;
}

export function chooseRecreationStrategy(consumer: ConsumerSnapshot, target: RecreationTarget): RecreationStrategy {
  const { rules, stream, state, canHold } = target;
  const { config, position } = consumer;
  const isUnused = position.delivered.consumer === 0n;
  if (stream.retention === 'workqueue') return 'workQueue';
  if (!hasResettablePolicy(config)) return canStartAtEnd(consumer, target) ? 'atEnd' : 'start';
  // An unused durable consumer is waiting for its start. Any other was created after the stream was saved, and would skip
  // the messages that are published after the restore.
  if (startsAfterPosition(consumer)) return isUnused && isUsersDurableConsumer(config) ? 'asItWas' : 'start';
  // Without a hold, a push consumer would deliver all its messages before it could be reset.
  const canMove = rules.supportsConsumerReset && (canHold || config['deliver_subject'] === undefined);
  if (isUnused) return canMove && seemsReset(consumer, state.lastSeq) ? 'move' : 'asItWas';
  if (canMove) return 'move';
  const processedSeq = resumeAfterSequence(consumer);
  return processedSeq < state.firstSeq || processedSeq < configuredStartSequence(config) ? 'asItWas' : 'start';
}

/**
 * Returns whether the deliver policy `new` leads to the saved position. A replica that is still catching up ends too early.
 * An interest stream would lose a message that arrives first, because the consumer must then be deleted again.
 */
function canStartAtEnd(consumer: ConsumerSnapshot, { stream, state }: RecreationTarget): boolean {
  const isSafe = stream.retention !== 'interest' && (stream.num_replicas ?? 1) <= 1;
  return isSafe && consumer.config['deliver_policy'] === 'new' && resumeAfterSequence(consumer) === state.lastSeq;
}

/** Returns whether a consumer can lose its position if it is restored as part of an archive. */
export function maySkipOnReplica({ config }: ConsumerSnapshot, stream: StreamConfig, rules: ServerRules): boolean {
  return (stream.num_replicas ?? 1) > 1 && rules.policiesThatSkipOnReplicas.includes(textOf(config['deliver_policy']));
}

/** Returns whether a replica that has stored its own start would ignore the position (`stateWithCopyLocked` in `filestore.go`). */
export function losesZeroOnReplica(
  { config, position }: ConsumerSnapshot,
  stream: StreamConfig,
  rules: ServerRules,
): boolean {
  return !rules.scaleUpKeepsPositions && (stream.num_replicas ?? 1) > 1 && mayLoseZeroPosition(config, position);
}

/** Returns the plan's warnings about durable consumers that may not keep both their position and their configuration. */
export function describeConsumerStarts({ config, summary, source }: PlannedUpload, rules: ServerRules): string[] {
  const target = { rules, stream: config, state: summary, canHold: true };
  const durable = source.missingConsumers.filter((each) => isUsersDurableConsumer(each.config));
  const select = (strategy: RecreationStrategy) =>
    durable.filter((each) => chooseRecreationStrategy(each, target) === strategy);
  const change =
    "get the deliver policy by_start_sequence with their position as its start, so their applications' own create calls will fail";
  return [
    ...nameConsumers(
      `Unless the stream is restored with one replica, these consumers can skip messages, because nats-server ${rules.version} applies their deliver policy again on the other replicas`,
      summary.consumers.filter((each) => isUsersDurableConsumer(each.config) && maySkipOnReplica(each, config, rules)),
    ),
    ...nameConsumers(
      `The server cannot position these consumers with their own configuration. They ${change}`,
      select('start'),
    ),
    ...nameConsumers(`If a message arrives before these consumers are created, they ${change}`, select('atEnd')),
    ...nameConsumers(
      `The backup ends at sequence ${summary.lastSeq}, and these consumers deliver nothing until the stream reaches their opt_start_seq`,
      select('asItWas').filter((each) => configuredStartSequence(each.config) > summary.lastSeq + 1n),
    ),
  ];
}

/** A restored consumer whose configuration differs from the backup in a field that no update can change. */
export interface ChangedConsumer {
  name: string;
  /** The field and its new value, such as `opt_start_seq 41`. */
  change: string;
}

/** Adds the changed consumers and their remedy to the result of a stream. */
export function withChangedConsumers<T extends Pick<StreamRestoreResult, 'restoredAs' | 'nextSteps'>>(
  result: T,
  consumers: readonly ChangedConsumer[],
): T & Pick<StreamRestoreResult, 'changedConsumers'> {
  if (consumers.length === 0) return result;
  const changes = consumers.map(({ name, change }) => `${name} (${change})`);
  const step =
    `These consumers of ${result.restoredAs} were restored with a changed configuration: ${joinFirstNames(changes, maxNamedConsumers)}. ` +
    'An application that creates one with its usual configuration is rejected. Let it use the existing consumer, or ' +
    'delete the consumer, which loses its position.';
  return {
    ...result,
    changedConsumers: consumers.map(({ name }) => name),
    nextSteps: [...(result.nextSteps ?? []), step],
  };
}

function nameConsumers(text: string, consumers: readonly ConsumerSnapshot[]): string[] {
  const names = consumers.map(({ name }) => name);
  return names.length === 0 ? [] : [`${text}: ${joinFirstNames(names, maxNamedConsumers)}.`];
}
