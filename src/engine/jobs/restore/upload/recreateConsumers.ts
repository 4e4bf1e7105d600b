import {
  adaptConsumer,
  firstUnacknowledgedSequence,
  resumeAfterSequence,
} from '../../../config/fields/consumerSettings';
import { replicateEphemeral } from '../../../config/fields/explicitReplicas';
import { withoutServerMetadata } from '../../../config/text/canonicalJson';
import { messageOf, toBackupError } from '../../../errors';
import type { ConsumerConfig, ConsumerSnapshot, StreamConfig } from '../../../model';
import type { JetStreamApi } from '../../../nats/api/jetstreamApi';
import type { Advice } from '../../../nextStep';
import { neverAborted } from '../../../util/async/abort';
import { canReleaseConsumers, releaseConsumer, withHold, withStart } from '../../server/consumerPositioning';
import { retryRequest } from '../../server/retryRequest';
import { chooseRecreationStrategy, type RecreationStrategy } from '../plan/effects/consumerRecreation';

/**
 * Creates the consumers that the upload could not contain. Each resumes after its ack floor, so messages acknowledged above
 * the floor are redelivered. A consumer that is reset is on hold until it is in position. All consumers are created before
 * any is reset, because an interest stream removes messages that no consumer needs.
 *
 * @param ephemeralReplicas See `replicateEphemeral`.
 * @returns Notes for the user about each consumer.
 */
export async function recreateConsumers(
  api: JetStreamApi,
  stream: StreamConfig,
  missing: readonly ConsumerSnapshot[],
  ephemeralReplicas?: number,
): Promise<Advice[]> {
  if (missing.length === 0) return [];
  const notes: Advice[] = [];
  const consumersToReset: ConsumerSnapshot[] = [];
  // A restricted user may not be allowed to resume a consumer, which would then remain paused.
  const canHold = api.rules.supportsConsumerReset && (await canReleaseConsumers(api, stream.name));
  const readState = async () => (await api.streamInfo(stream.name)).state;
  const target = { rules: api.rules, stream, state: await readState(), canHold };
  const create = async (consumer: ConsumerSnapshot, strategy: RecreationStrategy): Promise<string> => {
    const [config, resumeText] = buildConsumerConfig(consumer, strategy);
    const adapted = {
      ...config,
      ...adaptConsumer(config, stream, api.rules.version),
      ...replicateEphemeral(config, ephemeralReplicas),
    };
    await api.createConsumer(stream.name, strategy === 'move' && canHold ? withHold(adapted) : adapted);
    if (strategy !== 'atEnd' || (await readState()).lastSeq === target.state.lastSeq) return resumeText;
    // The consumer may have started after a new message.
    await api.deleteConsumer(stream.name, consumer.name);
    return await create(consumer, 'start');
  };
  for (const consumer of missing) {
    const notePrefix = `Consumer ${consumer.name} of ${stream.name} was not in the archive`;
    const strategy = chooseRecreationStrategy(consumer, target);
    try {
      const resumeText = await create(consumer, strategy);
      if (strategy === 'move') consumersToReset.push(consumer);
      notes.push({ text: `${notePrefix} and was recreated. It resumes ${resumeText}.` });
    } catch (error) {
      const mayBeOnHold = strategy === 'move' && canHold && toBackupError(error).serverCode === undefined;
      const text = `${notePrefix} and could not be created: ${messageOf(error)}`;
      notes.push(mayBeOnHold ? withHoldAdvice(text, stream, consumer) : { text });
    }
  }
  for (const consumer of consumersToReset) {
    try {
      const state = await readState();
      // No reset is needed if a limit removed the consumer's next messages, because it starts at the first message
      // anyway.
      const seq = resumeSequenceOf(consumer, 'move', state.lastSeq);
      if (seq > state.firstSeq) await api.resetConsumer(stream.name, consumer.name, seq);
    } catch (error) {
      notes.push({
        text: `Consumer ${consumer.name} of ${stream.name} could not be repositioned and starts at the first message: ${messageOf(error)}`,
      });
    }
    try {
      const release = () => releaseConsumer(api, stream.name, consumer.name, consumer.config);
      if (canHold) await retryRequest(api.connection, `Resuming consumer ${consumer.name}`, neverAborted, release);
    } catch (error) {
      const text = `Consumer ${consumer.name} of ${stream.name} could not be resumed: ${messageOf(error)}`;
      notes.push(withHoldAdvice(text, stream, consumer));
    }
  }
  return notes;
}

function withHoldAdvice(problem: string, stream: StreamConfig, consumer: ConsumerSnapshot): Advice {
  return {
    text: `${problem} It may exist, but be paused. Restore the consumer again to resume it.`,
    steps: [{ kind: 'restoreConsumer', stream: stream.name, consumer: consumer.name }],
  };
}

/** Returns the configuration to create a consumer with, and a description of where it resumes. */
function buildConsumerConfig(consumer: ConsumerSnapshot, strategy: RecreationStrategy): [ConsumerConfig, string] {
  // The configuration of an ephemeral consumer may lack its name, and the server would then choose a new one.
  const naming = consumer.config.durable_name === undefined && { name: consumer.name };
  const config = { ...withoutServerMetadata(consumer.config), ...naming };
  const start = resumeSequenceOf(consumer, strategy);
  if (strategy === 'asItWas') return [config, 'at its original start position'];
  if (strategy === 'move' || strategy === 'atEnd') return [config, `at sequence ${start}`];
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
