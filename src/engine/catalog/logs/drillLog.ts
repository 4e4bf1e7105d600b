/** Records restore drills next to the sets: the recent drills of a context, and the restore points that failed one. */
import { dirname } from 'node:path';
import type { JsonValue } from '../../model';
import { listOf, numberOf, objectOf, textOf } from '../../nats/api/replies';
import type { DrillRecord } from '../../results/drillResults';
import { storageOf } from '../../storage/storageOf';
import { contextFolderName } from '../../backupSet/layout/names';
import { catalogPath, listCatalogFolder, readCatalogFile, writeCatalogFile } from './catalogFolder';
import type { CatalogSet, RestorePoint } from '../restorePoint';

const recordsFolderName = 'drills';
const failuresFolderName = 'failed-drills';
const maxRecords = 200;
const maxFileBytes = 64 * 1024 * 1024;

export type SetIdentity = Pick<CatalogSet, 'directory' | 'started' | 'finished'>;

/**
 * Returns the recent drills of a context, oldest first. They include the last one that passed, however old it is.
 *
 * @throws BackupError `storageDenied`, `storageUnavailable`
 */
export async function readDrillRecords(contextFolder: string, context: string): Promise<DrillRecord[]> {
  const json = await readCatalogFile(catalogPath(contextFolder, ...recordsFileOf(context)), maxFileBytes);
  return listOf(json?.['drills'])
    .map(toDrillRecord)
    .filter(({ ended }) => !Number.isNaN(Date.parse(ended)));
}

/** @throws BackupError An error of the storage. */
export async function appendDrillRecord(contextFolder: string, context: string, record: DrillRecord): Promise<void> {
  const all = [...(await readDrillRecords(contextFolder, context)), record];
  const lastSuccess = all.findLast(({ exitCode }) => exitCode === 0);
  const drills = all.filter((each, index) => each === lastSuccess || index >= all.length - maxRecords);
  await writeCatalogFile(contextFolder, recordsFileOf(context), { drills });
}

/**
 * Returns the restore points whose last conclusive drill failed, each with the problem.
 *
 * @throws BackupError `storageDenied`, `storageUnavailable`
 */
export async function readDrillFailures(sets: readonly CatalogSet[]): Promise<Map<RestorePoint, string>> {
  const failures = new Map<RestorePoint, string>();
  for (const [set, problems] of await readProblemsBySet(sets)) {
    for (const point of set.points) {
      const problem = problems.get(point.stream);
      if (problem !== undefined) failures.set(point, problem);
    }
  }
  return failures;
}

/**
 * Returns the sets that failed a drill, each with its problems by stream name.
 *
 * @throws BackupError `storageDenied`, `storageUnavailable`
 */
export async function readProblemsBySet<T extends SetIdentity>(
  sets: readonly T[],
): Promise<Map<T, Map<string, string>>> {
  const problemsBySet = new Map<T, Map<string, string>>();
  for (const [folder, group] of Map.groupBy(sets, ({ directory }) => dirname(directory))) {
    const names = new Set((await listCatalogFolder(folder, failuresFolderName)).files.map(({ name }) => name));
    for (const set of group.filter((each) => names.has(failuresFileNameOf(each))))
      problemsBySet.set(set, await readProblems(set));
  }
  return problemsBySet;
}

/**
 * Stores the conclusive outcomes of a set's drill.
 *
 * @param failed The problem of each stream that failed, by name.
 * @throws BackupError An error of the storage.
 */
export async function updateDrillFailures(
  set: SetIdentity,
  passed: readonly string[],
  failed: ReadonlyMap<string, string>,
): Promise<void> {
  const problems = await readProblems(set);
  const cleared = passed.filter((stream) => problems.delete(stream));
  if (cleared.length + failed.size === 0) return;
  const streams = [...new Map([...problems, ...failed])].map(([name, problem]) => ({ name, problem }));
  const folder = dirname(set.directory);
  const names = [failuresFolderName, failuresFileNameOf(set)];
  if (streams.length > 0) await writeCatalogFile(folder, names, { streams });
  else await storageOf(folder).remove(catalogPath(folder, ...names));
}

/** Deletes the failures of those sets that are not kept. Never throws. */
export async function removeDrillFailures(sets: readonly CatalogSet[], kept: readonly CatalogSet[]): Promise<void> {
  const needed = new Set(kept.map(failuresPathOf));
  for (const path of sets.map(failuresPathOf).filter((each) => !needed.has(each))) {
    await storageOf(path)
      .remove(path)
      .catch(() => undefined);
  }
}

async function readProblems(set: SetIdentity): Promise<Map<string, string>> {
  const json = await readCatalogFile(failuresPathOf(set), maxFileBytes);
  const streams = listOf(json?.['streams']).map(objectOf);
  return new Map(streams.map(({ name, problem }) => [textOf(name), textOf(problem)]));
}

function failuresPathOf(set: SetIdentity): string {
  return catalogPath(dirname(set.directory), failuresFolderName, failuresFileNameOf(set));
}

/** Names the file after the set's times, so that the failures still apply after the set is renamed. */
function failuresFileNameOf({ started, finished }: SetIdentity): string {
  return `${started}-${finished}.json`;
}

/** Includes the context, because a folder of copied sets can hold several contexts. */
function recordsFileOf(context: string): string[] {
  return [recordsFolderName, `${contextFolderName(context)}.json`];
}

function toDrillRecord(value: JsonValue): DrillRecord {
  const { ended, exitCode, summary, sets } = objectOf(value);
  return {
    ended: textOf(ended),
    exitCode: numberOf(exitCode),
    summary: textOf(summary),
    sets: listOf(sets).map(textOf),
  };
}
