import { isClosedUpload } from '../../../config/names/pausedSubject';
import type { StreamConfig, StreamListing } from '../../../model';
import { maxConcurrentApiRequests, type JetStreamApi } from '../../../nats/api/jetstreamApi';
import { stepsFieldOf, type NextStep } from '../../../nextStep';
import { inParallel } from '../../../util/async/inParallel';
import { fenceNameOf } from '../../../util/fenceName';
import { joinNames } from '../../../util/text/format';
import { findPlainRestores } from '../../journal/closedStreams';
import {
  describeFence,
  guardsPlainRestore,
  guardsUpload,
  isKnownAbandoned,
  isRaised,
  parseFence,
  type FoundFence,
} from '../../journal/fenceState';
import {
  findClosingObstacle,
  findFenceObstacle,
  findConsumerObstacle,
  type SingleReplicaNeeds,
} from '../../safety/swapObstacles';
import { acceptsPublishes } from '../../safety/intakeWarnings';
import { hasResettablePolicy } from '../../server/consumerPositioning';
import { copiesMessages, copiesWhileLoading, findRelaxedLimits } from '../checks/findRelaxedLimits';
import { minPeakBytesOf } from '../checks/listUploadVariants';
import type { RestoreTarget } from './readTarget';
import { subtractStreamUsage } from './replacement';
import {
  listNeededConsumers,
  uploadsOf,
  type PlannedStream,
  type PlannedUpload,
  type RestoreRequest,
} from './restorePlan';

/** Marks the missing streams that are restored closed, and warns about each stream for which a step of that is impossible. */
export async function planClosedSwaps(
  api: JetStreamApi,
  streams: PlannedStream[],
  listing: StreamListing,
  { isRepair, followsDeletion, isTrial, liveBackup, plannedEarlier = [] }: RestoreRequest,
): Promise<PlannedStream[]> {
  // These plans are steps of a swap that is already running.
  if (isTrial === true || liveBackup !== undefined) return streams;
  const configs = uploadsOf([...plannedEarlier, ...streams]).map(({ config }) => config);
  return await inParallel(streams, maxConcurrentApiRequests, async (planned) => {
    const { name, action, upload } = planned;
    if (upload === undefined) return planned;
    const fence = findListedFence(listing, name);
    if (action !== 'restore' && action !== 'replace' && action !== 'merge') return reportLeftFence(planned, fence);
    const isMissing = action === 'restore';
    const isAtRisk = planned.isFollowed === true || needsSingleReplica(upload) || dependsOnInterest(upload);
    const isAlwaysClosed =
      !isMissing ||
      hasFence(listing, name) ||
      followsDeletion ||
      (isRepair && isAtRisk) ||
      upload.needsOneIdentity ||
      planned.followerWaitSeconds;
    if (!isAlwaysClosed && !mayDiscardNewMessages(api, upload)) return keepOpen(planned);
    // A repair does not run in the order of its plan.
    const earlier = isRepair ? [] : configs.slice(0, configs.indexOf(upload.config));
    const closingObstacle = await findClosingObstacle(api, upload.config);
    const fenceObstacle =
      closingObstacle ??
      (fence
        ? undefined
        : await findFenceObstacle(api, upload.config, { isMissing, listing, planned: configs, earlier }));
    if (!isAlwaysClosed && fenceObstacle !== undefined)
      return keepOpen(planned, describeOpenUpload(upload.config, fenceObstacle));
    const needs = findSingleReplicaNeeds(planned);
    const obstacle = fenceObstacle ?? (needs && (await findConsumerObstacle(api, upload.config, needs)));
    const warnings = [
      ...(isMissing && !followsDeletion && fence && isRaised(fence) ? [describeFence(fence)] : []),
      ...(fence === undefined && hasFence(listing, name) && !followsDeletion
        ? [`An operation on stream ${name} did not finish, and its safety backup may have newer messages.`]
        : []),
      ...planned.warnings,
      ...describeAwaitedFollowers(planned, closingObstacle === undefined),
      ...(obstacle !== undefined && upload.needsOneIdentity
        ? [`The streams that source ${name} may copy messages again when its leader changes.`]
        : []),
      ...(copiesMessages(upload.config) && mayDiscardNewMessages(api, upload)
        ? [describeLostCopies(upload.config)]
        : []),
      ...(obstacle === undefined ? [] : [`Stop the applications that use ${name} first, because ${obstacle}.`]),
    ];
    return { ...planned, warnings, ...(isMissing && { isClosed: true }), ...(isRepair && { isRepair }) };
  });
}

/**
 * Returns whether a plain upload acknowledges messages that an interest stream then discards, because it lacks their consumer.
 * A consumer that the archive lacks is created after the stream has opened. Replicas get all consumers that late, and so does a
 * standalone server from a V1 archive.
 */
export function mayDiscardNewMessages(api: Pick<JetStreamApi, 'clustered' | 'rules'>, upload: PlannedUpload): boolean {
  const { config, summary, source } = upload;
  const isFollower = copiesMessages(config);
  const isReplicated = api.clustered && (config.num_replicas ?? 1) > 1;
  const copiesEarly = api.clustered
    ? isFollower && isReplicated
    : copiesWhileLoading(config, summary, source.missingConsumers);
  if (!dependsOnInterest(upload) || !(acceptsPublishes(config) || copiesEarly)) return false;
  if (isReplicated && !isFollower) return true;
  const limits = findRelaxedLimits({ ...upload, missingConsumers: source.missingConsumers }, api);
  if (limits.some(({ field }) => field === 'retention')) return false;
  return isReplicated || source.missingConsumers.length > 0 || (!api.clustered && summary.format === 'v1');
}

/** Returns whether a stream keeps a new message only because of the consumers that it is restored with. */
export function dependsOnInterest(upload: PlannedUpload): boolean {
  return upload.config.retention === 'interest' && listNeededConsumers(upload).length > 0;
}

function describeOpenUpload(config: StreamConfig, obstacle: string): string {
  return [
    ...(acceptsPublishes(config)
      ? [`Stop the publishers of ${config.name} first, or it can lose their first messages.`]
      : []),
    ...(copiesMessages(config) ? [describeLostCopies(config)] : []),
    `It cannot stay closed until its consumers are ready, because ${obstacle}.`,
  ].join(' ');
}

function describeLostCopies({ name }: StreamConfig): string {
  return `Stream ${name} can lose the first messages that it copies.`;
}

function keepOpen(planned: PlannedStream, ...warnings: string[]): PlannedStream {
  return { ...planned, warnings: [...planned.warnings, ...describeAwaitedFollowers(planned, false), ...warnings] };
}

/** Offers to remove the fence of a plain restore that was killed after it had opened the stream, which now just exists. */
function reportLeftFence(planned: PlannedStream, fence: FoundFence | undefined): PlannedStream {
  const { name: stream, action, error } = planned;
  const exists = action === 'skip' || error?.code === 'streamExists';
  if (!exists || fence === undefined || !guardsPlainRestore(fence) || !isKnownAbandoned(fence)) return planned;
  const text = `An earlier restore of stream ${stream} ended before it had removed the temporary stream that reserved its name.`;
  const steps: NextStep[] = [{ kind: 'resolve', stream, resolution: 'finish' }];
  return { ...planned, unfinished: [text], ...stepsFieldOf([planned, { steps }]) };
}

function describeAwaitedFollowers({ name, awaitedFollowers }: PlannedStream, isClosed: boolean): string[] {
  if (awaitedFollowers === undefined) return [];
  const followers = joinNames(awaitedFollowers);
  return [
    isClosed
      ? `${name} stays closed until these streams have reconnected to it, which usually takes 10 to 30 seconds: ${followers}. If one of them lags, stop the consumers of ${name} first.`
      : `Stop the publishers and consumers of ${name} until these streams have reconnected, because it keeps no message for them: ${followers}.`,
  ];
}

/**
 * Returns whether a stream is uploaded with one replica first. Its followers would get the consumers last, and a client that
 * declares one before that makes it start again from the beginning (2.15) or stall (2.12 and 2.14). See also `needsOneIdentity`.
 */
export function needsSingleReplica(upload: PlannedUpload): boolean {
  return (upload.config.num_replicas ?? 1) > 1 && (upload.needsOneIdentity ?? listNeededConsumers(upload).length > 0);
}

/** Returns undefined unless the stream {@link needsSingleReplica}. */
export function findSingleReplicaNeeds({ upload, variants }: PlannedStream): SingleReplicaNeeds | undefined {
  if (upload === undefined || !needsSingleReplica(upload)) return undefined;
  return {
    storedBytes: upload.summary.bytes,
    peakBytes: variants ? minPeakBytesOf(variants) : 0,
    hasStartAtEnd: listNeededConsumers(upload).some(({ config }) => !hasResettablePolicy(config)),
  };
}

/** Returns the account without what a failed swap has uploaded under these names. The next upload deletes that first. */
export function withoutClosedUploads(target: RestoreTarget, names: readonly string[]): RestoreTarget {
  const { listing, account } = target;
  const uploads = listing.streams.filter((info) => names.includes(info.config.name) && isClosedUpload(info));
  const silent = listing.missing.filter((name) => names.includes(name) && guardsUpload(findListedFence(listing, name)));
  return {
    ...target,
    account: subtractStreamUsage({ ...account, streams: account.streams - silent.length }, uploads),
    listing: {
      ...listing,
      streams: listing.streams.filter((info) => !uploads.includes(info)),
      missing: listing.missing.filter((name) => !silent.includes(name)),
      offline: listing.offline.filter(({ config }) => !silent.includes(config.name)),
    },
  };
}

/** Returns the streams whose closed upload a plain restore has left, or is still working on. */
export function listRepeatedRestores({ listing }: RestoreTarget, names: readonly string[]): string[] {
  const fenced = findPlainRestores(listing);
  return names.filter((name) => fenced.has(name));
}

function hasFence({ fences }: StreamListing, stream: string): boolean {
  return fences?.has(fenceNameOf(stream)) === true;
}

function findListedFence({ fences }: StreamListing, stream: string): FoundFence | undefined {
  const config = fences?.get(fenceNameOf(stream));
  return config && parseFence(config);
}
