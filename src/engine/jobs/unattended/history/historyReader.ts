import { dirname } from 'node:path';
import { contextFolderName } from '../../../backupSet/layout/names';
import { CatalogReader, type CatalogOptions } from '../../../catalog/catalogReader';
import { readFailedRuns, type FailedRun } from '../../../catalog/jobs/failedRuns';
import { listJobFailures, readJobs } from '../../../catalog/jobs/jobLog';
import { readDrillRecords } from '../../../catalog/logs/drillLog';
import { readRestoreRecords } from '../../../catalog/logs/restoreLog';
import { readLocation } from '../../../catalog/readLocation';
import { isCancelled, toPlainError } from '../../../errors';
import { joinPath } from '../../../storage/address';
import type { BackupHistory } from './backupHistory';
import { buildBackupHistory } from './buildBackupHistory';
import type { LocationHistory } from './listRunEvents';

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
    const { locations, otherSets = [], maxAgeMs, checksAllSets = false } = request;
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
    const unreadFolders = new Set(unread.map(({ path }) => joinPath(path, contextFolderName(this.context))));
    const remaining = otherSets.filter((set) => !known.has(set) && !unreadFolders.has(dirname(set)));
    for (const folder of new Set(remaining.map((set) => dirname(set)))) {
      const sets = remaining.filter((set) => dirname(set) === folder);
      histories.push(...[await this.readCopies(folder, sets, options).catch(recordFailure(folder))].flat());
    }
    this.damagedSets = new Set(
      histories.flatMap(({ catalog }) => [...catalog.input.damaged].map(({ set }) => set.directory)),
    );
    return { ...(await buildBackupHistory(this.context, histories, maxAgeMs)), unreadLocations: unread };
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
    const jobs = await readJobs(joinPath(location, contextFolderName(context)), context);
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
