import { basename } from 'node:path';
import { parseSetFolderTime } from '../../../backupSet/layout/layout';
import type { Catalog } from '../../../catalog/catalog';
import type { FailedRun } from '../../../catalog/jobs/failedRuns';
import { mayBeSameDeployment } from '../../../catalog/judgement/deployment';
import type { Reset } from '../../../catalog/judgement/streamHistory';
import type { RestoreRecord } from '../../../catalog/logs/restoreLog';
import { conditionOf } from '../../../catalog/queries/conditionOf';
import type { UnreadableSet } from '../../../catalog/readLocation';
import type { CatalogSet, RestorePoint } from '../../../catalog/restorePoint';
import type { DrillRecord } from '../../../results/drillResults';
import type { StreamMismatch } from '../../../results/recoveryResults';
import { joinPath } from '../../../storage/address';
import { addToGroups } from '../../../util/addToGroups';
import { EventLoopYielder, mapYielding } from '../../../util/async/eventLoopYielder';
import { exitCodes } from '../../run/exitCodes';
import { toListedSet } from '../status/listBackups';
import type { LocationRecords } from '../status/readStatus';
import type { DrillEvent, HistoryRun, ResetEvent, RestoreEvent, SetEvent, StreamPoint } from './backupHistory';

/** Resets that no backup revealed form one event if they were detected in the same period of this length. */
const resetPeriodMs = 60_000;

/** Returns the points of each stream, keyed by stream name, and the resets that those points refer to. */
export async function buildTimelines(
  catalog: Catalog,
  restores: readonly RestoreEvent[],
  mismatches: ReadonlyMap<string, StreamMismatch>,
  straySets: ReadonlySet<string>,
): Promise<{ pointsByStream: Map<string, StreamPoint[]>; resets: ResetEvent[] }> {
  const yielder = new EventLoopYielder();
  const pointsByStream = new Map<string, StreamPoint[]>();
  const addPoint = (stream: string, point: StreamPoint) => addToGroups([point], () => stream, pointsByStream);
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
    // A reset that is still open after a backup of the right server is a loss, even if a stray set revealed it.
    const isMismatch =
      state === 'open'
        ? mismatches.has(stream) && reset === catalog.histories.get(stream)?.resets.at(-1)
        : revealing !== undefined && straySets.has(revealing.directory);
    const id = `${isMismatch ? 'mismatch' : 'reset'} ${state} ${revealing?.directory ?? Math.floor(seenAt / resetPeriodMs)}`;
    const time = revealing?.started ?? seenAt;
    const directory = before?.set.directory;
    const event = resets.get(id) ?? { kind: 'reset', id, time, state, streams: [], before: directory };
    if (isMismatch) event.isMismatch = true;
    if (event.before !== directory) event.before = undefined;
    // A stream can be repaired and lose its data again within one period.
    if (event.streams.at(-1) !== stream) event.streams.push(stream);
    resets.set(id, event);
    addPoint(
      stream,
      toPoint(id, 'reset', before, `${isMismatch ? 'Its backups do not match' : 'It lost data'}: ${reason}.`),
    );
  }
  return { pointsByStream, resets: [...resets.values()] };
}

/** Explains why a restore point is not good. Returns undefined if there is no problem. */
function describePointProblem(catalog: Catalog, point: RestorePoint): string | undefined {
  const { input } = catalog;
  if (input.damaged.has(point)) return 'Its files are damaged. Verify the backup for details.';
  const drillProblem = input.drillFailures.get(point);
  if (drillProblem !== undefined) return `It failed a drill. ${drillProblem}`;
  if (catalog.isDamaged(point)) return 'It is an increment, and a backup that it needs is damaged or missing.';
  const error = point.set.failures.get(point.stream);
  if (error !== undefined) return error.message;
  if (!point.isComplete) return 'It lacks subjects or consumers, or no server accepts its archive unchanged.';
  if (!point.wasVerified) return 'It was not verified during the backup.';
  return point.wasNotCompared && 'It was not compared with the server.';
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

export interface LocationHistory extends LocationRecords {
  /** The recorded failures of all jobs and schedules. */
  failures: readonly FailedRun[];
  restores: readonly RestoreRecord[];
}

const maxExamples = 3;

/** Maximum time between the end of a set and the record of the run that wrote it, in milliseconds. */
const maxRecordDelayMs = 30_000;

/** Lists the runs of one location. An incomplete run has both a set and a record, and is listed once. */
export async function listRunEvents(location: LocationHistory, straySets: ReadonlySet<string>): Promise<HistoryRun[]> {
  const { catalog, contextFolder: directory, unreadableSets, failures } = location;
  const eventsBySet = new Map(
    await mapYielding(catalog.input.sets, (set) => [set, toSetEvent(catalog, set, straySets)] as const),
  );
  const events: HistoryRun[] = [...eventsBySet.values(), ...unreadableSets.map(toUnreadableEvent)];
  const incompleteSets = new Set(
    catalog.regularSets.filter(
      (set) => set.failures.size > 0 || set.mayLackStreams || set.points.some(({ wasNotCompared }) => wasNotCompared),
    ),
  );
  for (const [ended, group] of Map.groupBy(
    failures.toSorted((a, b) => a.ended - b.ended),
    (each) => each.ended,
  )) {
    const problem = group.map((each) => each.problem).join(' ');
    const set = [...incompleteSets].find(({ finished }) => finished <= ended && ended <= finished + maxRecordDelayMs);
    if (set !== undefined && incompleteSets.delete(set)) eventsBySet.get(set)?.problems.push(problem);
    else events.push({ kind: 'failure', id: `failure ${ended} ${directory}`, time: ended, directory, problem });
  }
  return events;
}

/** Lists each restore once, although every location records it. */
export function listRestoreEvents(locations: readonly LocationHistory[]): RestoreEvent[] {
  const records = new Map(
    locations
      .flatMap(({ restores }) => restores)
      .map((each) => [`restore ${each.time} ${each.streams[0]?.name}`, each]),
  );
  const backedUp = locations
    .flatMap(({ catalog }) => catalog.regularSets)
    .flatMap(({ verdict }) => verdict?.deployment ?? []);
  return [...records].map(([id, record]) => {
    const isElsewhere = backedUp.length > 0 && !backedUp.some((each) => mayBeSameDeployment(each, record.target));
    return { ...record, kind: 'restore', id, isElsewhere };
  });
}

export function listDrillEvents({ contextFolder, drills }: LocationHistory): DrillEvent[] {
  return drills.map((drill) => ({
    kind: 'drill',
    id: `drill ${drill.ended} ${contextFolder}`,
    time: Date.parse(drill.ended),
    outcome: outcomeOf(drill),
    summary: drill.summary,
    sets: drill.sets.map((name) => joinPath(contextFolder, name)),
  }));
}

function outcomeOf({ exitCode }: DrillRecord): DrillEvent['outcome'] {
  if (exitCode === exitCodes.ok) return 'passed';
  return exitCode === exitCodes.damaged ? 'failed' : 'inconclusive';
}

function toSetEvent(catalog: Catalog, set: CatalogSet, straySets: ReadonlySet<string>): SetEvent {
  const { directory, condition, streams, messages, isEncrypted, safety } = toListedSet(catalog, set);
  const bytes = set.points.reduce((sum, { sample }) => sum + (sample?.bytes ?? 0), 0);
  const problems = new Map<string, string>();
  for (const point of set.points) {
    const problem = describePointProblem(catalog, point);
    if (problem !== undefined) problems.set(point.stream, problem);
  }
  for (const [stream, { message }] of set.failures) if (!problems.has(stream)) problems.set(stream, message);
  const examples = [...problems].slice(0, maxExamples).map(([stream, problem]) => ({ stream, problem }));
  return {
    kind: 'set',
    id: directory,
    time: set.started,
    directory,
    ...(safety && { safety }),
    ...(straySets.has(directory) ? { isStray: true } : set.isAfterLoss && { isAfterLoss: true }),
    condition: streams === 0 && set.failures.size > 0 ? 'failed' : condition,
    contents: { streams, messages, bytes, isEncrypted, hasMessages: set.scope.data },
    hasSelection: set.scope.streams !== undefined || set.scope.exclude !== undefined,
    problems: set.mayLackStreams ? ['The list of streams was unreliable, so streams may be missing.'] : [],
    affected: { count: problems.size, examples },
  };
}

function toUnreadableEvent({ directory, problem, exceedsLimit, isArchived }: UnreadableSet): SetEvent {
  // Only the folder's name still records the time.
  const time = parseSetFolderTime(basename(directory)) || 0;
  return {
    kind: 'set',
    id: directory,
    time,
    directory,
    condition: isArchived ? 'archived' : exceedsLimit ? 'unverified' : 'damaged',
    problems: [problem],
    affected: { count: 0, examples: [] },
  };
}
