import { describeValue } from '../../../config/fields/describeField';
import { describeShortDuration } from '../../../config/fields/describeShortDuration';
import { withoutApplyMark } from '../../../config/fields/marks';
import { effectiveFiltersOf } from '../../../config/fields/consumerSettings';
import { isSameValue } from '../../../config/fields/differences';
import { sourceIdOf } from '../../../config/fields/sourceId';
import { mirrorAndSourcesOf } from '../../../config/names/origins';
import {
  integerField,
  objectField,
  stringArrayField,
  stringField,
  toNormalForm,
} from '../../../config/verdict/server/normalForm';
import type { RuleContext } from '../../../config/verdict/server/ruleContext';
import { findUncoveredSubjects } from '../../../config/verdict/server/subjectChecks';
import { withStreamDefaults } from '../../../config/verdict/streams/storedStream';
import type { JsonObject, StreamConfig, StreamInfo } from '../../../model';
import { serverRules } from '../../../nats/api/serverRules';
import { hasLoadingSubject } from '../../../util/loadingSubject';
import { isServerVersionAtLeast } from '../../../util/serverVersion';
import { countOf, formatDuration } from '../../../util/text/format';
import { canContinue, listReplacedSources, originOf, shareSubjects } from './continuedSources';
import type { PlannedConfiguration } from './plan';

/**
 * Returns warnings about the effects of an accepted creation or update that its changed fields do not show. Deleted
 * messages are counted separately, by `annotateMessagesAtRisk`.
 *
 * @param liveStreams The account's existing streams, by name.
 */
export function describeConsequences(
  item: PlannedConfiguration,
  server: RuleContext,
  liveStreams: ReadonlyMap<string, StreamInfo>,
): string[] {
  const { kind, stream } = item.change;
  const { live, wanted } = item;
  const fewerReplicas = describeReplicaChange(item) ?? [];
  const shortDurations = describeShortDurations(item);
  if (kind === 'consumer')
    return [shortDurations, fewerReplicas, describeConsumerConsequences(live, wanted, server)].flat();
  const desired = withStreamDefaults(wanted, server.version);
  const info = liveStreams.get(stream);
  const tooFewServers = describeServerShortage(item, server);
  if (info === undefined)
    return [
      ...shortDurations,
      ...tooFewServers,
      ...describeSourceConsequences(undefined, desired, server, liveStreams),
    ];
  const current = withStreamDefaults(withoutApplyMark(info.config), server.version);
  return [
    ...shortDurations,
    ...tooFewServers,
    ...[fewerReplicas].flat(),
    ...describeSourceConsequences(current, desired, server, liveStreams),
    ...(current['storage'] === 'file' && desired['storage'] === 'memory'
      ? [
          'With memory storage, the stream loses its messages when all of its servers are down at the same time, even for a restart.',
        ]
      : []),
    ...(hasLoadingSubject(info.config)
      ? [
          'The stream accepts publishers again. If a consumer is still missing afterward, restart the server or let its application declare it.',
        ]
      : describeRemovedSubjects(current, desired)),
    ...describeFullStream(current, desired, info),
    ...describeInheritedThreshold(current, desired, server),
  ];
}

/** The server accepts some durations that were meant in another unit, such as an `ack_wait` of 30. */
function describeShortDurations({ change: { kind, changes, values = [] } }: PlannedConfiguration): string[] {
  return [...values, ...changes.map(({ field, to }) => ({ field, value: to }))].flatMap((each) => {
    const advice = describeShortDuration(kind, each);
    return advice === undefined ? [] : `${each.field} is only ${describeValue(kind, each)}. ${advice}`;
  });
}

/** Returns the failure that a stream or consumer no longer survives if its update removes replicas. */
export function describeReplicaChange(item: PlannedConfiguration): string | undefined {
  const { change, live, liveStream, wanted, server } = item;
  if (live === undefined || !server.clustered) return undefined;
  const before = countReplicas(live, liveStream);
  const after = countReplicas(wanted, liveStream);
  if (after >= before) return undefined;
  const opening = `With ${countOf(after, 'replica')} instead of ${before}, ${change.kind} ${change.consumer ?? change.stream} no longer`;
  const contents = change.kind === 'stream' ? 'its messages' : 'its position';
  if (after === 1) return `${opening} survives the loss of one server, which would hold the only copy of ${contents}.`;
  const failuresToLoseQuorum = Math.ceil(after / 2);
  return failuresToLoseQuorum < Math.ceil(before / 2)
    ? `${opening} stays available during an outage of ${countOf(failuresToLoseQuorum, 'server')}.`
    : `${opening} has a copy of ${contents} after the loss of ${after} servers.`;
}

/**
 * The server's validation ends before it selects the servers. This is no rejection, because a cluster also uses servers that
 * are down, and a supercluster uses other clusters, and a client may see neither.
 */
function describeServerShortage({ live = {}, wanted }: PlannedConfiguration, { maxReplicas }: RuleContext): string[] {
  const replicas = countReplicas(wanted);
  if (maxReplicas === undefined || replicas <= Math.max(maxReplicas, countReplicas(live))) return [];
  return [
    `The cluster has too few servers online for ${replicas} replicas, so it will probably reject this change (10005). Lower num_replicas, or start more servers.`,
  ];
}

/** A consumer without a replica count has that of its stream. */
function countReplicas(config: JsonObject, stream?: StreamConfig): number {
  return Number(integerField(config, 'num_replicas')) || (stream?.num_replicas ?? 1);
}

function describeRemovedSubjects(current: JsonObject, desired: JsonObject): string[] {
  const removed = findUncoveredSubjects(stringArrayField(current, 'subjects'), stringArrayField(desired, 'subjects'));
  if (removed.length === 0) return [];
  return [`The stream no longer stores all messages published to ${removed.join(', ')}.`];
}

function describeFullStream(current: JsonObject, desired: JsonObject, { state }: StreamInfo): string[] {
  const usage = Object.entries({ max_msgs: state.messages, max_bytes: state.bytes });
  const findReachedLimit = (config: JsonObject) =>
    config['discard'] === 'new'
      ? usage.find(([field, used]) => integerField(config, field) > 0n && used >= integerField(config, field))?.[0]
      : undefined;
  const limit = findReachedLimit(desired);
  if (limit === undefined || findReachedLimit(current) !== undefined) return [];
  return [`The stream will reject new messages, because it has reached ${limit} and discard is "new".`];
}

function describeInheritedThreshold(current: JsonObject, desired: JsonObject, server: RuleContext): string[] {
  const threshold = inheritedThresholdOf(desired, server);
  if (threshold <= 0n || threshold === inheritedThresholdOf(current, server)) return [];
  const [first, ...others] = (server.consumers ?? []).filter((each) => integerField(each, 'inactive_threshold') === 0n);
  if (first === undefined) return [];
  const othersText = others.length === 0 ? '' : ` This also applies to ${countOf(others.length, 'other consumer')}.`;
  return [
    `Consumer ${stringField(first, 'durable_name')} inherits this inactive_threshold at its next update or server ` +
      `restart. The server then deletes it after ${formatDuration(threshold)} without activity.${othersText}`,
  ];
}

function describeConsumerConsequences(live: JsonObject | undefined, wanted: JsonObject, server: RuleContext): string[] {
  const desired = toNormalForm('consumer', wanted);
  if (live === undefined) {
    const threshold = inheritedThresholdOf(server.stream ?? {}, server);
    if (threshold <= 0n || integerField(desired, 'inactive_threshold') > 0n) return [];
    return [
      `The consumer inherits inactive_threshold from the stream's consumer_limits. The server deletes it after ` +
        `${formatDuration(threshold)} without activity.`,
    ];
  }
  if (findUncoveredSubjects(effectiveFiltersOf(desired), effectiveFiltersOf(live)).length === 0) return [];
  return ['The consumer keeps its position. Earlier messages that match only the new filter are not delivered.'];
}

function inheritedThresholdOf(stream: JsonObject, { version }: RuleContext): bigint {
  if (!isServerVersionAtLeast(version, 10)) return 0n;
  return integerField(objectField(stream, 'consumer_limits') ?? {}, 'inactive_threshold');
}

/**
 * Returns warnings about new and changed mirrors and sources. Both configurations must be in normal form.
 *
 * @param live Undefined if the stream is being created.
 * @param liveStreams The account's existing streams, by name.
 */
function describeSourceConsequences(
  live: JsonObject | undefined,
  desired: JsonObject,
  server: RuleContext,
  liveStreams: ReadonlyMap<string, StreamInfo>,
): string[] {
  const current = mirrorAndSourcesOf(live ?? {});
  const { identifiesSourcesByFilter } = serverRules(server.version);
  const warnings = mirrorAndSourcesOf(desired).flatMap((source) => {
    const name = stringField(source, 'name');
    const isLocal = objectField(source, 'external') === undefined;
    const isWorkQueue = isLocal && server.streams.find(name)?.retention === 'workqueue';
    const earlier = current.filter((other) => originOf(other) === originOf(source));
    if (earlier.length === 0) {
      return isWorkQueue
        ? `Reading the work queue ${name} removes its messages, so the queue's own consumers may never receive them.`
        : [];
    }
    const same = earlier.find((other) => sourceIdOf(other) === sourceIdOf(source));
    if (same !== undefined) return describeStartChange(same, source);
    if (!identifiesSourcesByFilter)
      return `The source ${name} keeps its position. Earlier messages that match only the new filter are not copied.`;
    const replaced = listReplacedSources(source, live ?? {}, desired);
    // A work queue no longer has the messages that were copied from it.
    if (isWorkQueue || !earlier.some((other) => shareSubjects(other, source))) return [];
    if (canContinue(source, replaced))
      return (
        `The source ${name} continues after the last message that it has copied, and copies nothing from before that. ` +
        'If it has had this filter before, as in an undo, it returns to the position of that time, and copies the later messages twice.'
      );
    return describeSecondCopy(source, isLocal ? liveStreams.get(name) : undefined);
  });
  return [...new Set(warnings)];
}

function describeStartChange(current: JsonObject, desired: JsonObject): string[] {
  const field = ['opt_start_seq', 'opt_start_time'].find((each) => !isSameValue(each, current[each], desired[each]));
  if (field === undefined) return [];
  return [
    `The source ${stringField(desired, 'name')} keeps its position. ${field} applies only if the server starts reading that stream again.`,
  ];
}

function describeSecondCopy(source: JsonObject, origin: StreamInfo | undefined): string[] {
  const name = stringField(source, 'name');
  if (origin?.state.messages === 0) return [];
  if (origin !== undefined && integerField(source, 'opt_start_seq') > origin.state.lastSeq) return [];
  return [
    `Messages from ${name} are copied a second time. The server treats a source with a different filter, transform or ` +
      `consumer as new, and reads ${name} again from the start position.`,
  ];
}
