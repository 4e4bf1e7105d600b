import { randomBytes } from 'node:crypto';
import { readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { isPartialFolderName } from '../../backupSet/layout/layout';
import { findAbandonedUploads, isAbandonedUpload, removeUpload } from '../../backupSet/remote/abandonedUploads';
import { ignoreDiskFull, systemErrorCodeOf } from '../../disk/fileError';
import { isAbandoned, mayOwnerBeSuspended } from '../../disk/owner';
import { removeWithRetry, renameWithRetry } from '../../disk/retryWhileFileBusy';
import { isCancelled, messageOf, toBackupError } from '../../errors';
import type { Emit } from '../../progress';
import { isRemote } from '../../storage/address';
import type { OperationContext } from '../run/operationContext';

/** Removes the unfinished sets that killed runs left in a context's folder. Never throws. */
export async function removeLeftovers(
  contextFolder: string,
  ctx: Pick<OperationContext, 'emit' | 'signal'>,
): Promise<void> {
  if (isRemote(contextFolder)) await removeAbandonedUploads(contextFolder, ctx);
  else await removePartialFolders(contextFolder, ctx.emit);
}

async function removeAbandonedUploads(
  contextFolder: string,
  ctx: Pick<OperationContext, 'emit' | 'signal'>,
): Promise<void> {
  // If the store is failing, the operation that follows reports that.
  for (const prefix of await findAbandonedUploads(contextFolder, { signal: ctx.signal }).catch(() => [])) {
    try {
      // A copy can have resumed the upload while earlier prefixes were being removed.
      if (!(await isAbandonedUpload(prefix, { signal: ctx.signal }))) continue;
      await removeUpload(prefix, { signal: ctx.signal });
      reportRemoval(prefix, ctx.emit);
    } catch (error) {
      // Credentials that cannot delete are a deliberate choice. A prune with other credentials removes the prefix.
      if (toBackupError(error).code !== 'storageDenied' && !isCancelled(error)) reportFailure(prefix, error, ctx.emit);
      return;
    }
  }
}

async function removePartialFolders(contextFolder: string, emit: Emit): Promise<void> {
  for (const entry of await readdir(contextFolder, { withFileTypes: true }).catch(() => [])) {
    if (!entry.isDirectory() || !isPartialFolderName(entry.name)) continue;
    const path = join(contextFolder, entry.name);
    try {
      if (!(await isAbandoned(path)) || (await mayOwnerBeSuspended(path))) continue;
      // Rename first. If the owner is alive after all, its run then fails instead of completing a half-deleted set.
      const renamed = path.replace(/[0-9a-f]{8}$/, randomBytes(4).toString('hex'));
      // A full disk can lack the room for another name.
      const remainder = await renameWithRetry(path, renamed).then(() => renamed, ignoreDiskFull);
      await removeWithRetry(remainder ?? path, { recursive: true, force: true });
      reportRemoval(path, emit);
    } catch (error) {
      // ENOENT means that another run has removed the folder.
      if (systemErrorCodeOf(error) !== 'ENOENT') reportFailure(path, error, emit);
    }
  }
}

function reportRemoval(path: string, emit: Emit): void {
  emit({ kind: 'message', level: 'info', text: `Removed ${path}, which an interrupted run left behind.` });
}

function reportFailure(path: string, error: unknown, emit: Emit): void {
  const text = `Could not remove ${path}, which an interrupted run left behind: ${messageOf(error)}`;
  emit({ kind: 'message', level: 'warning', text });
}
