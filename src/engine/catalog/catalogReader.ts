import { basename, dirname } from 'node:path';
import { dataFolder } from '../backupSet/layout/layout';
import type { FolderListing } from '../backupSet/layout/listFolder';
import { contextFolderName } from '../backupSet/layout/names';
import { findBackups } from '../backupSet/read/findBackups';
import { joinPath } from '../storage/address';
import { traitsOf } from '../storage/traits';
import { throwIfAborted } from '../util/async/abort';
import { inParallel } from '../util/async/inParallel';
import { Catalog } from './catalog';
import { ignoreUnreadable } from './catalogFolder';
import { readDecryptions } from './decryptionLog';
import { readDrillFailures } from './drillLog';
import { mergeHistoryLogs, readHistory } from './historyLog';
import type { HistoryLog } from './judgement/records';
import type { CatalogSet, RestorePoint } from './restorePoint';
import { assessSet } from './setHealth';
import { listedVersionOf, SetReader } from './setReader';

/** Maximum number of remote sets that are read concurrently. Latency dominates in object storage. */
const maxConcurrentRemoteSets = 8;

export interface CatalogOptions {
  signal?: AbortSignal | undefined;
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
  return await new CatalogReader().read([joinPath(location, contextFolderName(context))], context, options);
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
    return await this.readSets(
      (await this.findSetsByContext(folders, options.signal)).get(context) ?? [],
      context,
      options,
    );
  }

  /**
   * Returns the directories of the sets in and below `folders`, by context.
   *
   * @param skipsLinks Whether to omit sets whose own folder is a symbolic link.
   */
  async findSetsByContext(
    folders: readonly string[],
    signal?: AbortSignal,
    { skipsLinks = false } = {},
  ): Promise<Map<string, Set<string>>> {
    const contexts = new Map<string, Set<string>>();
    const summarize = async (listing: FolderListing) =>
      (await this.sets.read(listing.path, listedVersionOf(listing))).summary;
    for (const folder of folders) {
      for await (const found of findBackups(folder, { summarize, ...(signal && { signal }) })) {
        if (found.kind !== 'set' || (skipsLinks && found.isLink)) continue;
        const { context } = found.summary;
        contexts.set(context, (contexts.get(context) ?? new Set<string>()).add(found.path));
      }
    }
    return contexts;
  }

  /** Reads the catalog of a context from the sets in these directories. */
  async readSets(directories: Iterable<string>, context: string, options: CatalogOptions = {}): Promise<Catalog> {
    const { signal, checksAllSets = false, alsoChecks, selectsChecked, now = Date.now() } = options;
    // A set may have been deleted since it was found.
    const found = await mapSets([...directories], signal, (each) => this.sets.read(each).catch(ignoreUnreadable));
    const ownSets = found.flatMap((each) => (each?.set.context === context ? [each.set] : []));
    const sets = await this.verifications.gaps.applyTo(ownSets);
    const damaged = new Set<RestorePoint>();
    const [log, decrypted, drillFailures] = await Promise.all([
      readHistoryLogs(sets, context),
      readDecryptionLogs(sets),
      readDrillFailures(sets),
    ]);
    const input = { context, sets, log, damaged, drillFailures, decrypted, now };
    const unchecked = new Set(sets);
    const requested = sets.filter(({ directory }) => checksAllSets || alsoChecks?.has(directory));
    // Checking a set can reveal damage, which makes the catalog refer to an older set that must be checked in turn.
    for (;;) {
      const catalog = await Catalog.build(input);
      const previousDamagedCount = damaged.size;
      const used = [...requested, ...catalog.findReferencedSets(), ...(selectsChecked?.(catalog) ?? [])];
      const due = [...used, ...catalog.chains.findNeededSets(used).keys()].filter((set) => unchecked.delete(set));
      for (const point of (await mapSets(due, signal, (set) => this.findDamagedPoints(set))).flat()) damaged.add(point);
      if (damaged.size === previousDamagedCount) return catalog;
    }
  }

  /** Returns whether the last check of a restore point's set found its archive modified and not verified since. */
  isModifiedSinceVerification({ set, stream }: RestorePoint): boolean {
    return this.modifiedStreams.get(set.directory)?.has(stream) ?? false;
  }

  private async findDamagedPoints({ directory, points, chainDepth }: CatalogSet): Promise<RestorePoint[]> {
    const changes = await this.sets.check(directory).catch(ignoreUnreadable);
    if (changes === undefined) return points;
    const needsSuccesses = chainDepth !== undefined && changes.unverified.size > 0;
    const verifications = await this.verifications.read(directory, needsSuccesses ? 'all' : 'failures');
    const { damage, unverified } = assessSet(directory, changes, verifications);
    const modified = needsSuccesses ? [...unverified.keys()] : [];
    const streamOf = (path: string) => changes.streamOf(`${dataFolder}/${basename(dirname(path))}`);
    if (modified.length === 0) this.modifiedStreams.delete(directory);
    else this.modifiedStreams.set(directory, new Set(modified.map(streamOf)));
    if (damage.size > 0) this.sets.distrust(directory);
    return points.filter(({ stream }) => damage.has(stream));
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

/** Calls `body` for each set or directory: one after the other if all are local, and otherwise concurrently. */
async function mapSets<T extends string | CatalogSet, R>(
  sets: readonly T[],
  signal: AbortSignal | undefined,
  body: (set: T) => Promise<R>,
): Promise<R[]> {
  const hasRemoteSet = sets.some((set) => traitsOf(typeof set === 'string' ? set : set.directory).isMetered);
  return await inParallel(sets, hasRemoteSet ? maxConcurrentRemoteSets : 1, (set) => {
    throwIfAborted(signal, 'The search for backups');
    return body(set);
  });
}
