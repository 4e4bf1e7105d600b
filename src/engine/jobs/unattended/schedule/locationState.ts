import { contextFolderName } from '../../../backupSet/layout/names';
import { CatalogReader } from '../../../catalog/catalogReader';
import { readLastFailedRun } from '../../../catalog/jobs/failedRuns';
import { readJsonObject } from '../../../disk/readJson';
import { joinPath, traitsOf } from '../../../storage/address';
import { localStorage } from '../../../storage/localStorage';
import type { BackupSchedule } from './nextBackup';

/** The state of a schedule's backup location. */
export interface LocationState {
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
export class LocationStateReader {
  readonly contextFolder: string;
  /** Catalog reader that caches manifests, because a local catalog is read every minute. */
  private readonly reader = new CatalogReader();

  constructor(
    private readonly schedule: BackupSchedule,
    private readonly cacheFile: string,
  ) {
    this.contextFolder = joinPath(schedule.directory, contextFolderName(schedule.context));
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
