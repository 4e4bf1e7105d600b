import { basename, dirname } from 'node:path';
import { dataFolder, manifestName } from '../backupSet/layout/layout';
import { contextFolderName } from '../backupSet/layout/names';
import { readStoredFingerprint } from '../backupSet/layout/storedFiles';
import { detectSetChanges, type SetChanges } from '../backupSet/manifest/detectSetChanges';
import { readManifest } from '../backupSet/manifest/manifestFile';
import { findBackups } from '../backupSet/read/findBackups';
import type { SetSummaryCache } from '../backupSet/read/setSummaryCache';
import { isRemote, joinPath } from '../storage/address';
import { throwIfAborted } from '../util/async/abort';
import { inParallel } from '../util/async/inParallel';
import { Catalog } from './catalog';
import { ignoreUnreadable } from './catalogFolder';
import { readDecryptions } from './decryptionLog';
import { readDrillFailures } from './drillLog';
import { mergeHistoryLogs, readHistory } from './historyLog';
import type { HistoryLog } from './judgement/records';
import { readCatalogSet } from './readCatalogSet';
import type { CatalogSet, RestorePoint } from './restorePoint';
import { assessSet } from './setHealth';
import { VerificationLog } from './verificationLog';
import { summarizeManifest, type SetSummary } from '../backupSet/manifest/summarizeManifest';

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

interface CachedSet {
  /** Identity of the manifest file when it was read. */
  stamp: string;
  content: Promise<{ set: CatalogSet; summary: SetSummary }>;
  changes?: SetChanges;
  /** Streams whose archives were modified after their last verification. Only for a set that increments can continue. */
  modifiedStreams?: ReadonlySet<string | undefined>;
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
  private readonly cache = new Map<string, CachedSet>();

  readonly verifications = new VerificationLog();

  /**
   * Creates a reader with an empty manifest cache.
   *
   * @param summaries Cache of set summaries that an earlier listing of the same folders has filled.
   */
  constructor(private readonly summaries?: SetSummaryCache) {}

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
    const summaries = this.summaries ?? {
      of: async (set: string, version?: string) => (await this.readSet(set, version)).summary,
    };
    for (const folder of folders) {
      for await (const found of findBackups(folder, { summaries, ...(signal && { signal }) })) {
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
    const found = await mapSets([...directories], signal, (each) => this.readSet(each).catch(ignoreUnreadable));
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
    return this.cache.get(set.directory)?.modifiedStreams?.has(stream) ?? false;
  }

  /** Releases the cached data of all sets except those in these directories. */
  pruneCache(directories: ReadonlySet<string>): void {
    for (const directory of this.cache.keys()) if (!directories.has(directory)) this.cache.delete(directory);
  }

  private async readSet(directory: string, manifestVersion?: string): CachedSet['content'] {
    const stamp = manifestVersion ?? (await readStoredFingerprint(joinPath(directory, manifestName)));
    const cached = this.cache.get(directory);
    if (cached?.stamp === stamp) return await cached.content;
    const content = readManifest(directory).then(async (manifest) => {
      return { set: await readCatalogSet(directory, manifest), summary: summarizeManifest(manifest) };
    });
    this.cache.set(directory, { stamp, content });
    content.catch(() => this.cache.delete(directory));
    return await content;
  }

  private async findDamagedPoints({ directory, points, chainDepth }: CatalogSet): Promise<RestorePoint[]> {
    const cached = this.cache.get(directory);
    const changes = await detectSetChanges(directory, cached?.changes).catch(ignoreUnreadable);
    if (changes === undefined) return points;
    if (cached !== undefined) cached.changes = changes;
    const needsSuccesses = chainDepth !== undefined && changes.unverified.size > 0;
    const verifications = await this.verifications.read(directory, needsSuccesses ? 'all' : 'failures');
    const { damage, unverified } = assessSet(directory, changes, verifications);
    const modified = needsSuccesses ? [...unverified.keys()] : [];
    const streamOf = (path: string) => changes.streamOf(`${dataFolder}/${basename(dirname(path))}`);
    if (cached !== undefined) cached.modifiedStreams = new Set(modified.map(streamOf));
    // Invalidate the cache entry of a damaged set. If its manifest has no stream states, they were read from
    // `backup.json` files, which may be repaired later.
    if (damage.size > 0 && cached !== undefined) cached.stamp = '';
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
  const hasRemoteSet = sets.some((set) => isRemote(typeof set === 'string' ? set : set.directory));
  return await inParallel(sets, hasRemoteSet ? maxConcurrentRemoteSets : 1, (set) => {
    throwIfAborted(signal, 'The search for backups');
    return body(set);
  });
}
