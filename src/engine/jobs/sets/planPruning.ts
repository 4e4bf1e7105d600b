import { lstat } from 'node:fs/promises';
import { resolve } from 'node:path';
import type { Catalog } from '../../catalog/catalog';
import { CatalogReader } from '../../catalog/catalogReader';
import type { CatalogSet, RestorePoint } from '../../catalog/restorePoint';
import { applyRetention, type RetentionDecision } from '../../catalog/retention';
import type { RetentionRule } from '../../catalog/retentionSlots';
import { messageOf } from '../../errors';
import type { PrunedSet } from '../../results/runResults';
import { createOperationLookup } from '../operations/record/findOperations';

export interface PruneRequest {
  /**
   * Absolute paths of the folders to prune. Each is pruned separately, so a copy in another folder does not count
   * toward the backups that the retention rule keeps.
   */
  folders: readonly string[];
  /** Context to prune. Default: every context, each one separately. */
  context?: string;
  rule: RetentionRule;
  /** Catalog reader whose cached manifests can be reused. Default: a new reader. */
  reader?: CatalogReader;
  /** The current time in milliseconds since 1970. Default: the system clock. */
  now?: number;
}

export interface PrunePlan {
  /** Sets ordered by folder and context, newest first. */
  sets: PrunedSet[];
  /** One catalog for each folder and context. */
  catalogs: Catalog[];
  /** The restore points that the plan keeps and assumes to be intact, without having hashed their files. */
  reliedOn: RestorePoint[];
}

/**
 * Decides for each set whether a retention rule keeps it, and why. Removes nothing. Unfinished sets, sets with an unreadable
 * manifest and backups of other tools are not listed.
 *
 * @throws BackupError `cancelled`
 */
export async function planPruning(request: PruneRequest, signal?: AbortSignal): Promise<PrunedSet[]> {
  return (await planPruningFromCatalogs(request, await readCatalogs(request, signal))).sets;
}

/** Reads the catalog of each folder and context of a request, checking the files of every set. */
export async function readCatalogs(request: PruneRequest, signal?: AbortSignal): Promise<Catalog[]> {
  const { reader = new CatalogReader(), now } = request;
  const catalogs: Catalog[] = [];
  for (const folder of new Set(request.folders.map((each) => resolve(each)))) {
    // A set reached through a symbolic link belongs to another location, whose prune can delete it. Such a set is never
    // removed here and does not count as a replacement for another set.
    for (const [context, directories] of await reader.findSetsByContext([folder], signal, { skipsLinks: true })) {
      if (request.context !== undefined && context !== request.context) continue;
      catalogs.push(await reader.readSets(directories, context, { signal, now, checksAllSets: true }));
    }
  }
  return catalogs;
}

export async function planPruningFromCatalogs({ rule }: PruneRequest, catalogs: Catalog[]): Promise<PrunePlan> {
  const findOperation = createOperationLookup();
  const sets = new Map<string, PrunedSet>();
  let reliedOn: RestorePoint[] = [];
  for (const catalog of catalogs) {
    const plan = await applyRetention(catalog, rule);
    reliedOn = [...reliedOn, ...plan.assumedGoodPoints];
    for (const [set, decision] of [...plan.decisions].sort(([a], [b]) => b.started - a.started)) {
      // One folder can be inside another, so a set can be evaluated twice. Keep it if the plan for either folder keeps
      // it.
      if (sets.get(set.directory)?.action === 'keep') continue;
      const finalDecision = decision.isKept ? decision : ((await findRemovalObstacle(set, findOperation)) ?? decision);
      sets.set(set.directory, toPrunedSet(set, finalDecision));
    }
  }
  return { sets: [...sets.values()], catalogs, reliedOn };
}

/**
 * Returns a decision to keep a set if it is a symbolic link, is needed by an unfinished operation or cannot be checked.
 * Otherwise returns undefined.
 */
async function findRemovalObstacle(
  { directory }: CatalogSet,
  findOperation: ReturnType<typeof createOperationLookup>,
): Promise<RetentionDecision | undefined> {
  try {
    if ((await lstat(directory)).isSymbolicLink()) return { isKept: true, why: 'It is a symbolic link to a backup.' };
    const operation = await findOperation(directory);
    return operation && { isKept: true, why: `An unfinished operation on stream ${operation.stream} needs it.` };
  } catch (error) {
    return { isKept: true, why: messageOf(error) };
  }
}

function toPrunedSet(
  { directory, context, started, bytes }: CatalogSet,
  { isKept, why }: RetentionDecision,
): PrunedSet {
  return {
    directory,
    context,
    started: new Date(started).toISOString(),
    bytes,
    action: isKept ? 'keep' : 'remove',
    why,
  };
}
