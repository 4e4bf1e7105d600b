import { randomBytes } from 'node:crypto';
import { readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { isPartialFolderName } from '../../backupSet/layout/layout';
import { findAbandonedUploads, isAbandonedUpload, removeUpload } from '../../backupSet/remote/abandonedUploads';
import { ignoreDiskFull, systemErrorCodeOf } from '../../disk/fileError';
import { isAbandoned, mayOwnerBeSuspended } from '../../disk/owner';
import { removeWithRetry, renameWithRetry } from '../../disk/retryWhileFileBusy';
import { isCancelled, messageOf, toBackupError } from '../../errors';
import { isRemote } from '../../storage/address';
import type { InterimRunEvent } from '../run/forwardRunEvents';

type Emit = (event: InterimRunEvent) => void;

/** Removes the unfinished sets that killed runs left in a context's folder. Never throws. */
export async function removeLeftovers(contextFolder: string, emit: Emit, signal?: AbortSignal): Promise<void> {
  if (isRemote(contextFolder)) await removeAbandonedUploads(contextFolder, emit, signal);
  else await removePartialFolders(contextFolder, emit);
}

async function removeAbandonedUploads(
  contextFolder: string,
  emit: Emit,
  signal: AbortSignal | undefined,
): Promise<void> {
  // If the store is failing, the operation that follows reports that.
  for (const prefix of await findAbandonedUploads(contextFolder, { signal }).catch(() => [])) {
    try {
      // A copy can have resumed the upload while earlier prefixes were being removed.
      if (!(await isAbandonedUpload(prefix, { signal }))) continue;
      await removeUpload(prefix, { signal });
      reportRemoval(prefix, emit);
    } catch (error) {
      // Credentials that cannot delete are a deliberate choice. A prune with other credentials removes the prefix.
      if (toBackupError(error).code !== 'storageDenied' && !isCancelled(error)) reportFailure(prefix, error, emit);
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
