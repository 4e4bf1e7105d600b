import { locationOf } from '../../backupSet/location/locationOf';
import { assertFilesFitManifest } from '../../backupSet/manifest/manifestLimits';
import type { BackupSetWriter } from '../../backupSet/write/writeSet';
import { CatalogReader } from '../../catalog/catalogReader';
import type { Deployment } from '../../catalog/judgement/deployment';
import type { RunVerdicts } from '../../catalog/judgement/judgeRun';
import { removeAbandonedFolders } from '../../disk/temporary/temporaryFolder';
import type { Encryption } from '../../encryption/fileKeys';
import { readKeys } from '../../encryption/keyRequests';
import {
  BackupError,
  ContextError,
  fromPlainError,
  isCancelled,
  messageOf,
  toBackupError,
  toPlainError,
  type ErrorCode,
  type PlainError,
} from '../../errors';
import type { StreamInfo } from '../../model';
import { JetStreamApi } from '../../nats/api/jetstreamApi';
import type { Emit, RunEvent } from '../../progress';
import type { AccountBackup, BackupResult, StreamBackupResult } from '../../results/runResults';
import { assertNotAsOf } from '../../storage/address';
import { withWorkers, type WorkerPool } from '../../transfer/threads/workerPool';
import { abandonIfHungAfterAbort, raceWithAbort, throwIfAborted } from '../../util/async/abort';
import { checkStreamNames } from '../../util/existingName';
import { findTemporaryLimitWarnings } from '../journal/operationWarnings';
import { assertStaysEncrypted } from '../run/assertStaysEncrypted';
import type { OperationContext } from '../run/operationContext';
import { identifyDeployment } from '../server/knownServer';
import { readOwner } from '../server/readOwner';
import { nameOf, Reconnection } from '../server/reconnection';
import { ServerWatch } from '../server/serverWatch';
import { adviseOnShortLeaders } from '../server/shortLeader';
import { contextFolderOf, type BackupRequest, type StartedBackupRequest } from './backupRequest';
import { BackupScheduler } from './backupScheduler';
import {
  createFailedStreamResult,
  getDurableConsumerConfigs,
  readSelectedStreams,
  selectMatchingStreams,
  writeConfigurations,
  type SelectedStreams,
} from './backupStreams';
import { buildBackupManifest, type StreamBackup } from './buildBackupManifest';
import { compareWithCatalog, recordFindings } from './compareWithCatalog';
import {
  describeDeletedConsumers,
  describeExpectedResets,
  describeOtherLosses,
  describeResets,
} from './describeLosses';
import { failOrphanedIncrements } from './increments/failOrphanedIncrements';
import { findPredecessors } from './increments/findPredecessors';
import { mayRejectSnapshot } from './mayRejectSnapshot';
import { reportPreflight } from './reportPreflight';
import { revisitMissedStreams } from './revisitMissedStreams';

/**
 * Backs up streams into a new set. A stream that fails is reported in the result and does not stop the others. The set
 * is kept if at least one stream was backed up completely, or its configuration was saved and data was not requested or
 * not available.
 *
 * The control connection sends API requests on the calling thread. Only the workers transfer messages.
 *
 * @throws BackupError if the run cannot start because of an invalid stream name or recipient, or because the connection, JetStream
 * or the folder is unavailable; an error of {@link assertStaysEncrypted}.
 */
export async function backup(options: BackupRequest, ctx: OperationContext): Promise<BackupResult> {
  checkStreamNames(options.streams);
  assertNotAsOf(options.backupFolder);
  const request = { ...options, encryption: await chooseEncryption(options, ctx), catalogReader: new CatalogReader() };
  // A nightly job may be the only one that runs on its machine.
  if (request.safety === undefined) await removeAbandonedFolders();
  const firstTask = request.incremental === true ? 'readStream' : 'backup';
  const result = request.data
    ? await withWorkers(ctx, firstTask, (pool) => connectAndBackUp(pool, request, ctx))
    : await connectAndBackUp(undefined, request, ctx);
  for (const text of [
    ...describeResets(result.resets),
    ...describeOtherLosses(result),
    ...describeDeletedConsumers(result.deletedConsumers),
    ...adviseOnShortLeaders(result.streams).map(({ text }) => text),
  ])
    ctx.emit({ kind: 'message', level: 'warning', text });
  return result;
}

const mayLackStreams =
  'The backup may be missing an existing stream, because streams were created or deleted during the listing or ' +
  'listing stream names is not permitted. Check that it contains all the streams you expect.';

/** Errors that mean that the set could not be completed. */
const setFailureCodes = new Set<ErrorCode>([
  'cancelled',
  'diskFull',
  'fileAccess',
  'storageDenied',
  'storageUnavailable',
]);

/** State shared by all steps of a backup in progress. */
interface BackupRun extends SelectedStreams {
  request: StartedBackupRequest;
  /** Worker pool. Undefined if data was not requested. */
  pool: WorkerPool | undefined;
  startedAt: Date;
  server: ServerWatch;
  reconnection: Reconnection;
  deployment: Deployment;
  api: JetStreamApi;
  emit: Emit;
  signal: AbortSignal;
}

/** Reads the recipients. A temporary backup must be readable without the user's private key, and that of a plan by no other process. */
async function chooseEncryption(
  { data, safety, isForPlanning, isInTemporaryFolder = isForPlanning }: BackupRequest,
  ctx: OperationContext,
): Promise<Encryption | undefined> {
  if (isInTemporaryFolder) return { recipients: [], isTemporary: true };
  const recipients = data ? await readKeys(ctx.keyring, safety === undefined ? 'recipients' : 'safetyRecipients') : [];
  return recipients.length === 0 ? undefined : { recipients, isTemporary: safety === 'copy' };
}

/** Checks every backup with messages that is written into a backup location. */
async function checkEncryption(
  request: StartedBackupRequest,
  selected: SelectedStreams,
  ctx: OperationContext,
): Promise<void> {
  const { data, safety, settings, backupFolder: location, encryption, catalogReader: reader } = request;
  if (!data || request.isForPlanning || request.isInTemporaryFolder) return;
  const purpose = safety === undefined ? 'backup' : 'safetyBackup';
  const hasKeys = encryption !== undefined;
  const write = { context: settings.context, streams: streamNamesOf(selected), live: selected.streams, location };
  await assertStaysEncrypted({ ...write, purpose, hasKeys, reader }, ctx);
}

async function connectAndBackUp(
  pool: WorkerPool | undefined,
  request: StartedBackupRequest,
  ctx: OperationContext,
): Promise<BackupResult> {
  const startedAt = new Date();
  // A backup inside another operation must leave the last free connection to its worker.
  const server = await ServerWatch.connect({ ...request, prefersSharing: true }, ctx.signal);
  try {
    pool?.connect(request.settings);
    const name = nameOf(server.connection.info);
    const start = () => readAccount(server, name, request, ctx.emit);
    // A safety backup must stay on the server that its operation has checked. A cluster without a leader is not awaited.
    const { api, deployment, selected } = await (request.safety === undefined
      ? server.requestWithRetry(start, { afterTimeout: false })
      : start());
    const { streams, unselected = [], unsure } = selected;
    if (unsure) ctx.emit({ kind: 'message', level: 'warning', text: mayLackStreams });
    for (const text of describeExpectedResets(request.expectResets, streams))
      ctx.emit({ kind: 'message', level: 'warning', text });
    await api.detectLeaderVersions(streams);
    throwIfAborted(ctx.signal, 'The backup');
    await checkEncryption(request, selected, ctx);
    if (request.data) await reportPreflight(api, streams, request, ctx.emit);
    const witnesses = new Map([...streams, ...unselected].map(({ config, created }) => [config.name, created]));
    const reconnection = new Reconnection(api, witnesses, ctx.signal, request.serverAwayMs);
    const run = {
      ...selected,
      request,
      pool,
      startedAt,
      server,
      reconnection,
      deployment,
      api,
      emit: ctx.emit,
      signal: ctx.signal,
    };
    const { backupFolder, settings, keepPartial } = request;
    const setOptions = { backupFolder, context: settings.context, startedAt, streams: streamNamesOf(run) };
    const pendingSet = locationOf(backupFolder).createSet({ ...setOptions, keepPartial }, ctx.signal);
    const set = await raceWithAbort(pendingSet, ctx.signal, 'The backup').catch((error: unknown) => {
      void pendingSet.then((lateSet) => lateSet.discard()).catch(() => undefined);
      throw error;
    });
    const result = await abandonIfHungAfterAbort(
      backUpAndFinishSet(set, run),
      ctx.signal,
      () => set.probeDisk(),
      () => {
        const error = new BackupError('cancelled', describeUnresponsiveDisk(set.path));
        ctx.emit({ kind: 'message', level: 'warning', text: error.message });
        return buildAllFailedResult(run, error);
      },
    );
    return unsure ? { ...result, mayLackStreams } : result;
  } finally {
    await server.close();
  }
}

/** Selects the streams. `name` is the server or cluster that the run first connected to, before any reconnect. */
async function readAccount(
  { connection }: ServerWatch,
  name: string,
  request: StartedBackupRequest,
  emit: Emit,
): Promise<Pick<BackupRun, 'api' | 'deployment'> & { selected: SelectedStreams }> {
  const api = await JetStreamApi.open(connection);
  if (nameOf(connection.info) !== name) {
    const reason = `after an outage, the connection leads to a different server: it is ${nameOf(connection.info)} instead of ${name}. Check the server.`;
    throw new ContextError('changedMeanwhile', connection.settings.context, reason);
  }
  const server = identifyDeployment(api);
  // A safety backup records no deployment.
  const owner = request.safety === undefined ? readOwner(api) : undefined;
  const selected = await (request.selection
    ? selectMatchingStreams(api, request.selection, emit)
    : readSelectedStreams(api, request.streams, request.safety !== undefined));
  const interrupted = selected.unreachable.find(({ error }) => error?.code === 'connectionLost')?.error;
  if (interrupted !== undefined && request.safety === undefined) throw fromPlainError(interrupted);
  return { api, deployment: { ...server, ...(await owner) }, selected };
}

/** Backs up the streams into the set, then keeps or discards the set as described in {@link backup}. */
async function backUpAndFinishSet(set: BackupSetWriter, run: BackupRun): Promise<BackupResult> {
  const { request, unreachable, emit } = run;
  try {
    const take = (streams: StreamInfo[]) => writeStreamsToSet(set, { ...run, streams });
    const taken: StreamBackup[] = [
      ...(await take(run.streams)),
      ...unreachable.map((result) => ({ result, missingConsumers: [] })),
    ];
    const all = request.safety === undefined ? await revisitMissedStreams(run, taken, take) : taken;
    for (const { result, consumers } of all)
      if (consumers && result.error?.code === 'streamNotFound')
        emit({ kind: 'message', level: 'error', text: result.error.message });
    reportSnapshotTimes(all, emit);
    const warn = (text: string) => emit({ kind: 'message', level: 'warning', text });
    const { judgement, findings, isFirstBackup } =
      request.safety === undefined ? await compareWithCatalog(run, all, warn) : {};
    const directory = await finishOrDiscardSet(set, run, all, judgement);
    const result = { streams: await buildStreamResults(all, run), seconds: elapsedSecondsOf(run) };
    if (directory !== undefined) return { directory, ...result, ...findings, ...(isFirstBackup && { isFirstBackup }) };
    if (run.signal.aborted || judgement === undefined) return result;
    await recordFindings(request, judgement).catch((error: unknown) =>
      warn(`Could not record the missing streams for status: ${messageOf(error)}`),
    );
    return { ...result, ...findings };
  } catch (thrown) {
    await set.discard();
    const error = toBackupError(thrown);
    if (!setFailureCodes.has(error.code)) throw error;
    // The set could not be completed and was discarded, so report every stream as failed.
    if (!isCancelled(error)) emit({ kind: 'message', level: 'error', text: error.message });
    return buildAllFailedResult(run, error);
  }
}

async function buildStreamResults(
  backups: readonly StreamBackup[],
  { request, streams, api }: BackupRun,
): Promise<StreamBackupResult[]> {
  const warnings = await findTemporaryLimitWarnings(request.backupFolder, request.settings.context, streams);
  return backups.map(({ result, info }) => {
    const needsFileStorage = result.outcome === 'backedUp' && info !== undefined && mayRejectSnapshot(api, info);
    const warning = result.error === undefined ? warnings.get(result.name) : undefined;
    return {
      ...result,
      ...(needsFileStorage && { needsFileStorage }),
      ...(warning && { temporaryLimits: warning.text, steps: warning.steps }),
    };
  });
}

function buildAllFailedResult(run: BackupRun, error: BackupError): BackupResult {
  return {
    streams: streamNamesOf(run).map((name) => createFailedStreamResult(name, error)),
    seconds: elapsedSecondsOf(run),
  };
}

function streamNamesOf({ streams, unreachable }: SelectedStreams): string[] {
  return [...streams.map((stream) => stream.config.name), ...unreachable.map((each) => each.name)];
}

function elapsedSecondsOf({ startedAt }: BackupRun): number {
  return (Date.now() - startedAt.getTime()) / 1000;
}

function describeUnresponsiveDisk(folder: string): string {
  return (
    `The backup was canceled, but the disk is not responding. When it responds, ${folder} will be removed or its ` +
    'complete streams will be kept. If this process exits first, the folder is kept and offered for removal later.'
  );
}

async function writeStreamsToSet(set: BackupSetWriter, run: BackupRun): Promise<StreamBackup[]> {
  const { request, pool, server, reconnection, api, streams, emit, signal } = run;
  const isIncremental = request.incremental === true && request.data;
  const predecessors = isIncremental ? findPredecessors(streamNamesOf(run), request, signal) : undefined;
  const saved = await writeConfigurations(set, api, streams, request, signal);
  const consumers = saved.reduce((sum, each) => sum + getDurableConsumerConfigs(each.consumers ?? []).length, 0);
  assertFilesFitManifest({ streams: saved.length, consumers, archives: pool === undefined ? 0 : saved.length });
  if (pool === undefined) return saved;
  const findPredecessor = await predecessors;
  const backups = await BackupScheduler.backUpAll(
    { set, server, reconnection, api, request, pool, emit, signal },
    saved,
    findPredecessor,
  );
  return findPredecessor === undefined ? backups : await failOrphanedIncrements(backups, contextFolderOf(request));
}

/**
 * Reports that the streams were saved at different times. A message that moved between two streams may be in both
 * archives or in neither.
 */
function reportSnapshotTimes(backups: StreamBackup[], emit: Emit): void {
  const times = backups.flatMap(({ result }) => result.takenAt ?? []).sort();
  if (times.length < 2) return;
  const when =
    times[0] === times.at(-1) ? `separately, starting at ${times[0]}` : `between ${times[0]} and ${times.at(-1)}`;
  const text =
    `This backup is not from a single point in time: its ${times.length} streams were saved ${when}. ` +
    'The manifest records the time for each stream.';
  emit({ kind: 'message', level: 'info', text, brief: '' });
}

/**
 * Completes the set and returns its folder. Discards the set and returns undefined if no stream was saved, or if the
 * backup was canceled without `keepPartial`.
 */
async function finishOrDiscardSet(
  set: BackupSetWriter,
  { request, api, startedAt, unsure, signal }: BackupRun,
  backups: StreamBackup[],
  judgement: RunVerdicts | undefined,
): Promise<string | undefined> {
  const hasSavedStream = backups.some(
    ({ result }) => result.outcome === 'backedUp' || result.outcome === 'configurationOnly',
  );
  if (!hasSavedStream || (signal.aborted && !request.keepPartial)) {
    await set.discard();
    return undefined;
  }
  return await set.finish({
    ...buildBackupManifest(api, backups, request, startedAt, judgement),
    ...(unsure && { mayLackStreams }),
  });
}

/**
 * Backs up accounts sequentially, each into its own set, as one run with one result. An account that fails is reported
 * in the result and does not stop the others. Cancellation ends the entire run.
 */
export async function backupAccounts(requests: readonly BackupRequest[], ctx: OperationContext): Promise<BackupResult> {
  const startTime = performance.now();
  const streams: BackupResult['streams'] = [];
  const accounts: AccountBackup[] = [];
  for (const request of requests) {
    const { context } = request.settings;
    try {
      const emit: Emit = (event) => ctx.emit(labelEvent(context, event));
      const result = await backup(request, { ...ctx, emit });
      streams.push(...result.streams.map((stream) => ({ ...stream, context })));
      accounts.push(toAccountBackup(context, result));
    } catch (thrown) {
      const error = labelError(context, toBackupError(thrown));
      accounts.push({ context, error });
      if (!isCancelled(thrown)) ctx.emit({ kind: 'message', level: 'error', text: error.message });
    }
  }
  return { streams, accounts, seconds: (performance.now() - startTime) / 1000 };
}

function toAccountBackup(context: string, result: BackupResult): AccountBackup {
  const account: AccountBackup & Partial<BackupResult> = { context, ...result };
  delete account.streams;
  delete account.seconds;
  return account;
}

function labelError(context: string, error: BackupError): PlainError {
  const namesContext = error instanceof ContextError || error.context !== undefined;
  return { ...toPlainError(error), ...(!namesContext && { message: `${context}: ${error.message}` }) };
}

/** Adds the context name to a message or progress event. */
function labelEvent(context: string, event: RunEvent): RunEvent {
  if (event.kind === 'message') return { ...event, text: `${context}: ${event.text}` };
  const active = event.progress.active.map((stream) => `${stream} in ${context}`);
  return { ...event, progress: { ...event.progress, active } };
}
