import { dirname } from 'node:path';
import { isReducedSet } from '../backupSet/layout/layout';
import { parentKeyOf, selectParentFolders } from '../backupSet/read/ancestorFinder';
import { addToGroups } from '../util/addToGroups';
import { EventLoopYielder } from '../util/async/eventLoopYielder';
import type { CatalogSet, RestorePoint } from './restorePoint';

/** The dependencies between increments and the restore points that they continue. */
export class Chains {
  private constructor(private readonly parents: ReadonlyMap<RestorePoint, RestorePoint>) {}

  /** Finds each increment's parent as a restore does, but prefers an intact reduced set, so that its original can be deleted. */
  static async build(sets: readonly CatalogSet[], damaged: Pick<ReadonlySet<RestorePoint>, 'has'>): Promise<Chains> {
    const parents = new Map<RestorePoint, RestorePoint>();
    const yielder = new EventLoopYielder();
    const chainSets = sets.filter(({ chainDepth }) => chainDepth !== undefined);
    for (const siblings of Map.groupBy(chainSets, ({ directory }) => dirname(directory)).values()) {
      // A set that was duplicated under another name has the same keys as its original.
      const byKey = new Map<string, RestorePoint[]>();
      for (const { points } of siblings) {
        await yielder.yieldIfDue();
        addToGroups(points, ({ stream, reference }) => (reference ? parentKeyOf(stream, reference) : ''), byKey);
      }
      for (const { points } of siblings) {
        await yielder.yieldIfDue();
        for (const point of points) {
          const parent = findParent(point, byKey, damaged);
          if (parent !== undefined) parents.set(point, parent);
        }
      }
    }
    return new Chains(parents);
  }

  /** Returns the restore points that a restore point needs, starting with its parent and ending where one is missing. */
  listAncestors(point: RestorePoint): RestorePoint[] {
    const ancestors: RestorePoint[] = [];
    // Edited manifests can form a cycle.
    for (let next = this.parents.get(point); next && !ancestors.includes(next); next = this.parents.get(next))
      ancestors.push(next);
    return ancestors;
  }

  /** Returns the missing parent if a restore point is an increment whose chain does not reach a full backup. */
  findMissingAncestor(point: RestorePoint): RestorePoint['parent'] {
    return (this.listAncestors(point).at(-1) ?? point).parent;
  }

  /**
   * Returns the sets that any restore point of the given sets needs, and those that these sets need in turn. Each is
   * mapped to an increment that needs it.
   */
  findNeededSets(sets: Iterable<CatalogSet>): Map<CatalogSet, RestorePoint> {
    const needed = new Map<CatalogSet, RestorePoint>();
    const visited = new Set(sets);
    for (const set of visited) {
      if (set.chainDepth === undefined) continue;
      for (const point of set.points) {
        const parentSet = this.parents.get(point)?.set;
        if (parentSet === undefined || needed.has(parentSet)) continue;
        needed.set(parentSet, point);
        visited.add(parentSet);
      }
    }
    return needed;
  }
}

function findParent(
  { stream, parent }: RestorePoint,
  byKey: Map<string, RestorePoint[]>,
  damaged: Pick<ReadonlySet<RestorePoint>, 'has'>,
): RestorePoint | undefined {
  const candidates = parent && byKey.get(parentKeyOf(stream, parent));
  if (parent === undefined || candidates === undefined) return undefined;
  const folders = candidates.map(({ set }) => set.directory);
  const reduced = candidates.flatMap((each) =>
    isReducedSet(each.set.directory) && !damaged.has(each) ? each.set.directory : [],
  );
  const folder = reduced.sort()[0] ?? selectParentFolders(folders, parent)[0];
  return candidates.find(({ set }) => set.directory === folder);
}
