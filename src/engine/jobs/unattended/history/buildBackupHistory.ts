import { Catalog } from '../../../catalog/catalog';
import { EventLoopYielder, mapYielding } from '../../../util/async/pacing';
import { findSetBeforeLoss } from '../../repairPlan/findSetBeforeLoss';
import type { BackupStatus, OpenFailure, StreamBackupState, StreamStatus } from '../status/backupStatus';
import { assessLocation, type LocationRecords } from '../status/readStatus';
import { reportStatus } from '../status/reportStatus';
import type { BackupHistory, HistoryEvent, HistoryRun, SetEvent } from './backupHistory';
import { buildTimelines } from './buildTimelines';
import { listDrillEvents, listRestoreEvents, listRunEvents, type LocationHistory } from './listRunEvents';

/** Builds the history from the records of the readable locations, without reading any file. */
export async function buildBackupHistory(
  context: string,
  locations: readonly LocationHistory[],
  maxAgeMs: number | undefined,
): Promise<Omit<BackupHistory, 'unreadLocations'>> {
  const catalogs = locations.map(({ catalog }) => catalog);
  const catalog = await Catalog.merge(context, catalogs, Date.now());
  const status = await combineStatus(catalog, locations, maxAgeMs);
  const restores = listRestoreEvents(locations);
  const { pointsByStream, resets } = await buildTimelines(catalog, restores);
  const runs = sortByTime((await Promise.all(locations.map(listRunEvents))).flat());
  const drills = sortByTime(locations.flatMap(listDrillEvents));
  const regularRuns = runs.filter((run) => run.kind === 'failure' || (!run.safety && run.condition !== 'future'));
  const statusByName = new Map(status.streams.map((stream) => [stream.name, stream]));
  const names = [...new Set([...statusByName.keys(), ...pointsByStream.keys()])].sort();
  const setBeforeLoss = await findSetBeforeLoss(catalog);
  const safetyBackups = new Set(runs.flatMap((run) => (run.kind === 'set' && run.safety ? run.directory : [])));
  return {
    context,
    status: reportStatus(status).status,
    notes: status.notes,
    problems: [...status.unreadableSets.map(({ problem }) => problem), ...status.failedRuns.map(describeFailure)],
    // The sort is stable, so a reset precedes the set that revealed it.
    events: sortByTime<HistoryEvent>([...resets, ...runs, ...restores, ...drills]),
    streams: await mapYielding(names, (name) => {
      const { state, problems = [], messages } = statusByName.get(name) ?? {};
      return { name, state, problems, messages, points: pointsByStream.get(name) ?? [] };
    }),
    lastRun: findLastRun(regularRuns, catalog),
    lastGoodBackup: findLastGoodBackup(regularRuns, catalog),
    lastBackupBeforeLoss: runs
      .filter((run) => run.kind === 'set')
      .find(({ directory }) => directory === setBeforeLoss?.directory),
    lastDrill: drills.findLast(({ sets }) => sets.length === 0 || sets.some((set) => !safetyBackups.has(set))),
  };
}

function sortByTime<Event extends HistoryEvent>(events: Event[]): Event[] {
  return events.sort((a, b) => a.time - b.time);
}

/** Returns the run that ended last. As in `status`, a backup makes up for a run that failed while it was in progress. */
function findLastRun(runs: readonly HistoryRun[], catalog: Catalog): HistoryRun | undefined {
  const endTimes = new Map(catalog.input.sets.map(({ directory, finished }) => [directory, finished]));
  const endOf = ({ id, time }: HistoryRun) => endTimes.get(id) ?? time;
  return runs.toSorted((a, b) => endOf(a) - endOf(b)).at(-1);
}

function findLastGoodBackup(runs: readonly HistoryRun[], catalog: Catalog): SetEvent | undefined {
  // The catalog also accepts an account backup that lacks only what the server cannot provide.
  const accepted = catalog.findLastAccountBackup('messages')?.directory;
  const good = runs
    .filter((run) => run.kind === 'set')
    .filter(({ condition, directory }) => condition === 'good' || directory === accepted);
  return good.findLast(({ contents }) => contents?.hasMessages) ?? good.at(-1);
}

function describeFailure({ selection, ended, problem }: OpenFailure): string {
  const job = selection === '' ? 'The backup' : `The job "backup ${selection}"`;
  return `${job} did not succeed at ${ended}: ${problem}`;
}

const worstFirst: readonly StreamBackupState[] = ['damaged', 'reset', 'overdue', 'failed', 'archived', 'missing', 'ok'];

/**
 * Determines the status of several locations. It includes every problem that `status` reports for a single location, so
 * a good local backup does not hide a failed off-site one. Only the age is evaluated across locations.
 *
 * @param merged The catalog of all locations. It also reveals a reset between backups in different locations.
 */
async function combineStatus(
  merged: Catalog,
  locations: readonly LocationRecords[],
  maxAgeMs: number | undefined,
): Promise<BackupStatus> {
  const { context } = merged.input;
  const noRecords = { contextFolder: '', unreadableSets: [], jobs: [], scheduledFailure: undefined, drills: [] };
  const overall = await assessLocation({ ...noRecords, catalog: merged }, { context, maxAgeMs });
  const streams = new Map(overall.streams.map((stream) => [stream.name, stream]));
  const statuses: BackupStatus[] = [];
  const yielder = new EventLoopYielder();
  for (const location of locations) {
    const status = await assessLocation(location, { context });
    statuses.push(status);
    for (const stream of status.streams.filter(({ problems }) => problems.length > 0)) {
      await yielder.yieldIfDue();
      streams.set(stream.name, addProblems(streams.get(stream.name) ?? stream, stream));
    }
  }
  return {
    ...overall,
    streams: [...streams.values()],
    failedRuns: statuses.flatMap(({ failedRuns }) => failedRuns),
    unreadableSets: statuses.flatMap(({ unreadableSets }) => unreadableSets),
    notes: [...new Set(statuses.flatMap(({ notes }) => notes))],
  };
}

function addProblems(stream: StreamStatus, { state, problems }: StreamStatus): StreamStatus {
  return {
    ...stream,
    state: worstFirst.find((each) => each === state || each === stream.state) ?? state,
    problems: [...new Set([...stream.problems, ...problems])],
  };
}
