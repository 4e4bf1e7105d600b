import { filterSubjectsOf } from '../../../config/fields/consumerSettings';
import { isBackupError } from '../../../errors';
import type { ConsumerInfo, ConsumerSnapshot, StreamInfo } from '../../../model';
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
    const filters = filterSubjectsOf(config);
    const readNext = (filter: string) =>
      orDenial(readNextMessage(api, stream.config.name, from.stream + 1n, filter, 0));
    const next = await Promise.all((filters.length === 0 ? ['>'] : filters).map(readNext));
    if (next.every((each) => each === undefined || (!isBackupError(each) && each.seq > to.stream))) waiting.add(name);
  }
  return waiting;
}
