import { filterSubjectsOf } from '../../../config/fields/consumerSettings';
import {
  integerField,
  objectField,
  stringArrayField,
  stringField,
  toNormalForm,
} from '../../../config/verdict/server/normalForm';
import type { RuleContext } from '../../../config/verdict/server/ruleContext';
import { isSubjectSubset } from '../../../config/verdict/server/subjectChecks';
import { withStreamDefaults } from '../../../config/verdict/streams/storedStream';
import type { JsonObject, StreamInfo } from '../../../model';
import { countOf } from '../../../util/text/countOf';
import { formatDuration } from '../../../util/text/formatDuration';
import { isServerVersionAtLeast } from '../../../util/serverVersion';
import type { PlannedConfiguration } from './plan';
import { describeSourceConsequences } from './sourceConsequences';

/**
 * Returns warnings about the effects of an accepted creation or update that its changed fields do not show. Deleted
 * messages are counted separately, by `annotateMessagesAtRisk`.
 *
 * @param liveStreams The account's existing streams, by name.
 */
export function describeConsequences(
  { change: { kind, stream }, live, wanted }: PlannedConfiguration,
  server: RuleContext,
  liveStreams: ReadonlyMap<string, StreamInfo>,
): string[] {
  if (kind === 'consumer') return describeConsumerConsequences(live, wanted, server);
  const desired = withStreamDefaults(wanted, server.version);
  const info = liveStreams.get(stream);
  if (info === undefined) return describeSourceConsequences(undefined, desired, server, liveStreams);
  const current = withStreamDefaults(info.config, server.version);
  return [
    ...describeSourceConsequences(current, desired, server, liveStreams),
    ...describeRemovedSubjects(current, desired),
    ...describeFullStream(current, desired, info),
    ...describeInheritedThreshold(current, desired, server),
  ];
}

function describeRemovedSubjects(current: JsonObject, desired: JsonObject): string[] {
  const removed = findUncovered(stringArrayField(current, 'subjects'), stringArrayField(desired, 'subjects'));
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
  const subjectsOf = (config: JsonObject) => (filterSubjectsOf(config).length > 0 ? filterSubjectsOf(config) : ['>']);
  if (findUncovered(subjectsOf(desired), subjectsOf(live)).length === 0) return [];
  return ['The consumer keeps its position. Earlier messages that match only the new filter are not delivered.'];
}

function inheritedThresholdOf(stream: JsonObject, { version }: RuleContext): bigint {
  if (!isServerVersionAtLeast(version, 10)) return 0n;
  return integerField(objectField(stream, 'consumer_limits') ?? {}, 'inactive_threshold');
}

/** Returns the subjects that no single subject of `covering` contains. */
function findUncovered(subjects: readonly string[], covering: readonly string[]): string[] {
  const literal = new Set(covering);
  return subjects.filter((each) => !literal.has(each) && !covering.some((other) => isSubjectSubset(each, other)));
}
