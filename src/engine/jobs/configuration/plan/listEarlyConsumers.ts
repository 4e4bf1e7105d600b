import { effectiveFiltersOf } from '../../../config/fields/consumerSettings';
import { mirrorAndSourcesOf } from '../../../config/names/origins';
import { effectiveSubjects, intersectFilters } from '../../../config/names/subjects';
import { findUncoveredSubjects } from '../../../config/verdict/server/subjectChecks';
import { mapYielding } from '../../../util/async/eventLoopYielder';
import { isServerVersionAtLeast } from '../../../util/serverVersion';
import { toOutgoingConfiguration, type PlannedConfiguration } from './plan';
import { findPrerequisites } from './sendingOrder';

/**
 * Returns the consumer updates that are sent before the streams, because they only gain subjects that their stream does not have yet.
 * In the usual order, such a consumer would pass over the messages that arrive between the two updates.
 *
 * @param items The items to send, in their order.
 */
export async function listEarlyConsumers(items: readonly PlannedConfiguration[]): Promise<PlannedConfiguration[]> {
  const streams = items.filter((item) => item.change.kind === 'stream' && !mustPrecedeConsumers(item));
  const names = new Set(streams.map(({ change }) => change.stream));
  const consumers = items.filter(({ change }) => change.kind === 'consumer' && names.has(change.stream));
  // In a work queue, another consumer may have to release the filter first.
  const prerequisites = await findPrerequisites(consumers.map(toOutgoingConfiguration));
  const early = await mapYielding(consumers.entries(), ([index, item]) =>
    prerequisites[index]?.length === 0 && gainsOnlyNewSubjects(item) ? [item] : [],
  );
  return early.flat();
}

function mustPrecedeConsumers({ change: { changes }, live = {} }: PlannedConfiguration): boolean {
  // A consumer that is sent first would inherit the previous `consumer_limits`.
  if (changes.some(({ field }) => field.startsWith('consumer_limits'))) return true;
  // Such a stream can already store the gained subjects. The check of its new retention would then differ from the plan's.
  const storesOtherSubjects = mirrorAndSourcesOf(live).length > 0 || live['subject_transform'] !== undefined;
  return storesOtherSubjects && changes.some(({ field }) => field === 'retention');
}

function gainsOnlyNewSubjects({ change, live, liveStream, wanted, server }: PlannedConfiguration): boolean {
  // Before 2.10, the server rejects a filter that matches no subject of the stream.
  if (live === undefined || liveStream === undefined || !isServerVersionAtLeast(server.version, 10)) return false;
  if (change.changes.some(({ field, verdict }) => verdict !== 'ignored' && !field.startsWith('filter_subject')))
    return false;
  const before = effectiveFiltersOf(live);
  const after = effectiveFiltersOf(wanted);
  const lost = findUncoveredSubjects(before, after);
  const gainedAtOnce = findUncoveredSubjects(intersectFilters(after, effectiveSubjects(liveStream)), before);
  return lost.length + gainedAtOnce.length === 0;
}
