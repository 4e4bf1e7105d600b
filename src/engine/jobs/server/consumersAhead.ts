/**
 * A stream that loses messages from its end assigns their sequences again, but its consumers can keep their positions
 * (nats-server#6124). They then skip new messages, and the server reports nothing as pending.
 */
import { setTimeout as delay } from 'node:timers/promises';
import { configuredStartSequence, isAheadOfStream } from '../../config/fields/consumerSettings';
import { isUsersDurableConsumer } from '../../config/names/serverOwned';
import type { ConsumerInfo, StreamInfo } from '../../model';
import type { JetStreamApi } from '../../nats/api/jetstreamApi';
import type { NextStep } from '../../nextStep';
import type { ConsumerAhead } from '../../results/consumerResults';
import { countOf } from '../../util/text/format';
import { hasResettablePolicy } from './consumerPositioning';

/** Time for a stream's leader to store the messages that a consumer has already read from another replica. */
const settleDelayMs = 500;
/** Maximum number of consumers of one stream that are described individually. */
const maxDescribedConsumers = 3;

/**
 * Finds the durable consumers that are ahead of their stream. On a busy stream, every consumer passes a state that was
 * read earlier, so only a state that is read after the consumers counts. Sends no request if no consumer has passed `listed`.
 *
 * @param listed The stream, as read before `consumers`.
 * @throws BackupError as `apiRequest`
 */
export async function findConsumersAhead(
  api: JetStreamApi,
  listed: StreamInfo,
  consumers: readonly ConsumerInfo[],
): Promise<ConsumerAhead[]> {
  const selectAhead = (stream: StreamInfo | undefined) =>
    // Without a leader, any replica can reply, including one that is behind.
    stream?.created !== listed.created || (api.clustered && !stream.cluster?.leader)
      ? []
      : consumers
          .filter((each) => isUsersDurableConsumer(each.config) && isAheadOfStream(each, stream.state.lastSeq))
          .map((each) => toConsumerAhead(api, each, stream));
  if (selectAhead(listed).length === 0) return [];
  const { name, num_replicas: replicas = 1 } = listed.config;
  const ahead = selectAhead(await api.findStream(name));
  if (ahead.length === 0 || replicas <= 1) return ahead;
  await delay(settleDelayMs);
  return selectAhead(await api.findStream(name));
}

function toConsumerAhead(
  { rules }: JetStreamApi,
  { name, config, position }: ConsumerInfo,
  stream: StreamInfo,
): ConsumerAhead {
  const { lastSeq } = stream.state;
  const found = { name, deliveredSeq: String(position.delivered.stream), lastSeq: String(lastSeq) };
  const canKeepStart = hasResettablePolicy(config) && configuredStartSequence(config) <= lastSeq + 1n;
  const canReset = canKeepStart && rules.supportsConsumerReset;
  if (stream.config.retention === 'interest' && !canReset) return { ...found, remedy: 'newConsumer' };
  return { ...found, remedy: canKeepStart ? 'move' : 'startSequence' };
}

/** Describes each consumer that is ahead of a stream, with its remedy. */
export function describeConsumersAhead(stream: string, consumers: readonly ConsumerAhead[] = []): string[] {
  const described = consumers.slice(0, maxDescribedConsumers).map(({ name, deliveredSeq, lastSeq, remedy }) => {
    const problem = `Consumer ${name} of ${stream} skips new messages: it is at sequence ${deliveredSeq}, but the stream ends at ${lastSeq}.`;
    const advice =
      remedy === 'newConsumer'
        ? 'Switch its application to a new consumer with the deliver policy "all", and only then delete this one.'
        : "To deliver all of the stream's messages, move the consumer back.";
    return `${problem} ${advice}`;
  });
  const rest = consumers.length - described.length;
  return rest === 0 ? described : [...described, `The same applies to ${countOf(rest, 'more consumer')} of ${stream}.`];
}

/** Returns the steps that move consumers that are ahead of a stream back to its first message. */
export function listRewindSteps(stream: string, consumers: readonly ConsumerAhead[] = []): NextStep[] {
  return consumers
    .slice(0, maxDescribedConsumers)
    .filter(({ remedy }) => remedy !== 'newConsumer')
    .map(({ name: consumer, remedy }) => ({
      kind: 'restoreConsumer',
      stream,
      consumer,
      until: '0',
      needsStartSequence: remedy === 'startSequence',
      goal: `move consumer ${consumer} of ${stream} back`,
    }));
}
