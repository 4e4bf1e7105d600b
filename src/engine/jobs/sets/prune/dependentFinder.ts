import { basename, dirname } from 'node:path';
import {
  catalogFolderName,
  isPartialFolderName,
  isReducedSet,
  isSetFolderName,
  manifestName,
  parseSetFolderTime,
} from '../../../backupSet/layout/layout';
import { listFolder } from '../../../backupSet/layout/listFolder';
import { locationOf } from '../../../backupSet/location/locationOf';
import type { Manifest } from '../../../backupSet/manifest/manifest';
import { AncestorFinder } from '../../../backupSet/read/ancestorFinder';
import type { RestorePoint } from '../../../catalog/restorePoint';
import { SetCache } from '../../../catalog/setCache';
import { BackupError, isDamageCode } from '../../../errors';
import { joinPath } from '../../../storage/address';
import { pathExists, toFileProblem } from '../../../storage/storedFiles';
import { inParallel } from '../../../util/async/inParallel';
import { joinNames } from '../../../util/text/format';

const maxConcurrentSets = 8;

/** The restore points of a set that are increments, by the start time of their parent's set. */
type IncrementsByParent = Map<number, RestorePoint[]>;
type Sibling = IncrementsByParent | 'inProgress' | 'unreadable';
/** The other sets of a context's folder, by directory. */
export type Siblings = ReadonlyMap<string, Sibling>;

/** Returns the sentence that keeps a set for the increments in the sets of these names, or undefined if there are none. */
export function describeDependents(names: readonly string[]): string | undefined {
  const list = names.length <= 3 ? joinNames(names) : `${names[0]} and ${names.length - 1} other sets`;
  return names.length === 0 ? undefined : `The increments in ${list} need it.`;
}

/** Finds out whether increments need a set. Reads each other set once, so that a prune can check before each removal. */
export class DependentFinder {
  private readonly increments = new Map<string, IncrementsByParent>();

  constructor(private readonly sets = new SetCache()) {}

  /**
   * Returns a sentence that explains why a set of a chain must be kept, or undefined if no other set depends on it.
   *
   * @param started Start of the backup, in milliseconds since 1970.
   * @param alsoDeleted Sets that are deleted first.
   * @throws BackupError `fileAccess`; an error of the storage.
   */
  async explainNeed(set: string, started: number, alsoDeleted: readonly string[] = []): Promise<string | undefined> {
    return await this.explainNeedAmong(await this.readSiblings(dirname(set), [set, ...alsoDeleted]), set, started);
  }

  /** Like {@link explainNeed}, but considers only these other sets, so that one listing serves several sets. */
  async explainNeedAmong(siblings: Siblings, set: string, started: number): Promise<string | undefined> {
    if ([...siblings.values()].includes('inProgress')) return 'A backup or copy that is in progress may need it.';
    const isOlder = (other: string) => parseSetFolderTime(basename(other)) < started - 1000;
    const [unreadable] = [...siblings].find(([other, found]) => found === 'unreadable' && !isOlder(other)) ?? [];
    if (unreadable !== undefined) return `${basename(unreadable)} may need it, but its manifest cannot be read.`;
    const finder = AncestorFinder.around(set);
    const isRemaining = (each: string) => each === set || siblings.has(each);
    // A reduced set and its original can replace each other.
    const isTwin = (each: string) => siblings.has(each) && (isReducedSet(each) || isReducedSet(set));
    const names: string[] = [];
    for (const [other, increments] of siblings) {
      for (const { stream, parent } of (typeof increments === 'object' && increments.get(started)) || []) {
        if (parent === undefined || (await finder.findPoint(stream, parent, isRemaining))?.link.set !== set) continue;
        if ((await finder.findPoint(stream, parent, isTwin)) !== undefined) continue;
        // Some stores keep listing the prefix of a set that another prune has deleted.
        if (await locationOf(other).hasSet(other)) names.push(basename(other));
        break;
      }
    }
    return describeDependents(names);
  }

  /**
   * Throws BackupError `fileAccess` unless {@link explainNeed} returns undefined.
   *
   * @param manifest The set's manifest, or undefined if it is damaged. No increment can use such a set.
   */
  async assertNotNeeded(set: string, manifest: Manifest | undefined, alsoDeleted?: readonly string[]): Promise<void> {
    const why = manifest?.chain && (await this.explainNeed(set, Date.parse(manifest.started), alsoDeleted));
    if (why === undefined) return;
    const advice = 'Delete it together with its increments, after any running backup has finished.';
    throw new BackupError('fileAccess', `${set} cannot be deleted. ${why} ${advice}`);
  }

  /**
   * Lists the sets in a context's folder, including those that are being written.
   *
   * @throws BackupError `fileAccess`; an error of the storage.
   */
  async readSiblings(folder: string, omitted: readonly string[]): Promise<Siblings> {
    const excluded = new Set(omitted);
    const { folders, linkedFolders } = await listFolder(folder);
    const others = [...folders, ...linkedFolders]
      .filter((name) => name !== catalogFolderName)
      .map((name) => joinPath(folder, name))
      .filter((other) => !excluded.has(other));
    const known = await this.sets.listKnownSets(folder);
    const unknown = others
      .filter((other) => !this.increments.has(other))
      .map((other) => basename(other))
      .filter((name) => !known.has(name));
    const surveyed = await locationOf(folder).surveySets(folder, unknown, {});
    const read = async (other: string): Promise<Sibling> => {
      const name = basename(other);
      if (surveyed.get(name) === 'empty') return new Map();
      return this.increments.get(other) ?? (await this.readIncrements(other, known.has(name)));
    };
    return new Map(await inParallel(others, maxConcurrentSets, async (other) => [other, await read(other)] as const));
  }

  /** @param isKnown Whether the set has been seen with its manifest, which records all that it needs. */
  private async readIncrements(set: string, isKnown: boolean): Promise<Sibling> {
    // A backup starts its set before it chooses the parents, and ends by writing the manifest.
    if (!isKnown && (await locationOf(set).isBeingWritten(set))) return 'inProgress';
    const hasManifest = () => pathExists(joinPath(set, manifestName)).catch(() => isSetFolderName(basename(set)));
    if (isPartialFolderName(basename(set)) || !(isKnown || (await hasManifest()))) return new Map();
    const entry = await this.sets.read(set).catch(toFileProblem);
    // The increments of a set with a damaged manifest are lost anyway.
    if (entry instanceof BackupError)
      return isDamageCode(entry.code) || entry.code === 'notABackup' ? new Map() : 'unreadable';
    const increments = Map.groupBy(
      entry.points.filter(({ parent }) => parent !== undefined),
      ({ parent }) => Date.parse(parent?.started ?? ''),
    );
    this.increments.set(set, increments);
    return increments;
  }
}
