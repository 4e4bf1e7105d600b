import { randomBytes } from 'node:crypto';
import { storageOf } from '../../storage/storageOf';
import { inParallel } from '../../util/async/inParallel';
import { stringifyJson } from '../../util/json/losslessJson';
import { decodeAcceptances, decodeFindings, decodeObservations, type HistoryLog } from '../judgement/records';
import { catalogPath, folderExists, listCatalogFolder, readCatalogFile, writeCatalogFile } from './catalogFolder';

const folderName = 'history';
const maxConcurrentReads = 8;
const maxFileBytes = 64 * 1024 * 1024;

/**
 * Writes entries to a new file in the history log of a context's folder. Does nothing if there are no entries, or if
 * the folder does not exist and therefore has no backups.
 *
 * @throws BackupError An error of the storage.
 */
export async function appendToHistory(contextFolder: string, context: string, log: Partial<HistoryLog>): Promise<void> {
  const { observations = [], acceptances = [], findings = [] } = log;
  if (observations.length + acceptances.length + findings.length === 0 || !(await folderExists(contextFolder))) return;
  // Name the file after the time in microseconds, to preserve the order of entries written in the same millisecond.
  const name = `${Math.round((performance.timeOrigin + performance.now()) * 1000)}-${randomBytes(4).toString('hex')}.json`;
  await writeCatalogFile(contextFolder, [folderName, name], { context, observations, acceptances, findings });
}

/**
 * Reads the log of a context's folder, skipping damaged files.
 *
 * @throws BackupError `storageDenied`, `storageUnavailable`
 */
export async function readHistory(contextFolder: string, context: string): Promise<HistoryLog> {
  return mergeHistoryLogs((await readHistoryFiles(contextFolder, context)).map(({ log }) => log));
}

/** Combines the logs of several folders. */
export function mergeHistoryLogs(logs: readonly HistoryLog[]): HistoryLog {
  return {
    // Deduplicate, because an operation records the same stream states in every backup location.
    observations: [
      ...new Map(logs.flatMap(({ observations }) => observations).map((each) => [stringifyJson(each), each])).values(),
    ],
    acceptances: logs.flatMap(({ acceptances }) => acceptances),
    findings: logs.flatMap(({ findings }) => findings),
  };
}

/**
 * Copies the files of a history log that another folder lacks, so that both reach the same judgement.
 *
 * @throws BackupError An error of the storage.
 */
export async function copyHistory(sourceFolder: string, targetFolder: string, context: string): Promise<void> {
  const existing = new Set(await listHistoryFiles(targetFolder));
  for (const { name, log } of await readHistoryFiles(sourceFolder, context, (each) => !existing.has(each)))
    await writeCatalogFile(targetFolder, [folderName, name], { context, ...log });
}

/** Deletes the files that are no longer needed. Never throws. */
export async function trimHistory(
  contextFolder: string,
  context: string,
  isNeeded: (log: HistoryLog, writtenAt: number) => boolean,
): Promise<void> {
  for (const { name, log } of await readHistoryFiles(contextFolder, context).catch(() => [])) {
    const writtenAt = parseInt(name, 10) / 1000;
    if (Number.isNaN(writtenAt) || isNeeded(log, writtenAt)) continue;
    const path = catalogPath(contextFolder, folderName, name);
    await storageOf(path)
      .remove(path)
      .catch(() => undefined);
  }
}

async function listHistoryFiles(contextFolder: string): Promise<string[]> {
  const { files } = await listCatalogFolder(contextFolder, folderName);
  return files.map(({ name }) => name).filter((name) => name.endsWith('.json'));
}

async function readHistoryFiles(
  contextFolder: string,
  context: string,
  isSelected: (name: string) => boolean = () => true,
): Promise<{ name: string; log: HistoryLog }[]> {
  const names = (await listHistoryFiles(contextFolder)).filter(isSelected);
  const files = await inParallel(names, maxConcurrentReads, async (name) => {
    const json = await readCatalogFile(catalogPath(contextFolder, folderName, name), maxFileBytes);
    if (json?.['context'] !== context) return [];
    const log = {
      observations: decodeObservations(json),
      acceptances: decodeAcceptances(json),
      findings: decodeFindings(json),
    };
    return [{ name, log }];
  });
  return files.flat();
}
