import { CatalogReader } from '../../../src/engine/catalog/catalogReader';
import type { RetentionRule } from '../../../src/engine/catalog/retention/retentionSlots';
import { pruneSets, type PruneSetsRequest } from '../../../src/engine/jobs/sets/prune/pruneSets';
import type { VerifiedBackup } from '../../../src/engine/results/recoveryResults';
import type { PrunedSet } from '../../../src/engine/results/runResults';
import { finishRun } from './engineRun';

/**
 * Returns the restore point of each stream in a folder and its subfolders, using a new catalog reader with an empty
 * cache.
 */
export async function readRestorePoints(
  folder: string,
  context = 'test',
  now?: number,
): Promise<Map<string, VerifiedBackup>> {
  return await (await new CatalogReader().read([folder], context, { now })).selectRecoveryBackups();
}

export async function runPrune(
  folder: string,
  rule: RetentionRule,
  overrides: Partial<PruneSetsRequest> = {},
): Promise<PrunedSet[]> {
  const request = { folders: [folder], rule, ...overrides };
  return (await finishRun((ctx) => pruneSets(request, ctx))).result.sets;
}

/** Returns the directories of the sets that a prune deleted, sorted. */
export function deletedSetDirectories(sets: readonly PrunedSet[]): string[] {
  return sets.flatMap(({ directory, outcome }) => (outcome === 'deleted' ? directory : [])).sort();
}
