import { isSetFolderName } from '../backupSet/layout/layout';
import { joinPath, traitsOf } from '../storage/address';
import { EventLoopYielder } from '../util/async/eventLoopYielder';
import type { CatalogSet } from './restorePoint';
import { encodeCatalogSet, readSetIndex, writeSetIndex, type IndexEntry } from './setIndex';

/** Number of sets that an index must lack before it is written. A folder with fewer sets has no index. */
const minUnindexedSets = 8;
/** Limits of an index, in streams: for one set, and for all sets. The oldest sets beyond that are left out. */
const maxIndexedStreams = { perSet: 2000, total: 100_000 };
/** Time between two writes of an index by one reader. A write triggers file watchers, which cause another read. */
const writeIntervalMs = 5 * 60_000;

export interface CachedSet extends Omit<IndexEntry, 'encoded'> {
  encoded?: Buffer;
  /** Built on first use, because a listing needs only the summary. */
  set?: Promise<CatalogSet>;
  /** Whether this process has read the manifest. If not, the entry comes from the index. */
  isConfirmed: boolean;
}

/** The operations with which the cache completes the entries of an index. */
interface EntrySource {
  /** Checks the files of some of these sets, so that their entries get a fingerprint. */
  checkSome(sets: string[], signal: AbortSignal | undefined): Promise<void>;
  buildEntry(set: string, cached: CachedSet): Promise<CatalogSet>;
}

interface IndexState {
  /** The result of {@link keyOf} for each entry in the stored index, by folder name. */
  stored: Map<string, string>;
  /** Names of the sets at the last search. */
  names: readonly string[];
  writtenAt?: number;
}

/** Fills a cache of sets from the indexes of their folders, and decides when those are written again. */
export class IndexKeeper {
  private readonly indexes = new Map<string, Promise<IndexState>>();

  /** @param sets The cache, by path. */
  constructor(
    private readonly sets: Map<string, CachedSet>,
    private readonly source: EntrySource,
  ) {}

  /** Notes the sets that a folder has now. Loads its index if there are enough sets to have one. */
  async track(folder: string, names: readonly string[], signal: AbortSignal | undefined): Promise<void> {
    if (names.length >= minUnindexedSets || this.indexes.has(folder)) (await this.open(folder, signal)).names = names;
  }

  /** Returns whether the index of a folder will have a set with this number of streams. */
  covers(folder: string, streamCount: number): boolean {
    return this.indexes.has(folder) && streamCount <= maxIndexedStreams.perSet;
  }

  /** Adds the entries of a folder's index to the cache, the first time that it is called. */
  open(folder: string, signal: AbortSignal | undefined): Promise<IndexState> {
    const opened = this.indexes.get(folder) ?? this.load(folder, signal);
    this.indexes.set(folder, opened);
    opened.catch(() => this.indexes.delete(folder));
    return opened;
  }

  /**
   * Writes the indexes that are wrong or lack many sets. Never throws.
   *
   * @param isUrgent Whether to write an index although this process wrote it recently.
   */
  async updateAll(signal?: AbortSignal, isUrgent = false): Promise<void> {
    for (const [folder, opened] of this.indexes) {
      const index = await opened.catch(() => undefined);
      if (index === undefined || (!isUrgent && Date.now() - (index.writtenAt ?? 0) < writeIntervalMs)) continue;
      await this.update(folder, index, signal).catch(() => undefined);
    }
  }

  private async load(folder: string, signal: AbortSignal | undefined): Promise<IndexState> {
    const entries = await readSetIndex(folder, signal);
    for (const [name, entry] of entries) {
      const set = joinPath(folder, name);
      if (isSetFolderName(name) && !this.sets.has(set)) this.sets.set(set, { ...entry, isConfirmed: false });
    }
    return { stored: keysOf(entries), names: [...entries.keys()] };
  }

  private async update(folder: string, index: IndexState, signal: AbortSignal | undefined): Promise<void> {
    const indexable = this.selectIndexable(folder, index.names);
    const deleted = [...index.stored.keys()].filter((name) => !indexable.has(name));
    const missing = [...indexable].filter(([name, cached]) => index.stored.get(name) !== keyOf(cached));
    // An entry without `encoded` was read from its manifest, so a stored entry for that set is wrong.
    const isWrong = [...indexable].some(([name, { encoded }]) => encoded === undefined && index.stored.has(name));
    // A bucket may go on listing the prefix of a deleted set, whose entry would then cost requests.
    const isCostly = deleted.length > 0 && traitsOf(folder).isMetered;
    if (!isWrong && !isCostly && Math.max(missing.length, deleted.length) < minUnindexedSets) return;

    await this.source.checkSome(
      missing.map(([name]) => joinPath(folder, name)),
      signal,
    );
    const entries = new Map<string, IndexEntry>();
    const yielder = new EventLoopYielder();
    for (const [name, cached] of this.selectIndexable(folder, index.names)) {
      cached.encoded ??= encodeCatalogSet(await this.source.buildEntry(joinPath(folder, name), cached));
      entries.set(name, { ...cached, encoded: cached.encoded });
      await yielder.yieldIfDue();
    }
    index.writtenAt = Date.now();
    index.stored = keysOf(entries);
    if (signal?.aborted !== true) await writeSetIndex(folder, entries);
  }

  /** Returns the known sets that fit into the index, newest first. */
  private selectIndexable(folder: string, names: readonly string[]): Map<string, CachedSet> {
    const indexable = new Map<string, CachedSet>();
    let streams = 0;
    for (const name of names.toSorted().reverse()) {
      const cached = this.sets.get(joinPath(folder, name));
      if (cached === undefined || cached.streams.length > maxIndexedStreams.perSet) continue;
      streams += cached.streams.length;
      if (streams <= maxIndexedStreams.total) indexable.set(name, cached);
    }
    return indexable;
  }
}

function keysOf(entries: ReadonlyMap<string, IndexEntry>): Map<string, string> {
  return new Map([...entries].map(([name, entry]) => [name, keyOf(entry)]));
}

/** Returns a text that changes if an entry must be stored again. */
function keyOf({ version, stamp = '', cleanRecord = '' }: Omit<IndexEntry, 'encoded'>): string {
  return `${version} ${stamp} ${cleanRecord}`;
}
