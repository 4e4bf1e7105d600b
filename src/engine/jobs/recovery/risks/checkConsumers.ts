import { isBackupError, isCancelled } from '../../../errors';
import type { StreamInfo } from '../../../model';
import { maxConcurrentApiRequests, type JetStreamApi } from '../../../nats/api/jetstreamApi';
import type { SeenStream } from '../../../results/recoveryResults';
import { throwIfAborted } from '../../../util/async/abort';
import { inParallel } from '../../../util/async/inParallel';
import { countOf } from '../../../util/text/format';
import { findConsumersAhead } from '../../server/consumersAhead';
import { confirmShortReplicas, type SuspectReplica } from './findShortReplicas';
import { isOffline } from './peerStates';

/** Time after which no more listings are started, so that a slow account cannot hold up the assessment. */
const checkTimeoutMs = 10_000;

type ConsumerFindings = Pick<SeenStream, 'consumersAhead' | 'shortReplicas'>;

/**
 * Adds the consumers that are ahead of their stream, and the replicas that lack their messages. Leaves out a stream with an
 * offline replica unless it has a suspect, because a listing waits four seconds for a consumer on such a server.
 *
 * @param listed The streams as the meta leader listed them. A cluster cannot list consumers without one.
 * @throws BackupError `cancelled`
 */
export async function checkConsumers(
  api: JetStreamApi,
  observed: readonly SeenStream[],
  listed: readonly StreamInfo[],
  suspects: ReadonlyMap<string, SuspectReplica[]>,
  signal: AbortSignal,
): Promise<{ streams: SeenStream[]; notKnown: string[] }> {
  const online = new Set(observed.flatMap(({ name, peers }) => (peers.some(isOffline) ? [] : name)));
  const isSuspect = ({ config }: StreamInfo) => suspects.has(config.name);
  const others = listed.filter(
    (info) => !isSuspect(info) && info.state.consumerCount > 0 && online.has(info.config.name),
  );
  const candidates = [...listed.filter(isSuspect), ...others];
  const deadline = performance.now() + checkTimeoutMs;
  const checked = new Map<string, ConsumerFindings>();
  let reason = 'Listing them took too long.';
  await inParallel(candidates, maxConcurrentApiRequests, async (info) => {
    throwIfAborted(signal, 'The assessment');
    if (performance.now() > deadline) return;
    try {
      checked.set(info.config.name, await checkStream(api, info, suspects.get(info.config.name)));
    } catch (error) {
      if (!isBackupError(error) || isCancelled(error)) throw error;
      reason = error.message;
    }
  });
  const uncheckedCount = candidates.length - checked.size;
  return {
    streams: observed.map((stream) => ({ ...stream, ...checked.get(stream.name) })),
    notKnown:
      uncheckedCount === 0 ? [] : [`The consumers of ${countOf(uncheckedCount, 'stream')} were not checked. ${reason}`],
  };
}

async function checkStream(
  api: JetStreamApi,
  info: StreamInfo,
  suspects: readonly SuspectReplica[] | undefined,
): Promise<ConsumerFindings> {
  const { name } = info.config;
  const { consumers } = await api.readConsumerListing(name);
  const shortReplicas = suspects ? confirmShortReplicas(suspects, consumers, await api.streamInfo(name)) : [];
  const consumersAhead = await findConsumersAhead(api, info, consumers);
  return { ...(consumersAhead.length > 0 && { consumersAhead }), ...(shortReplicas.length > 0 && { shortReplicas }) };
}
