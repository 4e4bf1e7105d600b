import { isBackupError, isCancelled } from '../../../errors';
import type { ConsumerListing, StreamInfo, StreamListing } from '../../../model';
import { maxConcurrentApiRequests, type JetStreamApi } from '../../../nats/api/jetstreamApi';
import type { SeenStream } from '../../../results/recoveryResults';
import { throwIfAborted } from '../../../util/async/abort';
import { inParallel } from '../../../util/async/inParallel';
import { countOf } from '../../../util/text/format';
import { findConsumersAhead } from '../../server/consumersAhead';
import { addDoubtfulReplicas, confirmShortReplicas, type SuspectReplica } from './findShortReplicas';
import { createLostConsumerFinder, mayHaveLostConsumers } from './lostConsumers';
import { isOffline } from './peerStates';
import type { RecoveryRequest } from './recoveryRequest';

/**
 * Numbers of concurrent checks, and the times after which no more are started, so that a slow account cannot hold up the
 * assessment. The checks of a degraded stream mostly wait.
 */
const limits = {
  online: { parallel: maxConcurrentApiRequests, timeoutMs: 10_000 },
  degraded: { parallel: 64, timeoutMs: 30_000 },
};

interface ConsumerCheckRun {
  api: JetStreamApi;
  request: RecoveryRequest;
  listing: StreamListing | undefined;
  signal: AbortSignal;
}

interface CheckedConsumers {
  streams: SeenStream[];
  /** The consumers of the streams that were checked or have none, by stream. */
  listings: Map<string, ConsumerListing>;
  notKnown: string[];
}

/**
 * Adds the consumers that are ahead of their stream, and the replicas that lack their messages. A stream with an offline
 * replica is checked for lost consumers instead, and for the rest only if it has a suspect.
 *
 * Checks nothing without a listing, because a cluster cannot list consumers without a meta leader.
 *
 * @throws BackupError `cancelled`
 */
export async function checkConsumers(
  { api, request, listing, signal }: ConsumerCheckRun,
  observed: readonly SeenStream[],
  suspects: ReadonlyMap<string, SuspectReplica[]>,
): Promise<CheckedConsumers> {
  const listings = new Map<string, ConsumerListing>();
  if (listing === undefined) return { streams: [...observed], listings, notKnown: [] };
  const listed = listing.streams;
  const online = new Set(observed.flatMap(({ name, peers }) => (peers.some(isOffline) ? [] : name)));
  const isSuspect = ({ config }: StreamInfo) => suspects.has(config.name);
  const others = listed.filter(
    (info) => !isSuspect(info) && info.state.consumerCount > 0 && online.has(info.config.name),
  );
  for (const { config, state } of listed)
    if (state.consumerCount === 0 && online.has(config.name)) listings.set(config.name, { consumers: [], missing: [] });
  const candidates = [...listed.filter(isSuspect), ...others].map((info) => ({ name: info.config.name, info }));
  const degraded = observed.filter(mayHaveLostConsumers);
  const unchecked = new Map<string, string>();
  const checkEach = async <Item extends { name: string }, Found>(
    items: readonly Item[],
    { parallel, timeoutMs }: typeof limits.online,
    check: (item: Item, consumers: ConsumerListing) => Promise<Found>,
  ): Promise<Map<string, Found>> => {
    const deadline = performance.now() + timeoutMs;
    const found = new Map<string, Found>();
    await inParallel(items, parallel, async (item) => {
      throwIfAborted(signal, 'The assessment');
      if (performance.now() > deadline) return void unchecked.set(item.name, 'Listing them took too long.');
      try {
        const consumers = await api.readConsumerListing(item.name);
        listings.set(item.name, consumers);
        found.set(item.name, await check(item, consumers));
      } catch (error) {
        if (!isBackupError(error) || isCancelled(error)) throw error;
        unchecked.set(item.name, error.message);
      }
    });
    return found;
  };
  const [checked, lost] = await Promise.all([
    checkEach(candidates, limits.online, ({ name, info }, consumers) =>
      checkStream(api, info, consumers, suspects.get(name)),
    ),
    checkEach(degraded, limits.degraded, createLostConsumerFinder(api, request, signal)),
  ]);
  const streams = observed.map((stream): SeenStream => {
    const lostConsumers = lost.get(stream.name) ?? [];
    return { ...stream, ...checked.get(stream.name), ...(lostConsumers.length > 0 && { lostConsumers }) };
  });
  const [reason] = unchecked.values();
  return {
    streams: addDoubtfulReplicas(streams, (name) => listings.get(name)?.consumers ?? []),
    listings,
    notKnown:
      reason === undefined ? [] : [`The consumers of ${countOf(unchecked.size, 'stream')} were not checked. ${reason}`],
  };
}

async function checkStream(
  api: JetStreamApi,
  info: StreamInfo,
  { consumers }: ConsumerListing,
  suspects: readonly SuspectReplica[] | undefined,
): Promise<Pick<SeenStream, 'consumersAhead' | 'shortReplicas'>> {
  const { name } = info.config;
  const shortReplicas = suspects ? confirmShortReplicas(suspects, consumers, await api.streamInfo(name)) : [];
  const consumersAhead = await findConsumersAhead(api, info, consumers);
  return {
    ...(consumersAhead.length > 0 && { consumersAhead }),
    ...(shortReplicas.length > 0 && { shortReplicas }),
  };
}
