import { BackupError, isProcessFailure, toBackupError, toPlainError } from '../../errors';
import { JetStreamApi } from '../../nats/api/jetstreamApi';
import { connectServer } from '../../nats/connection/connect';
import { assertWritable } from '../../nats/connection/readOnly';
import type { PlannedEntry, RestoredEntry } from '../../results/bucketResults';
import { packPlan, packRequests, unpackPlan, unpackResult } from '../../transfer/entries/restore/packedEntries';
import { readBucketInfo } from '../../transfer/entries/serverBucket';
import type { PackedPlan } from '../../transfer/threads/bucketTasks';
import { WorkerAbandonedError } from '../../transfer/threads/workerPool';
import { filterLazily, mapLazily, selectIndexes } from '../../util/lazyList';
import { assertStaysEncrypted } from '../run/assertStaysEncrypted';
import { identifyServer, type KnownServer } from '../server/knownServer';
import { withApi } from '../server/withApi';
import type {
  EntryRestoreOptions,
  EntryRestoreRequest,
  LazyEntryRestorePlan,
  LazyEntryRestoreResult,
  LiveBucket,
} from './bucketRequests';
import { findBucketArchive, serverOf, taskBaseOf, type BucketRun } from './bucketRun';
import { overwrittenFolderOf } from './readEntryHistory';

/** The packed form behind each list of planned entries. Packing a million keys again would take another 100 MB. */
const packedForms = new WeakMap<LazyEntryRestorePlan['entries'], { names: string[]; plan: PackedPlan }>();

/** Plans the restore of keys or objects. See `BucketClient.planRestore`. */
export async function planEntryRestore(request: EntryRestoreRequest, run: BucketRun): Promise<LazyEntryRestorePlan> {
  const { bucket, entries } = request;
  const names = Array.from(entries, ({ name }) => name);
  assertDistinctNames(names);
  const archive = await findArchive(request, run);
  const server = await identifyBucketServer(request, run.signal);
  const task = { ...taskBaseOf(bucket), ...archive, server: serverOf(request), entries: packRequests(entries) };
  const { plan, warnings } = await run.runTask({ kind: 'planEntries', ...task });
  const planned = unpackPlan(plan, names);
  packedForms.set(planned, { names, plan });
  return { request, server, entries: planned, warnings };
}

/** Runs a plan. See `BucketClient.restore`. */
export async function runEntryRestore(
  { request, server, entries }: LazyEntryRestorePlan,
  { safetyFolder }: EntryRestoreOptions,
  run: BucketRun,
): Promise<LazyEntryRestoreResult> {
  const { runTask, emit, signal } = run;
  const startTime = performance.now();
  const { bucket, settings } = request;
  assertWritable(settings);
  const base = taskBaseOf(bucket);
  const streams = selectIndexes(entries, ({ action }) => action === 'overwrite').length > 0 ? [base.stream] : [];
  await assertStaysEncrypted(
    { context: settings.context, streams, location: safetyFolder, purpose: 'safetyBackup' },
    run,
  );
  const archive = await findArchive(request, run);
  // The worker has its own connection, on which it checks the stream's creation time again.
  await withApi({ settings, server }, signal, () => Promise.resolve());
  const created = server.created.get(base.stream) ?? '';
  const overwrittenFolder = overwrittenFolderOf(safetyFolder, settings.context);
  const packed = packedForms.get(entries) ?? {
    names: Array.from(entries, ({ name }) => name),
    plan: packPlan(entries),
  };
  const task = { ...base, ...archive, server: serverOf(request), created, ...packed, overwrittenFolder };
  const result = await runTask({ kind: 'restoreEntries', ...task }).then(
    ({ results, ...rest }) => ({
      entries: mapLazily(entries, (planned, index) => unpackResult(results, index, planned)),
      ...rest,
    }),
    (thrown: unknown) => {
      const error = toBackupError(thrown);
      if (!isProcessFailure(error.code) && !(error.cause instanceof WorkerAbandonedError)) throw error;
      return { entries: mapLazily(entries, (planned) => toUnknownResult(planned, error, overwrittenFolder)) };
    },
  );
  const notable = filterLazily(result.entries, ({ error, warnings }) => (error ?? warnings) !== undefined);
  const problems = new Set<string>();
  for (const { error } of notable) if (error && error.code !== 'cancelled') problems.add(error.message);
  for (const text of problems) emit({ kind: 'message', level: 'error', text });
  for (const { warnings = [] } of notable)
    for (const text of warnings) emit({ kind: 'message', level: 'warning', text });
  return { bucket, ...result, seconds: (performance.now() - startTime) / 1000 };
}

/** Returns the task's field for the archive to restore from, if the request has a backup. */
async function findArchive({ source, bucket }: EntryRestoreRequest, run: BucketRun) {
  return source === undefined ? {} : { from: await findBucketArchive({ source, bucket }, run) };
}

function assertDistinctNames(names: readonly string[]): void {
  const repeated = names.toSorted().find((name, index, sorted) => name === sorted[index + 1]);
  if (names.length > 0 && repeated === undefined) return;
  const text =
    repeated === undefined
      ? 'Specify at least one key or object to restore.'
      : `${JSON.stringify(repeated)} is selected more than once. Choose one revision of it.`;
  throw new BackupError('invalidOption', text, { option: 'entries' });
}

async function identifyBucketServer({ settings, bucket }: LiveBucket, signal: AbortSignal): Promise<KnownServer> {
  const connection = await connectServer(settings, { purpose: 'transfer', signal });
  try {
    const api = await JetStreamApi.open(connection);
    return { ...identifyServer(api, [await readBucketInfo(api, bucket)]), isUnlisted: true };
  } finally {
    await connection.close();
  }
}

/** Returns the result for an entry whose worker stopped without reporting what it had written. */
function toUnknownResult(planned: PlannedEntry, cause: BackupError, overwrittenFolder: string): RestoredEntry {
  const { name, action, error } = planned;
  if (action === 'reject' || action === 'none') return { name, outcome: 'failed', error: error ?? toPlainError(cause) };
  const message = `Some entries may have been written. Check their values. Any overwritten values are in ${overwrittenFolder}. ${cause.message}`;
  return { name, outcome: 'unknown', error: { code: cause.code, message } };
}
