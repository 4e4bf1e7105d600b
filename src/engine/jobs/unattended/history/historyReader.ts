import { dirname } from 'node:path';
import { contextFolderIn } from '../../../backupSet/layout/names';
import { Catalog } from '../../../catalog/catalog';
import { CatalogReader, type CatalogOptions } from '../../../catalog/catalogReader';
import { readFailedRuns, type FailedRun } from '../../../catalog/jobs/failedRuns';
import { listJobFailures, readJobs } from '../../../catalog/jobs/jobLog';
import { readDrillRecords } from '../../../catalog/logs/drillLog';
import { readRestoreRecords } from '../../../catalog/logs/restoreLog';
import { readLocation } from '../../../catalog/readLocation';
import { withAcceptedLosses } from '../../../catalog/queries/disposableServer';
import { findMismatches, findStraySets } from '../../../catalog/queries/findMismatches';
import { isCancelled, toPlainError } from '../../../errors';
import { EventLoopYielder, mapYielding } from '../../../util/async/eventLoopYielder';
import { findSetBeforeLoss } from '../../repairPlan/findSetBeforeLoss';
import type { BackupStatus, OpenFailure, StreamBackupState, StreamStatus } from '../status/backupStatus';
import { assessLocation, type LocationRecords } from '../status/readStatus';
import { reportStatus } from '../status/reportStatus';
import type { BackupHistory, HistoryEvent, HistoryRun, SetEvent } from './backupHistory';
import {
  buildTimelines,
  listDrillEvents,
  listRestoreEvents,
  listRunEvents,
  type LocationHistory,
} from './buildTimelines';

export interface HistoryLocation {
  /** Absolute path or `s3://` address of the location, which contains the context's folder. */
  path: string;
  /** If set, the location is read again only when this value changes. Requests to a bucket cost time and money. */
  version?: number;
}

export interface HistoryRequest {
  locations: readonly HistoryLocation[];
  /** Directories of further sets, such as copies. Those that are in one of the locations are ignored. */
  otherSets?: readonly string[];
  /** Maximum age of each stream's latest good backup in any location, in milliseconds. Default: any age. */
  maxAgeMs?: number | undefined;
  /**
   * Whether to check the files of every set. By default, only the sets that `status` checks are checked, and those that
   * were damaged at the previous reading.
   */
  checksAllSets?: boolean;
  /** Whether the user discards the server's data on purpose, so that its losses count as accepted. Default: false. */
  isDisposable?: boolean;
}

type UnreadLocation = BackupHistory['unreadLocations'][number];

/** Reads the history of one context's backups. It needs no server and no key, because it reads no archive. */
export class HistoryReader {
  private readonly cache = new Map<string, { version: number; checksAllSets: boolean; history: LocationHistory }>();
  private damagedSets = new Set<string>();

  /** @param catalogs A reader whose cached manifests are reused. */
  constructor(
    private readonly context: string,
    private readonly catalogs = new CatalogReader(),
  ) {}

  /**
   * Reads the history from all locations. A location that cannot be read is listed in the result.
   *
   * @throws BackupError `cancelled`
   */
  async read(request: HistoryRequest, signal?: AbortSignal): Promise<BackupHistory> {
    const { locations, otherSets = [], checksAllSets = false } = request;
    const options = { signal, checksAllSets, alsoChecks: this.damagedSets };
    const unread: UnreadLocation[] = [];
    const recordFailure = (path: string) => (error: unknown) => {
      if (isCancelled(error)) throw error;
      unread.push({ path, problem: toPlainError(error).message });
      return [];
    };
    const reads = locations.map((each) => this.readCached(each, options).catch(recordFailure(each.path)));
    const histories = (await Promise.all(reads)).flat();
    const known = new Set(histories.flatMap(({ catalog }) => catalog.input.sets.map(({ directory }) => directory)));
    const unreadFolders = new Set(unread.map(({ path }) => contextFolderIn(path, this.context)));
    const remaining = otherSets.filter((set) => !known.has(set) && !unreadFolders.has(dirname(set)));
    for (const folder of new Set(remaining.map((set) => dirname(set)))) {
      const sets = remaining.filter((set) => dirname(set) === folder);
      histories.push(...[await this.readCopies(folder, sets, options).catch(recordFailure(folder))].flat());
    }
    this.damagedSets = new Set(
      histories.flatMap(({ catalog }) => [...catalog.input.damaged].map(({ set }) => set.directory)),
    );
    return { ...(await buildBackupHistory(this.context, histories, request)), unreadLocations: unread };
  }

  private async readCached({ path, version }: HistoryLocation, options: CatalogOptions): Promise<LocationHistory> {
    const { checksAllSets = false } = options;
    const cached = this.cache.get(path);
    if (cached && cached.version === version && (cached.checksAllSets || !checksAllSets)) return cached.history;
    const history = await this.readLocation(path, options);
    if (version !== undefined) this.cache.set(path, { version, checksAllSets, history });
    return history;
  }

  private async readLocation(location: string, options: CatalogOptions): Promise<LocationHistory> {
    const { context } = this;
    // Read the jobs first, so that the set of a run that ends in between does not appear to be lost.
    const jobs = await readJobs(contextFolderIn(location, context), context);
    const backups = await readLocation(location, context, options, this.catalogs);
    const scheduled: FailedRun[] = [];
    for await (const run of readFailedRuns({ directory: location, context })) scheduled.push(run);
    const jobFailures = jobs.flatMap(listJobFailures).map(({ ended, summary }) => ({ ended, problem: summary }));
    return {
      ...backups,
      jobs,
      scheduledFailure: scheduled[0],
      failures: [...scheduled, ...jobFailures],
      restores: await readRestoreRecords(backups.contextFolder),
      drills: await readDrillRecords(backups.contextFolder, context),
    };
  }

  /** Reads sets outside a location. No job writes to their folder, but a drill does. */
  private async readCopies(folder: string, sets: string[], options: CatalogOptions): Promise<LocationHistory> {
    return {
      contextFolder: folder,
      unreadableSets: [],
      jobs: [],
      scheduledFailure: undefined,
      failures: [],
      restores: [],
      catalog: await this.catalogs.readSets(sets, this.context, options),
      drills: await readDrillRecords(folder, this.context),
    };
  }
}

/** Builds the history from the records of the readable locations, without reading any file. */
async function buildBackupHistory(
  context: string,
  recorded: readonly LocationHistory[],
  { maxAgeMs, isDisposable }: HistoryRequest,
): Promise<Omit<BackupHistory, 'unreadLocations'>> {
  const locations = isDisposable
    ? await Promise.all(recorded.map(async (each) => ({ ...each, catalog: await withAcceptedLosses(each.catalog) })))
    : recorded;
  const catalogs = locations.map(({ catalog }) => catalog);
  const catalog = await Catalog.merge(context, catalogs, Date.now());
  const status = await combineStatus(catalog, locations, maxAgeMs);
  const restores = listRestoreEvents(locations);
  const mismatches = await findMismatches(catalog);
  const straySets = await findStraySets(catalog, mismatches);
  const { pointsByStream, resets } = await buildTimelines(catalog, restores, mismatches, straySets);
  const runs = sortByTime((await Promise.all(locations.map((each) => listRunEvents(each, straySets)))).flat());
  if (isDisposable) for (const run of runs) if (run.kind === 'set') delete run.isAfterLoss;
  const drills = sortByTime(locations.flatMap(listDrillEvents));
  const regularRuns = runs.filter((run) => run.kind === 'failure' || (!run.safety && run.condition !== 'future'));
  const statusByName = new Map(status.streams.map((stream) => [stream.name, stream]));
  const names = [...new Set([...statusByName.keys(), ...pointsByStream.keys()])].sort();
  const setBeforeLoss = isDisposable ? undefined : await findSetBeforeLoss(catalog);
  const safetyBackups = new Set(runs.flatMap((run) => (run.kind === 'set' && run.safety ? run.directory : [])));
  return {
    context,
    status: reportStatus(status).status,
    notes: status.notes,
    problems: [...status.unreadableSets.map(({ problem }) => problem), ...status.failedRuns.map(describeFailure)],
    // The sort is stable, so a reset precedes the set that revealed it.
    events: sortByTime<HistoryEvent>([...resets, ...runs, ...restores, ...drills]),
    streams: await mapYielding(names, (name) => {
      const { state, problems = [], messages, mismatch } = statusByName.get(name) ?? {};
      return {
        name,
        state,
        problems,
        messages,
        points: pointsByStream.get(name) ?? [],
        ...(mismatch && { hasMismatch: true as const }),
      };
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
