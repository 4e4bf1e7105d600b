import { dirname, join } from 'node:path';
import { createUndoFolder } from '../../backupSet/configuration/saveConfigurations';
import { formatSetFolderName, unverifiedFolderName } from '../../backupSet/layout/layout';
import { assignStreamFileNameParts } from '../../backupSet/layout/names';
import { removeHiddenFolder } from '../../disk/gitIgnore';
import { flush } from '../../disk/privateFile';
import { readKeys } from '../../encryption/keyRequests';
import { BackupError, toBackupError } from '../../errors';
import { withWorkers } from '../../transfer/threads/workerPool';
import { defaultIdleTimeoutMs } from '../backup/snapshot/snapshotTaker';
import { SnapshotWindow } from '../backup/snapshot/snapshotWindow';
import type { OperationContext } from '../run/operationContext';
import { withApi } from '../server/withApi';
import type { SafetyBackupRequest } from './createSafetyBackup';

/**
 * Saves a snapshot of a stream whose safety backup fails its verification, exactly as the server sends it. The copy is no
 * backup set, so it is never listed as a restore point or pruned.
 *
 * @returns The absolute path of the copy's folder.
 * @throws BackupError if the transfer fails for a reason other than the server's own abort. Nothing is kept then.
 */
export async function saveUnverifiedCopy(
  request: SafetyBackupRequest,
  stream: string,
  ctx: OperationContext,
): Promise<string> {
  const { settings, safetyFolder, configBeforePause } = request;
  const recipients = await readKeys(ctx.keyring, 'safetyRecipients');
  const encryption = recipients.length === 0 ? undefined : { recipients, isTemporary: false };
  const name = `${formatSetFolderName(new Date())}-${assignStreamFileNameParts([stream]).get(stream) ?? ''}`;
  const folder = await createUndoFolder(join(safetyFolder, unverifiedFolderName), name);
  try {
    await withWorkers(ctx, 'unverifiedSnapshot', (pool) =>
      withApi(request, ctx.signal, async (api) =>
        new SnapshotWindow(api, request).run(
          await api.streamInfo(stream),
          (withWindow) =>
            withWindow(({ sizes }) =>
              pool.run(
                {
                  kind: 'unverifiedSnapshot',
                  settings,
                  serverVersion: api.rules.version,
                  stream,
                  folder,
                  encryption,
                  configBeforePause,
                  keepsRestoreMark: true,
                  noConsumers: false,
                  idleTimeoutMs: defaultIdleTimeoutMs,
                  ...sizes,
                },
                () => undefined,
                ctx.signal,
              ),
            ),
          (text) => Promise.resolve(ctx.emit({ kind: 'message', level: 'info', text })),
        ),
      ),
    );
    for (const each of [folder, dirname(folder), safetyFolder]) await flush(each, 'folder');
    return folder;
  } catch (thrown) {
    await removeUnverifiedCopy(folder);
    const error = toBackupError(thrown);
    if (error.code === 'cancelled') throw error;
    const text = `The safety backup of stream ${stream} failed, and so did an unverified copy. ${error.message}`;
    throw new BackupError(error.code === 'archiveTruncated' ? 'stalled' : error.code, text, error);
  }
}

/** Removes a copy that is incomplete or outdated. Never throws. */
export async function removeUnverifiedCopy(folder: string): Promise<void> {
  await removeHiddenFolder(folder).catch(() => undefined);
}
