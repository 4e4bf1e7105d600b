import { effectiveFiltersOf } from '../../../config/fields/consumerSettings';
import { entityKey } from '../../../config/names/entityKey';
import { originStreamNamesOf, sortByDependencies } from '../../../config/names/origins';
import { AccountStreams, reservationOf } from '../../../config/verdict/server/accountStreams';
import type { JsonObject, StreamConfig } from '../../../model';
import { EventLoopYielder } from '../../../util/async/eventLoopYielder';

/** A stream or consumer, with its live configuration and the configuration to send. */
export interface OutgoingConfiguration {
  stream: string;
  consumer?: string;
  wanted: JsonObject;
  live?: JsonObject;
  /** For a consumer, the current configuration of its stream on the server. */
  liveStream?: StreamConfig;
}

/**
 * Sorts configurations into the order in which they are evaluated and sent. Items that release subjects or capacity
 * precede those that need them, origins precede the streams that mirror or source them, and consumers follow streams.
 * In a cycle, subject dependencies take priority.
 */
export async function sortIntoSendingOrder<T extends OutgoingConfiguration>(all: readonly T[]): Promise<T[]> {
  const holders = await findSubjectHolders(all);
  const yielder = new EventLoopYielder();
  const releasing: T[] = [];
  const remainingStreams: T[] = [];
  const consumers: T[] = [];
  for (const each of all) {
    await yielder.yieldIfDue();
    (each.consumer !== undefined ? consumers : reservationDelta(each) < 0n ? releasing : remainingStreams).push(each);
  }
  const holdersFor = (each: T) => holders.get(entityKey(each)) ?? [];
  const initialOrder = [...releasing, ...remainingStreams, ...consumers];
  const ordered = sortByDependencies(initialOrder, entityKey, (each) => [...holdersFor(each), ...originNames(each)]);
  await yielder.yieldIfDue();
  return sortByDependencies(ordered, entityKey, holdersFor);
}

/**
 * Returns, for each item, the indexes of the earlier items that must complete before it is sent: items that currently
 * use the subjects it needs, streams that it mirrors or sources, and streams that mirror or source it. All other items
 * can be sent concurrently.
 */
export async function findPrerequisites(all: readonly OutgoingConfiguration[]): Promise<number[][]> {
  const indexes = new Map(all.map((each, index) => [entityKey(each), index]));
  const holders = await findSubjectHolders(all);
  const prerequisites = all.map((each) =>
    [...(holders.get(entityKey(each)) ?? []), ...originNames(each)].flatMap((key) => indexes.get(key) ?? []),
  );
  prerequisites.forEach((others, index) => {
    for (const other of others) if (other > index) prerequisites[other]?.push(index);
  });
  return prerequisites.map((others, index) => others.filter((other) => other < index));
}

/**
 * Returns the change in the bytes that a stream reserves against its account's limits. Negative if it releases
 * capacity.
 */
export function reservationDelta({ consumer, live, wanted }: OutgoingConfiguration): bigint {
  if (consumer !== undefined) return 0n;
  const reserved = (config: JsonObject) => {
    const { bytes, replicas } = reservationOf(config);
    return bytes * replicas;
  };
  return reserved(wanted) - (live === undefined ? 0n : reserved(live));
}

function originNames({ consumer, wanted }: OutgoingConfiguration): string[] {
  return consumer === undefined ? originStreamNamesOf(wanted as StreamConfig) : [];
}

/**
 * Maps each item's key to the keys of the other items that currently have the subjects it needs. Subjects must never
 * overlap (10065, 10100).
 */
async function findSubjectHolders(all: readonly OutgoingConfiguration[]): Promise<Map<string, string[]>> {
  const indexesByScope = new Map<string, AccountStreams>();
  const yielder = new EventLoopYielder();
  for (const each of all) {
    const scope = subjectScopeOf(each);
    if (scope === undefined || each.live === undefined) continue;
    await yielder.yieldIfDue();
    const subjectIndex = indexesByScope.get(scope) ?? new AccountStreams();
    indexesByScope.set(scope, subjectIndex);
    subjectIndex.set(toSubjectConfig(each, each.live));
  }
  const holders = new Map<string, string[]>();
  for (const each of all) {
    const subjectIndex = indexesByScope.get(subjectScopeOf(each) ?? '');
    if (subjectIndex === undefined || subjectScopeOf(each) === undefined) continue;
    await yielder.yieldIfDue();
    holders.set(entityKey(each), subjectIndex.findOverlappingStreams(toSubjectConfig(each, each.wanted)));
  }
  return holders;
}

/**
 * Returns the scope within which an item's subjects must not overlap: the account for a stream, or the stream for a
 * work queue consumer. Other consumers have no such scope.
 */
function subjectScopeOf({ stream, consumer, liveStream }: OutgoingConfiguration): string | undefined {
  if (consumer === undefined) return '';
  return liveStream?.retention === 'workqueue' ? stream : undefined;
}

/** Returns a stream's configuration, or models a consumer as a stream whose name is its key. */
function toSubjectConfig(each: OutgoingConfiguration, config: JsonObject): StreamConfig {
  if (each.consumer === undefined) return config as StreamConfig;
  return { name: entityKey(each), subjects: effectiveFiltersOf(config) };
}
