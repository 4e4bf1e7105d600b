import { randomBytes } from 'node:crypto';
import type { JsonObject } from '../model';
import { listOf, numberOf, objectOf, textOf } from '../nats/api/replies';
import { storageOf } from '../storage/storageOf';
import { inParallel } from '../util/inParallel';
import { stringifyJson } from '../util/json/losslessJson';
import { catalogPath, folderExists, listCatalogFolder, readCatalogFile, writeCatalogFile } from './catalogFolder';

/** The state of a stream between two backups, recorded before or after an operation. */
export interface StreamObservation {
  stream: string;
  /** Time at which the stream's state was recorded, in milliseconds since the Unix epoch. */
  time: number;
  /** Stream state as encoded by `encodeSample`. Undefined if the stream did not exist. */
  sample?: JsonObject;
  /** Whether the user confirmed the change that led to this state. If so, lost messages are not reported as a reset. */
  isConfirmed: boolean;
}

/**
 * Record that the user accepted a stream's loss of messages (a reset). The reset is identified by the period in which
 * the backups of the lost messages were taken.
 */
export interface ResetAcceptance {
  stream: string;
  /** Start of the period, in milliseconds since the Unix epoch. */
  from: number;
  /** Inclusive end of the period, in milliseconds since the Unix epoch. */
  through: number;
}

/**
 * Events other than backups that affected a context's streams. If the log is lost, more resets are reported, but no
 * additional sets are pruned.
 */
export interface HistoryLog {
  observations: StreamObservation[];
  acceptances: ResetAcceptance[];
}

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
  const { observations = [], acceptances = [] } = log;
  if (observations.length + acceptances.length === 0 || !(await folderExists(contextFolder))) return;
  // Name the file after the time in microseconds, to preserve the order of entries written in the same millisecond.
  const name = `${Math.round((performance.timeOrigin + performance.now()) * 1000)}-${randomBytes(4).toString('hex')}.json`;
  await writeCatalogFile(contextFolder, [folderName, name], { context, observations, acceptances });
}

/**
 * Reads the log of a context's folder, skipping damaged files.
 *
 * @throws BackupError `storageDenied`, `storageUnavailable`
 */
export async function readHistory(contextFolder: string, context: string): Promise<HistoryLog> {
  const files = await readHistoryFiles(contextFolder, context);
  return {
    observations: files.flatMap(({ observations }) => observations),
    acceptances: files.flatMap(({ acceptances }) => acceptances),
  };
}

/** Combines the logs of several folders. */
export function mergeHistoryLogs(logs: readonly HistoryLog[]): HistoryLog {
  return {
    // Deduplicate, because an operation records the same stream states in every backup location.
    observations: [
      ...new Map(logs.flatMap(({ observations }) => observations).map((each) => [stringifyJson(each), each])).values(),
    ],
    acceptances: logs.flatMap(({ acceptances }) => acceptances),
  };
}

/** Deletes history files whose entries all predate `oldest`, in milliseconds since the Unix epoch. Never throws. */
export async function trimHistory(contextFolder: string, context: string, oldest: number): Promise<void> {
  for (const { path, observations, acceptances } of await readHistoryFiles(contextFolder, context).catch(() => [])) {
    const isNeeded =
      observations.some(({ time }) => time >= oldest) || acceptances.some(({ through }) => through >= oldest);
    if (!isNeeded)
      await storageOf(path)
        .remove(path)
        .catch(() => undefined);
  }
}

async function readHistoryFiles(contextFolder: string, context: string): Promise<(HistoryLog & { path: string })[]> {
  const names = (await listCatalogFolder(contextFolder, folderName)).files.map(({ name }) => name);
  const paths = names
    .filter((name) => name.endsWith('.json'))
    .map((name) => catalogPath(contextFolder, folderName, name));
  const files = await inParallel(paths, maxConcurrentReads, async (path) => {
    const json = await readCatalogFile(path, maxFileBytes);
    if (json?.['context'] !== context) return [];
    const entries = (list: string) => listOf(json[list]).map(objectOf);
    const observations = entries('observations').map(toObservation);
    return [{ path, observations, acceptances: entries('acceptances').map(toAcceptance) }];
  });
  return files.flat();
}

function toObservation({ stream, time, sample, isConfirmed }: JsonObject): StreamObservation {
  const observation = { stream: textOf(stream), time: numberOf(time), isConfirmed: isConfirmed === true };
  return sample === undefined ? observation : { ...observation, sample: objectOf(sample) };
}

function toAcceptance({ stream, from, through }: JsonObject): ResetAcceptance {
  return { stream: textOf(stream), from: numberOf(from), through: numberOf(through) };
}
