/** Follows the consumers of `lostConsumers.ts` through the removal of their server, until they have their positions again. */
import { basename } from 'node:path';
import { contextFolderIn } from '../../../backupSet/layout/names';
import type { Catalog } from '../../../catalog/catalog';
import {
  readConsumerRecords,
  removeConsumerRecord,
  writeConsumerRecord,
  type ConsumerRecord,
} from '../../../catalog/logs/consumerLog';
import { firstUnacknowledgedSequence } from '../../../config/fields/consumerSettings';
import { isUsersDurableConsumer } from '../../../config/names/serverOwned';
import { BackupError, messageOf } from '../../../errors';
import type { ConsumerInfo, ConsumerListing } from '../../../model';
import { compareNames, maxConcurrentApiRequests } from '../../../nats/api/jetstreamApi';
import type { RestoreConsumersResult } from '../../../results/consumerResults';
import type { LostConsumer, RecoveryPicture, ResetConsumer, SeenStream } from '../../../results/recoveryResults';
import { inParallel } from '../../../util/async/inParallel';
import { clockSkewMs } from '../../../util/serverTime';
import { hasResettablePolicy } from '../../server/consumerPositioning';
import { consumerLabelOf } from './lostConsumers';
import { isOffline } from './peerStates';
import type { RecoveryRequest } from './recoveryRequest';
import { isSameServer } from './serverStatusTracker';

/** The backup locations that keep the records of a context. New records go to the first one that accepts them. */
export interface RecordLocations {
  context: string;
  locations: readonly string[];
}

/** The state of one consumer after an assessment. */
interface TrackedConsumer {
  /** Undefined if the consumer needs no record anymore. */
  record: ConsumerRecord | undefined;
  lost?: LostConsumer;
  reset?: ResetConsumer;
}

interface AccountConsumers {
  streams: readonly SeenStream[];
  /** The consumers that the assessment has listed, by stream. */
  listings: ReadonlyMap<string, ConsumerListing>;
  /** The name of each stream's cluster. */
  clusters: ReadonlyMap<string, string | undefined>;
}

interface StreamObservation {
  stream: SeenStream;
  /** Undefined if the stream's consumers were not listed. */
  listing: ConsumerListing | undefined;
  /** Name of the stream's cluster, or an empty text if it is unknown. */
  cluster: string;
  picture: RecoveryPicture;
  catalog: Catalog | undefined;
}

/**
 * Records the lost consumers of the streams, and adds those that earlier assessments have recorded. A record that cannot be
 * written is reported in `notKnown`.
 *
 * @throws BackupError `storageDenied` or `storageUnavailable` if the records cannot be read.
 */
export async function trackLostConsumers(
  { settings: { context }, recordLocations: locations = [], catalog }: RecoveryRequest,
  picture: RecoveryPicture,
  { streams: observed, listings, clusters }: AccountConsumers,
): Promise<{ streams: SeenStream[]; notKnown: string[] }> {
  if (locations.length === 0 || !picture.clustered) return { streams: [...observed], notKnown: [] };
  const stored = await readStoredRecords({ context, locations });
  const storedByStream = Map.groupBy(stored, ({ record }) => record.stream);
  const folders = listContextFolders({ context, locations });
  const changes: (() => Promise<void>)[] = [];
  const streams = observed.map((stream): SeenStream => {
    const own = storedByStream.get(stream.name) ?? [];
    const names = new Set(
      [...own.map(({ record }) => record), ...(stream.lostConsumers ?? [])].map(({ name }) => name),
    );
    const cluster = clusters.get(stream.name) ?? '';
    const observation = { stream, listing: listings.get(stream.name), cluster, picture, catalog };
    const tracked = [...names].sort(compareNames).map((name) => {
      const { record: before, folder } = own.find(({ record }) => record.name === name) ?? {};
      const consumer = trackConsumer(name, before, observation);
      const { record } = consumer;
      if (record === before) return consumer;
      if (record) changes.push(() => writeToFirstUsable(folder === undefined ? folders : [folder], record));
      else if (folder !== undefined) changes.push(() => removeConsumerRecord(folder, { stream: stream.name, name }));
      return consumer;
    });
    const lostConsumers = tracked.flatMap(({ lost }) => lost ?? []);
    const resetConsumers = tracked.flatMap(({ reset }) => reset ?? []);
    return {
      ...stream,
      ...(lostConsumers.length > 0 && { lostConsumers }),
      ...(resetConsumers.length > 0 && { resetConsumers }),
    };
  });
  const notKnown = await inParallel(changes, maxConcurrentApiRequests, (change) => change()).then(
    () => [],
    (error: unknown) => [
      `Could not record the consumers with one replica. Keep these steps, because a later assessment may lack them. ${messageOf(error)}`,
    ],
  );
  return { streams, notKnown };
}

/**
 * Ends the step of consumers that keep their current positions.
 *
 * @throws BackupError `invalidOption` if one of them has no record; or an error of the storage.
 */
export async function dismissResetConsumers(
  where: RecordLocations,
  consumers: readonly { stream: string; name: string }[],
): Promise<void> {
  const stored = await readStoredRecords(where);
  const recorded = new Set(stored.map(({ record }) => consumerLabelOf(record)));
  const labels = consumers.map(consumerLabelOf);
  const unknown = labels.find((label) => !recorded.has(label));
  if (unknown !== undefined) {
    const text = `Nothing was dismissed, because ${where.context} has no recorded position of consumer ${unknown}. Check the name and the backup location.`;
    throw new BackupError('invalidOption', text);
  }
  for (const { folder, record } of stored)
    if (labels.includes(consumerLabelOf(record))) await removeConsumerRecord(folder, record);
}

/** Ends the step of the consumers that a restore has put at a position. Never throws, because the restore is complete. */
export async function forgetRestoredConsumers(
  where: RecordLocations,
  { stream, consumers }: RestoreConsumersResult,
): Promise<void> {
  const restored = new Set(consumers.flatMap(({ name, error }) => (error === undefined ? name : [])));
  for (const { folder, record } of await readStoredRecords(where).catch(() => []))
    if (record.stream === stream && restored.has(record.name))
      await removeConsumerRecord(folder, record).catch(() => undefined);
}

function listContextFolders({ context, locations }: RecordLocations): string[] {
  return [...new Set(locations)].map((location) => contextFolderIn(location, context));
}

async function readStoredRecords(where: RecordLocations): Promise<{ folder: string; record: ConsumerRecord }[]> {
  const read = async (folder: string) => (await readConsumerRecords(folder)).map((record) => ({ folder, record }));
  return (await Promise.all(listContextFolders(where).map(read))).flat();
}

/** @throws BackupError The error of the last folder, if all of them reject the record. */
async function writeToFirstUsable(folders: readonly string[], record: ConsumerRecord): Promise<void> {
  for (const folder of folders) {
    try {
      return await writeConsumerRecord(folder, record);
    } catch (error) {
      if (folder === folders.at(-1)) throw error;
    }
  }
}

/** Returns `stored` itself as the record if it needs no change. */
function trackConsumer(
  name: string,
  stored: ConsumerRecord | undefined,
  observation: StreamObservation,
): TrackedConsumer {
  const { stream, listing, catalog } = observation;
  const found = stream.lostConsumers?.find((each) => each.name === name);
  const earlier = stored && isSameStream(stored, observation) ? stored : undefined;
  if (earlier === undefined)
    return found ? { record: createRecord(found, observation), lost: found } : { record: stored };
  const position = toLostConsumer(earlier, catalog);
  const live = listing?.consumers.find((each) => each.name === name);
  const isDeleted = listing !== undefined && !listing.unsure && live === undefined && !listing.missing.includes(name);
  if (isDeleted || (live !== undefined && !isUsersDurableConsumer(live.config))) return { record: undefined };

  const isRestarted = live !== undefined && hasRestarted(live, earlier);
  // The removal can overtake an assessment, which then finds a position that is already reset.
  const isFurther = !isRestarted && BigInt(found?.nextSeq ?? 0) > BigInt(earlier.nextSeq ?? 0);
  if (!earlier.isReset && awaitsRemoval(earlier, observation)) {
    if (found !== undefined && isFurther) return { record: createRecord(found, observation), lost: found };
    if (found !== undefined || live === undefined)
      return { record: earlier, lost: { ...position, ...(found?.mayBeEphemeral && { mayBeEphemeral: true }) } };
    if (!isRestarted) return { record: earlier };
  }

  if (!earlier.isReset && !isRestarted && haveServersReturned(earlier, stream)) {
    if (found === undefined) return { record: live === undefined ? earlier : undefined };
    // Another server is offline now.
    const lost = live !== undefined || isFurther || earlier.nextSeq === undefined ? found : position;
    return { record: createRecord(lost, observation), lost };
  }
  if (live !== undefined && found === undefined && hasRegainedPosition(live, earlier)) return { record: undefined };
  return {
    record: earlier.isReset ? earlier : { ...earlier, isReset: true },
    ...(found && { lost: position }),
    reset: { ...position, ...(live && { currentSeq: String(currentSeqOf(live)) }) },
  };
}

/** Returns false for a stream of a standby cluster, and for one that was created later and so has other sequences or consumers. */
function isSameStream(record: ConsumerRecord, observation: StreamObservation): boolean {
  const clusters = new Set([record.cluster, observation.cluster].filter(Boolean));
  return clusters.size < 2 && !(Date.parse(observation.stream.created ?? '') > record.time + clockSkewMs);
}

function createRecord({ name, nextSeq, source }: LostConsumer, observation: StreamObservation): ConsumerRecord {
  const { stream } = observation;
  return {
    stream: stream.name,
    name,
    time: Date.now(),
    cluster: observation.cluster,
    servers: stream.peers.filter(isOffline).map(({ server }) => server),
    lastSeq: stream.holds?.lastSeq ?? '0',
    ...(nextSeq !== undefined && { nextSeq }),
    ...(source !== undefined && { set: basename(source) }),
  };
}

/** Prefers the backup, with which a restore checks that the stream continues it. The sequence outlasts a prune. */
function toLostConsumer({ stream, name, nextSeq, set }: ConsumerRecord, catalog: Catalog | undefined): LostConsumer {
  const points = catalog?.histories.get(stream)?.points ?? [];
  const source = points.find((point) => basename(point.set.directory) === set && catalog?.isGood(point))?.set.directory;
  if (nextSeq === undefined) return { name, ...(source !== undefined && { source }) };
  return { name, nextSeq, ...(source === undefined ? { until: String(BigInt(nextSeq) - 1n) } : { source }) };
}

/** Returns whether the offline servers are still peers. A stream can list a server that the cluster has removed. */
function awaitsRemoval({ servers }: ConsumerRecord, { stream: { peers }, picture }: StreamObservation): boolean {
  const members = picture.quorumOfMeta?.held ? picture.quorumOfMeta.peers : undefined;
  const isPeer = (name: string) =>
    [peers, members ?? peers].every((list) => list.some(({ server }) => isSameServer(server, name)));
  const isAnyOffline = peers.some((peer) => isOffline(peer) && servers.some((name) => isSameServer(peer.server, name)));
  return peers.length === 0 || (servers.every(isPeer) && isAnyOffline);
}

function haveServersReturned({ servers }: ConsumerRecord, { peers }: SeenStream): boolean {
  return servers.every((server) => peers.some((peer) => isSameServer(peer.server, server) && !isOffline(peer)));
}

function currentSeqOf(consumer: ConsumerInfo): bigint {
  return firstUnacknowledgedSequence(consumer, consumer.position.delivered.stream);
}

/** Returns whether a restore of the recorded position would change nothing, or would only repeat finished messages. */
function hasRegainedPosition(consumer: ConsumerInfo, { nextSeq }: ConsumerRecord): boolean {
  const { cluster, config } = consumer;
  // Before 2.15, a new replica without the position can still win the election.
  const isSettled = cluster?.leader !== undefined && cluster.replicas.every(({ current }) => current);
  if (!isSettled || nextSeq === undefined) return false;
  const distance = currentSeqOf(consumer) - BigInt(nextSeq);
  // A resettable policy starts again at or before the position, so it skips no message.
  return distance === 0n || (distance > 0n && hasResettablePolicy(config));
}

/** Returns whether a consumer seems to have started again from its configuration. */
function hasRestarted(consumer: ConsumerInfo, { nextSeq = '1', lastSeq }: ConsumerRecord): boolean {
  const { delivered } = consumer.position;
  if (currentSeqOf(consumer) < BigInt(nextSeq)) return true;
  // The other deliver policies start at the end of the stream, and count their deliveries from there.
  const passed = delivered.stream - delivered.consumer;
  return !hasResettablePolicy(consumer.config) && passed >= BigInt(nextSeq) && passed + 1n >= BigInt(lastSeq);
}
