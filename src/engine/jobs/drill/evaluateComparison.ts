import type { ConsumerInfo } from '../../model';
import type { ServerRules } from '../../nats/api/serverRules';
import type { Difference, StreamFigures } from '../../results/runResults';
import type { DrillTaskResult, UnmatchedMessages } from '../../transfer/threads/drillTask';
import { countOf } from '../../util/text/countOf';
import { predictLimitRemovals } from '../restore/checks/limitRemovals';
import type { PlannedUpload } from '../restore/plan/restorePlan';

/**
 * Separates the real differences of a comparison from those that every restore of the backup has. The restore has
 * already checked that a different message count has a cause, so that many messages may be missing because of limits, or
 * added, but no more.
 *
 * @param actual The stream's statistics right after the restore.
 * @param consumers The stream's consumers after the comparison.
 */
export function evaluateComparison(
  upload: PlannedUpload,
  actual: StreamFigures,
  { differences, missing, dropped, unneeded, extra, bucket }: DrillTaskResult,
  consumers: readonly ConsumerInfo[],
  rules: ServerRules,
): { differences: Difference[]; notes: string[] } {
  const { summary, config } = upload;
  const newMessages = Math.max(0, Number(BigInt(actual.lastSeq) - summary.lastSeq));
  const removed = summary.messages + newMessages - actual.messages;
  // The restore's check allows for every message with a TTL, but `missing` already excludes the expired ones.
  const removals = predictLimitRemovals({ summary, sent: config, now: Date.now(), rules });
  const maxRemovedByLimits = removals.reduce((sum, { messages }) => sum + messages, 0);
  const isMissingExplained = missing.count <= Math.min(Math.max(0, removed - dropped), maxRemovedByLimits);
  const isExtraExplained = extra.count <= Math.max(0, -removed);
  const notes = [
    ...(isMissingExplained && missing.count > 0
      ? [`The server removed ${countOf(missing.count, 'message')} because of the stream's limits.`]
      : []),
    ...(unneeded > 0 ? [`The server removed ${countOf(unneeded, 'message')} that no consumer needs.`] : []),
    ...(isExtraExplained && extra.count > 0
      ? [`${countOf(extra.count, 'message')} that the original server had removed reappeared.`]
      : []),
    ...(bucket?.damagedObjects ?? []).map((text) => `An object was already damaged in the original bucket. ${text}.`),
  ];
  return {
    differences: [
      ...differences,
      ...(isMissingExplained ? [] : [describeUnmatched(missing, 'present', 'missing')]),
      ...(isExtraExplained ? [] : [describeUnmatched(extra, 'missing', 'present')]),
      ...(bucket?.differences ?? []),
      ...findAdvancedConsumers(upload, consumers),
    ],
    notes,
  };
}

function describeUnmatched({ count, firstSeq }: UnmatchedMessages, expected: string, actual: string): Difference {
  const others = count > 1 ? ` and ${countOf(count - 1, 'other')}` : '';
  return { what: `message ${firstSeq}${others}`, expected, actual };
}

/** Finds the consumers that are ahead of their backup. A restore attributes this to clients, but a drill has none. */
function findAdvancedConsumers({ summary }: PlannedUpload, consumers: readonly ConsumerInfo[]): Difference[] {
  const saved = new Map(summary.consumers.map(({ name, position }) => [name, position.delivered.consumer]));
  return consumers.flatMap(({ name, position: { delivered } }) => {
    const expected = saved.get(name) ?? delivered.consumer;
    if (delivered.consumer <= expected) return [];
    return { what: `consumer ${name}: deliveries`, expected: String(expected), actual: String(delivered.consumer) };
  });
}
