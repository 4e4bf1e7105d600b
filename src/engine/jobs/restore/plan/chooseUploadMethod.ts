import { mayHoldMarkedJobs } from '../../../archive/merge/failedJobs';
import { isSourcingConsumer } from '../../../config/names/serverOwned';
import type { ConsumerSnapshot } from '../../../model';
import { acceptsPublishes, copiesMessages } from '../../safety/intakeWarnings';
import { listLimitsToLift } from '../../steps/sizeLimits';
import type { RelaxedLimit } from '../checks/findRelaxedLimits';
import { hasInactiveTtls } from '../checks/limitRemovals';
import {
  listConsumers,
  listNeededConsumers,
  type PlannedUpload,
  type UploadConditions,
  type UploadMethod,
} from './restorePlan';

/** Number of consumers that a server loads before a follower starts to copy. Streams with 50 lost nothing, but those with 100 did. */
const maxQuicklyLoadedConsumers = 20;

/** Decides how a stream is uploaded. `test/fixtures/uploadMethods.txt` lists the results. */
export function chooseUploadMethod(upload: PlannedUpload, conditions: UploadConditions): UploadMethod {
  const { rules, clustered, operation } = conditions;
  const { summary, source, needsOneIdentity = false, openConfig: config = upload.config } = upload;
  const isInterest = config.retention === 'interest';
  const isReplicated = (config.num_replicas ?? 1) > 1;
  const isFollower = copiesMessages(config);
  const needsConsumers = listNeededConsumers(upload).length > 0;

  const needsGuard =
    operation === 'swap' ||
    needsOneIdentity ||
    (operation === 'repair' && needsConsumers && (isInterest || isReplicated));
  const hasObstacle = conditions.hasClosingObstacle || (conditions.hasFenceObstacle && !needsGuard);
  const canClose = rules.supportsClosedUpload && acceptsPublishes(config) && !isFollower && !hasObstacle;
  // Replicas get the consumers last. If a client declares one before that, it starts from the beginning (2.15) or stalls (2.12 and 2.14).
  const canStartAlone = canClose && !conditions.hasScaleUpObstacle && (needsConsumers || needsOneIdentity);
  const startsReplicated = isReplicated && !canStartAlone;
  // With limits retention, an ephemeral consumer gets one replica. If it kept that, the other replicas would remove its backlog.
  const needsExplicitReplicas =
    startsReplicated && !rules.retentionUpdateScalesConsumers && !listConsumers(upload).every(isDurable);
  const wantedReason = isInterest && findRetentionReason({ ...upload, config }, conditions, startsReplicated);
  // Without the hold, that also happens if such a consumer is declared just as the retention changes back.
  const reason = !(needsExplicitReplicas && conditions.hasHoldObstacle) && wantedReason;

  // Omitted consumers are created after the upload. Replicas get all consumers that late, and so does a standalone server from a V1 archive.
  const hasLateConsumers =
    isReplicated || source.missingConsumers.length > 0 || (!clustered && summary.format === 'v1');
  const isExposed = isInterest && needsConsumers && hasLateConsumers && (!reason || (isReplicated && !isFollower));
  const isClosed = canClose && (needsGuard || isExposed);
  const hasOneReplicaFirst = isClosed && isReplicated && canStartAlone;
  const published = isExposed && !isClosed && acceptsPublishes(config);
  const losesCopies = isExposed && isFollower && (published || (clustered ? isReplicated : copiesWhileLoading(upload)));
  return {
    isGuarded: needsGuard || isClosed,
    isClosed,
    hasOneReplicaFirst,
    // Creation times identify a stream and its cluster. Only the greater risk of an interest stream justifies changing one.
    isDeclaredAgain:
      hasOneReplicaFirst && rules.crashUndoesScaleUp && (isInterest || rules.declarationKeepsCreationTime),
    temporaryRetention: reason ? { field: 'retention', relaxed: 'limits', planned: 'interest', reason } : undefined,
    liftedLimits: reason && isFollower ? listLiftedLimits({ ...upload, config }, conditions) : [],
    ephemeralReplicas: reason && needsExplicitReplicas ? config.num_replicas : undefined,
    risks: {
      published,
      copied: losesCopies && (wantedReason ? 'all' : 'first'),
    },
  };
}

/** Returns the method for an upload as it is now, or undefined if its plan has not accepted it. */
export function findUploadMethod(upload: PlannedUpload): UploadMethod | undefined {
  return upload.conditions && chooseUploadMethod(upload, upload.conditions);
}

/** Returns an upload with changed conditions. An upload that its plan has not accepted gets none. */
export function withConditions(upload: PlannedUpload, changes: Partial<UploadConditions>): PlannedUpload {
  return upload.conditions ? { ...upload, conditions: { ...upload.conditions, ...changes } } : upload;
}

/** Returns why an interest stream gets limits retention for its upload, as a clause that continues "because". */
function findRetentionReason(
  upload: PlannedUpload,
  { rules, clustered, isUpdateDenied }: UploadConditions,
  startsReplicated: boolean,
): string | false {
  const { config, summary, source } = upload;
  const consumers = listConsumers(upload);
  const isStandaloneV1 = !clustered && summary.format === 'v1';
  const isFollowed = isStandaloneV1 && summary.consumers.some((each) => isSourcingConsumer(each.config));
  // Without that retention, a followed stream would lose its backlog. For the others, it is only a precaution.
  if (!rules.canUpdateRetention || (isUpdateDenied && !isFollowed)) return false;
  // A V2 restore ends by compacting the stream up to the ack floors (`checkInterestState`).
  if (!clustered && summary.format === 'v2' && mayHoldMarkedJobs(config, summary))
    return 'the server would otherwise remove the messages that have reached max_deliver';
  // The server resets a follower's consumer as it loads it, and then removes the messages that no loaded consumer needs.
  // `listV1Variants` also relies on this retention for a stream with inactive TTLs.
  const isConverted = isStandaloneV1 && rules.readsArchiveV2 && hasInactiveTtls(summary, config);
  if ((isFollowed && rules.supportsConsumerReset) || isConverted)
    return 'the server would otherwise remove its messages before it has loaded all consumers';
  const isCopyingEarly = clustered
    ? startsReplicated && consumers.length > 0
    : isStandaloneV1 && copiesWhileLoading(upload);
  // A follower cannot be closed, and starts to copy immediately.
  if (copiesMessages(config) && isCopyingEarly)
    return clustered
      ? 'its replicas would otherwise discard the messages that it copies before they have its consumers'
      : 'the server would otherwise discard the messages that it copies before it has loaded all consumers';
  if (copiesMessages(config) && wasSavedUnswept(upload))
    return 'its size limit would otherwise evict its backlog before the copies that no consumer needs';
  // A new leader removes the messages that no existing consumer needs (`checkInterestState`).
  const hasLateBacklog = summary.messages > 0 && summary.consumers.length > 0 && source.missingConsumers.length > 0;
  // An ephemeral consumer would get too few replicas. A closed upload starts with one anyway.
  if (!clustered || !hasLateBacklog || (startsReplicated && !consumers.every(isDurable))) return false;
  return 'the server would otherwise remove the messages of the consumers that are created after the upload';
}

/** Returns whether a follower can start to copy before a standalone server has the consumers of its V1 archive, and those that it omits. */
function copiesWhileLoading({ summary, source }: PlannedUpload): boolean {
  return summary.consumers.length > maxQuicklyLoadedConsumers || source.missingConsumers.some(isDurable);
}

/** Returns whether a backup was taken while the size limit of a follower was lifted, and exceeds that limit. */
function wasSavedUnswept(upload: PlannedUpload): boolean {
  const { config, state } = upload.source;
  if (config?.['discard'] === 'new' || state === undefined) return false;
  const consumers = listConsumers(upload).map((each) => each.config);
  return listLimitsToLift(config, consumers).some(
    (field) => Number(state[field === 'max_msgs' ? 'messages' : 'bytes']) > Number(config[field]),
  );
}

function isDurable({ config }: ConsumerSnapshot): boolean {
  return config.durable_name !== undefined;
}

function listLiftedLimits(upload: PlannedUpload, { isMaxBytesRequired }: UploadConditions): RelaxedLimit[] {
  const reason = 'the copies that no consumer needs could otherwise evict its backlog';
  const consumers = listConsumers(upload).map(({ config }) => config);
  return listLimitsToLift(upload.config, consumers, isMaxBytesRequired).map((field) => ({
    field,
    relaxed: -1,
    planned: upload.config[field] ?? -1,
    reason,
  }));
}
