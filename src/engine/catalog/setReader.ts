import { basename, dirname } from 'node:path';
import { detectSetChanges, noChanges, type SetChanges } from '../backupSet/check/detectSetChanges';
import { manifestName } from '../backupSet/layout/layout';
import type { FolderListing } from '../backupSet/layout/listFolder';
import type { Manifest } from '../backupSet/manifest/manifest';
import { ManifestCache } from '../backupSet/manifest/manifestCache';
import { readManifest } from '../backupSet/manifest/manifestFile';
import { summarizeManifest, type SetSummary } from '../backupSet/manifest/summarizeManifest';
import { AncestorFinder } from '../backupSet/read/ancestorFinder';
import { findBackups, type FindBackupsOptions, type FoundBackup } from '../backupSet/read/findBackups';
import { toBackupError } from '../errors';
import { joinPath } from '../storage/address';
import { readStoredFingerprint, toFileProblem } from '../storage/storedFiles';
import { inParallel } from '../util/async/inParallel';
import { ignoreUnreadable } from './catalogFolder';
import type { Gap } from './gapLog';
import { readCatalogSet } from './readCatalogSet';
import { readSetDrills, type SetDrills } from './readSetDrills';
import type { CatalogSet } from './restorePoint';
import { assessSet, type SetHealth } from './setHealth';
import { VerificationLog } from './verificationLog';

const maxConcurrentSets = 8;

/** A result of a search for backups. A set has its known health, including the sets that its increments need. */
export type AssessedBackup =
  | Exclude<FoundBackup, { kind: 'set' }>
  | (Extract<FoundBackup, { kind: 'set' }> & { health: SetHealth; gaps: Gap[]; drills?: SetDrills });

interface CachedSet {
  /** Version of the manifest's file. */
  version: string;
  summary: SetSummary;
  /** Built on first use, because a listing needs only the summary. */
  set?: Promise<CatalogSet>;
}

/**
 * Reads sets in folders and buckets, and caches what it finds out about each: its manifest's contents until the file
 * changes, the last check of its files, and its health. Reads no archive.
 */
export class SetReader {
  readonly manifests = new ManifestCache();
  readonly verifications = new VerificationLog();
  private readonly sets = new Map<string, CachedSet>();
  private readonly checks = new Map<string, { changes: SetChanges; startedAt: number; isDistrusted?: true }>();
  private readonly healthBySet = new Map<string, { changes: SetChanges; health: Promise<SetHealth> }>();
  private readonly gapsByFolder = new Map<string, Promise<Gap[]>>();

  /**
   * Finds the backups in and below a folder. The health of a set reflects the checks that have run so far.
   *
   * @throws BackupError `cancelled`, or an error of object storage.
   */
  async list(folder: string, options: Omit<FindBackupsOptions, 'summarize'>): Promise<AssessedBackup[]> {
    const found: FoundBackup[] = [];
    const summarize = (listing: FolderListing) => this.summaryOf(listing.path, listedVersionOf(listing));
    for await (const each of findBackups(folder, { ...options, summarize })) found.push(each);
    const sets = found.filter((each) => each.kind === 'set');
    const drillsBySet = await readSetDrills(sets);
    const healthBySet = await this.assessChains(sets);
    return await inParallel(found, 1, async (each): Promise<AssessedBackup> => {
      if (each.kind !== 'set') return each;
      const drills = drillsBySet.get(each.path);
      const gaps = await this.gapsOf(each.path, each.summary);
      return { ...each, health: healthBySet.get(each.path)!, gaps, ...(drills && { drills }) };
    });
  }

  /**
   * Returns the summary of a set. It is the same object until the manifest changes.
   *
   * @param version Version of the manifest's file, if a listing has provided it.
   * @throws BackupError as `readManifest`
   */
  async summaryOf(set: string, version?: string): Promise<SetSummary> {
    return (await this.load(set, version)).summary;
  }

  /** Returns the catalog entry of a set. Has the parameters and errors of {@link summaryOf}. */
  async read(set: string, version?: string): Promise<{ set: CatalogSet; summary: SetSummary; version: string }> {
    const cached = await this.load(set, version);
    cached.set ??= this.manifests.read(set, cached.version).then((manifest) => readCatalogSet(set, manifest));
    cached.set.catch(() => this.sets.delete(set));
    return { ...cached, set: await cached.set };
  }

  /**
   * Checks the files of a set for changes. A set that cannot be read has that problem until the next check.
   *
   * @throws BackupError as {@link detectSetChanges}
   */
  async check(set: string, visit?: (folder: string) => void): Promise<SetChanges> {
    const startedAt = performance.now();
    const store = (changes: SetChanges) => {
      // A check that started later may have finished first.
      if (startedAt >= (this.checks.get(set)?.startedAt ?? startedAt)) this.checks.set(set, { changes, startedAt });
      return changes;
    };
    const previous = this.checks.get(set)?.isDistrusted ? undefined : this.changesOf(set);
    try {
      return store(await detectSetChanges(set, { previous, visit, manifests: this.manifests }));
    } catch (error) {
      ignoreUnreadable(error);
      store({ ...noChanges, problems: [{ path: set, problem: toBackupError(error) }] });
      throw error;
    }
  }

  /** Returns the result of the last check, or undefined if the set has not been checked. */
  changesOf(set: string): SetChanges | undefined {
    return this.checks.get(set)?.changes;
  }

  /**
   * Returns the known health of a set. An increment is damaged if a set that it needs is damaged or missing.
   *
   * @throws BackupError An error of `readManifest`, or a failure of the store.
   */
  async healthOf(set: string, { streams }: Pick<Manifest, 'streams'>): Promise<SetHealth> {
    const own = await this.ownHealthOf(set);
    const finder = AncestorFinder.around(set);
    const damage = new Map(own.damage);
    for (const entry of streams.filter(({ increment }) => increment !== undefined)) {
      const { name } = entry;
      try {
        for (const link of await finder.findAncestors(entry)) {
          if (!(await this.ownHealthOf(link.set)).damage.has(name)) continue;
          damage.set(name, [
            `The increment of stream ${name} needs the backup ${basename(link.set)}, which is damaged.`,
          ]);
        }
      } catch (error) {
        damage.set(name, [toFileProblem(error).message]);
      }
    }
    return { ...own, damage };
  }

  /** Returns the findings of verifications that make intact archives of a set incomplete. */
  async gapsOf(set: string, { context, started }: Pick<SetSummary, 'context' | 'started'>): Promise<Gap[]> {
    const folder = dirname(set);
    const gaps = this.gapsByFolder.get(folder) ?? this.verifications.gaps.read(folder);
    this.gapsByFolder.set(folder, gaps);
    gaps.catch(() => this.gapsByFolder.delete(folder));
    return (await gaps).filter((gap) => gap.context === context && gap.started === Date.parse(started));
  }

  /** Discards the cached verification results, so that they are read again. */
  forgetRecords(): void {
    this.healthBySet.clear();
    this.gapsByFolder.clear();
  }

  /** Discards the checks of the selected sets. */
  forgetChecks(isSelected: (set: string) => boolean): void {
    for (const set of this.checks.keys()) if (isSelected(set)) this.checks.delete(set);
  }

  /** Has a damaged set read again in full next time, because a read error or a repair may leave no trace in its listing. */
  distrust(set: string): void {
    delete this.sets.get(set)?.set;
    const check = this.checks.get(set);
    if (check !== undefined) check.isDistrusted = true;
  }

  /** Releases the cached data of all sets except these. */
  keepOnly(sets: ReadonlySet<string>): void {
    for (const set of this.sets.keys()) if (!sets.has(set)) this.sets.delete(set);
    this.forgetChecks((set) => !sets.has(set));
  }

  private async load(set: string, listedVersion: string | undefined): Promise<CachedSet> {
    const version = listedVersion ?? (await readStoredFingerprint(joinPath(set, manifestName)));
    const known = this.sets.get(set);
    if (known?.version === version) return known;
    this.sets.delete(set);
    const summary = summarizeManifest(await this.manifests.read(set, version));
    // A concurrent call may have loaded the same version.
    const loaded = this.sets.get(set);
    const cached = loaded?.version === version ? loaded : { version, summary };
    this.sets.set(set, cached);
    return cached;
  }

  private ownHealthOf(set: string): Promise<SetHealth> {
    const changes = this.changesOf(set) ?? noChanges;
    const cached = this.healthBySet.get(set);
    if (cached?.changes === changes) return cached.health;
    const health = this.verifications.read(set).then((results) => assessSet(set, changes, results));
    this.healthBySet.set(set, { changes, health });
    health.catch(() => this.healthBySet.delete(set));
    return health;
  }

  /** Returns the health of listed sets by path. Reads the manifest of an increment only if a parent is in doubt. */
  private async assessChains(sets: readonly { path: string; summary: SetSummary }[]): Promise<Map<string, SetHealth>> {
    const healthBySet = new Map(
      await inParallel(sets, maxConcurrentSets, async ({ path }) => [path, await this.ownHealthOf(path)] as const),
    );
    const intactSets = new Set<string>();
    const keyOf = (set: string, started: string) => `${dirname(set)} ${started}`;
    for (const { path, summary } of sets.toSorted(
      (a, b) => Date.parse(a.summary.started) - Date.parse(b.summary.started),
    )) {
      if (healthBySet.get(path)?.damage.size !== 0) continue;
      if ((summary.increments?.parents ?? []).every((started) => intactSets.has(keyOf(path, started)))) {
        intactSets.add(keyOf(path, summary.started));
        continue;
      }
      // The damage in a parent's set may concern another stream.
      // One failed request must not hide the whole listing. Opening the set reports the failure.
      const health = await readManifest(path)
        .then((manifest) => this.healthOf(path, manifest))
        .catch(() => undefined);
      if (health !== undefined) healthBySet.set(path, health);
    }
    return healthBySet;
  }
}

/** Returns the version of a set's manifest, if the listing has it. */
export function listedVersionOf({ objects }: FolderListing): string | undefined {
  return objects?.get(manifestName)?.version;
}
