/**
 * A durable consumer can have one replica although its stream has several. If that replica's server is removed or replaced,
 * the cluster creates the consumer again from its configuration, without its position.
 */
import { setTimeout as delay } from 'node:timers/promises';
import { ManifestCache } from '../../../backupSet/manifest/manifestCache';
import { findConsumerBackups } from '../../../catalog/queries/findConsumerBackups';
import { firstUnacknowledgedSequence } from '../../../config/fields/consumerSettings';
import { isUsersDurableConsumer } from '../../../config/names/serverOwned';
import { isBackupError } from '../../../errors';
import type { ConsumerInfo, ConsumerListing } from '../../../model';
import { apiRequest, serverCodes } from '../../../nats/api/apiRequest';
import { compareNames, type JetStreamApi } from '../../../nats/api/jetstreamApi';
import type { NextStep } from '../../../nextStep';
import type { LostConsumer, ResetConsumer, SeenStream } from '../../../results/recoveryResults';
import { raceWithAbort } from '../../../util/async/abort';
import { inParallel } from '../../../util/async/inParallel';
import { joinFirstNames } from '../../../util/text/format';
import { electionStartMs } from './discoverStreams';
import { isOffline } from './peerStates';
import type { RecoveryRequest } from './recoveryRequest';

const probeTimeoutMs = 1500;
const maxConcurrentProbes = 64;
const maxNamedConsumers = 20;

/**
 * Matches the names that servers and clients give to ephemeral consumers: eight random characters, or a NUID. Until the cluster
 * reports a server as offline, it lists only the names of its consumers. Names such as `EmailJob` match too.
 */
const generatedNamePattern = /^(?=.+[A-Z])(?=.*[a-z])[A-Za-z\d]{8}$|(?=[a-z]*[A-Z\d])[A-Za-z\d]{22}/;

export type LostStreamConsumer = LostConsumer & { stream: string };
type ResetStreamConsumer = ResetConsumer & { stream: string };

/** Returns whether a stream has both offline and running replicas. */
export function mayHaveLostConsumers({ peers }: SeenStream): boolean {
  return peers.some(isOffline) && !peers.every(isOffline);
}

/**
 * Returns a function that finds the lost consumers of a stream. Until the cluster reports the server as offline, it takes
 * several seconds if a consumer does not respond.
 */
export function createLostConsumerFinder(
  api: JetStreamApi,
  { catalog, manifests = new ManifestCache() }: RecoveryRequest,
  signal: AbortSignal,
): (stream: SeenStream, listing: ConsumerListing) => Promise<LostConsumer[]> {
  const startTime = Date.now();
  const findSaved = async (stream: string, names: readonly string[]): Promise<Map<string, LostConsumer>> => {
    const saved = new Map<string, LostConsumer>();
    if (catalog === undefined || names.length === 0) return saved;
    for await (const { point, consumers } of findConsumerBackups(catalog, manifests, stream)) {
      for (const name of names.filter((each) => consumers.has(each) && !saved.has(each))) {
        const nextSeq = consumers.get(name);
        saved.set(name, { name, source: point.set.directory, ...(nextSeq !== undefined && { nextSeq }) });
      }
      if (saved.size === names.length) break;
    }
    return saved;
  };
  const findOffline = async ({ name: stream, peers }: SeenStream, { missing, areMissingOffline }: ConsumerListing) => {
    const saved = await findSaved(stream, missing);
    const silent = missing.map(
      (name): LostConsumer =>
        saved.get(name) ?? {
          name,
          ...(!areMissingOffline && generatedNamePattern.test(name) && { mayBeEphemeral: true }),
        },
    );
    if (areMissingOffline || silent.length === 0) return silent;
    const lossTimes = peers.filter(isOffline).map(({ offlineSince = '' }) => Date.parse(offlineSince) || startTime);
    const delayMs = Math.max(0, Math.max(...lossTimes) + electionStartMs - Date.now());
    await raceWithAbort(delay(delayMs, undefined, { ref: false }), signal, 'The assessment');
    const isRunning = await inParallel(silent, maxConcurrentProbes, ({ name }) => hasRunningReplica(api, stream, name));
    return silent.filter((_, index) => !isRunning[index]);
  };
  return async (stream, listing) => {
    const running = api.rules.removalResetsSingleReplicaConsumers
      ? listing.consumers.flatMap(toSingleReplicaConsumer)
      : [];
    return [...(await findOffline(stream, listing)), ...running].sort((a, b) => compareNames(a.name, b.name));
  };
}

/** Returns a responding consumer with its position, if it is durable and has one replica. */
function toSingleReplicaConsumer(consumer: ConsumerInfo): LostConsumer[] {
  const { name, config, cluster, position } = consumer;
  if (!isUsersDurableConsumer(config) || cluster?.replicas.length !== 0) return [];
  const nextSeq = firstUnacknowledgedSequence(consumer, position.delivered.stream);
  return [{ name, until: String(nextSeq - 1n), nextSeq: String(nextSeq) }];
}

/**
 * Returns whether a server replies for a consumer. A listing also omits one that is electing a leader, but its replicas reject
 * a request for it. Asks twice, because no replica replies while a new leader takes over.
 */
async function hasRunningReplica({ connection }: JetStreamApi, stream: string, consumer: string): Promise<boolean> {
  const probe = () =>
    apiRequest(
      connection,
      ['CONSUMER', 'INFO', stream, consumer],
      `Reading consumer ${consumer} of ${stream}`,
      undefined,
      probeTimeoutMs,
    ).then(
      () => true,
      (error: unknown) => {
        if (!isBackupError(error) || (error.code !== 'timeout' && error.serverCode === undefined)) throw error;
        return error.code !== 'timeout' && error.serverCode !== serverCodes.consumerOffline;
      },
    );
  return (await probe()) || (await probe());
}

/** Returns the lost consumers of the streams. With `peer`, only of those streams that have an offline replica on it. */
export function listLostConsumers(streams: readonly SeenStream[], peer?: string): LostStreamConsumer[] {
  return streams
    .filter(({ peers }) => peers.some((each) => isOffline(each) && each.server === (peer ?? each.server)))
    .flatMap(({ name: stream, lostConsumers = [] }) => lostConsumers.map((consumer) => ({ ...consumer, stream })));
}

export function listResetConsumers(streams: readonly SeenStream[]): ResetStreamConsumer[] {
  return streams.flatMap(({ name: stream, resetConsumers = [] }) =>
    resetConsumers.map((each) => ({ ...each, stream })),
  );
}

/** Returns a consumer's name as the NATS CLI shows it: `ORDERS > billing`. */
export function consumerLabelOf({ stream, name }: Pick<LostStreamConsumer, 'stream' | 'name'>): string {
  return `${stream} > ${name}`;
}

export function formatConsumerNames(consumers: readonly LostStreamConsumer[]): string {
  const names = joinFirstNames(consumers.map(consumerLabelOf), maxNamedConsumers);
  return `${consumers.length === 1 ? 'consumer' : 'consumers'} ${names}`;
}

/** Returns the warning for a removal that resets consumers, or none. */
export function warnOfLostConsumers(consumers: readonly LostStreamConsumer[]): string[] {
  if (consumers.length === 0) return [];
  return [`Stop the applications of ${formatConsumerNames(consumers)} first. ${describePositionLoss(consumers)}`];
}

export function describePositionLoss(consumers: readonly LostStreamConsumer[]): string {
  const unsaved = consumers.filter(({ source, until }) => (source ?? until) === undefined);
  const doubtful = consumers.filter(({ mayBeEphemeral }) => mayBeEphemeral);
  return (
    'The removal can make a consumer with one replica start again as if it were new, so that it repeats finished messages or skips waiting ones.' +
    (unsaved.length === 0 ? '' : ` No backup has the position of ${formatConsumerNames(unsaved)}.`) +
    (doubtful.length === 0
      ? ''
      : ` An ephemeral consumer needs no action, and that may apply to ${formatConsumerNames(doubtful)}.`)
  );
}

/** Returns a sentence with the current and the recorded position for each of the first few consumers. */
export function describeResetConsumers(consumers: readonly ResetStreamConsumer[]): string[] {
  return consumers.slice(0, maxNamedConsumers).map(({ currentSeq, nextSeq, ...consumer }) => {
    const current = currentSeq === undefined ? 'does not respond yet' : `is at sequence ${currentSeq}`;
    const recorded = nextSeq === undefined ? 'its earlier position is unknown' : `its recorded position is ${nextSeq}`;
    return `Consumer ${consumerLabelOf(consumer)} ${current}, and ${recorded}.`;
  });
}

/** Returns the step that puts a consumer back at its position. Some deliver policies allow that only with a start sequence. */
export function createPositionStep({ stream, name: consumer, source, until }: LostStreamConsumer): NextStep {
  const position = source !== undefined ? { source } : until !== undefined ? { until } : { needsUntil: true as const };
  return { kind: 'restoreConsumer', stream, consumer, ...position, needsStartSequence: true };
}
