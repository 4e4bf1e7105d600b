import { randomUUID } from 'node:crypto';
import { rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { backup } from '../../../src/engine/jobs/backup/backup';
import { planRestore } from '../../../src/engine/jobs/restore/plan/planRestore';
import { restore } from '../../../src/engine/jobs/restore/restore';
import type { RestorePlan } from '../../../src/engine/jobs/restore/plan/restorePlan';
import type { ReplaceRequest } from '../../../src/engine/jobs/restore/replace/replaceStream';
import { runOperation, type OperationContext } from '../../../src/engine/jobs/run/operationContext';
import type { ConnectionSettings } from '../../../src/engine/model';
import { type Emit, type RunEvent } from '../../../src/engine/progress';
import type { BackupResult, RestoreResult, StreamRestoreResult } from '../../../src/engine/results/runResults';
import type { Runtime } from '../../../src/engine/transfer/threads/workerPool';
import { WorkerThreads } from '../../../src/engine/transfer/threads/workerThreads';
import { neverAborted } from '../../../src/engine/util/async/abort';
import { testKeyring } from '../encryption/testKeys';
import { repositoryRoot } from '../servers/tools';
import type { BackupRequest } from '../../../src/engine/jobs/backup/backupRequest';

/** Path of the bundled worker, which users run too. It starts four times as fast as the compiled modules. */
export const workerFile = join(repositoryRoot, 'dist', 'worker.js');

/** The threads of all tests, and the keys that the current test has set. */
export const runtime: Runtime = { threads: new WorkerThreads(workerFile), keyring: testKeyring };

/** Parent of the safety folders of the requests that name none. */
const safetyRoot = join(tmpdir(), `safety-${randomUUID()}`);
process.on('exit', () => rmSync(safetyRoot, { recursive: true, force: true }));

export function createContext(signal: AbortSignal = neverAborted, emit: Emit = () => undefined): OperationContext {
  return { ...runtime, signal, emit };
}

/** Returns a context in which the user allows unencrypted messages. */
export function allowPlaintext(ctx: OperationContext): OperationContext {
  return { ...ctx, plaintextPolicy: { listLocations: () => [], isAllowed: () => true, advise: () => '' } };
}

/** Returns connection settings for a server without authentication. */
export function plainSettings(url: string, context = 'test'): ConnectionSettings {
  return { context, servers: [new URL(url).host], credentials: {}, apiPrefix: '$JS.API' };
}

/** The result of an operation, with all of its events and log messages. */
export interface CompletedRun<Result> {
  result: Result;
  messages: string[];
  events: RunEvent[];
}

/**
 * Runs an operation to completion and collects its events.
 *
 * @param onEvent Receives one event at a time, and does not hold up the operation.
 */
export async function finishRun<Result>(
  start: (ctx: OperationContext) => Promise<Result>,
  signal?: AbortSignal,
  onEvent: (event: RunEvent) => unknown = () => undefined,
): Promise<CompletedRun<Result>> {
  const events: RunEvent[] = [];
  let handled: Promise<unknown> = Promise.resolve();
  const emit = (event: RunEvent) => {
    events.push(event);
    handled = handled.then(() => onEvent(event));
    handled.catch(() => undefined);
  };
  const result = await runOperation(createContext(signal, emit), start).finally(() => handled);
  const messages = events.flatMap((event) => (event.kind === 'message' ? [event.text] : []));
  return { result, messages, events };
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
    toolVersion: '0.0.0',
    ...extra,
  };
}

/**
 * Returns a request to restore every stream in the backup at `source`. The restore fails for streams that already
 * exist. By default, each request has its own safety folder, and so finds no record of another restore.
 */
export function restoreRequest(
  settings: ConnectionSettings,
  source: string,
  extra: Partial<ReplaceRequest> = {},
): ReplaceRequest {
  return {
    settings,
    source,
    existing: 'fail',
    overrides: {},
    confirmedDeletions: [],
    parallel: 2,
    safetyFolder: join(safetyRoot, randomUUID()),
    toolVersion: '0.0.0',
    ...extra,
  };
}

/** Runs a backup to completion. */
export async function runBackup(
  request: BackupRequest,
  signal: AbortSignal = neverAborted,
): Promise<CompletedRun<BackupResult>> {
  return await finishRun((ctx) => backup(request, ctx), signal);
}

/** Plans a restore and runs it. */
export async function runRestore(
  request: ReplaceRequest,
  signal: AbortSignal = neverAborted,
): Promise<CompletedRun<RestoreResult> & { plan: RestorePlan }> {
  const plan = (await finishRun((ctx) => planRestore(request, ctx), signal)).result;
  return { plan, ...(await finishRun((ctx) => restore(request, plan, ctx), signal)) };
}

/**
 * Restores even the streams that the plan rejects, so that a test can show the server behavior that justifies the
 * rejection.
 */
export async function forceRejectedRestore(request: ReplaceRequest, plan: RestorePlan): Promise<StreamRestoreResult[]> {
  const streams = plan.streams.map((planned) =>
    planned.action === 'refused' ? { ...planned, action: 'restore' as const } : planned,
  );
  return (await finishRun((ctx) => restore(request, { ...plan, streams }, ctx))).result.streams;
}
