/**
 * The run marker of a backup job in object storage. Each job has one marker, which is overwritten and never deleted, so
 * that nothing accumulates with credentials that cannot delete.
 */
import { randomBytes } from 'node:crypto';
import type { JsonObject } from '../../model';
import { numberOf, objectOf, textOf } from '../../nats/api/replies';
import { storageOf } from '../../storage/storageOf';
import { decodeScope, scopeFileNameOf, type BackupScope } from '../backupScope';
import {
  catalogPath,
  listCatalogFolder,
  readCatalogFile,
  runsFolderName,
  writeCatalogFile,
} from '../logs/catalogFolder';

export interface KilledRun {
  /** Path of the run's marker. */
  path: string;
  scope: BackupScope;
  /** Start time in milliseconds since 1970. */
  started: number;
}

interface MarkedRun {
  id: string;
  /** Start time by the clock of the run's machine, in milliseconds since 1970. */
  started: number;
  /** Time of the run's last heartbeat by the store's clock, in milliseconds since 1970. */
  seen: number;
}

const heartbeatIntervalMs = 2 * 60_000;
/** Time without a heartbeat after which a run counts as killed, in milliseconds. */
const heartbeatTimeoutMs = 10 * 60_000;
const maxFileBytes = 16 * 1024 * 1024;

/**
 * Writes the marker of a job, and refreshes it until the returned function is called. That function never throws.
 *
 * @throws BackupError An error of the storage.
 */
export async function markRemoteRun(
  contextFolder: string,
  context: string,
  scope: BackupScope,
  intervalMs = heartbeatIntervalMs,
): Promise<() => Promise<void>> {
  const names = [runsFolderName, scopeFileNameOf(scope)];
  const path = catalogPath(contextFolder, ...names);
  const run = { id: randomBytes(8).toString('hex'), started: Date.now() };
  const beat = async () => {
    const file = await storageOf(path).stat(path);
    const runs = file === undefined ? [] : listRuns(await readCatalogFile(path, maxFileBytes), file.modified);
    // Keep the oldest unfinished run. Otherwise a job that is killed and restarted every few minutes would always have a
    // fresh marker. If that run is alive, its next heartbeat replaces the entry.
    const earlier = runs.find(({ id }) => id !== run.id);
    await writeCatalogFile(contextFolder, names, { context, scope, run, ...(earlier && { earlier }) });
  };
  await beat();
  let pendingBeat: Promise<unknown> | undefined;
  const timer = setInterval(() => {
    pendingBeat ??= beat()
      .catch(() => undefined)
      .finally(() => (pendingBeat = undefined));
  }, intervalMs).unref();
  return async () => {
    clearInterval(timer);
    await pendingBeat;
    await writeCatalogFile(contextFolder, names, { context, scope }).catch(() => undefined);
  };
}

/** @throws BackupError `storageDenied`, `storageUnavailable` */
export async function findKilledRemoteRuns(contextFolder: string, context: string): Promise<KilledRun[]> {
  const { files, time } = await listCatalogFolder(contextFolder, runsFolderName);
  const killed: KilledRun[] = [];
  for (const { name, modified } of files) {
    const path = catalogPath(contextFolder, runsFolderName, name);
    const json = await readCatalogFile(path, maxFileBytes);
    if (json?.['context'] !== context) continue;
    const last = listRuns(json, modified).findLast(({ seen }) => time - seen > heartbeatTimeoutMs);
    if (last !== undefined) killed.push({ path, scope: decodeScope(objectOf(json['scope'])), started: last.started });
  }
  return killed;
}

/** Returns the unfinished runs of a marker that was written at `modified`, in the order of their last heartbeats. */
function listRuns({ run, earlier }: JsonObject = {}, modified: number): MarkedRun[] {
  return [earlier, run]
    .filter((each) => each !== undefined)
    .map(objectOf)
    .map(({ id, started, seen = modified }) => ({ id: textOf(id), started: numberOf(started), seen: numberOf(seen) }));
}
