/** Markers of the backup runs in progress, which show later that a run was killed. */
import { randomBytes } from 'node:crypto';
import { claimFolder, isAbandoned, mayOwnerBeSuspended } from '../../disk/owner';
import { removeWithRetry } from '../../disk/retryWhileFileBusy';
import { numberOf, objectOf } from '../../nats/api/replies';
import { joinPath, traitsOf } from '../../storage/address';
import { decodeScope, type BackupScope } from '../backupScope';
import {
  catalogPath,
  listCatalogFolder,
  readCatalogFile,
  runsFolderName,
  writeCatalogFile,
} from '../logs/catalogFolder';
import { findKilledRemoteRuns, markRemoteRun, type KilledRun } from './remoteRunMarker';

const runFileName = 'job.json';
const maxFileBytes = 16 * 1024 * 1024;

/**
 * Marks a run as in progress, so that it counts as failed if its process is killed. In a local folder, each run has a
 * subfolder with an owner file, which a killed run leaves behind.
 *
 * @returns A function that ends the mark and never throws.
 * @throws BackupError An error of the storage.
 */
export async function markRunInProgress(
  contextFolder: string,
  context: string,
  scope: BackupScope,
): Promise<() => Promise<void>> {
  if (!traitsOf(contextFolder).hasLocks) return await markRemoteRun(contextFolder, context, scope);
  const name = randomBytes(8).toString('hex');
  const folder = catalogPath(contextFolder, runsFolderName, name);
  const remove = () => removeWithRetry(folder, { recursive: true, force: true }).catch(() => undefined);
  try {
    await writeCatalogFile(contextFolder, [runsFolderName, name, runFileName], { context, scope, started: Date.now() });
    const heartbeat = await claimFolder(folder);
    return () => heartbeat.stop().then(remove);
  } catch (error) {
    await remove();
    throw error;
  }
}

/** @throws BackupError `storageDenied`, `storageUnavailable` */
export async function findKilledRuns(contextFolder: string, context: string): Promise<KilledRun[]> {
  if (!traitsOf(contextFolder).hasLocks) return await findKilledRemoteRuns(contextFolder, context);
  const runs: KilledRun[] = [];
  for (const name of (await listCatalogFolder(contextFolder, runsFolderName)).folders) {
    const path = catalogPath(contextFolder, runsFolderName, name);
    const json = await readCatalogFile(joinPath(path, runFileName), maxFileBytes);
    if (json?.['context'] === context && (await wasKilled(path).catch(() => false)))
      runs.push({ path, scope: decodeScope(objectOf(json['scope'])), started: numberOf(json['started']) });
  }
  return runs;
}

async function wasKilled(marker: string): Promise<boolean> {
  return (await isAbandoned(marker)) && !(await mayOwnerBeSuspended(marker));
}
