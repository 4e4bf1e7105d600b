import { effectiveFiltersOf } from '../../../config/fields/consumerSettings';
import { intersectFilters, subjectsOverlap } from '../../../config/names/subjects';
import { predictStoredConsumer } from '../../../config/verdict/consumers/storedConsumer';
import { AccountStreams } from '../../../config/verdict/server/accountStreams';
import { integerField } from '../../../config/verdict/server/normalForm';
import type { ConsumerConfig, ConsumerInfo, StreamConfig, StreamInfo } from '../../../model';
import type { JetStreamApi } from '../../../nats/api/jetstreamApi';
import { countMessagesBySubject } from '../../../nats/api/streamDetails';
import type { MessagesAtStake } from '../../../results/configurationResults';
import { EventLoopYielder, mapYielding } from '../../../util/async/eventLoopYielder';
import { isServerVersionAtLeast } from '../../../util/serverVersion';
import { formatDuration } from '../../../util/text/format';

/** The subjects whose messages a consumer no longer retains in an interest stream after the consumer is updated. */
interface InterestLoss {
  /** Returns whether the consumer loses interest in this subject. */
  losesSubject: (subject: string) => boolean;
  /** Subjects that match both before and after the update. A new subject protects nothing, because the update may fail. */
  remainingFilters: string[];
  reason: string;
}

/**
 * Tracks consumer interest in a stream with retention "interest". The server deletes messages in which no consumer has
 * interest.
 */
export class StreamInterest {
  private constructor(
    private readonly totals: Map<string, number>,
    /**
     * Index of consumer filters for fast lookup. Each consumer is modeled as a stream that listens on its filter
     * subjects.
     */
    private readonly consumerFilters: AccountStreams,
    /** Consumers with lasting interest that have not acknowledged any of the stored messages. */
    private readonly consumersWithoutAcks: ReadonlySet<string>,
  ) {}

  /**
   * Reads a stream's consumers and its message count per subject from the server.
   *
   * @param throwIfCanceled Called before each request. Throws if the run is canceled.
   */
  static async read(api: JetStreamApi, info: StreamInfo, throwIfCanceled: () => void): Promise<StreamInterest> {
    const { config, state } = info;
    throwIfCanceled();
    const consumers = await api.listConsumers(config.name);
    const totals = await countMessagesBySubject(api, info, throwIfCanceled);
    const keyOf = (each: ConsumerInfo) => effectiveFiltersOf(each.config).join(' ');
    const filters = new AccountStreams(
      [...new Set(consumers.map(keyOf))].map((key) => consumerAsStream(key, key.split(' '))),
    );
    const matching = new Map<string, number>();
    await mapYielding(totals, ([subject, total]) => {
      for (const key of filters.findOverlappingStreams({ name: '', subjects: [subject] }))
        matching.set(key, (matching.get(key) ?? 0) + total);
    });
    const consumersWithoutAcks = consumers
      .filter(
        (each) => hasLastingInterest(each) && needsAllMessages(each, state.firstSeq, matching.get(keyOf(each)) ?? 0),
      )
      .map(({ name }) => name);
    return new StreamInterest(
      totals,
      new AccountStreams(consumers.map((each) => consumerAsStream(each.name, effectiveFiltersOf(each.config)))),
      new Set(consumersWithoutAcks),
    );
  }

  /** Counts the messages on the subjects for which no consumer is known to need every message. */
  async countUnprotected(): Promise<number> {
    const counts = await mapYielding(this.totals, ([subject, total]) => (this.isProtected(subject) ? 0 : total));
    return counts.reduce((sum, count) => sum + count, 0);
  }

  private isProtected(subject: string, exceptBy = ''): boolean {
    const query = { name: exceptBy, subjects: [subject] };
    return this.consumerFilters.overlapWith(query, ({ name }) => this.consumersWithoutAcks.has(name)) !== undefined;
  }

  /**
   * Returns the messages that a consumer update deletes, and records the update so that later calls take it into
   * account.
   */
  async applyLoss(
    consumer: string,
    { losesSubject, remainingFilters, reason }: InterestLoss,
  ): Promise<MessagesAtStake | undefined> {
    let messages = 0;
    let exact = true;
    const yielder = new EventLoopYielder();
    for (const [subject, total] of this.totals) {
      await yielder.yieldIfDue();
      if (!losesSubject(subject) || this.isProtected(subject, consumer)) continue;
      // Only the server knows which of these messages another consumer has acknowledged.
      if (this.consumerFilters.overlapWith({ name: consumer, subjects: [subject] }) !== undefined) exact = false;
      messages += total;
      this.totals.delete(subject);
    }
    this.consumerFilters.set(consumerAsStream(consumer, remainingFilters));
    return messages === 0 ? undefined : { messages, exact, reason };
  }
}

/**
 * Returns the interest that a consumer loses through an update, or undefined if it loses none. Servers before 2.10 do
 * not delete messages because of a filter change.
 */
export function findInterestLoss(
  name: string,
  live: ConsumerConfig,
  desired: ConsumerConfig,
  stream: StreamConfig,
  version: string,
): InterestLoss | undefined {
  const server = { version, clustered: false, streams: new AccountStreams(), stream };
  const after = predictStoredConsumer(desired, live, server).config;
  const before = effectiveFiltersOf(live);
  const remainingFilters = effectiveFiltersOf(after);
  const matchesAny = (filters: string[]) => (subject: string) =>
    filters.some((filter) => subjectsOverlap(filter, subject));
  const previousThreshold = integerField(live, 'inactive_threshold');
  const threshold = integerField(after, 'inactive_threshold');
  if (threshold > 0n && (previousThreshold <= 0n || threshold < previousThreshold)) {
    const when = `later, once consumer ${name} has been inactive for ${formatDuration(threshold)}`;
    const reason = `${when} (inactive_threshold), the server deletes it and the messages that no other consumer needs`;
    return { losesSubject: matchesAny(before), remainingFilters: [], reason };
  }
  if (!isServerVersionAtLeast(version, 10) || before.every((filter) => remainingFilters.includes(filter)))
    return undefined;
  const reason = `consumer ${name} will match only ${remainingFilters.join(', ')}, and no other consumer needs the messages that it no longer matches`;
  return {
    losesSubject: (subject) => matchesAny(before)(subject) && !matchesAny(remainingFilters)(subject),
    remainingFilters: intersectFilters(before, remainingFilters),
    reason,
  };
}

/**
 * Models a consumer as a stream that listens on the consumer's filter subjects. If there are no subjects, adds a dummy
 * source, because a stream without subjects or sources listens on its own name.
 */
function consumerAsStream(name: string, subjects: string[]): StreamConfig {
  return subjects.length === 0 ? { name, sources: [{ name }] } : { name, subjects };
}

/**
 * Returns false if a consumer can lose its interest without acknowledging: because the server deletes it when it is
 * unused, or because it starts at the last message, which the server can choose again after a restart.
 */
export function hasLastingInterest({ config, position }: ConsumerInfo): boolean {
  if (config['deliver_policy'] === 'last' && position.delivered.consumer === 0n) return false;
  return Boolean(config.durable_name) && integerField(config, 'inactive_threshold') <= 0n;
}

/**
 * Returns whether a consumer still needs every message that matches its filter. Its ack floor does not show the messages
 * that its deliver policy or an earlier filter has skipped.
 *
 * @param matching Number of those messages. Count them after reading the consumer, so that new ones cannot hide a gap.
 */
export function needsAllMessages({ config, position }: ConsumerInfo, firstSeq: bigint, matching: number): boolean {
  const { delivered, ackPending, pending = 0 } = position;
  return (
    (config['deliver_policy'] !== 'last_per_subject' && delivered.stream < firstSeq) || ackPending + pending >= matching
  );
}
