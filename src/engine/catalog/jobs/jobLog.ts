import { basename } from 'node:path';
import { overwriteIfDiskFull } from '../../disk/overwriteIfDiskFull';
import type { JsonObject, JsonValue } from '../../model';
import { listOf, numberOf, objectOf, textOf } from '../../nats/api/replies';
import { traitsOf } from '../../storage/address';
import { localStorage } from '../../storage/localStorage';
import { stringifyJson } from '../../util/json/losslessJson';
import { decodeScope, scopeFileNameOf, type BackupScope } from '../backupScope';
import { catalogPath, listCatalogFolder, readCatalogFile, writeCatalogFile } from '../logs/catalogFolder';
import { diskFullSummary, listDiskFullMarkers, recordRun, scheduleMarkerKey } from './diskFullMarkers';
import { findKilledRuns } from './runMarkers';

/** One run of a backup job. */
export interface JobRun {
  /** End time in milliseconds since 1970, or the start time if the run was killed. */
  ended: number;
  durationMs: number;
  exitCode: number;
  /** Summary of the run, without secrets. */
  summary: string;
  /** Total size of the archives. */
  bytes: number;
  /** Number of streams by outcome. */
  outcomes: Record<JobOutcome, number>;
  /** The only streams that the run did not save completely. Undefined if any stream of its scope may be affected. */
  failedStreams?: string[];
  /** Present if the run saved nothing, because the account has never had a selected stream. */
  isSkipped?: true;
}

/** A run that did not succeed. */
type JobFailure = Pick<JobRun, 'ended' | 'exitCode' | 'summary'>;

type JobOutcome = 'complete' | 'incomplete' | 'failed';

/** The state of a backup job. Each job has its own file, so that no job overwrites the failure of another. */
export interface JobRecord {
  scope: BackupScope;
  lastRun: JobRun;
  /** End of the last successful run, in milliseconds since 1970. Zero if there was none. */
  lastSuccess: number;
  /** Start of the last run that kept a set, in milliseconds since 1970, and the streams in that set. */
  lastSet?: { started: number; streams: string[] } | undefined;
  /** The most recent failures other than `lastRun`, oldest first. Absent if there are none. */
  earlierFailures?: JobFailure[];
  /** Paths of the files and folders that hold this state. */
  paths: string[];
}

const folderName = 'jobs';
const killedSummary = 'The process was killed or its machine stopped. Check its memory and time limits.';
const remoteKilledSummary =
  'The process was killed, or its machine stopped or lost access to the bucket. Check its memory and time limits.';
const maxEarlierFailures = 50;
const maxFileBytes = 16 * 1024 * 1024;

/**
 * Stores the last run of a job, and removes the local markers of its killed runs. If the disk is too full for the record,
 * leaves a marker for a failed run.
 *
 * The streams in `deleted` are removed from the job's last set, because a prune may release their backups.
 *
 * @returns The job's new state, even if it could not be stored. It lacks the earlier runs if they could not be read.
 */
export async function recordJobRun(
  contextFolder: string,
  context: string,
  { scope, lastRun, lastSet, deleted = [] }: Pick<JobRecord, 'scope' | 'lastRun' | 'lastSet'> & { deleted?: string[] },
  onError: (error: unknown) => void,
): Promise<JobRecord> {
  const name = scopeFileNameOf(scope);
  const path = catalogPath(contextFolder, folderName, name);
  const run = { key: basename(name, '.json'), ended: lastRun.ended, hasFailed: lastRun.exitCode !== 0 };
  const job = { scope, lastRun, lastSuccess: lastRun.exitCode === 0 ? lastRun.ended : 0, lastSet };
  const write = async () => {
    const previous = (await readJobs(contextFolder, context)).find((each) => scopeFileNameOf(each.scope) === name);
    job.lastSuccess ||= previous?.lastSuccess ?? 0;
    const deletedStreams = new Set(deleted);
    job.lastSet ??= previous?.lastSet && {
      ...previous.lastSet,
      streams: previous.lastSet.streams.filter((stream) => !deletedStreams.has(stream)),
    };
    const failures = keepFailures(previous === undefined ? [] : listJobFailures(previous));
    const content = { context, ...job, ...failures };
    const replace = () => writeCatalogFile(contextFolder, [folderName, name], content);
    await (traitsOf(path).isOnDisk ? overwriteIfDiskFull(path, `${stringifyJson(content)}\n`, replace) : replace());
    const markers = (previous?.paths ?? []).filter((each) => each !== path && traitsOf(each).hasLocks);
    for (const marker of markers) await localStorage.removeFolder(marker);
  };
  await recordRun(contextFolder, run, write).catch(onError);
  return { ...job, paths: [path] };
}

/**
 * Reads the state of a context's jobs, including their killed and unrecorded runs. Skips damaged files.
 *
 * @throws BackupError `storageDenied`, `storageUnavailable`
 */
export async function readJobs(contextFolder: string, context: string): Promise<JobRecord[]> {
  const jobs = new Map<string, JobRecord>();
  // Read the markers first, because a job that finishes writes its record before it removes them.
  const killedRuns = await findKilledRuns(contextFolder, context);
  const diskFullMarkers = await listDiskFullMarkers(contextFolder);
  for (const { name } of (await listCatalogFolder(contextFolder, folderName)).files) {
    const path = catalogPath(contextFolder, folderName, name);
    const json = await readCatalogFile(path, maxFileBytes);
    if (json?.['context'] !== context) continue;
    const scope = decodeScope(objectOf(json['scope']));
    // Skip temporary files and the copies that sync tools create.
    if (name !== scopeFileNameOf(scope)) continue;
    const lastRun = toJobRun(objectOf(json['lastRun']));
    const lastSuccess = toTime(json['lastSuccess']);
    const failures = keepFailures(listOf(json['earlierFailures']).map(objectOf).map(toJobRun));
    jobs.set(name, { scope, lastRun, lastSuccess, lastSet: toLastSet(json['lastSet']), ...failures, paths: [path] });
  }
  const unrecordedRuns = [
    ...killedRuns.map(({ path, scope, started }) => {
      return { path, scope, ended: started, summary: traitsOf(path).hasLocks ? killedSummary : remoteKilledSummary };
    }),
    // A marker cannot hold the scope, so a job without a record is assumed to back up everything.
    ...diskFullMarkers
      .filter(({ key }) => key !== scheduleMarkerKey)
      .map(({ path, key, ended }) => {
        const scope = jobs.get(`${key}.json`)?.scope ?? { data: true, consumers: true };
        return { path, scope, ended, summary: diskFullSummary };
      }),
  ];
  for (const { path, scope, ended, summary } of unrecordedRuns) {
    const failed = toJobRun({ ended, exitCode: 1, summary });
    const name = scopeFileNameOf(scope);
    const { lastRun = failed, lastSuccess = 0, lastSet, earlierFailures = [], paths = [] } = jobs.get(name) ?? {};
    const [newest, other] = lastRun.ended > failed.ended ? [lastRun, failed] : [failed, lastRun];
    const failures = keepFailures(other === newest ? [] : [...earlierFailures, other]);
    jobs.set(name, { scope, lastRun: newest, lastSuccess, lastSet, ...failures, paths: [...paths, path] });
  }
  return [...jobs.values()];
}

/** Returns the recorded runs of a job that did not succeed, including its last run. */
export function listJobFailures({ earlierFailures = [], lastRun }: JobRecord): JobFailure[] {
  return lastRun.exitCode === 0 ? earlierFailures : [...earlierFailures, lastRun];
}

function keepFailures(runs: readonly JobFailure[]): Pick<JobRecord, 'earlierFailures'> {
  const earlierFailures = runs
    .flatMap(({ ended, exitCode, summary }) => (exitCode === 0 ? [] : { ended, exitCode, summary }))
    .sort((a, b) => a.ended - b.ended)
    .slice(-maxEarlierFailures);
  return earlierFailures.length === 0 ? {} : { earlierFailures };
}

function toJobRun({
  ended,
  durationMs,
  exitCode,
  summary,
  bytes,
  outcomes,
  failedStreams,
  isSkipped,
}: JsonObject): JobRun {
  const { complete, incomplete, failed } = objectOf(outcomes);
  return {
    ended: toTime(ended),
    durationMs: numberOf(durationMs),
    exitCode: numberOf(exitCode),
    summary: textOf(summary),
    bytes: numberOf(bytes),
    outcomes: { complete: numberOf(complete), incomplete: numberOf(incomplete), failed: numberOf(failed) },
    ...(failedStreams !== undefined && { failedStreams: listOf(failedStreams).map(textOf) }),
    ...(isSkipped === true && { isSkipped }),
  };
}

function toLastSet(value: JsonValue | undefined): JobRecord['lastSet'] {
  const { started, streams } = objectOf(value);
  return streams === undefined ? undefined : { started: toTime(started), streams: listOf(streams).map(textOf) };
}

function toTime(value: JsonValue | undefined): number {
  return new Date(numberOf(value)).getTime() || 0;
}
