import { setTimeout as delay } from 'node:timers/promises';
import { textOfWarning } from '../../run/planNotes';
import { BackupError, isBackupError, messageOf, toPlainError } from '../../../errors';
import { JetStreamApi } from '../../../nats/api/jetstreamApi';
import { orDenial } from '../../../nats/api/orDenial';
import { assertWritable } from '../../../nats/connection/readOnly';
import { type Emit, type RunEvent } from '../../../progress';
import type { RestoreResult, StreamRestoreResult } from '../../../results/runResults';
import { withWorkers, type WorkerPool } from '../../../transfer/threads/workerPool';
import { EventLoopYielder } from '../../../util/async/eventLoopYielder';
import { applyConfiguration } from '../../configuration/apply';
import type { ConfigurationPlan } from '../../configuration/plan/plan';
import { findInterruptedUploads } from '../../journal/findOperations';
import { removeRecord } from '../../journal/recordedOperation';
import { reportProgress, reportWait, type OperationContext } from '../../run/operationContext';
import { RunMeter } from '../../run/runMeter';
import type { TransferSlot } from '../../run/transferSlot';
import { assertSameServer } from '../../server/knownServer';
import { isOutage } from '../../server/outages';
import { ServerLock } from '../../server/serverLock';
import { ServerWatch } from '../../server/serverWatch';
import { openBackup } from '../../source/openBackup';
import {
  createFailedResult,
  createNotRestoredResult,
  type PlannedStream,
  type RestorePlan,
  type RestoreRequest,
} from '../plan/restorePlan';
import { isSpaceTight, selectFittingVariant } from '../plan/space/uploadSpace';
import { buildUpdateResult } from '../plan/updateExisting';
import { listInheritedValues, withResetAdvice } from './inheritedLimits';
import { RestoreScheduler } from './restoreScheduler';
import { restoreWithSourceStarts } from './sourceStarts';
import { StreamRestorer } from './streamRestorer';

/** A restore request. An update that deletes messages needs `toolVersion` for its safety backup. */
type UploadRequest = RestoreRequest & { toolVersion?: string };

/**
 * Time until a cluster has confirmed the consumers of a restored stream. It checks after 1 second (2.14) or 5 seconds
 * (2.15), and creates a consumer again if it was deleted before that.
 */
const assignmentCheckDelayMs = 6000;

/**
 * Runs a restore plan. Streams that the plan rejected or skipped are reported as such in the result, and a failed
 * stream does not stop the others. Origins are restored before the streams that mirror or source them.
 *
 * @throws BackupError if the run cannot start, for example `readOnlyContext`, or `changedMeanwhile` if the settings
 * connect to a different server than the plan's.
 */
export async function uploadStreams(
  request: UploadRequest,
  plan: RestorePlan,
  ctx: OperationContext,
): Promise<RestoreResult> {
  const backup = plan.backups.find(({ path }) => path === request.source) ?? openBackup(request.source);
  return await backup.read(() => runRestore(request, plan, ctx), ctx.signal);
}

async function runRestore(request: UploadRequest, plan: RestorePlan, ctx: OperationContext): Promise<RestoreResult> {
  assertWritable(request.settings);
  const startTime = performance.now();
  const toRestore = plan.streams.filter((planned) => planned.action === 'restore');
  const results = new Map(plan.streams.map((planned) => [planned.name, createNotRestoredResult(planned)]));
  const recordResult = (result: StreamRestoreResult) => void results.set(result.restoredAs, result);
  if (toRestore.length > 0) {
    const { safetyFolder, settings } = request;
    const earlier =
      ctx.wave?.interruptedUploads ??
      (safetyFolder === undefined ? [] : await findInterruptedUploads(safetyFolder, settings.context));
    await withWorkers(ctx, 'restore', (pool) => restoreAll(request, plan, toRestore, pool, recordResult, ctx));
    for (const { name, upload } of toRestore) {
      const result = results.get(name);
      if (upload === undefined || result?.outcome !== 'restored') continue;
      const records = earlier.filter(({ stream }) => stream === name);
      const inherited = listInheritedValues(
        upload,
        records.flatMap(({ limits = [] }) => limits),
      );
      if (inherited.length > 0) recordResult(withResetAdvice(result, inherited, safetyFolder));
      else for (const { folder } of records) await removeRecord(folder).catch(() => undefined);
    }
  }
  const updates = plan.streams.filter((planned) => planned.action === 'update');
  if (plan.configuration !== undefined && updates.length > 0) {
    for (const result of await applyUpdates(request, plan.configuration, updates, ctx)) {
      results.set(result.name, result);
    }
  }
  return { streams: [...results.values()], seconds: (performance.now() - startTime) / 1000 };
}

async function restoreAll(
  request: RestoreRequest,
  plan: RestorePlan,
  toRestore: readonly PlannedStream[],
  pool: WorkerPool,
  recordResult: (result: StreamRestoreResult) => void,
  ctx: OperationContext,
): Promise<void> {
  const server = await ServerWatch.connect(request, ctx.signal, { changes: true });
  const meter = new RunMeter(
    'upload',
    toRestore.map((planned) => [planned.name, planned.upload?.summary.archiveBytes ?? 0]),
  );
  const onEvent = (event: RunEvent) => {
    if (event.kind === 'progress') server.recordActivity();
    ctx.emit(event);
  };
  try {
    pool.connect(request.settings);
    const api = await JetStreamApi.open(server.connection);
    const locks = new ServerLock(api, ctx);
    const restorer = new StreamRestorer(api, { ...request, server: plan.server }, plan, pool, meter, {
      ...ctx,
      emit: onEvent,
    });
    const yielder = new EventLoopYielder();
    const restoreOne = async (planned: PlannedStream, slot: TransferSlot | undefined, isTight = false) => {
      await slot?.acquire();
      // Yield to the event loop. After cancellation or loss of the server, thousands of streams can finish in a row
      // without any I/O.
      await yielder.yieldIfDue();
      const { name: stream, upload } = planned;
      const total = upload?.summary.archiveBytes ?? 0;
      const waitProgress = () => meter.report({ stream, phase: 'wait', bytes: 0, total, archiveBytes: 0, chunks: 0 });
      const onWait = () => reportProgress(ctx, waitProgress());
      const lock = locks.createHandle(`The restore of stream ${stream}`, onWait);
      const restoreStream = async () => {
        const fitted = isTight ? await selectFittingVariant(api, planned, ctx.emit) : planned;
        return await restoreWithSourceStarts(server, api, fitted, (adjusted) =>
          restorer.restore(adjusted, { lock, slot }),
        );
      };
      const uploaded = await restoreIfReachable(planned, server, ctx.emit, restoreStream).finally(() => lock.release());
      const result = await deleteStaleConsumers(api, planned, uploaded, ctx);
      for (const text of result.nextSteps ?? []) ctx.emit({ kind: 'message', level: 'warning', text });
      const warnings = [...new Set([...planned.warnings.map(textOfWarning), ...(result.warnings ?? [])])];
      const { consumersInUse } = planned;
      const advice = { ...(warnings.length > 0 && { warnings }), ...(consumersInUse && { consumersInUse }) };
      recordResult(result.outcome === 'restored' ? { ...result, ...advice } : result);
      reportProgress(ctx, meter.end(stream));
    };
    await assertSameServer(plan, api);
    // Any server of a cluster may receive the stream, so the oldest server version determines how much data may be in
    // flight.
    const listing = api.clustered ? (ctx.wave?.listing ?? (await orDenial(api.listStreams()))) : undefined;
    if (listing !== undefined && !isBackupError(listing)) await api.detectLeaderVersions(listing.streams);
    const isTight = await isSpaceTight(api, toRestore, ctx.emit);
    if (isTight || ctx.slot) for (const planned of toRestore) await restoreOne(planned, ctx.slot, isTight);
    else await new RestoreScheduler(request.parallel, api.requiresExclusiveRestore).runAll(toRestore, restoreOne);
  } finally {
    await server.close();
  }
}

/**
 * Restores a stream. If the restore cannot start because the server is unreachable or the run is canceled, returns a
 * failed or canceled result for the stream.
 */
async function restoreIfReachable(
  planned: PlannedStream,
  server: ServerWatch,
  emit: Emit,
  restoreStream: () => Promise<StreamRestoreResult>,
): Promise<StreamRestoreResult> {
  try {
    await server.waitUntilReachable(`The restore of stream ${planned.name}`);
    return await restoreStream();
  } catch (thrown) {
    const error = toPlainError(thrown);
    if (error.code !== 'cancelled')
      emit({ kind: 'message', level: 'error', text: error.message, isOutage: isOutage(error) });
    return createFailedResult(planned, thrown);
  }
}

/**
 * Applies the configuration updates. Returns failures as results, so that the streams already restored are still
 * reported.
 */
async function applyUpdates(
  request: UploadRequest,
  configuration: ConfigurationPlan,
  planned: PlannedStream[],
  ctx: OperationContext,
): Promise<StreamRestoreResult[]> {
  const { settings, confirmedDeletions, undoFolder, backUpFirst, safetyFolder, parallel, toolVersion } = request;
  const safety = safetyFolder && toolVersion && { safety: { safetyFolder, parallel, toolVersion } };
  try {
    if (undoFolder === undefined)
      throw new BackupError('internal', 'No folder was specified for saving the current configuration.');
    const applyResult = await applyConfiguration(
      { settings, confirmed: confirmedDeletions, undoFolder, backUpFirst, ...safety },
      configuration,
      ctx,
    );
    return planned.map((each) => buildUpdateResult(each, applyResult));
  } catch (thrown) {
    ctx.emit({ kind: 'message', level: 'error', text: toPlainError(thrown).message });
    return planned.map((each) => createFailedResult(each, thrown));
  }
}

/**
 * Deletes the stale sourcing consumers of a restored stream, and adds the plan's next steps to its result. Call this
 * after the comparison, because a cluster creates the consumers only after its reply. Never throws.
 */
async function deleteStaleConsumers(
  api: JetStreamApi,
  { name: stream, staleConsumers = [], nextSteps: plannedSteps = [] }: PlannedStream,
  result: StreamRestoreResult,
  ctx: OperationContext,
): Promise<StreamRestoreResult> {
  if (result.outcome !== 'restored') return result;
  const explained = [...result.explained];
  const nextSteps = [...plannedSteps, ...(result.nextSteps ?? [])];
  const wait = { stream, reason: 'consumers' as const, usualSeconds: assignmentCheckDelayMs / 1000 };
  let confirmation: Promise<void> | undefined;
  for (const name of staleConsumers) {
    try {
      if (api.clustered)
        await (confirmation ??= reportWait(
          ctx,
          wait,
          delay(assignmentCheckDelayMs, undefined, { signal: ctx.signal }),
        ));
      await api.deleteConsumer(stream, name);
      const because = 'the restore deleted a sourcing consumer that no stream uses';
      explained.push({
        kind: 'missingConsumer',
        what: `consumer ${name}`,
        expected: 'present',
        actual: 'missing',
        because,
      });
    } catch (error) {
      nextSteps.push(`Delete consumer ${name} of ${stream}, which keeps the queue from emptying. ${messageOf(error)}`);
    }
  }
  const { actual } = result;
  const deletedCount = explained.length - result.explained.length;
  return {
    ...result,
    explained,
    ...(actual && { actual: { ...actual, consumers: Math.max(0, actual.consumers - deletedCount) } }),
    ...(nextSteps.length > 0 && { nextSteps }),
  };
}
