import { basename } from 'node:path';
import { parseSetFolderTime } from '../../../backupSet/layout/layout';
import type { Catalog } from '../../../catalog/catalog';
import type { FailedRun } from '../../../catalog/jobs/failedRuns';
import { mayBeSameDeployment } from '../../../catalog/judgement/deployment';
import type { RestoreRecord } from '../../../catalog/logs/restoreLog';
import type { UnreadableSet } from '../../../catalog/readLocation';
import type { CatalogSet } from '../../../catalog/restorePoint';
import type { DrillRecord } from '../../../results/drillResults';
import { joinPath } from '../../../storage/address';
import { mapYielding } from '../../../util/async/pacing';
import { groupBy } from '../../../util/groupBy';
import { exitCodes } from '../../run/assessment';
import { toListedSet } from '../status/listBackups';
import type { LocationRecords } from '../status/readStatus';
import type { DrillEvent, HistoryRun, RestoreEvent, SetEvent } from './backupHistory';
import { describePointProblem } from './buildTimelines';

export interface LocationHistory extends LocationRecords {
  /** The recorded failures of all jobs and schedules. */
  failures: readonly FailedRun[];
  restores: readonly RestoreRecord[];
}

const maxExamples = 3;

/** Maximum time between the end of a set and the record of the run that wrote it, in milliseconds. */
const maxRecordDelayMs = 30_000;

/** Lists the runs of one location. An incomplete run has both a set and a record, and is listed once. */
export async function listRunEvents(location: LocationHistory): Promise<HistoryRun[]> {
  const { catalog, contextFolder: directory, unreadableSets, failures } = location;
  const eventsBySet = new Map(await mapYielding(catalog.input.sets, (set) => [set, toSetEvent(catalog, set)] as const));
  const events: HistoryRun[] = [...eventsBySet.values(), ...unreadableSets.map(toUnreadableEvent)];
  const incompleteSets = new Set(catalog.regularSets.filter((set) => set.failures.size > 0 || set.mayLackStreams));
  for (const [ended, group] of groupBy(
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

function toSetEvent(catalog: Catalog, set: CatalogSet): SetEvent {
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
    ...(set.isAfterLoss && { isAfterLoss: true }),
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
