/** The effects of a stream's size limits while it has limits retention, or while new replicas replay its log. */
import { filterSubjectsOf } from '../../config/fields/consumerSettings';
import { isSameValue } from '../../config/fields/differences';
import { isMarkedField, listTemporaryValues, withoutMark, type TemporaryField } from '../../config/fields/marks';
import { limitFields, limitOf } from '../../config/fields/streamLimits';
import type { TemporaryValue } from '../../config/fields/temporaryValue';
import { mirrorAndSourcesOf } from '../../config/names/origins';
import { defaultMaxConsumers } from '../../config/verdict/consumers/consumerLimitRules';
import { toNormalForm } from '../../config/verdict/server/normalForm';
import type { ConsumerConfig, JsonObject, StreamConfig } from '../../model';
import { serverRules } from '../../nats/api/serverRules';
import { replicasOf, type StreamChange, type StreamFacts } from './step';

const sizeLimits = ['max_msgs', 'max_bytes'] as const;

export type SizeLimit = (typeof sizeLimits)[number];

/** The other fields that decide what a replica stores for an entry of the log. */
const replayFields = ['discard', 'discard_new_per_subject', 'subject_transform', 'allow_rollup_hdrs', 'sealed'];

export function listSizeLimits(config: StreamConfig): SizeLimit[] {
  return sizeLimits.filter((field) => limitOf(config, field) < Infinity);
}

/** Returns whether a size limit removes old messages. Under limits retention, finished messages would then evict the backlog. */
export function mayEvict(config: StreamConfig): boolean {
  const hasSubjectLimit = limitOf(config, 'max_msgs_per_subject') < Infinity;
  if (config['discard'] !== 'new') return hasSubjectLimit || listSizeLimits(config).length > 0;
  return hasSubjectLimit && config['discard_new_per_subject'] !== true;
}

/** Returns the size limits that the account allows to be removed. */
export function listLiftableLimits(config: StreamConfig, isMaxBytesRequired = false): SizeLimit[] {
  return listSizeLimits(config).filter((field) => field !== 'max_bytes' || !isMaxBytesRequired);
}

/**
 * Returns the size limits with which the copies that no consumer needs could evict the backlog of a new follower, under limits
 * retention. A limit for each subject evicts only messages of a subject that is needed, whatever the retention is.
 */
export function listLimitsToLift(
  config: StreamConfig,
  consumers: readonly ConsumerConfig[],
  isMaxBytesRequired?: boolean,
): SizeLimit[] {
  return consumers.some(hasFilter) ? listLiftableLimits(config, isMaxBytesRequired) : [];
}

/** Adds `max_consumers` to the lifted limits if it leaves no room for the consumer of their sweep. */
export function withRoomForSweep(
  lifted: readonly SizeLimit[],
  config: StreamConfig,
  change: StreamChange,
): TemporaryField[] {
  const count = change.liveConsumers.length + change.consumers.filter(({ live }) => live === undefined).length;
  const limit = Number(config.max_consumers);
  // A server applies its own default to a stream without that limit.
  const isFull = limit > 0 && limit < defaultMaxConsumers && (count >= limit || change.hasEphemeralConsumers);
  const isNeeded = lifted.length > 0 && isFull && serverRules(change.version).canUpdateMaxConsumers;
  return isNeeded ? [...lifted, 'max_consumers'] : [...lifted];
}

export function hasFilter(consumer: ConsumerConfig): boolean {
  return filterSubjectsOf(consumer).length > 0;
}

/** Returns the size limits of a marked follower that stay lifted until a sweep has succeeded. */
export function listLiftedLimits(config: StreamConfig): TemporaryValue[] {
  if (mirrorAndSourcesOf(config).length === 0 || !isMarkedField(config, 'retention')) return [];
  return listTemporaryValues(config).filter(
    ({ field, relaxed }) => relaxed === -1 && sizeLimits.some((each) => each === field),
  );
}

/**
 * Returns whether a new replica could store less than the others under a stream's new configuration. It replays the log of the last
 * minutes under the configuration that it finds.
 */
export function changesReplay(before: StreamConfig, after: StreamConfig): boolean {
  const maxSizeOf = ({ max_msg_size: size }: StreamConfig) => (Number(size) > 0 ? Number(size) : Infinity);
  const [one, other] = [before, after].map((config) => toNormalForm('stream', config));
  return (
    limitFields.some((field) => limitOf(after, field) < limitOf(before, field)) ||
    maxSizeOf(after) < maxSizeOf(before) ||
    replayFields.some((field) => !isSameValue(field, one?.[field], other?.[field]))
  );
}

/** Returns whether the server selects all replicas again. Removing a placement moves nothing. */
export function hasNewPlacement(live: StreamConfig, wanted: StreamConfig): boolean {
  const placementOf = ({ placement }: JsonObject) => toNormalForm('stream', { placement }).placement;
  return placementOf(wanted) !== null && !isSameValue('placement', placementOf(live), placementOf(wanted));
}

/**
 * Returns the size limits that would evict the backlog of a replicated interest stream if it moved. Its new replicas replay the log
 * under limits retention, and store the messages again that no consumer wanted. A single replica has no log.
 */
export function listLimitsAgainstMove(
  live: StreamConfig,
  wanted: StreamConfig,
  { version, clustered }: Pick<StreamFacts, 'version' | 'clustered'>,
): SizeLimit[] {
  const from = withoutMark(live);
  const isReplicated = clustered && Math.min(replicasOf(from), replicasOf(wanted)) > 1;
  if (!isReplicated || from.retention !== 'interest' || !hasNewPlacement(from, wanted)) return [];
  const listHarmful = (config: StreamConfig) =>
    config['discard'] === 'new' && serverRules(version).replayIgnoresDiscardNew ? [] : listSizeLimits(config);
  // A limit that the change removes goes first. A new one follows a sweep, which only an interest stream can have.
  const kept = listHarmful(from).filter((field) => listSizeLimits(wanted).includes(field));
  const added = wanted.retention === 'interest' || wanted['discard'] === 'new' ? [] : listSizeLimits(wanted);
  return [...new Set([...kept, ...added])];
}
