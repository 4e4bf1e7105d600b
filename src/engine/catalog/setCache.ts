import { basename, dirname } from 'node:path';
import { detectSetChanges, noChanges, type SetChanges } from '../backupSet/check/detectSetChanges';
import { manifestName } from '../backupSet/layout/layout';
import { type FileStates, type ScanOptions } from '../backupSet/location/location';
import { locationOf } from '../backupSet/location/locationOf';
import { ManifestCache } from '../backupSet/manifest/manifestCache';
import { summarizeManifest, type SetSummary } from '../backupSet/manifest/summarizeManifest';
import { findBackups, type FindBackupsOptions, type FoundBackup } from '../backupSet/read/findBackups';
import { toBackupError } from '../errors';
import { joinPath, traitsOf } from '../storage/address';
import { isStorageFailure } from '../storage/storage';
import { readStoredFingerprint } from '../storage/storedFiles';
import { throwIfAborted } from '../util/async/abort';
import { inParallel } from '../util/async/inParallel';
import { IndexKeeper, type CachedSet } from './indexKeeper';
import { ignoreUnreadable } from './logs/catalogFolder';
import { readCatalogSet } from './readCatalogSet';
import type { CatalogSet } from './restorePoint';
import { decodeCatalogSet, encodeCatalogSet } from './setIndex';

/** Number of sets whose files are checked only so that the index has their fingerprints. `list` and `prune` add the rest. */
const maxChecksForIndex = 32;
/** Maximum number of sets that are read concurrently if each request has latency. */
const maxConcurrentRemoteSets = 8;

export type SearchOptions = Omit<FindBackupsOptions, 'summarize' | 'resolveSets'> & {
  /** Whether each set's catalog entry is built while its manifest is in memory. Default: only for the index. */
  buildsEntries?: boolean;
  /** Whether every known set is compared with a listing, whatever that costs. Default: false. */
  isExhaustive?: boolean;
};

/**
 * Reads sets in folders and buckets, and caches each manifest's contents until the file changes, and the last check of each
 * set's files. Starts from the index of a context's folder, and keeps that index current. Reads no archive.
 */
export class SetCache {
  readonly manifests = new ManifestCache();
  /** Number of times that a set turned out to be deleted or different after it had been reported. */
  corrections = 0;
  /** The sets that could not be loaded, because their manifest is in an archive storage class. */
  readonly archivedManifests = new Set<string>();
  private readonly sets = new Map<string, CachedSet>();
  private readonly checks = new Map<string, { changes: SetChanges; startedAt: number; isDistrusted?: true }>();
  readonly indexes = new IndexKeeper(this.sets, {
    checkSome: (sets, signal) =>
      this.checkAll(sets.filter((set) => !this.checks.has(set)).slice(0, maxChecksForIndex), { signal }),
    buildEntry: (set, cached) => this.buildEntry(set, cached),
  });

  /** Searches a folder like {@link findBackups}. */
  search(folder: string, options: SearchOptions): AsyncGenerator<FoundBackup, void> {
    return findBackups(folder, {
      ...options,
      resolveSets: (parent, names) => this.resolveSets(parent, names, options),
      summarize: async ({ path, objects }) =>
        (await this.load(path, objects?.get(manifestName)?.version, options.buildsEntries)).summary,
    });
  }

  /**
   * Returns the summary of a set. It is the same object until the manifest changes.
   *
   * @throws BackupError as `readManifest`
   */
  async summaryOf(set: string): Promise<SetSummary> {
    return (await this.load(set)).summary;
  }

  /**
   * Returns the catalog entry of a set. If a request costs, a set is returned as it was last listed.
   *
   * @param willCheck Whether the caller checks the set next, which reveals a changed manifest too.
   * @throws BackupError as `readManifest`
   */
  async read(set: string, willCheck = false): Promise<CatalogSet> {
    const listed = willCheck || traitsOf(set).isMetered ? this.sets.get(set) : undefined;
    try {
      return await this.buildEntry(set, listed ?? (await this.load(set)));
    } catch (error) {
      if (!isStorageFailure(error) && !(await locationOf(set).hasSet(set))) this.correct(set);
      throw error;
    }
  }

  /**
   * Returns the names of the folders that need no request, because the index or an earlier search knows them as sets. If
   * requests are free, every folder is examined again.
   */
  async listKnownSets(contextFolder: string, signal?: AbortSignal): Promise<Set<string>> {
    if (!traitsOf(contextFolder).isMetered) return new Set();
    await this.indexes.open(contextFolder, signal);
    return new Set([...this.sets.keys()].flatMap((set) => (dirname(set) === contextFolder ? basename(set) : [])));
  }

  /**
   * Compares a set's entry with its manifest, unless this process has read that. If they differ, nothing else from the index
   * is used either.
   *
   * @returns Whether the entry was right. It is discarded too if the manifest cannot be read.
   * @throws BackupError `cancelled`, or a failure of the store.
   */
  async confirm(set: string): Promise<boolean> {
    const cached = this.sets.get(set);
    if (cached === undefined || cached.isConfirmed) return cached !== undefined;
    const manifest = await this.manifests.read(set, cached.version).catch(ignoreUnreadable);
    const isRight =
      manifest !== undefined && cached.encoded?.equals(encodeCatalogSet(await readCatalogSet(set, manifest)));
    if (isRight === true) return (cached.isConfirmed = true);
    this.correct(set);
    if (manifest !== undefined) for (const [other, { isConfirmed }] of this.sets) if (!isConfirmed) this.forget(other);
    return false;
  }

  /**
   * Checks the files of a set for changes. A set that cannot be read has that problem until the next check.
   *
   * @param files The states of its files, if the caller has read them.
   * @throws BackupError as {@link detectSetChanges}
   */
  async check(set: string, visit?: (folder: string) => void, files?: FileStates): Promise<SetChanges> {
    const startedAt = performance.now();
    const store = (changes: SetChanges) => {
      // A check that started later may have finished first.
      if (startedAt >= (this.checks.get(set)?.startedAt ?? startedAt)) this.checks.set(set, { changes, startedAt });
      return changes;
    };
    try {
      return store(await this.detectChanges(set, files ?? (await locationOf(set).readFileStates(set, visit))));
    } catch (error) {
      ignoreUnreadable(error);
      if (this.sets.has(set) && !(await locationOf(set).hasSet(set))) this.correct(set);
      store({ ...noChanges, problems: [{ path: set, problem: toBackupError(error) }] });
      throw error;
    }
  }

  /**
   * Checks many sets with few requests. The results are available from {@link changesOf}.
   *
   * @param skipsCostly Whether to leave out the sets that would have to be read separately.
   * @throws BackupError `cancelled`, or a failure of the store.
   */
  async checkAll(sets: readonly string[], options: ScanOptions, skipsCostly = false): Promise<void> {
    for (const [folder, group] of Map.groupBy(sets, dirname)) {
      const remaining = new Map(group.map((set) => [basename(set), set]));
      const checkBatch = (batch: Iterable<[string, FileStates | undefined]>) =>
        mapSets(folder, [...batch], options.signal, async ([name, files]) => {
          await this.check(remaining.get(name)!, undefined, files).catch(ignoreUnreadable);
          remaining.delete(name);
        });
      if (group.length > 1 || skipsCostly)
        for await (const batch of locationOf(folder).scanSets(folder, [...remaining.keys()], options))
          await checkBatch(batch);
      if (!skipsCostly) await checkBatch([...remaining.keys()].map((name) => [name, undefined]));
    }
  }

  /** Returns the result of the last check, or undefined if the set has not been checked. */
  changesOf(set: string): SetChanges | undefined {
    return this.checks.get(set)?.changes;
  }

  /** Has a damaged set read again in full next time, because a read error or a repair may leave no trace in its listing. */
  distrust(set: string): void {
    const cached = this.sets.get(set);
    if (cached?.isConfirmed === true && cached.encoded === undefined) delete cached.set;
    const check = this.checks.get(set);
    if (check !== undefined) check.isDistrusted = true;
  }

  /** Returns whether this version of a set's verification record is known to have no failures. */
  protected isCleanRecord(set: string, version: string | undefined): boolean {
    return version !== undefined && this.sets.get(set)?.cleanRecord === version;
  }

  protected noteCleanRecord(set: string, version: string | undefined): void {
    const cached = this.sets.get(set);
    if (cached !== undefined) cached.cleanRecord = version;
  }

  /** Discards what is known about a set, such as one that was deleted. */
  forget(set: string): void {
    this.sets.delete(set);
    this.checks.delete(set);
    this.archivedManifests.delete(set);
  }

  /** Discards the checks of the selected sets. */
  forgetChecks(isSelected: (set: string) => boolean): void {
    for (const set of this.checks.keys()) if (isSelected(set)) this.checks.delete(set);
  }

  /** Releases the cached data of all sets except these. */
  keepOnly(sets: ReadonlySet<string>): void {
    for (const set of [...this.sets.keys(), ...this.checks.keys()]) if (!sets.has(set)) this.forget(set);
  }

  private correct(set: string): void {
    this.forget(set);
    this.corrections += 1;
  }

  private async resolveSets(
    folder: string,
    names: readonly string[],
    { signal, isExhaustive = false, buildsEntries = false }: SearchOptions,
  ): Promise<Map<string, SetSummary | 'empty'>> {
    for (const set of this.archivedManifests)
      if (dirname(set) === folder && !names.includes(basename(set))) this.forget(set);
    await this.indexes.track(folder, names, signal);
    const isKnown = (name: string) => !isExhaustive && this.sets.has(joinPath(folder, name));
    const surveyed = await locationOf(folder).surveySets(folder, names, { signal, isKnown });
    const resolve = async (name: string): Promise<SetSummary | 'empty' | undefined> => {
      const set = joinPath(folder, name);
      const presence = surveyed.get(name);
      if (typeof presence === 'string') {
        this.forget(set);
        return presence === 'empty' ? presence : undefined;
      }
      if (presence === undefined && traitsOf(set).isMetered && isKnown(name)) return this.sets.get(set)?.summary;
      // The search lists a set that cannot be loaded, and reports why.
      const cached =
        presence && (await this.load(set, presence.manifestVersion, buildsEntries).catch(ignoreUnreadable));
      if (cached === undefined && !(await locationOf(set).hasSet(set))) this.correct(set);
      return cached?.summary;
    };
    const resolved = await mapSets(folder, names, signal, resolve);
    return new Map(resolved.flatMap((each, index) => (each === undefined ? [] : [[names[index]!, each] as const])));
  }

  private async load(set: string, listedVersion?: string, buildsEntry = false): Promise<CachedSet> {
    const version = listedVersion ?? (await readStoredFingerprint(joinPath(set, manifestName)));
    const known = this.sets.get(set);
    if (known?.version === version) return known;
    if (known !== undefined) this.forget(set);
    const manifest = await this.manifests.read(set, version).catch((error: unknown) => {
      if (toBackupError(error).code === 'archived') this.archivedManifests.add(set);
      else this.archivedManifests.delete(set);
      throw error;
    });
    this.archivedManifests.delete(set);
    const streams = manifest.streams.map(({ name }) => name);
    // A concurrent call may have loaded the same version.
    const loaded = this.sets.get(set);
    const cached =
      loaded?.version === version
        ? loaded
        : { version, summary: summarizeManifest(manifest), streams, isConfirmed: true };
    this.sets.set(set, cached);
    if (buildsEntry || this.indexes.covers(dirname(set), streams.length)) await this.buildEntry(set, cached);
    return cached;
  }

  private async buildEntry(set: string, cached: CachedSet): Promise<CatalogSet> {
    const build = async () => {
      try {
        if (cached.encoded !== undefined) return decodeCatalogSet(set, cached.encoded);
      } catch {
        delete cached.encoded;
      }
      return await readCatalogSet(set, await this.manifests.read(set, cached.version));
    };
    cached.set ??= build();
    return await cached.set.catch((error: unknown) => {
      this.sets.delete(set);
      throw error;
    });
  }

  private async detectChanges(set: string, files: FileStates): Promise<SetChanges> {
    const known = this.sets.get(set);
    const isCurrent = known?.version === files.get(manifestName)?.version;
    if (known !== undefined && !isCurrent) this.correct(set);
    // Results must not depend on whether the index still has a set whose manifest has been archived.
    if (isCurrent && files.get(manifestName)?.archived) await this.confirm(set);
    const cached = isCurrent ? known : undefined;
    const previous = this.checks.get(set)?.isDistrusted ? undefined : this.changesOf(set);
    const written = cached?.stamp === undefined ? undefined : { stamp: cached.stamp, streams: cached.streams };
    const changes = await detectSetChanges(set, { previous, files, written, manifests: this.manifests });
    if (cached !== undefined && changes.isAsWritten) cached.stamp = changes.stamp;
    return changes;
  }
}

/** Calls `body` for each item about the sets in a folder: concurrently if requests have latency, and otherwise in turn. */
export async function mapSets<T, R>(
  folder: string,
  items: readonly T[],
  signal: AbortSignal | undefined,
  body: (item: T) => Promise<R>,
): Promise<R[]> {
  return await inParallel(items, traitsOf(folder).isMetered ? maxConcurrentRemoteSets : 1, (item) => {
    throwIfAborted(signal, 'The search for backups');
    return body(item);
  });
}
