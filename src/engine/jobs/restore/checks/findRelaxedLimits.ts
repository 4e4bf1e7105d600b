import { mayHoldMarkedJobs } from '../../../archive/merge/failedJobs';
import { filterSubjectsOf } from '../../../config/fields/consumerSettings';
import type { TemporaryValue } from '../../../config/fields/temporaryValue';
import { mirrorAndSourcesOf } from '../../../config/names/origins';
import { isSourcingConsumer } from '../../../config/names/serverOwned';
import { defaultMaxConsumers } from '../../../config/verdict/consumers/consumerLimitRules';
import type { ArchiveSummary, ConsumerSnapshot, StreamConfig } from '../../../model';
import type { ServerRules } from '../../../nats/api/serverRules';
import { countOf } from '../../../util/text/format';
import { hasInactiveTtls, exceedsTotalBeforeSubjectLimit, mayIgnoreTtls } from './limitRemovals';
import type { StreamToRestore, TargetServer } from './targetServer';

/** A limit that has another value during the upload, because the server would otherwise reject or lose part of the backup. */
export interface RelaxedLimit extends TemporaryValue {
  /** Clause that continues "because". */
  reason: string;
}

/** Number of consumers that a server loads before a follower starts to copy. Streams with 50 lost nothing, but those with 100 did. */
const maxQuicklyLoadedConsumers = 20;

export const subjectLimitReason =
  'the server would otherwise count the messages that max_msgs_per_subject removes, and remove others in their place';

/**
 * Returns the limits that a stream needs relaxed for its upload. A live stream keeps its larger messages and its extra
 * consumers if a limit is lowered, but a restore applies the limit to them. `listUploadVariants` decides on `max_bytes`.
 */
export function findRelaxedLimits(
  { config, summary, missingConsumers, keepsRetention, hasRoomForCopies = false }: Omit<StreamToRestore, 'state'>,
  { rules, clustered }: Pick<TargetServer, 'rules' | 'clustered'>,
): RelaxedLimit[] {
  const limits: RelaxedLimit[] = [];
  const raise = (field: RelaxedLimit['field'], needed: number, reason: string, relaxed = needed) => {
    const planned = Number(config[field] ?? 0);
    if (planned > 0 && planned < needed) limits.push({ field, relaxed, planned, reason });
  };
  const { format, largest } = summary;
  if (format === 'v2' && largest !== undefined)
    raise('max_msg_size', largest.size, `message ${largest.seq} is larger than the limit`);
  const { length: count } = [...summary.consumers, ...missingConsumers].filter(
    (each) => !isSourcingConsumer(each.config),
  );
  // A server rejects a limit above the account's, but applies its own default to a stream without a limit.
  if (rules.canUpdateMaxConsumers)
    raise('max_consumers', count, `it has ${countOf(count, 'consumer')}`, count > defaultMaxConsumers ? count : -1);
  const { max_age: maxAge = 0 } = config;
  if (maxAge > 0 && mayIgnoreTtls(summary, config)) {
    const reason = 'the server would otherwise remove old messages with "Nats-TTL: never"';
    limits.push({ field: 'max_age', relaxed: 0, planned: maxAge, reason });
  }
  if (exceedsTotalBeforeSubjectLimit('max_msgs', { summary, sent: config, rules }))
    limits.push({ field: 'max_msgs', relaxed: -1, planned: config.max_msgs ?? -1, reason: subjectLimitReason });
  const reason =
    config.retention === 'interest' &&
    !keepsRetention &&
    (clustered
      ? findClusterInterestRisk({ config, summary, missingConsumers, hasRoomForCopies }, rules)
      : findInterestRisk(config, summary, missingConsumers, rules));
  if (reason) limits.push({ field: 'retention', relaxed: 'limits', planned: 'interest', reason });
  return limits;
}

/** Returns why a cluster would remove needed messages from an interest stream during its upload, if it would. */
function findClusterInterestRisk(
  {
    config,
    summary: { messages, consumers },
    missingConsumers: lateConsumers,
    hasRoomForCopies,
  }: Omit<StreamToRestore, 'state'>,
  rules: ServerRules,
): string | undefined {
  if (!rules.canUpdateRetention) return undefined;
  const isReplicated = (config.num_replicas ?? 1) > 1;
  const all = [...consumers, ...lateConsumers];
  // With limits retention, an ephemeral consumer gets one replica. If it keeps that, the other replicas remove its backlog.
  const keepsReplicas = all.every(isDurable) || rules.retentionUpdateScalesConsumers;
  const keepsBacklog = keepsReplicas && (hasRoomForCopies === true || !mayEvictBacklog(config, all));
  // A follower cannot be closed, and starts to copy immediately.
  if (isReplicated && copiesMessages(config) && all.some(isDurable) && keepsBacklog)
    return 'its replicas would otherwise discard the messages that it copies before they have its consumers';
  // An ephemeral consumer would get too few replicas. A closed upload starts with one anyway.
  if (isReplicated && !all.every(isDurable)) return undefined;
  // A new leader removes the messages that no existing consumer needs (`checkInterestState`).
  return messages > 0 && consumers.length > 0 && lateConsumers.length > 0
    ? 'the server would otherwise remove the messages of the consumers that are created after the upload'
    : undefined;
}

/** Returns why a standalone server would remove needed messages from an interest stream during its upload, if it would. */
function findInterestRisk(
  config: StreamConfig,
  summary: ArchiveSummary,
  lateConsumers: readonly ConsumerSnapshot[],
  rules: ServerRules,
): string | undefined {
  // A V2 restore ends by compacting the stream up to the ack floors (`checkInterestState`).
  if (summary.format === 'v2')
    return mayHoldMarkedJobs(config, summary)
      ? 'the server would otherwise remove the messages that have reached max_deliver'
      : undefined;
  // The server resets a follower's consumer as it loads it, and then removes the messages that no loaded consumer needs.
  // `listV1Variants` also relies on this retention for a stream with inactive TTLs.
  const isFollowed = summary.consumers.some((each) => isSourcingConsumer(each.config));
  if ((isFollowed && rules.supportsConsumerReset) || (rules.readsArchiveV2 && hasInactiveTtls(summary, config)))
    return 'the server would otherwise remove its messages before it has loaded all consumers';
  const isSafe = rules.canUpdateRetention && !mayEvictBacklog(config, [...summary.consumers, ...lateConsumers]);
  return isSafe && copiesWhileLoading(config, summary, lateConsumers)
    ? 'the server would otherwise discard the messages that it copies before it has loaded all consumers'
    : undefined;
}

/** Returns whether a follower can start to copy before a standalone server has the consumers of its V1 archive, and those that it omits. */
export function copiesWhileLoading(
  config: StreamConfig,
  { consumers }: ArchiveSummary,
  lateConsumers: readonly ConsumerSnapshot[],
): boolean {
  return copiesMessages(config) && (consumers.length > maxQuicklyLoadedConsumers || lateConsumers.some(isDurable));
}

function isDurable({ config }: ConsumerSnapshot): boolean {
  return config.durable_name !== undefined;
}

export function copiesMessages(config: StreamConfig): boolean {
  return config.sealed !== true && mirrorAndSourcesOf(config).length > 0;
}

/** Returns whether the copied messages that a consumer does not need could push its backlog over a limit, under limits retention. */
function mayEvictBacklog(config: StreamConfig, consumers: readonly ConsumerSnapshot[]): boolean {
  const limits = [config.max_msgs, config.max_bytes, config.max_msgs_per_subject];
  return (
    limits.some((limit) => Number(limit) > 0) && consumers.some((each) => filterSubjectsOf(each.config).length > 0)
  );
}

export function withRelaxedLimits(config: StreamConfig, limits: readonly RelaxedLimit[]): StreamConfig {
  if (limits.length === 0) return config;
  // A cluster of 2.9.10 stores a restored configuration without defaults, and would then reject the update that sets
  // the limits back as a change of `max_consumers`.
  return { max_consumers: -1, ...config, ...Object.fromEntries(limits.map(({ field, relaxed }) => [field, relaxed])) };
}

export function describeRelaxedLimit({ field, relaxed, planned, reason }: RelaxedLimit): string {
  return `The stream is uploaded with ${field} ${relaxed}, because ${reason}. The restore then sets ${field} back to ${planned}.`;
}

/** Returns the next step after a failed upload that may have left a stream with a relaxed limit. */
export function describeLimitToReset(stream: string, { field, relaxed, planned }: RelaxedLimit): string {
  return `If you keep stream ${stream}, set its ${field} to ${planned}. It was ${relaxed} for the upload.`;
}
