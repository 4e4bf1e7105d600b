import { basename } from 'node:path';
import { isPartialFolderName, manifestName } from '../../../backupSet/layout/layout';
import { locationOf } from '../../../backupSet/location/locationOf';
import type { Manifest } from '../../../backupSet/manifest/manifest';
import { readManifest } from '../../../backupSet/manifest/manifestFile';
import { summarizeManifest, type SetSummary } from '../../../backupSet/manifest/summarizeManifest';
import { listAcceptableLosses } from '../../../catalog/acceptResets';
import type { Catalog } from '../../../catalog/catalog';
import { CatalogReader } from '../../../catalog/catalogReader';
import { ignoreUnreadable } from '../../../catalog/logs/catalogFolder';
import { isSalvaged, type RestorePoint } from '../../../catalog/restorePoint';
import { findPointsBeforeKeyChange } from '../../../catalog/retention/keyChanges';
import { BackupError, toBackupError, toPlainError } from '../../../errors';
import type { DeleteBackupResult, RemovedSet } from '../../../results/runResults';
import { assertNotAsOf, resolvePath } from '../../../storage/address';
import { DependentFinder } from './dependentFinder';
import { createOperationFinder } from './operationFinder';

/** Data that would be lost by deleting a set. */
export interface SetDeletionImpact {
  /** Absolute path or address of the set. */
  directory: string;
  /** Summary of the set. Absent if its manifest is damaged. */
  summary?: SetSummary;
  /** Total size of the set's files. */
  bytes: number;
  /** Streams for which this set is the only remaining verified backup among all known sets. */
  lastOf: string[];
  /**
   * Streams that have a loss of messages that the user has neither restored nor accepted, and for which this set
   * is the last good backup before that loss.
   */
  beforeResetOf: string[];
  /**
   * Streams for which this set is the last good backup from before the encryption keys changed, while no newer backup
   * has been decrypted.
   */
  beforeKeyChangeOf: string[];
}

/**
 * Checks that a folder may be deleted, moved or renamed. It must be a backup set that is not being written or read and
 * that no unfinished operation needs.
 *
 * @param operationLocations Local locations whose unfinished operations may restore from a set in another location.
 * @returns The set's manifest, or undefined if the manifest is damaged.
 * @throws BackupError `notABackup`; an error of the storage.
 */
export async function assertSetNotInUse(
  directory: string,
  operationLocations?: readonly string[],
): Promise<Manifest | undefined> {
  await assertChangeable(directory);
  await assertNoOperationNeeds(directory, operationLocations);
  try {
    return await readManifest(directory);
  } catch (thrown) {
    const error = toBackupError(thrown);
    if (error.code === 'notABackup' || error.code === 'fileAccess') throw error;
    return ignoreUnreadable(error);
  }
}

/** @throws BackupError `invalidOption`, `notABackup`; `fileAccess` if the set is being read. */
export async function assertChangeable(directory: string): Promise<void> {
  assertNotAsOf(directory);
  if (!(await locationOf(directory).isChangeableSet(directory)) || isPartialFolderName(basename(directory))) {
    const text = `${directory} is not a backup set, so it was not changed. Choose the folder that contains ${manifestName}.`;
    throw new BackupError('notABackup', text);
  }
}

/** @throws BackupError `fileAccess` */
export async function assertNoOperationNeeds(directory: string, operationLocations?: readonly string[]): Promise<void> {
  const operation = await createOperationFinder(operationLocations)(directory);
  if (operation !== undefined) {
    const text = `${directory} is needed by an unfinished operation on stream ${operation.stream}. Resolve that operation first.`;
    throw new BackupError('fileAccess', text);
  }
}

/**
 * Checks like {@link assertSetNotInUse}, and also that no increment needs the set.
 *
 * @param alsoDeleted Sets that are deleted first.
 */
export async function assertSetDeletable(
  directory: string,
  operationLocations?: readonly string[],
  alsoDeleted: readonly string[] = [],
): Promise<void> {
  const manifest = await assertSetNotInUse(directory, operationLocations);
  await new DependentFinder().assertNotNeeded(resolvePath(directory), manifest, alsoDeleted.map(resolvePath));
}

/**
 * Permanently deletes a backup set.
 *
 * @throws BackupError An error of the storage or of {@link assertSetNotInUse}.
 */
export async function deleteSet(directory: string): Promise<void> {
  const manifest = await assertSetNotInUse(directory);
  await locationOf(directory).deleteSet(directory, new Date(manifest?.started ?? Date.now()));
}

interface SetRemover {
  /** Moves a set to the trash or deletes it. Throws `confirmationRequired` if the user must confirm that first. */
  remove(directory: string): Promise<'trashed' | 'deleted'>;
  /** Creates that error for a set that has to wait for the confirmation of another one. */
  createUnconfirmedError(directory: string): BackupError;
}

/** Removes the sets that pass {@link assertSetDeletable}, increments first. A failure for one set does not stop the others. */
export async function deleteSets(
  directories: readonly string[],
  operationLocations: readonly string[],
  remover: SetRemover,
): Promise<DeleteBackupResult> {
  const results = new Map<string, RemovedSet>();
  for (const { directory, isChainSet } of await sortForDeletion(directories)) {
    const unconfirmed = [...results.values()].flatMap((set) =>
      set.error?.code === 'confirmationRequired' ? set.directory : [],
    );
    try {
      await assertSetDeletable(directory, operationLocations, unconfirmed);
      // A set of a chain is kept while an increment waits for the confirmation of its permanent deletion.
      if (isChainSet && unconfirmed.length > 0) throw remover.createUnconfirmedError(directory);
      results.set(directory, { directory, outcome: await remover.remove(directory) });
    } catch (error) {
      results.set(directory, { directory, outcome: 'failed', error: toPlainError(error) });
    }
  }
  return { sets: [...new Set(directories)].flatMap((directory) => results.get(directory) ?? []) };
}

/** Orders sets so that each increment comes before the sets that it needs. Never throws. */
async function sortForDeletion(directories: Iterable<string>): Promise<{ directory: string; isChainSet: boolean }[]> {
  const depths = new Map<string, number>();
  for (const directory of directories)
    depths.set(directory, (await readManifest(directory).catch(() => undefined))?.chain?.depth ?? -1);
  return [...depths].sort(([, a], [, b]) => b - a).map(([directory, depth]) => ({ directory, isChainSet: depth >= 0 }));
}

/**
 * Describes what deleting some sets would lose.
 *
 * @param directories Absolute paths of the sets.
 * @param folders The folders that are searched for other backups of their streams, and for unfinished operations.
 * @throws BackupError `notABackup` if a folder is not a backup set; `fileAccess` if a set is in use, is needed by an increment that is kept, or cannot be read.
 */
export async function assessSetDeletion(
  directories: readonly string[],
  folders: readonly string[],
  reader = new CatalogReader(),
): Promise<SetDeletionImpact[]> {
  const sets = new Map<string, SetDeletionImpact>();
  const paths = directories.map(resolvePath);
  const dependents = new DependentFinder(reader.sets);
  for (const directory of paths) {
    const manifest = await assertSetNotInUse(directory, folders);
    await dependents.assertNotNeeded(directory, manifest, paths);
    const bytes = (manifest?.files ?? []).reduce((sum, { size }) => sum + size, 0);
    sets.set(directory, {
      directory,
      bytes,
      lastOf: [],
      beforeResetOf: [],
      beforeKeyChangeOf: [],
      ...(manifest && { summary: summarizeManifest(manifest) }),
    });
  }
  for (const [context, allDirectories] of await reader.findSetsByContext([...folders, ...sets.keys()])) {
    const remaining = [...allDirectories].filter((directory) => !sets.has(directory));
    if (remaining.length === allDirectories.size) continue;
    addLosses(sets, await reader.readSets(allDirectories, context), await reader.readSets(remaining, context));
  }
  return [...sets.values()];
}

function addLosses(sets: ReadonlyMap<string, SetDeletionImpact>, before: Catalog, after: Catalog): void {
  for (const [stream, history] of before.histories) {
    const { latest, onlyCopy, resets } = history;
    const remainingHistory = after.histories.get(stream);
    const last = latest ?? onlyCopy;
    const remainingCopy = remainingHistory?.onlyCopy;
    // A salvaged set can lack messages, so it replaces only another salvaged set.
    const hasCopy =
      (remainingHistory?.latest ?? remainingHistory?.resets.find((reset) => reset.before)) !== undefined ||
      (remainingCopy !== undefined && (!isSalvaged(remainingCopy) || (last !== undefined && isSalvaged(last))));
    if (last !== undefined && !hasCopy) sets.get(last.set.directory)?.lastOf.push(stream);
    const hasTwin = (point: RestorePoint) =>
      remainingHistory?.points.some((each) => each.time === point.time && after.isGood(each));
    const partialLosses = listAcceptableLosses(before, stream).filter(
      (loss) => !loss.isEstimate && !hasTwin(loss.before),
    );
    for (const set of new Set([...resets, ...partialLosses].map((loss) => loss.before?.set.directory ?? '')))
      sets.get(set)?.beforeResetOf.push(stream);
    for (const { set } of findPointsBeforeKeyChange(before, history))
      sets.get(set.directory)?.beforeKeyChangeOf.push(stream);
  }
}
