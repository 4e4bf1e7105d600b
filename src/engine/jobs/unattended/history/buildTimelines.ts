import type { Catalog } from '../../../catalog/catalog';
import type { Reset } from '../../../catalog/judgement/streamHistory';
import type { RestorePoint } from '../../../catalog/restorePoint';
import { EventLoopYielder } from '../../../util/async/pacing';
import { groupBy } from '../../../util/groupBy';
import { conditionOf } from '../status/listBackups';
import type { ResetEvent, RestoreEvent, StreamPoint } from './backupHistory';

/** Resets that no backup revealed form one event if they were detected in the same period of this length. */
const resetPeriodMs = 60_000;

/** Returns the points of each stream, keyed by stream name, and the resets that those points refer to. */
export async function buildTimelines(
  catalog: Catalog,
  restores: readonly RestoreEvent[],
): Promise<{ pointsByStream: Map<string, StreamPoint[]>; resets: ResetEvent[] }> {
  const yielder = new EventLoopYielder();
  const pointsByStream = new Map<string, StreamPoint[]>();
  const addPoint = (stream: string, point: StreamPoint) => groupBy([point], () => stream, pointsByStream);
  for (const set of catalog.input.sets) {
    const event = set.directory;
    const unsaved = new Map(set.failures);
    for (const point of set.points) {
      await yielder.yieldIfDue();
      unsaved.delete(point.stream);
      addPoint(point.stream, toPoint(event, conditionOf(catalog, point), point, describePointProblem(catalog, point)));
    }
    for (const [stream, { message }] of unsaved) addPoint(stream, toPoint(event, 'failed', undefined, message));
  }
  for (const { id, streams } of restores.filter(({ isElsewhere }) => !isElsewhere))
    for (const { name, problem } of streams)
      addPoint(name, toPoint(id, problem === undefined ? 'good' : 'failed', undefined, problem));
  const resets = new Map<string, ResetEvent>();
  const setsByStart = new Map(catalog.regularSets.map((set) => [set.started, set]));
  for await (const { stream, state, reset } of findResets(catalog, yielder)) {
    const { before, after, seenAt, reason } = reset;
    // A missing stream has no restore point in the set that revealed its loss.
    const revealing = after?.set ?? setsByStart.get(seenAt);
    const id = `reset ${state} ${revealing?.directory ?? Math.floor(seenAt / resetPeriodMs)}`;
    const time = revealing?.started ?? seenAt;
    const directory = before?.set.directory;
    const event = resets.get(id) ?? { kind: 'reset', id, time, state, streams: [], before: directory };
    if (event.before !== directory) event.before = undefined;
    // A stream can be repaired and lose its data again within one period.
    if (event.streams.at(-1) !== stream) event.streams.push(stream);
    resets.set(id, event);
    addPoint(stream, toPoint(id, 'reset', before, `It lost data: ${reason}.`));
  }
  return { pointsByStream, resets: [...resets.values()] };
}

/** Explains why a restore point is not good. Returns undefined if there is no problem. */
export function describePointProblem(catalog: Catalog, point: RestorePoint): string | undefined {
  const { input } = catalog;
  if (input.damaged.has(point)) return 'Its files are damaged. Verify the backup for details.';
  const drillProblem = input.drillFailures.get(point);
  if (drillProblem !== undefined) return `It failed a drill. ${drillProblem}`;
  if (catalog.isDamaged(point)) return 'It is an increment, and a backup that it needs is damaged or missing.';
  const error = point.set.failures.get(point.stream);
  if (error !== undefined) return error.message;
  if (!point.isComplete) return 'It lacks subjects or consumers, or no server accepts its archive unchanged.';
  return point.wasVerified ? undefined : 'It was not verified during the backup.';
}

async function* findResets(
  catalog: Catalog,
  yielder: EventLoopYielder,
): AsyncGenerator<{ stream: string; state: ResetEvent['state']; reset: Reset }, void> {
  for (const [stream, { resets, acceptedResets, repairedResets }] of catalog.histories) {
    await yielder.yieldIfDue();
    for (const reset of resets) yield { stream, state: 'open', reset };
    for (const reset of acceptedResets) yield { stream, state: 'accepted', reset };
    for (const reset of repairedResets) yield { stream, state: 'repaired', reset };
  }
}

function toPoint(
  event: string,
  condition: StreamPoint['condition'],
  point: RestorePoint | undefined,
  problem: string | undefined,
): StreamPoint {
  const sample = point?.sample;
  const contents = sample && {
    messages: sample.messages,
    bytes: sample.bytes,
    firstSeq: sample.firstSeq,
    lastSeq: sample.lastSeq,
  };
  return { event, condition, directory: point?.set.directory, contents, problem };
}
