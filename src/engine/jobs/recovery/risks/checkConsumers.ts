import { isBackupError, isCancelled } from '../../../errors';
import type { StreamInfo } from '../../../model';
import { maxConcurrentApiRequests, type JetStreamApi } from '../../../nats/api/jetstreamApi';
import type { ConsumerAhead } from '../../../results/consumerResults';
import type { SeenStream } from '../../../results/recoveryResults';
import { throwIfAborted } from '../../../util/async/abort';
import { inParallel } from '../../../util/async/inParallel';
import { countOf } from '../../../util/text/format';
import { findConsumersAhead } from '../../server/consumersAhead';
import { isOffline } from './peerStates';

/** Time after which no more listings are started, so that a slow account cannot hold up the assessment. */
const checkTimeoutMs = 10_000;

/**
 * Adds the consumers that are ahead of their stream. Leaves out the streams with an offline replica, because a listing waits
 * four seconds for a consumer on such a server.
 *
 * @param listed The streams as the meta leader listed them. A cluster cannot list consumers without one.
 * @throws BackupError `cancelled`
 */
export async function checkConsumers(
  api: JetStreamApi,
  observed: readonly SeenStream[],
  listed: readonly StreamInfo[],
  signal: AbortSignal,
): Promise<{ streams: SeenStream[]; notKnown: string[] }> {
  const online = new Set(observed.flatMap(({ name, peers }) => (peers.some(isOffline) ? [] : name)));
  const candidates = listed.filter(({ config, state }) => state.consumerCount > 0 && online.has(config.name));
  const deadline = performance.now() + checkTimeoutMs;
  const checked = new Map<string, ConsumerAhead[]>();
  let reason = 'Listing them took too long.';
  await inParallel(candidates, maxConcurrentApiRequests, async (info) => {
    throwIfAborted(signal, 'The assessment');
    if (performance.now() > deadline) return;
    try {
      const { consumers } = await api.readConsumerListing(info.config.name);
      checked.set(info.config.name, await findConsumersAhead(api, info, consumers));
    } catch (error) {
      if (!isBackupError(error) || isCancelled(error)) throw error;
      reason = error.message;
    }
  });
  const uncheckedCount = candidates.length - checked.size;
  return {
    streams: observed.map((stream) => {
      const consumersAhead = checked.get(stream.name) ?? [];
      return consumersAhead.length === 0 ? stream : { ...stream, consumersAhead };
    }),
    notKnown:
      uncheckedCount === 0 ? [] : [`The consumers of ${countOf(uncheckedCount, 'stream')} were not checked. ${reason}`],
  };
}
