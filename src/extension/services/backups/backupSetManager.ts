import { Uri, workspace, type CancellationToken } from 'vscode';
import {
  BackupError,
  copySet,
  copyStandaloneSet,
  deleteSets,
  deleteSet,
  assessSetDeletion,
  messageOf,
  planPruning,
  pruneSets,
  resolveRenameTarget,
  type CopyBackupResult,
  type DeleteBackupResult,
  type PruneBackupsResult,
  type PrunedSet,
  type PruneRequest,
  type RenameBackupResult,
  type SetDeletionImpact,
} from '../../../engine';
import { traitsOf } from '../../../engine/helpers';
import { t } from '../../ui/l10n';
import { signalOf } from '../runs/cancellation';
import type { Runner } from '../runs/runner';
import type { BackupDestinations } from '../runs/undoFolders';
import type { BackupSets } from './backupSets';

/** The fields of a prune request that the caller supplies. */
export type PruneParameters = Pick<PruneRequest, 'folders' | 'context' | 'rule' | 'rehashes'>;

/** Deletes, renames, copies and prunes backup sets, and refreshes the Backups view. */
export class BackupSetManager {
  constructor(
    private readonly sets: BackupSets,
    private readonly runner: Runner,
    private readonly destinations: BackupDestinations,
  ) {}

  /**
   * Returns the impact of deleting these backup sets, without deleting them.
   *
   * @throws BackupError If a path is not a set, or a set is in use.
   */
  async assessDeletion(directories: readonly string[]): Promise<SetDeletionImpact[]> {
    this.sets.remote.reload();
    // A copy in a location that cannot be read does not count, which can only add warnings.
    const { unread } = await this.sets.remote.listAll();
    const readable = this.sets.remote.urls().filter((url) => !unread.some((each) => each.url === url));
    const folders = [...this.sets.folders().map(({ path }) => path), ...readable];
    return await assessSetDeletion(directories, folders, this.sets.catalog);
  }

  /**
   * Moves sets to the trash, if one is available. A failure for one set does not affect the others.
   *
   * @param forGood Whether to delete a set permanently if no trash is available. If false, the set is kept and gets the
   * error `confirmationRequired`.
   */
  async remove(directories: readonly string[], forGood: boolean): Promise<DeleteBackupResult> {
    const result = await deleteSets(directories, this.destinations.operationLocations(), {
      remove: (directory) => this.removeAndClose(directory, () => forGood),
      createUnconfirmedError: createUntrashedError,
    });
    this.sets.refresh(directories);
    return result;
  }

  /**
   * Renames a set.
   *
   * @throws BackupError If the name is not allowed or the set is in use.
   */
  async rename(directory: string, name: string): Promise<RenameBackupResult> {
    const path = await resolveRenameTarget(directory, name, this.destinations.operationLocations());
    try {
      // Rename through VS Code, so that editors for the set's files stay open.
      await workspace.fs.rename(Uri.file(directory), Uri.file(path), { overwrite: false });
    } catch (error) {
      const text = t('Could not rename {0}: {1}', directory, messageOf(error));
      throw new BackupError('fileAccess', text, { cause: error });
    }
    await this.sets.catalog.verifications.move(directory, path);
    await this.sets.renameFolder(directory, path);
    this.sets.refresh();
    return { directory: path };
  }

  /**
   * Copies a set and verifies the copy. With `full`, the copy is a standalone, unencrypted set.
   *
   * @throws BackupError If the copy is not complete and intact. The copy is then deleted.
   */
  async copy(
    { source, target, full = false }: { source: string; target: string; full?: boolean },
    name: string,
    token?: CancellationToken,
  ): Promise<CopyBackupResult> {
    const request = { source, target };
    const result = await this.runner.run(
      t('Copying {0}', name),
      (signal) => (full ? copyStandaloneSet : copySet)(request, signal),
      token,
    );
    this.sets.refresh([target]);
    return result;
  }

  /**
   * Returns which sets a prune would remove and keep, without removing any.
   *
   * @throws BackupError `cancelled`
   */
  async plan(parameters: PruneParameters, token?: CancellationToken): Promise<PrunedSet[]> {
    return await planPruning(this.buildPruneRequest(parameters), signalOf(token));
  }

  /**
   * Removes the confirmed sets that the rule does not keep, using the trash if one is available.
   *
   * @param mayDelete Called for a set that cannot be moved to the trash. Returns whether to delete it permanently.
   */
  async prune(
    parameters: PruneParameters,
    isConfirmed: (directory: string) => boolean,
    mayDelete: () => boolean | Promise<boolean>,
    token?: CancellationToken,
  ): Promise<PruneBackupsResult> {
    const remove = (directory: string) => this.removeAndClose(directory, mayDelete);
    const request = { ...this.buildPruneRequest(parameters), isConfirmed, remove };
    try {
      return await this.runner.run(t('Pruning backups'), (ctx) => pruneSets(request, ctx), token);
    } finally {
      this.sets.refresh(parameters.folders);
    }
  }

  private async removeAndClose(directory: string, mayDelete: () => boolean | Promise<boolean>) {
    const outcome = await removeFolder(directory, mayDelete);
    await this.sets.closeFolder(directory);
    return outcome;
  }

  private buildPruneRequest(parameters: PruneParameters): PruneRequest {
    return { ...parameters, reader: this.sets.catalog, operationLocations: this.destinations.operationLocations() };
  }
}

async function removeFolder(
  directory: string,
  mayDelete: () => boolean | Promise<boolean>,
): Promise<'trashed' | 'deleted'> {
  let cause: unknown;
  try {
    if (traitsOf(directory).isOnDisk) {
      await workspace.fs.delete(Uri.file(directory), { recursive: true, useTrash: true });
      return 'trashed';
    }
  } catch (error) {
    cause = error;
  }
  if (!(await mayDelete())) throw createUntrashedError(directory, cause);
  await deleteSet(directory);
  return 'deleted';
}

function createUntrashedError(directory: string, cause?: unknown): BackupError {
  const text = t('Could not move {0} to the trash, so it was kept. It can only be deleted permanently.', directory);
  return new BackupError('confirmationRequired', text, { option: 'forGood', cause });
}
