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
  findHoldObstacle,
  isMaxBytesRequired,
  findConsumerObstacle,
  orFalseWithoutReply,
  type SingleReplicaNeeds,
} from '../../safety/swapObstacles';
import { probeSubjectSwap } from '../../safety/intakeWarnings';
import { hasResettablePolicy } from '../../server/consumerPositioning';
import { checkRecreationServers, describeDownServers, forecastServers } from '../checks/downServers';
import { describeRelaxedLimit } from '../checks/findRelaxedLimits';
import { minPeakBytesOf } from '../checks/listUploadVariants';
import { checkRequiredMaxBytes } from './checkRequiredMaxBytes';
import { chooseUploadMethod, findUploadMethod } from './chooseUploadMethod';
import { buildInterestRetentionWarnings } from './effects/interest';
import type { RestoreTarget } from './readTarget';
import { subtractStreamUsage } from './replacement';
import {
  listConsumers,
  listNeededConsumers,
  rejectPlannedStream,
  uploadsOf,
  withAdvice,
  type PlannedStream,
  type PlannedUpload,
  type RestoreRequest,
  type UploadConditions,
  type UploadMethod,
} from './restorePlan';

const fewerReplicasWarning = 'If the cluster has no other server for it, the stream is restored with fewer replicas.';

/** Gathers the facts for {@link chooseUploadMethod}, stores them, and warns about each step of the method that is impossible. */
export async function planClosedSwaps(
  api: JetStreamApi,
  streams: PlannedStream[],
  listing: StreamListing,
  { isRepair, isRecreation, followsDeletion, isTrial, liveBackup, plannedEarlier = [] }: RestoreRequest,
): Promise<PlannedStream[]> {
  const uploads = uploadsOf([...plannedEarlier, ...streams]);
  const configs = uploads.map(({ config }) => config);
  const { rules, clustered } = api;
  return await inParallel(streams, maxConcurrentApiRequests, async (planned) => {
    const { name, action, upload } = planned;
    if (upload === undefined || isTrial) return planned;
    const { config } = upload;
    const fence = findListedFence(listing, name);
    if (action !== 'restore' && action !== 'replace' && action !== 'merge') return reportLeftFence(planned, fence);
    const downServerError = isRecreation && checkRecreationServers(config, listing.streams);
    if (downServerError) return rejectPlannedStream(planned, downServerError);
    const { down = [], hasEnoughServers = true } = forecastServers(api, config, listing.streams) ?? {};
    const isMissing = action === 'restore';
    const isFollowed = planned.followerWaitSeconds ?? planned.awaitedFollowers ?? (isRepair && planned.isFollowed);
    const isSwap = !isMissing || hasFence(listing, name) || followsDeletion || isFollowed;
    const operation = isSwap ? 'swap' : isRepair ? 'repair' : 'restore';
    const facts: UploadConditions = { rules, clustered, operation };
    const isUpdateOptional =
      chooseUploadMethod(upload, facts).temporaryRetention &&
      !chooseUploadMethod(upload, { ...facts, isUpdateDenied: true }).temporaryRetention;
    // A recreation and a merge upload the live stream's own messages, and must keep all of them.
    if (isUpdateOptional && !isRecreation && !planned.merge) facts.isUpdateDenied = !(await mayUpdate(api, config));
    if (chooseUploadMethod(upload, facts).liftedLimits.some(({ field }) => field === 'max_bytes'))
      facts.isMaxBytesRequired = await isMaxBytesRequired(api, config);
    // A stream that is already deleted must return in any case.
    const mayRefuse = facts.isMaxBytesRequired && !followsDeletion;
    const limitError = mayRefuse && checkRequiredMaxBytes(config, listing.streams, uploads);
    if (limitError) return { ...rejectPlannedStream(planned, limitError), exists: planned.exists };
    const wanted = chooseUploadMethod(upload, facts);
    // With a live backup, this plan is a step of a merge that is already running.
    const mayClose = liveBackup === undefined && (wanted.isGuarded || wanted.risks.published || wanted.risks.copied);
    // A repair does not run in the order of its plan.
    const earlier = isRepair ? [] : configs.slice(0, configs.indexOf(config));
    const closingObstacle = mayClose ? await findClosingObstacle(api, config) : undefined;
    const fenceObstacle =
      !mayClose || fence || closingObstacle
        ? closingObstacle
        : await findFenceObstacle(api, config, { isMissing, listing, planned: configs, earlier });
    const holdObstacle =
      wanted.ephemeralReplicas &&
      (await findHoldObstacle(
        api,
        config,
        listConsumers(upload).map((each) => each.config),
      ));
    const conditions = {
      ...facts,
      hasClosingObstacle: Boolean(closingObstacle),
      hasFenceObstacle: Boolean(fenceObstacle),
      hasHoldObstacle: Boolean(holdObstacle),
    };
    const method = chooseUploadMethod(upload, conditions);
    const decided = { ...upload, conditions };
    const needs = mayClose ? findSingleReplicaNeeds(decided, planned) : undefined;
    const obstacle = fenceObstacle ?? (needs && (await findConsumerObstacle(api, config, needs)));
    const warnings = [
      ...(isMissing && !followsDeletion && fence && isRaised(fence) ? [describeFence(fence)] : []),
      ...(fence === undefined && hasFence(listing, name) && !followsDeletion
        ? [`An operation on stream ${name} did not finish, and its safety backup may have newer messages.`]
        : []),
      ...planned.warnings,
      ...buildInterestRetentionWarnings(upload, method),
      ...(method.temporaryRetention ? [method.temporaryRetention, ...method.liftedLimits] : []).map(
        describeRelaxedLimit,
      ),
      // A plain restore has no record, so it needs its fence to stay closed.
      ...describeAwaitedFollowers(planned, method.isClosed && !(isMissing && !isRepair && fenceObstacle)),
      ...(hasEnoughServers || down.length === 0 ? [] : [`${describeDownServers(down)} ${fewerReplicasWarning}`]),
      ...(obstacle === undefined ? [] : describeObstacle(upload, method, obstacle)),
    ];
    const guard = method.isGuarded && { ...(isMissing && { isClosed: true as const }), ...(isRepair && { isRepair }) };
    const result = {
      ...planned,
      upload: decided,
      warnings,
      ...guard,
      ...(!hasEnoughServers && { mayLackServer: true as const }),
    };
    return method.risks.copied === 'all' && holdObstacle ? warnOfSkippedCopies(result, holdObstacle) : result;
  });
}

function mayUpdate(api: JetStreamApi, config: StreamConfig): Promise<boolean> {
  return orFalseWithoutReply(async () => (await probeSubjectSwap(api, config))?.code !== 'permissionDenied');
}

function describeObstacle(upload: PlannedUpload, { isGuarded, risks }: UploadMethod, obstacle: string): string[] {
  const { name } = upload.config;
  const lostCopies = risks.copied === 'first' ? [`Stream ${name} can lose the first messages that it copies.`] : [];
  const stop = risks.published ? [`Stop the publishers of ${name} first, or it can lose their first messages.`] : [];
  if (!isGuarded && stop.length + lostCopies.length === 0) return [];
  if (!isGuarded)
    return [
      [...stop, ...lostCopies, `It cannot stay closed until its consumers are ready, because ${obstacle}.`].join(' '),
    ];
  const repeats = `The streams that source ${name} may copy messages again when its leader changes.`;
  return [
    ...(upload.needsOneIdentity ? [repeats] : []),
    ...lostCopies,
    `Stop the applications that use ${name} first, because ${obstacle}.`,
  ];
}

function warnOfSkippedCopies(planned: PlannedStream, cause: string): PlannedStream {
  return withAdvice(planned, {
    text: `The consumers of ${planned.name} can skip all messages since the backup, because ${cause} rules out the temporary limits retention that would protect them.`,
  });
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
  if (awaitedFollowers === undefined || !isClosed) return [];
  return [
    `${name} stays closed until these streams have reconnected to it, which usually takes 10 to 30 seconds: ${joinNames(awaitedFollowers)}. If one of them lags, stop the consumers of ${name} first.`,
  ];
}

/** Returns undefined unless the stream is uploaded with one replica first. */
export function findSingleReplicaNeeds(
  upload: PlannedUpload,
  { variants }: PlannedStream,
): SingleReplicaNeeds | undefined {
  if (!findUploadMethod(upload)?.hasOneReplicaFirst) return undefined;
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
