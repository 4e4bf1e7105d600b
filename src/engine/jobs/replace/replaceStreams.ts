import { dirname } from 'node:path';
import { withReadLock } from '../../backupSet/manifest/readLocks';
import { BackupError, toPlainError, type PlainError } from '../../errors';
import type { RunEvent } from '../../progress';
import type { ReplacedStream, RestoreResult, StreamRestoreResult } from '../../results';
import { isInside } from '../../util/isInside';
import { probePlacement } from '../restore/probePlacement';
import { restore } from '../restore/restore';
import { notRestoredResult, type PlannedStream, type RestorePlan, type RestoreRequest } from '../restore/restorePlan';
import { forwardRunEvents } from '../run/forwardRunEvents';
import { ServerMismatch, withoutStream } from '../run/knownServer';
import { runEvents } from '../run/runEvents';
import { afterFirstWrite } from './deleteUnchanged';
import type { Replacement } from './record/operationRecord';
import { SafeDeletion } from './safeDeletion';
import { recordChanges, type SafetyBackupRequest } from './createSafetyBackup';
import { rollBackStream } from './rollback';
import { withApi } from './withApi';
import type { Observation } from '../../catalog/historyLog';
import { confirmedChange } from '../../catalog/recordObservations';
import { encodeArchiveSample } from '../../catalog/streamSample';

export type ReplaceRequest = RestoreRequest & Omit<SafetyBackupRequest, 'server'>;

type Emit = (event: RunEvent<RestoreResult>) => void;

/**
 * Runs a restore plan that can replace existing streams. Each existing stream is backed up, verified, deleted and then
 * restored from the plan's backup. If that restore fails, the stream is rolled back to its safety backup. At all times
 * the stream is either on the server or in a verified backup that the result names.
 *
 * Replaces only the streams whose names the request confirms in `cleanUp`.
 *
 * @throws BackupError as {@link restore}
 */
export function replaceStreams(
  request: ReplaceRequest,
  plan: RestorePlan,
  signal: AbortSignal,
): AsyncGenerator<RunEvent<RestoreResult>, void> {
  // Hold a read lock on the backup, because it may be the only copy of a stream that this run deletes.
  return runEvents((emit) => withReadLock(sourcesOf(plan), () => executePlan(request, plan, emit, signal), signal));
}

/** Returns the backups that a plan reads. A plan can combine streams of several sets. */
function sourcesOf({ source, streams }: RestorePlan): string[] {
  const uploads = streams.flatMap(({ upload }) => (upload?.source.manifestEntry === undefined ? [] : upload.source));
  const others = uploads.map(({ folder }) => dirname(dirname(folder))).filter((set) => !isInside(set, source));
  return [source, ...new Set(others)];
}

async function executePlan(
  request: ReplaceRequest,
  plan: RestorePlan,
  emit: Emit,
  signal: AbortSignal,
): Promise<RestoreResult> {
  const begin = performance.now();
  const streams: StreamRestoreResult[] = [];
  let { server } = plan;
  // Follow the plan's order, so that origins exist before the streams that mirror or source them.
  for (const batch of splitIntoBatches(plan.streams)) {
    const [first] = batch;
    if (first?.action !== 'replace') {
      // These streams do not exist yet, so any later backup of them is later than this time.
      const time = Date.now();
      const results = (await forwardRunEvents(restore(request, { ...plan, server, streams: batch }, signal), emit)).streams;
      await recordChanges(request, observeRestored(batch, results, time));
      streams.push(...results);
      continue;
    }
    const result = await replaceOne(request, { ...plan, server }, first, emit, signal);
    streams.push(result);
    if (result.replaced?.now !== 'asItWas') server = withoutStream(server, first.name);
  }
  return { streams, seconds: (performance.now() - begin) / 1000 };
}

/**
 * Splits the streams into batches, in order. Each replacement is a separate batch, and consecutive other streams share
 * one.
 */
function splitIntoBatches(streams: readonly PlannedStream[]): PlannedStream[][] {
  const batches: PlannedStream[][] = [];
  for (const planned of streams) {
    const last = batches.at(-1);
    if (planned.action === 'replace' || last === undefined || last[0]?.action === 'replace') batches.push([planned]);
    else last.push(planned);
  }
  return batches;
}

async function replaceOne(
  request: ReplaceRequest,
  plan: RestorePlan,
  planned: PlannedStream,
  emit: Emit,
  signal: AbortSignal,
): Promise<StreamRestoreResult> {
  const { name } = planned;
  const target = { ...request, server: plan.server };
  const deletion = new SafeDeletion(target, name, replacementOf(plan, planned), emit, signal);
  const replaced = (now: ReplacedStream['now']) => ({ steps: deletion.steps, now, ...deletion.report });
  try {
    if (!request.cleanUp.includes(name)) throw notConfirmedError(name);
    if (planned.needsPlacementProbe === true) await withApi(target, signal, (api) => probePlacement(api, planned));
    if (planned.unanswered === true) await deletion.deleteLost(planned);
    else await deletion.backUpAndDelete();
  } catch (thrown) {
    const error = toPlainError(thrown);
    const isUnchanged = deletion.report.unfinished === undefined;
    const text = isUnchanged ? `${error.message} Stream ${name} is unchanged.` : error.message;
    emit({ kind: 'message', level: 'error', text });
    const outcome = outcomeOf(error);
    return { ...notRestoredResult(planned), outcome, error, replaced: replaced(isUnchanged ? 'asItWas' : 'unknown') };
  }
  const deleted = confirmedChange(name, deletion.original);
  const time = Date.now();
  const emptied = afterFirstWrite(target, name);
  const singleStreamPlan = { ...plan, server: emptied.server, streams: [{ ...planned, action: 'restore' as const }] };
  const [result = notRestoredResult(planned)] = await tryRestore(request, singleStreamPlan, emit, signal);
  deletion.steps.push({ step: 'restore', ...(result.error === undefined ? {} : { error: result.error }) });
  // A stream that the server accepted is kept even if it differs from the backup. The result reports the differences.
  if (result.outcome === 'restored' || result.actual !== undefined) {
    await deletion.end();
    await recordChanges(request, [...deleted, ...observeRestored([planned], [result], time)]);
    return { ...result, replaced: replaced('replaced') };
  }
  const { savedIn } = deletion.report;
  if (savedIn !== undefined) {
    try {
      await deletion.step('putBack', () => rollBackStream(emptied, savedIn, name, emit));
      await deletion.end();
      emit({ kind: 'message', level: 'warning', text: `Stream ${name} was rolled back to its safety backup.` });
      return { ...result, leftBehind: 'nothing', replaced: replaced('putBack') };
    } catch (thrown) {
      const text = `The original stream ${name} was deleted and could not be rolled back. Restore it from ${savedIn}.`;
      emit({ kind: 'message', level: 'error', text: `${text} ${toPlainError(thrown).message}` });
    }
  }
  await deletion.interrupt();
  // A lost stream has no safety backup, so its only copy is the backup that was to be restored.
  return { ...result, replaced: { savedIn: plan.source, ...replaced('onlyInBackup') } };
}

/**
 * Returns the details needed to plan the restore of this stream again. A plan can combine streams from several sources.
 */
function replacementOf({ source }: RestorePlan, planned: PlannedStream): Replacement {
  const { name, renamedFrom = name, upload } = planned;
  if (upload === undefined) return { source, stream: renamedFrom, overrides: {} };
  const removed = Object.fromEntries(Object.keys(upload.source.config).map((field) => [field, null]));
  return {
    source: isInside(source, upload.source.archivePath) ? source : upload.source.folder,
    stream: renamedFrom,
    overrides: { config: { ...removed, ...upload.config } },
    inactive: planned.outputs === 'inactive',
  };
}

async function tryRestore(
  request: ReplaceRequest,
  plan: RestorePlan,
  emit: Emit,
  signal: AbortSignal,
): Promise<StreamRestoreResult[]> {
  try {
    return (await forwardRunEvents(restore(request, plan, signal), emit)).streams;
  } catch (thrown) {
    const error = toPlainError(thrown instanceof ServerMismatch ? changedAfterDeleteError(thrown) : thrown);
    return plan.streams.map((planned) => ({ ...notRestoredResult(planned), outcome: outcomeOf(error), error }));
  }
}

function changedAfterDeleteError({ difference }: ServerMismatch): BackupError {
  const text = `The stream was deleted but not restored, because the context now connects to a different server: ${difference}.`;
  return new BackupError('changedMeanwhile', text);
}

/** Returns the state of each restored stream. It lets the catalog close a reset, and detect a new one before the next backup. */
function observeRestored(
  streams: readonly PlannedStream[],
  results: readonly StreamRestoreResult[],
  time: number,
): Observation[] {
  const tryRestore = new Set(results.filter(({ outcome }) => outcome === 'restored').map(({ restoredAs }) => restoredAs));
  return streams.flatMap(({ name: stream, upload }) => {
    if (upload === undefined || !tryRestore.has(stream)) return [];
    return [
      {
        stream,
        time,
        sample: encodeArchiveSample(upload.config, upload.source.state, upload.summary),
        isConfirmed: false,
      },
    ];
  });
}

function outcomeOf({ code }: PlainError): 'cancelled' | 'failed' {
  return code === 'cancelled' ? 'cancelled' : 'failed';
}

function notConfirmedError(stream: string): BackupError {
  const text = `Replacing stream ${stream} deletes it first. To confirm, specify its name in the option "confirm".`;
  return new BackupError('confirmationRequired', text, { option: 'confirm' });
}
