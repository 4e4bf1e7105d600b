import { basename, dirname } from 'node:path';
import { isPartialFolderName, isSetFolderName, manifestName, parseSetFolderTime } from '../../backupSet/layout/layout';
import { listFolder } from '../../backupSet/layout/listFolder';
import { locationOf } from '../../backupSet/location/locationOf';
import { pathExists, toFileProblem } from '../../storage/storedFiles';
import type { Manifest, ManifestStream } from '../../backupSet/manifest/manifest';
import { readManifest } from '../../backupSet/manifest/manifestFile';
import { AncestorFinder } from '../../backupSet/read/ancestorFinder';
import { BackupError, isDamageCode } from '../../errors';
import { joinPath } from '../../storage/address';
import { groupBy } from '../../util/groupBy';
import { inParallel } from '../../util/async/inParallel';
import { joinNames } from '../../util/text/joinNames';

const maxConcurrentSets = 8;

/** The streams of a set that are increments, by the start time of their parent's set. */
type IncrementsByParent = Map<string, ManifestStream[]>;

/** Finds out whether increments need a set. Reads each manifest once, so that a prune can check before each removal. */
export class DependentFinder {
  private readonly increments = new Map<string, IncrementsByParent>();

  /**
   * Returns a sentence that explains why a set must be kept, or undefined if no other set depends on it.
   *
   * @param manifest The set's manifest, or undefined if it is damaged. No increment can use such a set.
   * @param alsoDeleted Sets that are deleted first.
   * @throws BackupError `fileAccess`; an error of the storage.
   */
  async explainNeed(
    set: string,
    manifest?: Manifest,
    alsoDeleted: readonly string[] = [],
  ): Promise<string | undefined> {
    if (manifest?.chain === undefined) return undefined;
    const { folders, linkedFolders } = await listFolder(dirname(set));
    const others = [...folders, ...linkedFolders]
      .map((name) => joinPath(dirname(set), name))
      .filter((other) => other !== set && !alsoDeleted.includes(other));
    const found = await inParallel(others, maxConcurrentSets, (other) => this.readIncrements(other));
    if (found.includes('inProgress')) return 'A backup or copy that is in progress may need it.';
    const isOlder = (other: string) => parseSetFolderTime(basename(other)) < Date.parse(manifest.started) - 1000;
    const unreadable = others.find((other, index) => found[index] === 'unreadable' && !isOlder(other));
    if (unreadable !== undefined) return `${basename(unreadable)} may need it, but its manifest cannot be read.`;
    const finder = AncestorFinder.around(set);
    const dependents = new Set<string>();
    for (const [index, increments] of found.entries()) {
      for (const { name, increment } of (typeof increments === 'object' && increments.get(manifest.started)) || []) {
        if (increment === undefined || (await finder.findPoint(name, increment.parent))?.link.set !== set) continue;
        dependents.add(basename(others[index]!));
      }
    }
    const names = [...dependents];
    const list = names.length <= 3 ? joinNames(names) : `${names[0]} and ${names.length - 1} other sets`;
    return names.length === 0 ? undefined : `The increments in ${list} need it.`;
  }

  /** Throws BackupError `fileAccess` unless {@link explainNeed} returns undefined. */
  async assertNotNeeded(...[set, ...rest]: Parameters<DependentFinder['explainNeed']>): Promise<void> {
    const why = await this.explainNeed(set, ...rest);
    if (why === undefined) return;
    const advice = 'Delete it together with its increments, after any running backup has finished.';
    throw new BackupError('fileAccess', `${set} cannot be deleted. ${why} ${advice}`);
  }

  private async readIncrements(set: string): Promise<IncrementsByParent | 'inProgress' | 'unreadable'> {
    const known = this.increments.get(set);
    if (known !== undefined) return known;
    const isPartial = isPartialFolderName(basename(set));
    // A backup starts its set before it chooses the parents, and ends by writing the manifest.
    if (await locationOf(set).isBeingWritten(set)) return 'inProgress';
    const hasManifest = () => pathExists(joinPath(set, manifestName)).catch(() => isSetFolderName(basename(set)));
    if (isPartial || !(await hasManifest())) return new Map();
    const manifest = await readManifest(set).catch(toFileProblem);
    // The increments of a set with a damaged manifest are lost anyway.
    if (manifest instanceof BackupError)
      return isDamageCode(manifest.code) || manifest.code === 'notABackup' ? new Map() : 'unreadable';
    const streams = manifest.streams.filter(({ increment }) => increment !== undefined);
    const increments = groupBy(streams, ({ increment }) => increment?.parent.started ?? '');
    this.increments.set(set, increments);
    return increments;
  }
}
