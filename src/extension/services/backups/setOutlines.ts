import { outlineSet, type BackupSource, type SetReader, type SetSummary } from '../../../engine';

/** Largest number of streams for which opening a set reads the files of every stream, at about 1 ms each. */
const maxStreamsToInspect = 200;
/** Maximum number of sets whose stream listings are cached. A listing of 10,000 streams takes about 15 MB of memory. */
const maxCachedOutlines = 4;

/** Lists the streams of large backup sets from their manifests alone, without reading the files of each stream. */
export class SetOutlines {
  /**
   * Cached stream listings, least recently used first. The key is the set's summary, which remains the same object
   * until the manifest changes.
   */
  private readonly cache = new Map<SetSummary, BackupSource>();

  constructor(private readonly sets: SetReader) {}

  /**
   * Returns the streams of a large set as listed in its manifest, or undefined if the path is not a large set with a
   * readable manifest.
   */
  async find(path: string): Promise<BackupSource | undefined> {
    const summary = await this.sets.summaryOf(path).catch(() => undefined);
    if (summary === undefined || summary.outcomes.backedUp <= maxStreamsToInspect) return undefined;
    const outline = this.cache.get(summary) ?? (await outlineSet(path).catch(() => undefined));
    this.cache.delete(summary);
    if (outline !== undefined) this.cache.set(summary, outline);
    for (const key of [...this.cache.keys()].slice(0, -maxCachedOutlines)) this.cache.delete(key);
    return outline;
  }
}
