import { configuredStartSequence, filterSubjectsOf } from '../../config/fields/consumerSettings';
import { isSourcingConsumer } from '../../config/names/serverOwned';
import { filtersOverlap } from '../../config/names/subjects';
import type { ConsumerConfig, StreamConfig } from '../../model';
import { minBigint } from '../../util/bigintBounds';
import { stringifyJson } from '../../util/json/losslessJson';
import type { ArchivedConsumer, ConsumerState } from '../bytes/consumerState';

type NamedConsumer = Pick<ArchivedConsumer, 'name' | 'config'>;

/**
 * Gives the saved consumers the configurations of their names, and keeps their positions. Omits those that a work queue
 * would reject, because another consumer now has their subjects.
 */
export function redefineConsumers<T extends NamedConsumer>(
  saved: readonly T[],
  configs: readonly ConsumerConfig[],
  retention: StreamConfig['retention'],
): T[] {
  const byName = new Map(configs.map((config) => [config.durable_name, config]));
  const isDisplaced = ({ config }: T) =>
    retention === 'workqueue' && configs.some((other) => competeForJobs(config, other));
  return saved.flatMap((consumer) => {
    const config = byName.get(consumer.name);
    return config !== undefined ? { ...consumer, config } : isDisplaced(consumer) ? [] : consumer;
  });
}

/** Returns whether a work queue would reject one of two consumers. It accepts the consumer of a follower next to any other. */
export function competeForJobs(one: ConsumerConfig, other: ConsumerConfig): boolean {
  return ![one, other].some(isSourcingConsumer) && filtersOverlap(filterSubjectsOf(one), filterSubjectsOf(other));
}

/** Returns an unused consumer for each configuration that has no saved one. It starts at the end, unless its deliver policy names a sequence. */
export function createUnsavedConsumers(
  savedNames: readonly string[],
  configs: readonly ConsumerConfig[],
  lastSeq: bigint,
): ArchivedConsumer[] {
  const names = new Set(savedNames);
  return configs.flatMap((config) => {
    const { durable_name: name = '', deliver_policy: policy = 'all' } = config;
    const hasStart = policy === 'all' || policy === 'by_start_sequence';
    const start = {
      consumer: 0n,
      stream: hasStart ? minBigint(configuredStartSequence(config) - 1n, lastSeq) : lastSeq,
    };
    return names.has(name)
      ? []
      : { name, config, state: { delivered: start, ackFloor: start, pending: [], redelivered: [] } };
  });
}

/**
 * Gives an unused consumer a delivery count if its start changes, or if it {@link mayLoseZeroPosition}. A server would otherwise
 * apply its deliver policy again, and skip messages.
 */
export function pinPosition<T extends ArchivedConsumer>(
  consumer: T,
  configs: readonly ConsumerConfig[],
  lastSeq: bigint,
): T {
  const { name, config: saved, state } = consumer;
  if (state.delivered.consumer > 0n || lastSeq === 0n) return consumer;
  const config = configs.find((each) => each.durable_name === name) ?? saved;
  if (hasSameStart(config, saved) && !mayLoseZeroPosition(config, state)) return consumer;
  const delivered = { ...state.delivered, consumer: 1n };
  return { ...consumer, state: { ...state, delivered, ackFloor: delivered } };
}

/** Returns whether a consumer that starts at the end was created on an empty stream. A server can take its zeros for no position. */
export function mayLoseZeroPosition(config: ConsumerConfig, { delivered }: Pick<ConsumerState, 'delivered'>): boolean {
  const policy = config['deliver_policy'];
  return (policy === 'new' || policy === 'last') && delivered.stream === 0n && delivered.consumer === 0n;
}

export function hasSameStart(a: ConsumerConfig, b: ConsumerConfig): boolean {
  const startOf = (each: ConsumerConfig) =>
    stringifyJson([each['deliver_policy'] ?? 'all', each['opt_start_seq'] ?? 0, each['opt_start_time'] ?? null]);
  return startOf(a) === startOf(b);
}
