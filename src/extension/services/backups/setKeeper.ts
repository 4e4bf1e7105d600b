import { Uri, workspace, type CancellationToken } from 'vscode';
import {
  assertFreeSet,
  BackupError,
  copySet,
  deleteSet,
  lookAtSets,
  messageOf,
  planPruning,
  renamedSet,
  toPlainError,
  type CopyBackupResult,
  type DeleteBackupResult,
  type Proved,
  type PruneBackupsResult,
  type PrunedSet,
  type PruneRequest,
  type RemovedSet,
  type RenameBackupResult,
  type SetAtStake,
} from '../../../engine';
import { t } from '../../ui/l10n';
import { signalOf } from '../runs/cancellation';
import type { Runner } from '../runs/runner';
import type { BackupSets } from './backupSets';

/** What somebody asks for who wants fewer backups. */
export type PruneAsked = Pick<PruneRequest, 'folders' | 'context' | 'rule'>;

/** Deletes, names, copies and prunes backup sets, and has the Backups view know. */
export class SetKeeper {
  constructor(
    private readonly sets: BackupSets,
    private readonly runner: Runner,
    private readonly workerFile: string,
  ) {}

  /** What would be gone with some sets. @throws BackupError where one is no set, or in use */
  async lookAt(directories: readonly string[]): Promise<SetAtStake[]> {
    const listed = (await this.sets.listAll()).toSorted((a, b) => b.time - a.time);
    const others = listed.flatMap((backup) =>
      backup.kind === 'set' ? [{ path: backup.path, context: backup.summary.context }] : [],
    );
    return await lookAtSets(directories, others, await this.proved());
  }

  /**
   * Deletes sets, to the trash where there is one. What becomes of one does not touch the others.
   *
   * @param forGood also where there is no trash; else such a set stays, with the error `confirmationRequired`
   */
  async remove(directories: readonly string[], forGood: boolean): Promise<DeleteBackupResult> {
    const sets: RemovedSet[] = [];
    for (const directory of new Set(directories)) {
      try {
        await assertFreeSet(directory);
        sets.push({ directory, outcome: await removeFolder(directory, forGood) });
        await this.sets.closeFolder(directory);
      } catch (error) {
        sets.push({ directory, outcome: 'failed', error: toPlainError(error) });
      }
    }
    this.sets.refresh();
    return { sets };
  }

  /** @throws BackupError where it cannot be called so, or is in use */
  async rename(directory: string, name: string): Promise<RenameBackupResult> {
    const path = await renamedSet(directory, name);
    try {
      // By VS Code, so that editors of its files stay open.
      await workspace.fs.rename(Uri.file(directory), Uri.file(path), { overwrite: false });
    } catch (error) {
      const text = t('Could not rename {0}: {1}', directory, messageOf(error));
      throw new BackupError('fileAccess', text, { cause: error });
    }
    this.sets.verifications.move(directory, path);
    await this.sets.renameFolder(directory, path);
    this.sets.refresh();
    return { directory: path };
  }

  /** @throws BackupError where there is no whole copy; nothing of it is left then */
  async copy(source: string, target: string, name: string, token?: CancellationToken): Promise<CopyBackupResult> {
    const request = { source, target, workerFile: this.workerFile };
    const result = await this.runner.run(t('Copying {0}', name), (signal) => copySet(request, signal), token);
    this.sets.refresh();
    return result;
  }

  /** Says what would go and what stays; nothing is removed. @throws BackupError `cancelled` */
  async plan(asked: PruneAsked, token?: CancellationToken): Promise<PrunedSet[]> {
    return await planPruning({ ...asked, proved: await this.proved() }, signalOf(token));
  }

  /**
   * Removes what the rule lets go now, of that only what was confirmed.
   *
   * @param forGood as for {@link remove}
   */
  async prune(
    asked: PruneAsked,
    isConfirmed: (directory: string) => boolean,
    forGood: boolean,
    token?: CancellationToken,
  ): Promise<PruneBackupsResult> {
    const planned = await this.plan(asked, token);
    const going = planned.filter(({ action, directory }) => action === 'remove' && isConfirmed(directory));
    const removed = await this.remove(
      going.map(({ directory }) => directory),
      forGood,
    );
    const outcomes = new Map(removed.sets.map(({ directory, ...outcome }) => [directory, outcome]));
    return { sets: planned.map((set) => ({ ...set, ...outcomes.get(set.directory) })) };
  }

  /** What was found by verifying archives since this window opened. */
  private async proved(): Promise<Proved> {
    const found = await Promise.all(this.sets.folders().map(({ path }) => this.sets.verifications.below(path)));
    return new Map(
      found.flatMap((each) => [...each].map(([path, { state }]) => [path, state === 'verified'] as const)),
    );
  }
}

async function removeFolder(directory: string, forGood: boolean): Promise<'trashed' | 'deleted'> {
  try {
    await workspace.fs.delete(Uri.file(directory), { recursive: true, useTrash: true });
    return 'trashed';
  } catch (cause) {
    if (!forGood) {
      const text = t(
        'There is no trash that takes {0}. It is left as it is: it can only be deleted for good.',
        directory,
      );
      throw new BackupError('confirmationRequired', text, { option: 'forGood', cause });
    }
    await deleteSet(directory);
    return 'deleted';
  }
}
