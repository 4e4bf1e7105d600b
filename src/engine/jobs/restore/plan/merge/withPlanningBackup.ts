import { isPartial } from '../../../../backupSet/manifest/manifest';
import { createTemporaryFolder } from '../../../../disk/temporary/temporaryFolder';
import { fromPlainError, type BackupError, type ErrorCode } from '../../../../errors';
import type { ConnectionSettings } from '../../../../model';
import type { BackupResult } from '../../../../results/runResults';
import { backup } from '../../../backup/backup';
import { temporaryBackupOptions } from '../../../backup/backupRequest';
import { withoutMessages, type OperationContext } from '../../../run/operationContext';

interface PlanningBackup {
  settings: ConnectionSettings;
  stream: string;
  /** Returns the error for a stream that cannot be backed up. `cause` has whole sentences, and `code` is that of the backup. */
  refuse: (cause: string, code?: ErrorCode) => BackupError;
}

/** Runs `body` with the folder of a temporary backup of a live stream. */
export async function withPlanningBackup<T>(
  { settings, stream, refuse }: PlanningBackup,
  ctx: OperationContext,
  body: (folder: string) => Promise<T>,
): Promise<T> {
  const folder = await createTemporaryFolder('rewritten', `write a temporary backup of stream ${stream}`);
  try {
    const { directory, streams } = await takeTemporaryBackup(settings, [stream], folder.path, ctx);
    const [saved] = streams;
    if (saved?.error?.code === 'cancelled') throw fromPlainError(saved.error);
    // Publishers can make a backup incomplete. That is enough for a plan, because the run pauses them.
    const isUsable =
      saved !== undefined &&
      (saved.error ? isPartial(saved) && saved.error.code === 'changedMeanwhile' : saved.verified);
    if (directory === undefined || !isUsable)
      throw refuse(saved?.error?.message ?? 'The server cannot take a snapshot of it.', saved?.error?.code);
    return await body(directory);
  } finally {
    await folder.remove();
  }
}

export function takeTemporaryBackup(
  settings: ConnectionSettings,
  streams: string[],
  backupFolder: string,
  ctx: OperationContext,
): Promise<BackupResult> {
  return backup(
    {
      ...temporaryBackupOptions,
      settings,
      streams,
      backupFolder,
      parallel: 1,
      toolVersion: 'temporary',
      isForPlanning: true,
    },
    withoutMessages(ctx),
  );
}
