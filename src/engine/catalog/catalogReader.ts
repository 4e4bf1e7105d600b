import { basename, dirname } from 'node:path';
import { noChanges } from '../backupSet/check/detectSetChanges';
import { dataFolder } from '../backupSet/layout/layout';
import { contextFolderIn } from '../backupSet/layout/names';
import type { ScanOptions } from '../backupSet/location/location';
import { inParallel } from '../util/async/inParallel';
import { Catalog } from './catalog';
import type { HistoryLog } from './judgement/records';
import { ignoreUnreadable } from './logs/catalogFolder';
import { readDecryptions } from './logs/decryptionLog';
import { readDrillFailures } from './logs/drillLog';
import { mergeHistoryLogs, readHistory } from './logs/historyLog';
import type { CatalogSet, RestorePoint } from './restorePoint';
import { mapSets } from './setCache';
import { assessSet } from './setHealth';
import { SetReader, type VerifiedSets } from './setReader';

/** Maximum number of readings of a location whose sets keep changing. */
const maxAttempts = 5;
const maxConcurrentRecords = 8;

export interface CatalogOptions extends ScanOptions {
  /**
   * Whether to check the files of every set. By default, only the sets that the catalog's results refer to are checked.
   */
  checksAllSets?: boolean;
  /** Directories of further sets whose files are checked. */
  alsoChecks?: ReadonlySet<string> | undefined;
  /** Returns further sets whose files are checked. */
  selectsChecked?: (catalog: Catalog) => CatalogSet[];
  /** The current time in milliseconds since 1970. Default: the system clock. */
  now?: number | undefined;
}

/** Reads the catalog of a context from one location, without caching. Throws like {@link CatalogReader}. */
export async function readCatalog(location: string, context: string, options?: CatalogOptions): Promise<Catalog> {
  return await new CatalogReader().read([contextFolderIn(location, context)], context, options);
}

/**
 * Reads catalogs from local folders and object storage. It reads no archive, and reads a manifest again only if the file
 * has changed. Its methods throw a BackupError with the code `cancelled`, `storageDenied` or `storageUnavailable`.
 */
export class CatalogReader {
  readonly sets = new SetReader();
  readonly manifests = this.sets.manifests;
  readonly verifications = this.sets.verifications;
  /** Streams whose archives were modified after their last verification, by set. Only for sets that increments can continue. */
  private readonly modifiedStreams = new Map<string, ReadonlySet<string | undefined>>();

  /** Reads one catalog of a context from the sets in and below `folders`. */
  async read(folders: readonly string[], context: string, options: CatalogOptions = {}): Promise<Catalog> {
    const find = async (isRetry: boolean) =>
      (await this.findSetsByContext(folders, options.signal, { isExhaustive: isRetry })).get(context) ?? [];
    return await this.readUntilStable(find, context, options);
  }

  /**
   * Returns the directories of the sets in and below `folders`, by context.
   *
   * @param skipsLinks Whether to omit sets whose own folder is a symbolic link.
   */
  async findSetsByContext(
    folders: readonly string[],
    signal?: AbortSignal,
    { skipsLinks = false, isExhaustive = false } = {},
  ): Promise<Map<string, Set<string>>> {
    const contexts = new Map<string, Set<string>>();
    for (const folder of folders) {
      for await (const found of this.sets.search(folder, {
        buildsEntries: true,
        isExhaustive,
        ...(signal && { signal }),
      })) {
        if (found.kind !== 'set' || (skipsLinks && found.isLink)) continue;
        const { context } = found.summary;
        contexts.set(context, (contexts.get(context) ?? new Set<string>()).add(found.path));
      }
    }
    return contexts;
  }

  /** Reads the catalog of a context from the sets in these directories. */
  async readSets(directories: Iterable<string>, context: string, options: CatalogOptions = {}): Promise<Catalog> {
    const listed = [...directories];
    return await this.readUntilStable(() => Promise.resolve(listed), context, options);
  }

  /**
   * Returns the sets in and below a folder, without checking their files or reading the catalog's records.
   *
   * @param context Undefined for the sets of all contexts.
   */
  async readEntries(folder: string, context: string | undefined, signal: AbortSignal): Promise<CatalogSet[]> {
    const found = await this.findSetsByContext([folder], signal);
    const directories = [...found].flatMap(([name, sets]) => (name === (context ?? name) ? [...sets] : []));
    const read = (set: string) => this.sets.read(set, true).catch(ignoreUnreadable);
    return (await mapSets(folder, directories, signal, read)).filter((set) => set !== undefined);
  }

  /** Returns whether the last check of a restore point's set found its archive modified and not verified since. */
  isModifiedSinceVerification({ set, stream }: RestorePoint): boolean {
    return this.modifiedStreams.get(set.directory)?.has(stream) ?? false;
  }

  /** Reads again if a set is deleted meanwhile, which would look like damage, or if the index was wrong. */
  private async readUntilStable(
    find: (isRetry: boolean) => Promise<Iterable<string>>,
    context: string,
    options: CatalogOptions,
  ): Promise<Catalog> {
    for (let attempt = 1; ; attempt++) {
      const { corrections } = this.sets;
      const catalog = await this.buildCatalog([...(await find(attempt > 1))], context, options);
      if (corrections !== this.sets.corrections && attempt < maxAttempts) continue;
      await this.sets.indexes.updateAll(options.signal);
      return catalog;
    }
  }

  private async buildCatalog(directories: string[], context: string, options: CatalogOptions): Promise<Catalog> {
    const { signal, checksAllSets = false, alsoChecks, selectsChecked, now = Date.now() } = options;
    const found: (CatalogSet | undefined)[] = [];
    // A set may have been deleted since it was found.
    for (const [folder, group] of Map.groupBy(directories, dirname))
      found.push(
        ...(await mapSets(folder, group, signal, (set) => this.sets.read(set, checksAllSets).catch(ignoreUnreadable))),
      );
    const sets = await this.verifications.gaps.applyTo(found.flatMap((set) => (set?.context === context ? set : [])));
    const [log, decrypted, drillFailures, verifiedSets] = await Promise.all([
      readHistoryLogs(sets, context),
      readDecryptionLogs(sets),
      readDrillFailures(sets),
      this.sets.listVerifiedSets(sets.map(({ directory }) => directory)),
    ]);
    const health = { damaged: new Set<RestorePoint>(), archived: new Set<RestorePoint>() };
    const archivedManifests = [...this.sets.archivedManifests];
    const input = { context, sets, log, drillFailures, decrypted, now, archivedManifests, ...health };
    const unchecked = new Set(sets);
    const requested = sets.filter(({ directory }) => checksAllSets || alsoChecks?.has(directory));
    // Checking a set can reveal damage, which makes the catalog refer to an older set that must be checked in turn.
    for (;;) {
      const catalog = await Catalog.build(input);
      const previousDamagedCount = health.damaged.size;
      const relied = new Set([...catalog.findReferencedSets(), ...(selectsChecked?.(catalog) ?? [])]);
      // A wrong entry for the newest set could keep the catalog from relying on it.
      for (const { directory } of new Set([...relied, ...catalog.regularSets.slice(0, 1)]))
        await this.sets.confirm(directory);
      const used = [...requested, ...relied];
      const due = [...used, ...catalog.chains.findNeededSets(used).keys()].filter((set) => unchecked.delete(set));
      await this.sets.checkAll(
        due.map(({ directory }) => directory),
        options,
      );
      await inParallel(due, maxConcurrentRecords, (set) => this.assess(set, verifiedSets, health));
      if (health.damaged.size === previousDamagedCount) return catalog;
    }
  }

  /** Adds the damaged and the archived restore points of a set that has just been checked. */
  private async assess(
    { directory, points, chainDepth }: CatalogSet,
    verifiedSets: VerifiedSets,
    health: Record<'damaged' | 'archived', Set<RestorePoint>>,
  ): Promise<void> {
    const changes = this.sets.changesOf(directory) ?? noChanges;
    const failure = changes.problems.find(({ path }) => path === directory)?.problem;
    if (failure !== undefined) {
      for (const point of points) health[failure.code === 'archived' ? 'archived' : 'damaged'].add(point);
      return;
    }
    const needsSuccesses = chainDepth !== undefined && changes.unverified.size > 0;
    const verifications = await (needsSuccesses && verifiedSets.has(directory)
      ? this.verifications.read(directory)
      : this.sets.readFailures(directory, verifiedSets));
    const { damage, unverified, archived } = assessSet(directory, changes, verifications);
    const modified = needsSuccesses ? [...unverified.keys()] : [];
    const streamOf = (path: string) => changes.streamOf(`${dataFolder}/${basename(dirname(path))}`);
    if (modified.length === 0) this.modifiedStreams.delete(directory);
    else this.modifiedStreams.set(directory, new Set(modified.map(streamOf)));
    if (damage.size > 0) this.sets.distrust(directory);
    for (const point of points) {
      if (damage.has(point.stream)) health.damaged.add(point);
      else if (archived.has(point.stream) || archived.has(undefined)) health.archived.add(point);
    }
  }
}

async function readHistoryLogs(sets: readonly CatalogSet[], context: string): Promise<HistoryLog> {
  const folders = new Set(sets.map(({ directory }) => dirname(directory)));
  return mergeHistoryLogs(await Promise.all([...folders].map((folder) => readHistory(folder, context))));
}

async function readDecryptionLogs(sets: readonly CatalogSet[]): Promise<Set<string>> {
  const encryptedSets = sets.filter(({ recipientsId }) => recipientsId !== undefined);
  const folders = new Set(encryptedSets.map(({ directory }) => dirname(directory)));
  return new Set((await Promise.all([...folders].map(readDecryptions))).flat());
}
