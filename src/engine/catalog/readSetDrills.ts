import { basename, dirname } from 'node:path';
import type { SetSummary } from '../backupSet/manifest/summarizeManifest';
import type { DrillRecord } from '../results/drillResults';
import { readDrillRecords, readProblemsBySet } from './logs/drillLog';

/** The recorded drill outcomes of one set. */
export interface SetDrills {
  /** The problem of each restore point whose last conclusive drill failed, by stream name. */
  failures: ReadonlyMap<string, string>;
  /** The last drill of the set that passed. It may have tested only some of the streams. */
  lastPassed?: DrillRecord;
}

/**
 * Returns the drill outcomes of listed sets, by path, without reading a manifest. Omits the sets that have none.
 *
 * @throws BackupError `storageDenied`, `storageUnavailable`
 */
export async function readSetDrills(
  listed: readonly { path: string; summary: SetSummary }[],
): Promise<Map<string, SetDrills>> {
  const sets = listed.map(({ path, summary: { context, started, finished } }) => {
    return { directory: path, context, started: Date.parse(started), finished: Date.parse(finished) };
  });
  const problemsBySet = await readProblemsBySet(sets);
  const drills = new Map<string, SetDrills>();
  for (const [folder, setsInFolder] of Map.groupBy(sets, ({ directory }) => dirname(directory))) {
    for (const [context, group] of Map.groupBy(setsInFolder, (set) => set.context)) {
      const passed = (await readDrillRecords(folder, context)).filter(({ exitCode }) => exitCode === 0);
      const lastPassedByName = new Map(passed.flatMap((record) => record.sets.map((name) => [name, record] as const)));
      for (const set of group) {
        const failures = problemsBySet.get(set) ?? new Map<string, string>();
        const lastPassed = lastPassedByName.get(basename(set.directory));
        if (failures.size > 0 || lastPassed) drills.set(set.directory, { failures, ...(lastPassed && { lastPassed }) });
      }
    }
  }
  return drills;
}
