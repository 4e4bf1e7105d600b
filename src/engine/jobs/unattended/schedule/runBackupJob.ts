import { contextFolderIn } from '../../../backupSet/layout/names';
import { isCompleteBackup } from '../../../backupSet/manifest/manifest';
import { scopeFileNameOf, type BackupScope } from '../../../catalog/backupScope';
import { readJobs, recordJobRun, type JobRecord, type JobRun } from '../../../catalog/jobs/jobLog';
import { markRunInProgress } from '../../../catalog/jobs/runMarkers';
import { folderExists } from '../../../catalog/logs/catalogFolder';
import { messageOf, toPlainError, type PlainError } from '../../../errors';
import type { ConnectionSettings } from '../../../model';
import type { BackupResult, StreamBackupResult } from '../../../results/runResults';
import { assertNotAsOf } from '../../../storage/address';
import { raceWithAbort, waitUnlessAborted } from '../../../util/async/abort';
import { hasPatternsOrExclusions } from '../../../util/streamSelection';
import { assessBackup } from '../../backup/assessBackup';
import { backup } from '../../backup/backup';
import type { BackupRequest } from '../../backup/backupRequest';
import { reportError, toStoredSummary, type RunReport } from '../../run/assessment';
import { exitCodes } from '../../run/exitCodes';
import type { OperationContext } from '../../run/operationContext';
import { removeLeftovers } from '../../sets/removeLeftovers';
import { skipIfUnused, type SkippableRequest } from './skipIfUnused';

interface BackupJobRequest
  extends
    Omit<BackupRequest, 'settings' | 'streams' | 'selection' | 'safety'>,
    BackupScope,
    Pick<SkippableRequest, 'context' | 'skipsUnused'> {
  /** Returns the connection settings. If it throws, the run is recorded as failed. */
  resolveSettings: () => Promise<ConnectionSettings>;
  /** Whether a user sees the result on a terminal. A mistyped selection then creates no job. Default: false. */
  isAttended?: boolean;
}

type BackupJobOutcome = RunReport & ({ result: BackupResult } | { error: PlainError });

/** Time to wait for the record of a canceled run, in milliseconds. A hung disk or bucket must not block the cancellation. */
const canceledRecordTimeoutMs = 2000;

/**
 * Runs an unattended backup: removes the leftovers of killed runs, backs up, and records the outcome in the location.
 * Never throws.
 */
export async function runBackupJob(
  request: BackupJobRequest,
  ctx: OperationContext,
): Promise<BackupJobOutcome & { job: JobRecord; isSkipped?: true }> {
  const started = Date.now();
  const startTime = performance.now();
  const { context, streams, exclude, data, consumers } = request;
  const scope = { ...(streams && { streams }), ...(exclude && { exclude }), data, consumers };
  const contextFolder = contextFolderIn(request.backupFolder, context);
  let marked: Promise<(() => Promise<void>) | undefined> | undefined;
  let outcome: BackupJobOutcome;
  let isReadOnly = true;
  let settings: ConnectionSettings | undefined;
  try {
    assertNotAsOf(request.backupFolder);
    isReadOnly = false;
    settings = await request.resolveSettings();
    // If the location is not writable, the backup reports that.
    marked = removeLeftovers(contextFolder, ctx)
      .then(() => markRunInProgress(contextFolder, context, scope))
      .catch(() => undefined);
    await raceWithAbort(marked, ctx.signal, 'The backup');
    outcome = await backUpScope(request, settings, ctx);
  } catch (error) {
    outcome = { ...reportError(error), error: toPlainError(error) };
  }
  const found = 'error' in outcome ? outcome : outcome.result;
  const skipped =
    settings && !('mayLackStreams' in found)
      ? await skipIfUnused({ ...request, settings }, found, ctx.signal)
      : undefined;
  const lastRun: JobRun = {
    ...toJobRun(skipped ?? outcome, Math.round(performance.now() - startTime)),
    ...(skipped && { isSkipped: true }),
  };
  const saved = listSavedStreams(outcome).map(({ name }) => name);
  const lastSet = saved.length === 0 ? undefined : { started, streams: saved };
  const deleted = 'result' in outcome ? listDeletedStreams(outcome.result) : [];
  let job: JobRecord = {
    scope,
    lastRun,
    lastSuccess: lastRun.exitCode === exitCodes.ok ? lastRun.ended : 0,
    paths: [],
  };
  const record = async () => {
    const removeMarker = await marked;
    // A misspelled context, whose settings cannot be resolved, gets no folder.
    if (marked === undefined && !(await folderExists(contextFolder).catch(() => false))) return;
    const warn = (error: unknown) =>
      ctx.emit({
        kind: 'message',
        level: 'warning',
        text: `Could not record this run for status: ${messageOf(error)}`,
      });
    const isMistyped =
      !skipped &&
      request.isAttended &&
      lacksOnlyUnknownStreams(outcome, scope) &&
      (await isNewJob(contextFolder, context, scope));
    if (!isMistyped) job = await recordJobRun(contextFolder, context, { scope, lastRun, lastSet, deleted }, warn);
    await removeMarker?.();
  };
  if (!isReadOnly) await waitUnlessAborted(record(), ctx.signal, canceledRecordTimeoutMs);
  return { ...(skipped ?? outcome), job };
}

/** Returns whether a run failed only because its names or patterns match no stream. */
function lacksOnlyUnknownStreams(outcome: BackupJobOutcome, scope: BackupScope): boolean {
  if (outcome.status === 'ok' || scope.streams === undefined || !('result' in outcome)) return false;
  const { streams, mayLackStreams } = outcome.result;
  return (
    mayLackStreams === undefined &&
    streams.every((each) => isCompleteBackup(each) || each.error?.code === 'streamNotFound')
  );
}

/** Returns whether a location is known to have no record of a job. Never throws. */
async function isNewJob(contextFolder: string, context: string, scope: BackupScope): Promise<boolean> {
  const jobs = await readJobs(contextFolder, context).catch(() => undefined);
  return jobs?.every((job) => scopeFileNameOf(job.scope) !== scopeFileNameOf(scope)) ?? false;
}

async function backUpScope(
  { streams, exclude, ...request }: BackupJobRequest,
  settings: ConnectionSettings,
  ctx: OperationContext,
): Promise<BackupJobOutcome> {
  const selection = { ...(streams && { streams: [...streams] }), ...(exclude && { exclude: [...exclude] }) };
  const needsListing = hasPatternsOrExclusions(selection);
  const choice = needsListing ? { selection } : selection;
  const result = await backup({ ...request, settings, ...choice }, ctx);
  const report = { ...assessBackup(result, selection), result };
  if (needsListing && result.streams.length === 0)
    return { ...report, summary: 'No stream matches --stream and --exclude. No backup was created.' };
  return report;
}

function listDeletedStreams({ missingStreams = [], resets = [] }: BackupResult): string[] {
  const lost = new Set(resets.map(({ stream }) => stream));
  return missingStreams.filter((stream) => !lost.has(stream));
}

function listSavedStreams(outcome: BackupJobOutcome): StreamBackupResult[] {
  if (!('result' in outcome) || outcome.result.directory === undefined) return [];
  return outcome.result.streams.filter(({ outcome: each }) => each === 'backedUp' || each === 'configurationOnly');
}

function toJobRun(outcome: BackupJobOutcome, durationMs: number): JobRun {
  const result = 'result' in outcome ? outcome.result : undefined;
  const streams = result?.streams ?? [];
  const saved = listSavedStreams(outcome);
  const complete = new Set(saved.filter(isCompleteBackup));
  const failedStreams = streams.filter((stream) => !complete.has(stream)).map(({ name }) => name);
  const lastDetail = outcome.details.at(-1);
  const summary = lastDetail === undefined ? outcome.summary : `${lastDetail} ${outcome.summary}`;
  return {
    ended: Date.now(),
    durationMs,
    exitCode: exitCodes[outcome.status],
    summary: toStoredSummary(summary),
    bytes: saved.reduce((sum, { archiveBytes }) => sum + archiveBytes, 0),
    outcomes: {
      complete: complete.size,
      incomplete: saved.length - complete.size,
      failed: streams.length - saved.length,
    },
    ...(failedStreams.length > 0 && result?.mayLackStreams === undefined && { failedStreams }),
  };
}
