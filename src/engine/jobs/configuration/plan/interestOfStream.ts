import { subjectsOverlap } from '../../../config/names/subjects';
import { filtersOf } from '../../../config/verdict/consumers/consumerWorkQueue';
import { storedConsumer } from '../../../config/verdict/consumers/storedConsumer';
import { AccountStreams } from '../../../config/verdict/server/accountStreams';
import { integer } from '../../../config/verdict/server/normalForm';
import type { MessagesAtStake } from '../../../configurationResults';
import type { ConsumerConfig, ConsumerInfo, JsonObject, StreamConfig, StreamInfo } from '../../../model';
import type { JetStreamApi } from '../../../nats/api/jetstreamApi';
import { subjectTotals } from '../../../nats/api/streamDetails';
import { formatDuration } from '../../../util/formatDuration';
import { isAtLeast } from '../../../util/serverVersion';
import { Turns } from '../../../util/turns';

/** The interest that a consumer loses through an update. */
interface Loss {
  /** Returns whether the consumer loses interest in this subject. */
  of: (subject: string) => boolean;
  /** Filters that remain after the update. Empty if the server will delete the consumer. */
  left: string[];
  reason: string;
}

/**
 * Tracks consumer interest in a stream with retention "interest". The server deletes messages in which no consumer has
 * interest.
 */
export class InterestOfStream {
  private constructor(
    private readonly totals: Map<string, number>,
    /**
     * Index of consumer filters for fast lookup. Each consumer is modeled as a stream that listens on its filter
     * subjects.
     */
    private readonly takers: AccountStreams,
    /** Consumers that have not acknowledged any of the stored messages. */
    private readonly wantAll: ReadonlySet<string>,
  ) {}

  /** @param goOn Called before each request. Throws if the run is canceled. */
  static async read(api: JetStreamApi, { config, state }: StreamInfo, goOn: () => void): Promise<InterestOfStream> {
    goOn();
    const consumers = await api.listConsumers(config.name);
    const totals = await subjectTotals(api, config.name, goOn);
    const wantAll = consumers.filter((each) => wantsAllFrom(state.firstSeq, each)).map(({ name }) => name);
    return new InterestOfStream(
      totals,
      new AccountStreams(consumers.map((each) => takerOf(each.name, takenBy(each.config)))),
      new Set(wantAll),
    );
  }

  /**
   * Returns the messages that a consumer update deletes, and records the update so that later calls take it into
   * account.
   */
  async lose(consumer: string, { of, left, reason }: Loss): Promise<MessagesAtStake | undefined> {
    let [messages, exact] = [0, true];
    const turns = new Turns();
    for (const [subject, total] of this.totals) {
      await turns.next();
      if (!of(subject)) continue;
      const taken = { name: consumer, subjects: [subject] };
      if (this.takers.overlapWith(taken, ({ name }) => this.wantAll.has(name)) !== undefined) continue;
      // Only the server knows which of these messages another consumer has acknowledged.
      if (this.takers.overlapWith(taken) !== undefined) exact = false;
      messages += total;
      this.totals.delete(subject);
    }
    this.takers.set(takerOf(consumer, left));
    return messages === 0 ? undefined : { messages, exact, reason };
  }
}

/**
 * Returns the interest that a consumer loses through an update, or undefined if it loses none. Servers before 2.10 do
 * not delete messages because of a filter change.
 */
export function lossOf(
  name: string,
  live: ConsumerConfig,
  wanted: ConsumerConfig,
  stream: StreamConfig,
  version: string,
): Loss | undefined {
  const server = { version, clustered: false, streams: new AccountStreams(), stream };
  const after = storedConsumer(wanted, live, server).config;
  const [before, left] = [takenBy(live), takenBy(after)];
  const takes = (filters: string[]) => (subject: string) => filters.some((filter) => subjectsOverlap(filter, subject));
  const [was, threshold] = [integer(live, 'inactive_threshold'), integer(after, 'inactive_threshold')];
  if (threshold > 0n && (was <= 0n || threshold < was)) {
    const when = `later, once consumer ${name} has been inactive for ${formatDuration(threshold)}`;
    const reason = `${when} (inactive_threshold), the server deletes it and the messages that no other consumer needs`;
    return { of: takes(before), left: [], reason };
  }
  if (!isAtLeast(version, 10) || before.every((filter) => left.includes(filter))) return undefined;
  const reason = `consumer ${name} will match only ${left.join(', ')}, and no other consumer needs the remaining messages`;
  return { of: (subject) => takes(before)(subject) && !takes(left)(subject), left, reason };
}

function takenBy(consumer: JsonObject): string[] {
  const filters = filtersOf(consumer);
  return filters.length === 0 ? ['>'] : filters;
}

/**
 * Models a consumer as a stream. Without subjects it gets a dummy source, because it would otherwise listen on its
 * name.
 */
function takerOf(name: string, subjects: string[]): StreamConfig {
  return subjects.length === 0 ? { name, sources: [{ name }] } : { name, subjects };
}

function wantsAllFrom(first: bigint, { position }: ConsumerInfo): boolean {
  const { delivered, ackFloor, ackPending } = position;
  return ackFloor.stream < first && delivered.consumer - ackFloor.consumer === BigInt(ackPending);
}
