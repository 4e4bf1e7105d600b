import { adaptConsumer } from '../../../config/fields/adaptConsumer';
import {
  configuredStartSequence,
  firstUnacknowledgedSequence,
  resumeAfterSequence,
  seemsReset,
} from '../../../config/fields/consumerSettings';
import { withoutServerMetadata } from '../../../config/text/canonicalJson';
import { messageOf, toBackupError } from '../../../errors';
import type { ConsumerConfig, ConsumerSnapshot, StreamConfig } from '../../../model';
import { neverAborted } from '../../../util/async/abort';
import { consumerRestoreCommandName } from '../../../util/userTerms';
import {
  canReleaseConsumers,
  hasResettablePolicy,
  releaseConsumer,
  withHold,
  withStart,
} from '../../run/consumerPositioning';
import type { JetStreamApi } from '../../../nats/api/jetstreamApi';
import { retryRequest } from './retryRequest';

/**
 * Creates the consumers that a snapshot omitted. Each resumes after its ack floor, so messages acknowledged above the
 * floor are redelivered. If the server can reset a consumer to a sequence (2.14+), the consumer keeps its original
 * configuration, and is on hold until it is in position. Otherwise it gets a start sequence, which cannot be changed
 * later. All consumers are created before any is reset, because an interest stream removes messages that no consumer needs.
 *
 * @returns Notes for the user about each consumer.
 */
export async function recreateConsumers(
  api: JetStreamApi,
  stream: StreamConfig,
  missing: readonly ConsumerSnapshot[],
): Promise<string[]> {
  const notes: string[] = [];
  const consumersToReset: ConsumerSnapshot[] = [];
  // The permissions that earlier releases documented for a restore do not include resuming a consumer.
  const canHold =
    missing.length > 0 && api.rules.supportsConsumerReset && (await canReleaseConsumers(api, stream.name));
  const lastSeq = missing.length > 0 ? (await api.streamInfo(stream.name)).state.lastSeq : 0n;
  for (const consumer of missing) {
    const notePrefix = `Consumer ${consumer.name} of ${stream.name} was not in the archive`;
    const strategy = chooseStrategy(api, stream, consumer, { canHold, lastSeq });
    const [config, resumeText] = buildConsumerConfig(consumer, strategy);
    try {
      const adapted = { ...config, ...adaptConsumer(config, stream, api.rules.version) };
      await api.createConsumer(stream.name, strategy === 'move' && canHold ? withHold(adapted) : adapted);
      if (strategy === 'move') consumersToReset.push(consumer);
      notes.push(`${notePrefix} and was recreated. It resumes ${resumeText}.`);
    } catch (error) {
      const mayBeOnHold = strategy === 'move' && canHold && toBackupError(error).serverCode === undefined;
      notes.push(
        `${notePrefix} and could not be created: ${messageOf(error)}${mayBeOnHold ? ` ${holdAdvice(stream, consumer)}` : ''}`,
      );
    }
  }
  for (const consumer of consumersToReset) {
    try {
      const { state } = await api.streamInfo(stream.name);
      // No reset is needed if a limit removed the consumer's next messages, because it starts at the first message
      // anyway.
      const seq = resumeSequenceOf(consumer, 'move', state.lastSeq);
      if (seq > state.firstSeq) await api.resetConsumer(stream.name, consumer.name, seq);
    } catch (error) {
      notes.push(
        `Consumer ${consumer.name} of ${stream.name} could not be repositioned and starts at the first message: ${messageOf(error)}`,
      );
    }
    try {
      const release = () => releaseConsumer(api, stream.name, consumer.name, consumer.config);
      if (canHold) await retryRequest(api.connection, `Resuming consumer ${consumer.name}`, neverAborted, release);
    } catch (error) {
      notes.push(
        `Consumer ${consumer.name} of ${stream.name} could not be resumed: ${messageOf(error)} ${holdAdvice(stream, consumer)}`,
      );
    }
  }
  return notes;
}

function holdAdvice(stream: StreamConfig, consumer: ConsumerSnapshot): string {
  return `It may exist, but be paused. To finish its restore, run ${consumerRestoreCommandName(stream.name, consumer.name)}.`;
}

export function isWorkQueue({ retention }: StreamConfig): boolean {
  return retention === 'workqueue';
}

type RecreationStrategy = 'workQueue' | 'asItWas' | 'move' | 'start';

function chooseStrategy(
  { rules }: JetStreamApi,
  stream: StreamConfig,
  { config, position }: ConsumerSnapshot,
  { canHold, lastSeq }: { canHold: boolean; lastSeq: bigint },
): RecreationStrategy {
  if (isWorkQueue(stream)) return 'workQueue';
  if (!hasResettablePolicy(config)) return 'start';
  // The consumer was created after the stream was saved. It would skip messages published after the restore, up to its
  // configured start.
  if (configuredStartSequence(config) > position.delivered.stream + 1n) return 'start';
  // Without a hold, a push consumer would deliver all its messages before it could be reset.
  const canMove = rules.supportsConsumerReset && (canHold || config['deliver_subject'] === undefined);
  if (position.delivered.consumer > 0n) return canMove ? 'move' : 'start';
  return canMove && seemsReset({ config, position }, lastSeq) ? 'move' : 'asItWas';
}

/** Returns the configuration to create a consumer with, and a description of where it resumes. */
function buildConsumerConfig(consumer: ConsumerSnapshot, strategy: RecreationStrategy): [ConsumerConfig, string] {
  // The configuration of an ephemeral consumer may lack its name, and the server would then choose a new one.
  const naming = consumer.config.durable_name === undefined && { name: consumer.name };
  const config = { ...withoutServerMetadata(consumer.config), ...naming };
  const start = resumeSequenceOf(consumer, strategy);
  if (strategy === 'asItWas') return [config, 'at its original start position, because it had not been used'];
  if (strategy === 'move') return [config, `at sequence ${start}`];
  // A work queue rejects a consumer with a start position (10101). It needs none, because acknowledged messages are
  // already removed.
  if (strategy === 'workQueue') return [withStart(config, 'all'), 'with the messages that remain in the work queue'];
  return [withStart(config, start), `at sequence ${start}`];
}

function resumeSequenceOf(
  consumer: ConsumerSnapshot,
  strategy: RecreationStrategy,
  lastSeq = consumer.position.delivered.stream,
): bigint {
  return strategy === 'move' ? firstUnacknowledgedSequence(consumer, lastSeq) : resumeAfterSequence(consumer) + 1n;
}
