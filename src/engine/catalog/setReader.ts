import { basename, dirname } from 'node:path';
import { noChanges, type SetChanges } from '../backupSet/check/detectSetChanges';
import type { Manifest } from '../backupSet/manifest/manifest';
import { readManifest } from '../backupSet/manifest/manifestFile';
import { type SetSummary } from '../backupSet/manifest/summarizeManifest';
import { AncestorFinder } from '../backupSet/read/ancestorFinder';
import { type FoundBackup } from '../backupSet/read/findBackups';
import { traitsOf } from '../storage/address';
import { toFileProblem } from '../storage/storedFiles';
import { inParallel } from '../util/async/inParallel';
import type { Gap } from './logs/gapLog';
import { VerificationLog, type Verification } from './logs/verificationLog';
import { readSetDrills, type SetDrills } from './readSetDrills';
import { SetCache, type SearchOptions } from './setCache';
import { assessSet, type SetHealth } from './setHealth';

const maxConcurrentSets = 8;

/** A result of a search for backups. A set has its known health, including the sets that its increments need. */
export type AssessedBackup =
  | Exclude<FoundBackup, { kind: 'set' }>
  | (Extract<FoundBackup, { kind: 'set' }> & { health: SetHealth; gaps: Gap[]; drills?: SetDrills });

/** The version of each set's verification record, by path. */
export type VerifiedSets = ReadonlyMap<string, string | undefined>;

/** Adds the health of sets to a {@link SetCache}, from their last checks and the stored verification results. */
export class SetReader extends SetCache {
  readonly verifications = new VerificationLog();
  private readonly healthBySet = new Map<string, { changes: SetChanges; health: Promise<SetHealth> }>();
  private readonly verifiedByFolder = new Map<string, Promise<VerifiedSets>>();
  private readonly gapsByFolder = new Map<string, Promise<Gap[]>>();

  /**
   * Finds the backups in and below a folder. The health of a set reflects the checks that have run so far.
   *
   * @throws BackupError `cancelled`, or an error of object storage.
   */
  async list(folder: string, options: SearchOptions): Promise<AssessedBackup[]> {
    const found: FoundBackup[] = [];
    for await (const each of this.search(folder, options)) found.push(each);
    const sets = found.filter((each) => each.kind === 'set');
    // Nothing watches a bucket, and a listing of many small sets is cheap.
    const unchecked = sets.map(({ path }) => path).filter((set) => traitsOf(set).isMetered && !this.changesOf(set));
    await this.checkAll(unchecked, { signal: options.signal }, true);
    await this.indexes.updateAll(options.signal);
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

  /** Lists the verification records in the folders of some sets. @throws BackupError A failure of the store. */
  async listVerifiedSets(sets: readonly string[]): Promise<VerifiedSets> {
    const folders = [...new Set(sets.map((set) => dirname(set)))];
    const found = await Promise.all(folders.map((folder) => this.verifications.listVerifiedSets(folder)));
    return new Map(found.flatMap((each) => [...each]));
  }

  /**
   * Returns the failed verifications of a set. A record without failures is read only once.
   *
   * @throws BackupError A failure of the store.
   */
  async readFailures(set: string, verified: VerifiedSets): Promise<Verification[]> {
    if (!verified.has(set) || this.isCleanRecord(set, verified.get(set))) return [];
    const failures = await this.verifications.read(set, 'failures');
    if (failures.length === 0) this.noteCleanRecord(set, verified.get(set));
    return failures;
  }

  /** Returns the findings of verifications that make intact archives of a set incomplete. */
  async gapsOf(set: string, { context, started }: Pick<SetSummary, 'context' | 'started'>): Promise<Gap[]> {
    const gaps = await remember(this.gapsByFolder, dirname(set), (folder) => this.verifications.gaps.read(folder));
    return gaps.filter((gap) => gap.context === context && gap.started === Date.parse(started));
  }

  /** Discards the cached verification results, so that they are read again. */
  forgetRecords(): void {
    this.healthBySet.clear();
    this.verifiedByFolder.clear();
    this.gapsByFolder.clear();
  }

  private ownHealthOf(set: string): Promise<SetHealth> {
    const changes = this.changesOf(set) ?? noChanges;
    const cached = this.healthBySet.get(set);
    if (cached?.changes === changes) return cached.health;
    const health = remember(this.verifiedByFolder, dirname(set), (folder) =>
      this.verifications.listVerifiedSets(folder),
    ).then(async (verified) => assessSet(set, changes, verified.has(set) ? await this.verifications.read(set) : []));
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

/** Returns the cached result for a folder, or reads it. A failure is not cached. */
function remember<T>(cache: Map<string, Promise<T>>, folder: string, read: (folder: string) => Promise<T>): Promise<T> {
  const result = cache.get(folder) ?? read(folder);
  cache.set(folder, result);
  result.catch(() => cache.delete(folder));
  return result;
}
