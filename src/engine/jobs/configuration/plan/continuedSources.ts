/**
 * From 2.10, a server treats a source with another filter or transform as new, and copies its origin again. An added start
 * lets the new source continue where the one that it replaces has stopped.
 */
import { setTimeout as delay } from 'node:timers/promises';
import { withoutAddedStarts } from '../../../config/fields/addedStarts';
import { sourceIdOf } from '../../../config/fields/sourceId';
import { filtersOverlap } from '../../../config/names/subjects';
import { integerField, objectArrayField, objectField, stringField } from '../../../config/verdict/server/normalForm';
import { BackupError } from '../../../errors';
import type { JsonObject, StreamConfig, StreamInfo } from '../../../model';
import type { JetStreamApi } from '../../../nats/api/jetstreamApi';
import { readSourcePosition, readSourceStatus } from '../../../nats/api/sourcePosition';
import { maxBigint, minBigint } from '../../../util/bigintBounds';

/** Time in which an idle source receives a heartbeat, which the origin sends every second. */
const heartbeatDelayMs = 1500;

/** Returns the sources that an update removes, and whose messages a new source would copy again. */
export function listReplacedSources(source: JsonObject, live: JsonObject, wanted: JsonObject): JsonObject[] {
  const current = objectArrayField(live, 'sources');
  if (current.some((each) => sourceIdOf(each) === sourceIdOf(source))) return [];
  const kept = new Set(objectArrayField(wanted, 'sources').map(sourceIdOf));
  return current.filter(
    (each) => !kept.has(sourceIdOf(each)) && originOf(each) === originOf(source) && shareSubjects(each, source),
  );
}

/**
 * Returns whether a source can get an added start. It cannot if the user has chosen a new start for it, or if a time or
 * the user's own consumer decides where it starts.
 */
export function canContinue(source: JsonObject, replaced: readonly JsonObject[]): boolean {
  const start = integerField(source, 'opt_start_seq');
  const isStartKept = start === 0n || replaced.some((each) => integerField(each, 'opt_start_seq') === start);
  return replaced.length > 0 && isStartKept && !source['opt_start_time'] && !objectField(source, 'consumer');
}

/**
 * Returns the starts of the changed sources of an update, by index in its `sources`. Call this directly before the update,
 * because the messages that arrive in between are copied twice.
 *
 * @throws BackupError `notSupported` if a position cannot be determined.
 */
export async function findContinuedStarts(
  api: JetStreamApi,
  follower: StreamInfo,
  update: StreamConfig,
): Promise<Map<number, bigint>> {
  const starts = new Map<number, bigint>();
  if (!api.rules.identifiesSourcesByFilter) return starts;
  for (const [index, source] of (update.sources ?? []).entries()) {
    if (!canContinue(source, listReplacedSources(source, withoutAddedStarts(follower.config), update))) continue;
    const origin = source['external'] ? undefined : await api.findStream(stringField(source, 'name'));
    // A work queue no longer has the messages that were copied from it, and a missing origin starts at 1 again.
    if (origin === undefined ? !source['external'] : origin.config.retention === 'workqueue') continue;
    const nextSequences: bigint[] = [];
    for (const replaced of listReplacedSources(source, follower.config, update)) {
      const position = await readPosition(api, follower, replaced, origin);
      nextSequences.push(maxBigint(position + 1n, integerField(replaced, 'opt_start_seq')));
    }
    const start = nextSequences.reduce(minBigint);
    // A position beyond the end is from an earlier origin of the same name.
    const end = origin && (await api.streamInfo(origin.config.name)).state.lastSeq;
    if (start > 1n && start <= (end ?? start) + 1n) starts.set(index, start);
  }
  return starts;
}

/** Before 2.15, only the copied messages show the position. If a queue has none left, it must prove that it has caught up. */
async function readPosition(
  api: JetStreamApi,
  follower: StreamInfo,
  source: JsonObject,
  origin: StreamInfo | undefined,
): Promise<bigint> {
  const { name } = follower.config;
  const position = await readSourcePosition(api, follower, source, origin?.config.subjects ?? []);
  if (position !== undefined) return position;
  if (origin !== undefined) {
    await delay(heartbeatDelayMs);
    const { lag, silenceNs } = await readSourceStatus(api, name, source);
    if (lag === 0n && silenceNs >= 0n && silenceNs < heartbeatDelayMs * 1e6) return origin.state.lastSeq;
  }
  const text =
    `Stream ${name} was not updated, because its position in the source ${stringField(source, 'name')} is unknown, and it would copy that stream again. ` +
    'Wait until the source has caught up, or set its opt_start_seq to the first sequence to copy.';
  throw new BackupError('notSupported', text);
}

export function originOf(source: JsonObject): string {
  return JSON.stringify([source['name'], objectField(source, 'external')?.['api']]);
}

export function shareSubjects(a: JsonObject, b: JsonObject): boolean {
  return filtersOverlap(filtersOf(a), filtersOf(b));
}

function filtersOf(source: JsonObject): string[] {
  const filters = objectArrayField(source, 'subject_transforms').map((each) => stringField(each, 'src'));
  return (filters.length > 0 ? filters : [stringField(source, 'filter_subject')]).map((filter) => filter || '>');
}
