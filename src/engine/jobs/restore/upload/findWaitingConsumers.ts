import { filterSubjectsOf } from '../../../config/fields/consumerSettings';
import { isUsersDurableConsumer } from '../../../config/names/serverOwned';
import { isBackupError } from '../../../errors';
import type { ConsumerConfig, ConsumerInfo, ConsumerSnapshot, StreamInfo } from '../../../model';
import type { JetStreamApi } from '../../../nats/api/jetstreamApi';
import { canReadMessages } from '../../../nats/api/leafNodeLimits';
import { orDenial } from '../../../nats/api/orDenial';
import { readNextMessage } from '../../../nats/messages/storedMessages';

/**
 * Returns the names of the consumers that have moved forward without a delivery, and have passed no message of their own. While
 * a client waits for messages, a server moves its consumer past unused sequences and other subjects (seen on 2.12.15).
 */
export async function findWaitingConsumers(
  api: JetStreamApi,
  stream: StreamInfo,
  saved: readonly ConsumerSnapshot[],
  live: readonly ConsumerInfo[],
): Promise<Set<string>> {
  const savedPositions = new Map(saved.map(({ name, position }) => [name, position.delivered]));
  const waiting = new Set<string>();
  for (const { name, config, position } of live) {
    const from = savedPositions.get(name);
    const to = position.delivered;
    if (from?.consumer !== to.consumer || to.stream <= from.stream) continue;
    if (to.stream < stream.state.firstSeq || to.stream > stream.state.lastSeq) continue;
    if (!(await canReadMessages(api, stream))) break;
    const next = await readNextMessages(api, stream, config, from.stream);
    if (next.every((each) => each === undefined || (!isBackupError(each) && each.seq > to.stream))) waiting.add(name);
  }
  return waiting;
}

/**
 * Returns the durable consumers that report nothing as pending, although restored messages follow their position. If a client
 * has created a consumer first, a cluster before 2.11 stores and reports the saved position, but its leader keeps the later one from
 * the deliver policy (`applyState` in `consumer.go`). A healthy consumer looks the same until its deliveries are replicated.
 *
 * @param lastSeq The last sequence of the archive.
 */
export async function findConsumersPastBacklog(
  api: JetStreamApi,
  stream: StreamInfo,
  lastSeq: bigint,
  live: readonly ConsumerInfo[],
): Promise<ConsumerInfo[]> {
  if (!api.clustered || api.rules.scalesDeclaredConsumers) return [];
  const found: ConsumerInfo[] = [];
  for (const consumer of live) {
    const { config, position } = consumer;
    const startsAtEnd = config['deliver_policy'] === 'new' || config['deliver_policy'] === 'last';
    if (!startsAtEnd || !isUsersDurableConsumer(config) || position.pending !== 0) continue;
    if (position.delivered.stream >= lastSeq || !(await canReadMessages(api, stream))) continue;
    const next = await readNextMessages(api, stream, config, position.delivered.stream);
    if (next.some((each) => each !== undefined && !isBackupError(each) && each.seq <= lastSeq)) found.push(consumer);
  }
  return found;
}

/** Reads the first message after a sequence for each filter of a consumer. */
async function readNextMessages(api: JetStreamApi, stream: StreamInfo, consumer: ConsumerConfig, afterSeq: bigint) {
  const filters = filterSubjectsOf(consumer);
  const readNext = (filter: string) => orDenial(readNextMessage(api, stream.config.name, afterSeq + 1n, filter, 0));
  return await Promise.all((filters.length === 0 ? ['>'] : filters).map(readNext));
}
