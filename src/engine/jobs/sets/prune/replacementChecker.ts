import { basename } from 'node:path';
import { uploadMarkerName } from '../../../backupSet/layout/layout';
import { isSameObject, readUploadState, type RecordedObject } from '../../../backupSet/location/s3/uploadMarker';
import { createStreamLookup } from '../../../backupSet/manifest/manifest';
import { readManifest } from '../../../backupSet/manifest/manifestFile';
import type { Catalog } from '../../../catalog/catalog';
import { ignoreUnreadable } from '../../../catalog/logs/catalogFolder';
import type { CatalogSet, RestorePoint } from '../../../catalog/restorePoint';
import type { SetReader, VerifiedSets } from '../../../catalog/setReader';
import { traitsOf } from '../../../storage/address';
import { mapYielding } from '../../../util/async/eventLoopYielder';
import { inParallel } from '../../../util/async/inParallel';
import { isCommandLine } from '../../../util/userTerms';

const maxConcurrentSets = 8;

const verifyAdvice = `Verify that backup, ${isCommandLine() ? 'or prune with --rehash' : 'then prune again'}.`;

/** Reasons why a restore point cannot replace an older one, each as the end of a sentence about its set. */
const doubts = {
  deleted: 'was deleted by another process. Prune again.',
  busy: 'is being uploaded or deleted. Prune again in ten minutes.',
  damaged: 'has failed a verification. Prune again.',
  changed: `has changed since it was uploaded. ${verifyAdvice}`,
  archived: 'cannot be checked, because the record of its upload is in an archive storage class. Thaw that backup.',
  unrecorded: `has no record of its upload. ${verifyAdvice}`,
};

/** A kept restore point, or an ancestor of one, that must be intact for older restore points to be removed. */
export interface ReliedPoint {
  point: RestorePoint;
  /** Time of the newest kept restore point that is or needs `point`, in milliseconds since 1970. */
  time: number;
}

/** A restore point that cannot replace older ones, with the explanation for keeping those. */
interface DoubtfulPoint extends ReliedPoint {
  why: string;
}

/**
 * Checks the remote restore points that a prune relies on, without downloading their archives. A bucket has no locks,
 * so a prune repeats the check while it removes sets.
 */
export class ReplacementChecker {
  private readonly filesByStream = new Map<CatalogSet, Map<string | undefined, string[]>>();
  /** Objects that this prune has hashed, by set. They take the place of the marker's record. */
  private readonly hashed = new Map<string, ReadonlyMap<string, RecordedObject>>();

  constructor(
    private readonly sets: SetReader,
    private readonly signal?: AbortSignal,
  ) {}

  /** Returns whether the last check of a set found it exactly as it was written. */
  isAsWritten(set: string): boolean {
    return this.sets.changesOf(set)?.isAsWritten === true;
  }

  addHashedObjects(set: string, objects: ReadonlyMap<string, RecordedObject>): void {
    this.hashed.set(set, new Map([...(this.hashed.get(set) ?? []), ...objects]));
  }

  /**
   * Finds the sets that must be kept, because a remote restore point that replaces them cannot be relied on now.
   *
   * @param comparesObjects Whether to compare sizes and ETags with those that were recorded.
   * @param checksAgain Whether to list the sets again, instead of relying on the checks of the catalog.
   * @returns The explanation for each such set.
   * @throws BackupError `storageDenied`, `storageUnavailable`, `cancelled`
   */
  async findUnreplacedSets(
    reliedOn: readonly ReliedPoint[],
    removed: readonly CatalogSet[],
    { comparesObjects = true, checksAgain = false },
  ): Promise<Map<CatalogSet, string>> {
    const remotePoints = findReplacementPoints(
      reliedOn.filter(({ point }) => !traitsOf(point.set.directory).hasLocks),
      removed,
    );
    const directories = [...new Set(remotePoints.map(({ point }) => point.set.directory))];
    const [verified] = await Promise.all([
      this.sets.listVerifiedSets(directories),
      checksAgain && this.sets.checkAll(directories, { signal: this.signal }),
    ]);
    const doubtful = Map.groupBy(await this.findDoubtfulPoints(remotePoints, verified, comparesObjects), ({ point }) =>
      keyOf(point),
    );
    const unreplaced = new Map<CatalogSet, string>();
    if (doubtful.size === 0) return unreplaced;
    await mapYielding(
      removed.flatMap(({ points }) => points),
      (older) => {
        const doubt = doubtful.get(keyOf(older))?.find(({ time }) => time >= older.time);
        if (doubt !== undefined) unreplaced.set(older.set, doubt.why);
      },
    );
    return unreplaced;
  }

  private async findDoubtfulPoints(
    points: readonly ReliedPoint[],
    verified: VerifiedSets,
    comparesObjects: boolean,
  ): Promise<DoubtfulPoint[]> {
    const found = await inParallel(
      [...Map.groupBy(points, ({ point }) => point.set)],
      maxConcurrentSets,
      async ([set, group]) => {
        const failures = await this.sets.readFailures(set.directory, verified);
        if (failures.length === 0 && this.isAsWritten(set.directory)) return [];
        const files = await this.readFilesByStream(set);
        const failedFiles = new Set(failures.filter(({ isOutdated }) => !isOutdated).map(({ file }) => file));
        const { condition, stored, ...state } = await readUploadState(set.directory, this.signal);
        const recorded = this.hashed.get(set.directory) ?? state.recorded;
        const findDoubt = ({ stream }: RestorePoint): keyof typeof doubts | undefined => {
          if (condition !== 'listed') return condition;
          if (files === undefined) return 'changed';
          const paths = files.get(stream) ?? [];
          if (paths.some((path) => failedFiles.has(path))) return 'damaged';
          if (!comparesObjects) return undefined;
          if (paths.some((path) => !recorded.has(path)))
            return stored.get(uploadMarkerName)?.archived ? 'archived' : 'unrecorded';
          return paths.every((path) => isSameObject(stored.get(path), recorded.get(path))) ? undefined : 'changed';
        };
        return await mapYielding(group, (relied) => {
          const doubt = findDoubt(relied.point);
          return doubt
            ? [
                {
                  ...relied,
                  why: `The ${relied.time > relied.point.time ? 'needed' : 'newer'} backup ${basename(set.directory)} ${doubts[doubt]}`,
                },
              ]
            : [];
        });
      },
    );
    return found.flat(2);
  }

  private async readFilesByStream(set: CatalogSet): Promise<Map<string | undefined, string[]> | undefined> {
    if (!this.filesByStream.has(set)) {
      const manifest = await readManifest(set.directory).catch(ignoreUnreadable);
      if (manifest === undefined) return undefined;
      const paths = manifest.files.map(({ path }) => path);
      this.filesByStream.set(set, Map.groupBy(paths, createStreamLookup(manifest)));
    }
    return this.filesByStream.get(set);
  }
}

/** Returns the given restore points and their ancestors. */
export function listReliedPoints({ chains }: Catalog, kept: Iterable<RestorePoint>): ReliedPoint[] {
  const times = new Map<RestorePoint, number>();
  for (const point of kept) {
    for (const each of [point, ...chains.listAncestors(point)])
      times.set(each, Math.max(point.time, times.get(each) ?? 0));
  }
  return [...times].map(([point, time]) => ({ point, time }));
}

/** Returns the kept restore points that supersede a restore point of the given sets. */
export function findReplacementPoints(reliedOn: readonly ReliedPoint[], removed: readonly CatalogSet[]): ReliedPoint[] {
  const oldestRemoved = new Map<string, number>();
  for (const point of removed.flatMap(({ points }) => points)) {
    oldestRemoved.set(keyOf(point), Math.min(point.time, oldestRemoved.get(keyOf(point)) ?? Infinity));
  }
  return reliedOn.filter(({ point, time }) => time >= (oldestRemoved.get(keyOf(point)) ?? Infinity));
}

/**
 * Selects the restore points on which the removal of some sets rests most: for each stream the newest kept ones, and the
 * kept one that follows each removed one, with their ancestors. Checking all of them in depth would make each prune as
 * slow as reading the whole history.
 *
 * @param newestCount Number of the newest restore points of each stream.
 */
export function selectJustifyingPoints(
  { reliedOn, catalogs }: { reliedOn: readonly ReliedPoint[]; catalogs: readonly Catalog[] },
  removed: readonly CatalogSet[],
  newestCount: number,
): RestorePoint[] {
  const removedByStream = Map.groupBy(
    removed.flatMap(({ points }) => points),
    keyOf,
  );
  const selected = new Set<RestorePoint>();
  for (const [key, group] of Map.groupBy(findReplacementPoints(reliedOn, removed), ({ point }) => keyOf(point))) {
    const points = group.map(({ point }) => point).sort((a, b) => a.time - b.time);
    const successors = (removedByStream.get(key) ?? []).flatMap(
      ({ time }) => points.find((each) => each.time >= time) ?? [],
    );
    for (const point of [...points.slice(-newestCount), ...successors]) selected.add(point);
  }
  const ancestors = [...selected].flatMap((point) => catalogs.flatMap(({ chains }) => chains.listAncestors(point)));
  return [...new Set([...selected, ...ancestors])];
}

function keyOf({ set, stream }: RestorePoint): string {
  return `${set.context}\n${stream}`;
}
