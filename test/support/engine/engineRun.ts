import { join } from 'node:path';
import { backup } from '../../../src/engine/jobs/backup/backup';
import { planRestore } from '../../../src/engine/jobs/restore/plan/planRestore';
import { uploadStreams } from '../../../src/engine/jobs/restore/upload/uploadStreams';
import type { RestorePlan, RestoreRequest } from '../../../src/engine/jobs/restore/plan/restorePlan';
import type { ConnectionSettings } from '../../../src/engine/model';
import type { RunEvent } from '../../../src/engine/progress';
import type { BackupResult, RestoreResult, StreamRestoreResult } from '../../../src/engine/results/runResults';
import { repositoryRoot } from '../servers/tools';
import type { BackupRequest } from '../../../src/engine/jobs/backup/common/backupRequest';

const neverAborted = new AbortController().signal;

/** Path of the bundled worker, which users run too. It starts four times as fast as the compiled modules. */
export const workerFile = join(repositoryRoot, 'dist', 'worker.js');

/** Returns connection settings for a server without authentication. */
export function plainSettings(url: string, context = 'test'): ConnectionSettings {
  return { context, servers: [new URL(url).host], credentials: {}, apiPrefix: '$JS.API' };
}

/** The result of an operation, with all of its events and log messages. */
export interface CompletedRun<Result> {
  result: Result;
  messages: string[];
  events: RunEvent<Result>[];
}

/** Runs an operation to completion and collects its events. */
export async function finishRun<Result>(run: AsyncIterable<RunEvent<Result>>): Promise<CompletedRun<Result>> {
  const events: RunEvent<Result>[] = [];
  for await (const event of run) events.push(event);
  const last = events.at(-1);
  if (last?.kind !== 'finished') throw new Error('the run ended without a result');
  const messages = events.flatMap((event) => (event.kind === 'message' ? [event.text] : []));
  return { result: last.result, messages, events };
}

/** Returns a request to back up every stream of a server, including its data. */
export function backupRequest(
  settings: ConnectionSettings,
  backupFolder: string,
  extra: Partial<BackupRequest> = {},
): BackupRequest {
  return {
    settings,
    backupFolder,
    data: true,
    consumers: true,
    checkMessages: false,
    keepPartial: true,
    parallel: 2,
    workerFile,
    toolVersion: '0.0.0',
    ...extra,
  };
}

/**
 * Returns a request to restore every stream in the backup at `source`. The restore fails for streams that already
 * exist.
 */
export function restoreRequest(
  settings: ConnectionSettings,
  source: string,
  extra: Partial<RestoreRequest> = {},
): RestoreRequest {
  return { settings, source, existing: 'fail', overrides: {}, cleanUp: [], parallel: 2, workerFile, ...extra };
}

/** Runs a backup to completion. */
export async function runBackup(
  request: BackupRequest,
  signal: AbortSignal = neverAborted,
): Promise<CompletedRun<BackupResult>> {
  return await finishRun(backup(request, signal));
}

/** Plans a restore and runs it. */
export async function runRestore(
  request: RestoreRequest,
  signal: AbortSignal = neverAborted,
): Promise<CompletedRun<RestoreResult> & { plan: RestorePlan }> {
  const plan = (await finishRun(planRestore(request, signal))).result;
  return { plan, ...(await finishRun(uploadStreams(request, plan, signal))) };
}

/**
 * Restores even the streams that the plan rejects, so that a test can show the server behavior that justifies the
 * rejection.
 */
export async function forceRejectedRestore(request: RestoreRequest, plan: RestorePlan): Promise<StreamRestoreResult[]> {
  const streams = plan.streams.map((planned) =>
    planned.action === 'refused' ? { ...planned, action: 'restore' as const } : planned,
  );
  return (await finishRun(uploadStreams(request, { ...plan, streams }, neverAborted))).result.streams;
}
