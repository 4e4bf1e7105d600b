import { createHash } from 'node:crypto';
import { join } from 'node:path';
import { contextFolderIn } from '../../../backupSet/layout/names';
import { CatalogReader } from '../../../catalog/catalogReader';
import { removeDiskFullMarkers, scheduleMarkerKey } from '../../../catalog/jobs/diskFullMarkers';
import { readLastFailedRun, recordFailedRun } from '../../../catalog/jobs/failedRuns';
import { isDiskFull } from '../../../disk/fileError';
import { acquireLock } from '../../../disk/lock';
import { overwriteIfDiskFull } from '../../../disk/overwriteIfDiskFull';
import { readJsonObject } from '../../../disk/readJson';
import { replaceFile } from '../../../disk/replaceFile';
import type { BackupResult, PruneBackupsResult } from '../../../results/runResults';
import { traitsOf } from '../../../storage/address';
import { localStorage } from '../../../storage/localStorage';
import { throwIfAborted } from '../../../util/async/abort';
import { assessBackup } from '../../backup/assessBackup';
import { reportError, toStoredSummary, type RunReport } from '../../run/assessment';
import { assessPrune } from '../../sets/prune/assessPrune';
import type { PruneRequest } from '../../sets/prune/planPruning';
import { removeLeftovers } from '../../sets/removeLeftovers';
import { computeNextBackup, type BackupAttempt, type BackupSchedule, type NextBackup } from './nextBackup';

const maxAttemptFileBytes = 64 * 1024;

/** The report of a scheduled backup, with the report of the prune that followed it, if any. */
export type ScheduledReport = RunReport & { prune?: RunReport };

type PruneFunction = (request: PruneRequest) => Promise<PruneBackupsResult>;

/**
 * A schedule whose state is stored on disk, so that it is shared by all windows and survives restarts. It has no timer.
 */
export class ScheduledBackup {
  private readonly lockPath: string;
  private readonly attemptFile: string;
  private readonly location: LocationStateReader;
  private requestedAt = 0;

  /**
   * Creates a schedule without accessing the disk.
   *
   * @param stateFolder Absolute path of a local folder that all processes share to avoid duplicate backups.
   */
  constructor(
    readonly schedule: BackupSchedule,
    stateFolder: string,
  ) {
    const key = createHash('sha256').update(`${schedule.context}\n${schedule.directory}`).digest('hex').slice(0, 16);
    this.lockPath = join(stateFolder, key);
    this.attemptFile = `${this.lockPath}.json`;
    this.location = new LocationStateReader(schedule, `${this.lockPath}.location.json`);
  }

  /**
   * Makes a backup due in this process, regardless of the earlier backups, until any process attempts one.
   *
   * @param time Time of the request, in milliseconds since 1970. A backup or attempt since then fulfills it.
   */
  requestBackup(time: number): void {
    this.requestedAt = time;
  }

  /**
   * Returns when the next backup is due. Never throws: a damaged backup is treated as missing, and the last known state
   * stands in for a location that cannot be read.
   */
  async getNextBackup(): Promise<NextBackup> {
    return await this.computeNextBackup(await this.location.readRecent());
  }

  /**
   * Acquires the schedule's lock and runs the backup if it is still due.
   *
   * @param prune Runs `pruneSets`. Called after a successful backup if the schedule has a retention rule.
   * @returns The report, or undefined if the backup was no longer due.
   * @throws BackupError `cancelled` while waiting for the lock; `fileAccess` or `diskFull` for the state folder.
   */
  async runIfDue(
    backUp: () => Promise<BackupResult>,
    signal: AbortSignal,
    prune?: PruneFunction,
  ): Promise<ScheduledReport | undefined> {
    const releaseLock = await this.recordIfDiskFull(acquireLock(this.lockPath, signal, () => undefined));
    try {
      const { state, error } = await this.location.read();
      const { due, attempt } = await this.computeNextBackup(state);
      if (due > Date.now()) return undefined;
      throwIfAborted(signal, 'The scheduled backup');
      // Record the attempt first, so that the next process does not retry immediately if this one crashes.
      await this.recordIfDiskFull(this.saveAttempt(createStartedAttempt(attempt)));
      const started = Date.now();
      // A location that cannot be read may already have a recent backup, so the attempt fails without creating one.
      const report = error === undefined ? await backUp().then(assessBackup, reportError) : reportError(error);
      const { lastBackupTime = 0 } = error === undefined ? (await this.location.read()).state : state;
      // The catalog also accepts an incomplete backup if the server cannot provide more, as with memory streams before 2.15.
      const isAccepted = lastBackupTime >= started;
      const outcome = isAccepted ? { ended: Date.now(), failures: 0 } : createFinishedAttempt(report, attempt);
      if (outcome.problem !== undefined && report.status !== 'cancelled') {
        await recordFailedRun(this.schedule, { ended: outcome.ended, problem: outcome.problem });
      }
      if (isAccepted) await removeDiskFullMarkers(this.location.contextFolder, scheduleMarkerKey);
      await this.saveAttempt(outcome);
      // The Backups view offers to remove local leftovers, but does not show those in a bucket.
      if (isAccepted && !traitsOf(this.schedule.directory).isOnDisk)
        await removeLeftovers(this.location.contextFolder, { emit: () => undefined, signal });
      // The signal is aborted if the user has changed or ended the schedule, in which case its retention rule may no
      // longer apply.
      return isAccepted && !signal.aborted ? { ...report, ...(await this.applyRetention(prune)) } : report;
    } finally {
      await releaseLock();
    }
  }

  /** Waits for a step that precedes the backup, and records a failed run if the state folder is too full for that step. */
  private async recordIfDiskFull<T>(step: Promise<T>): Promise<T> {
    try {
      return await step;
    } catch (error) {
      if (isDiskFull(error))
        await recordFailedRun(this.schedule, {
          ended: Date.now(),
          problem: toStoredSummary(reportError(error).summary),
        });
      throw error;
    }
  }

  private async saveAttempt(attempt: BackupAttempt): Promise<void> {
    const text = JSON.stringify(attempt);
    await overwriteIfDiskFull(this.attemptFile, text, () => replaceFile(this.attemptFile, text));
  }

  private async computeNextBackup(state: LocationState): Promise<NextBackup> {
    const { lastBackupTime } = state;
    const attempt = await this.readLastAttempt();
    const next = computeNextBackup(this.schedule, lastBackupTime, attempt, Date.now());
    const isRequested = this.requestedAt > Math.max(lastBackupTime ?? 0, attempt?.ended ?? 0);
    const due = isRequested ? Math.min(next.due, this.requestedAt) : next.due;
    const problem = next.attempt?.problem ?? state.problem;
    return problem === undefined ? { ...next, due } : { ...next, due, problem };
  }

  private async applyRetention(prune: PruneFunction | undefined): Promise<Pick<ScheduledReport, 'prune'>> {
    const { context, retention: rule } = this.schedule;
    if (rule === undefined || prune === undefined) return {};
    return {
      prune: await prune({ folders: [this.location.contextFolder], context, rule }).then(assessPrune, reportError),
    };
  }

  private async readLastAttempt(): Promise<BackupAttempt | undefined> {
    const stored = await readJsonObject(this.attemptFile, maxAttemptFileBytes).catch(() => undefined);
    const { ended, failures, incomplete, problem } = stored ?? {};
    if (typeof ended !== 'number' || typeof failures !== 'number') return undefined;
    return {
      ended,
      failures,
      ...(typeof incomplete === 'number' ? { incomplete } : {}),
      ...(typeof problem === 'string' ? { problem } : {}),
    };
  }
}

/** Returns the record of an attempt in progress. It keeps the previous problem, which only a successful backup clears. */
function createStartedAttempt(previous: BackupAttempt | undefined): BackupAttempt {
  const failures = previous?.failures ?? 0;
  const problem = previous?.problem ?? (failures > 0 ? 'The backup was interrupted before it finished.' : undefined);
  return { ended: Date.now(), failures: failures + 1, ...(problem === undefined ? {} : { problem }) };
}

function createFinishedAttempt({ status, summary }: RunReport, previous: BackupAttempt | undefined): BackupAttempt {
  if (status === 'ok') return { ended: Date.now(), failures: 0 };
  const attempt = { ended: Date.now(), problem: toStoredSummary(summary) };
  if (status === 'incomplete') return { ...attempt, failures: 0, incomplete: (previous?.incomplete ?? 0) + 1 };
  return { ...attempt, failures: (previous?.failures ?? 0) + 1 };
}

/** The state of a schedule's backup location. */
interface LocationState {
  /** Time at which the last successful backup of the account finished, in milliseconds since 1970. */
  lastBackupTime?: number | undefined;
  /** Error of the latest scheduled run that failed since then. */
  problem?: string | undefined;
}

/** Time for which the state of a bucket is reused, in milliseconds. Requests to a bucket cost money. */
const maxCacheAgeMs = 30 * 60_000;
const maxCacheFileBytes = 64 * 1024;

/**
 * Reads the state of a schedule's location. The state of a bucket is cached in a local file, so that all windows share
 * it and it is still known while the bucket is unreachable.
 */
class LocationStateReader {
  readonly contextFolder: string;
  /** Catalog reader that caches manifests, because a local catalog is read every minute. */
  private readonly reader = new CatalogReader();

  constructor(
    private readonly schedule: BackupSchedule,
    private readonly cacheFile: string,
  ) {
    this.contextFolder = contextFolderIn(schedule.directory, schedule.context);
  }

  /** Returns a recent state or, if the location cannot be read, the last known one. Never throws. */
  async readRecent(): Promise<LocationState> {
    const { checked, state } = await this.readCache();
    const ageMs = Date.now() - checked;
    return ageMs >= 0 && ageMs < maxCacheAgeMs ? state : (await this.read()).state;
  }

  /** Reads the current state. If the location cannot be read, returns the error and the last known state. */
  async read(): Promise<{ state: LocationState; error?: unknown }> {
    const result = await this.readLocation().then(
      (state) => ({ state }),
      async (error: unknown) => ({ state: (await this.readCache()).state, error }),
    );
    if (traitsOf(this.contextFolder).isMetered) {
      const text = JSON.stringify({ data: this.schedule.data, checked: Date.now(), ...result.state });
      await localStorage.write(this.cacheFile, text).catch(() => undefined);
    }
    return result;
  }

  private async readLocation(): Promise<LocationState> {
    const { context, data } = this.schedule;
    const catalog = await this.reader.read([this.contextFolder], context);
    this.reader.sets.keepOnly(new Set(catalog.input.sets.map(({ directory }) => directory)));
    const lastBackupTime = catalog.findLastAccountBackup(data ? 'messages' : 'configuration')?.finished;
    return { lastBackupTime, problem: (await readLastFailedRun(this.schedule, lastBackupTime ?? 0))?.problem };
  }

  private async readCache(): Promise<{ checked: number; state: LocationState }> {
    const stored = traitsOf(this.contextFolder).isMetered
      ? await readJsonObject(this.cacheFile, maxCacheFileBytes).catch(() => undefined)
      : undefined;
    const { data, checked, lastBackupTime, problem } = stored ?? {};
    if (data !== this.schedule.data || typeof checked !== 'number') return { checked: 0, state: {} };
    const state = {
      ...(typeof lastBackupTime === 'number' && { lastBackupTime }),
      ...(typeof problem === 'string' && { problem }),
    };
    return { checked, state };
  }
}
