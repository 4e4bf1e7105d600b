import { withoutServerMetadata } from '../../config/text/canonicalJson';
import { BackupError, toBackupError } from '../../errors';
import type { StreamConfig, StreamInfo } from '../../model';
import { isNameTaken, serverCodes } from '../../nats/api/apiRequest';
import type { JetStreamApi } from '../../nats/api/jetstreamApi';
import { isStoreFailure } from '../../nats/api/serverTexts';
import { readSourceStatus } from '../../nats/api/sourcePosition';
import { assertWritable } from '../../nats/connection/readOnly';
import { inParallel } from '../../util/async/inParallel';
import { createLoadingSubject, hasLoadingSubject, isEmptyLoad } from '../../util/loadingSubject';
import { joinFirstNames } from '../../util/text/format';
import type { OperationContext } from '../run/operationContext';
import { textOfWarning } from '../run/planNotes';
import { recordStreamChanges } from '../safety/createSafetyBackup';
import { createLoadedStreamError } from '../server/loadedStreams';
import { isOutage } from '../server/outages';
import { ServerLock } from '../server/serverLock';
import { continueAfterOutage, withApi } from '../server/withApi';
import { withConditions } from './plan/chooseUploadMethod';
import { findSourcesReadingOrigin } from './plan/effects/restoredReaders';
import { describeBackup, maxConcurrentLoads, withOverwriteWarning } from './plan/planStoredFiles';
import { rejectPlannedStream, type PlannedStream, type PlannedUpload, type RestorePlan } from './plan/restorePlan';
import type { ReplaceRequest } from './replace/replaceStream';
import { buildLoadObservations } from './replace/restoreObservations';
import { setFollowerStarts, withdrawStart } from './upload/resumeFollowers';

/** The fields that remove no message, and that an update cannot set or cannot apply to the stored messages. */
const keptFields = ['max_consumers', 'allow_msg_counter', 'persist_mode', 'compression', 'duplicate_window'];

/**
 * Creates each stream whose files the server may still have, which loads them, and deletes it again if it is empty. This precedes
 * all uploads, because a standalone server can create many streams concurrently, but none during a restore.
 *
 * @returns The plan, in which each stream that has files is rejected.
 * @throws BackupError if the server stays unreachable, or is not the planned one; `cancelled`.
 */
export async function loadStoredFiles(
  request: ReplaceRequest,
  plan: RestorePlan,
  ctx: OperationContext,
): Promise<RestorePlan> {
  const pending = new Set(plan.streams.filter(({ action, fileTest }) => action === 'restore' && fileTest));
  if (pending.size === 0) return plan;
  assertWritable(request.settings);
  const target = { ...request, server: plan.server };
  const checked = new Map<PlannedStream, PlannedStream>();
  const unanswered = new Set<string>();
  const loadPending = (api: JetStreamApi) =>
    inParallel([...pending], maxConcurrentLoads, async (planned) => {
      // The upload reports the cancellation.
      if (ctx.signal.aborted) return;
      checked.set(planned, await loadStream(api, request, plan, planned, { ...ctx, unanswered }));
      pending.delete(planned);
    });
  await continueAfterOutage(target, ctx.emit, () =>
    withApi(target, ctx.signal, (api) =>
      new ServerLock(api, ctx).runLocked(
        'The restore',
        () => undefined,
        () => loadPending(api),
      ),
    ),
  ).catch((thrown: unknown) => {
    const error = toBackupError(thrown);
    throw unanswered.size > 0 && isOutage(error) ? crashError([...unanswered], error) : error;
  });
  return { ...plan, streams: plan.streams.map((planned) => checked.get(planned) ?? planned) };
}

async function loadStream(
  api: JetStreamApi,
  request: ReplaceRequest,
  plan: RestorePlan,
  planned: PlannedStream,
  { emit, unanswered }: OperationContext & { unanswered: Set<string> },
): Promise<PlannedStream> {
  const { name, upload, loadFollowers = [] } = planned;
  if (upload === undefined) return planned;
  const setStarts = (lastSeq: bigint) =>
    setFollowerStarts(api, {
      ...planned,
      upload: { ...upload, summary: { ...upload.summary, lastSeq } },
      resumedFollowers: loadFollowers,
      deniedFollowers: [],
    });
  // A sourcing stream forgets its position when it finds the new stream, which a killed restore can leave for a long time.
  const { originals } = await setStarts(upload.summary.lastSeq);
  // A start would skip the first messages of an origin that a client creates. The upload sets it again.
  const withdrawStarts = async (isNeeded?: (follower: StreamConfig) => Promise<boolean>) => {
    for (const original of originals) if (!(await isNeeded?.(original))) await withdrawStart(api, original, name);
  };
  let loaded: StreamInfo | undefined;
  try {
    loaded = await createLoadingStream(api, upload.config);
    unanswered.delete(name);
  } catch (thrown) {
    const error = toBackupError(thrown);
    if (error.code === 'connectionLost') unanswered.add(name);
    if (error.serverCode === undefined && error.code !== 'permissionDenied') throw error;
    await withdrawStarts();
    if (isStoreFailure(error)) return { ...rejectPlannedStream(planned, unreadableFilesError(name)), exists: false };
    if (planned.fileTest === 'optional') return planned;
    const warned = withOverwriteWarning(planned, `the server did not create it: ${error.serverText ?? error.code}`);
    emit({ kind: 'message', level: 'warning', text: textOfWarning(warned.warnings.at(-1) ?? '') });
    return warned;
  }
  if (loaded !== undefined && isEmptyLoad(loaded)) loaded = await sealEmptyLoad(api, loaded);
  // The upload reports a name that another client has taken.
  if (loaded === undefined || !hasLoadingSubject(loaded.config)) {
    await withdrawStarts();
    return planned;
  }
  if (isEmptyLoad(loaded)) {
    await api.deleteStream(name);
    await withdrawStarts((follower) => hasForgottenPosition(api, follower, upload));
    return { ...planned, upload: withConditions(upload, { hasNoStoredFiles: true }) };
  }
  const { shortfall } = await setStarts(loaded.state.lastSeq);
  for (const text of shortfall.nextSteps) emit({ kind: 'message', level: 'warning', text });
  await recordStreamChanges(request, plan, buildLoadObservations(upload, loaded));
  return rejectPlannedStream(planned, createLoadedStreamError(loaded, describeBackup(plan, planned, upload.config)));
}

async function hasForgottenPosition(
  api: JetStreamApi,
  follower: StreamConfig,
  origin: PlannedUpload,
): Promise<boolean> {
  for (const source of findSourcesReadingOrigin(follower, origin))
    if ((await readSourceStatus(api, follower.name, source)).position === 0n) return true;
  return false;
}

/** Returns the new stream, or the existing one of that name, which an interrupted restore may have left. */
async function createLoadingStream(api: JetStreamApi, config: StreamConfig): Promise<StreamInfo | undefined> {
  const { name, retention = 'limits', max_bytes: maxBytes = -1 } = config;
  // The files get these settings, and the backup's limits may have been raised since.
  const loading: StreamConfig = {
    ...Object.fromEntries(Object.entries(config).filter(([field]) => keptFields.includes(field))),
    name,
    description: 'JetStream Backup has closed this stream. Update its configuration from a backup to open it.',
    subjects: [createLoadingSubject(api.server.serverId)],
    retention: retention === 'interest' && api.rules.canUpdateRetention ? 'limits' : retention,
  };
  const retryWithMaxBytes = (error: unknown) => {
    const isRequired = toBackupError(error).serverCode === serverCodes.maxBytesRequired;
    if (!isRequired || !api.rules.discardNewKeepsLoadedFiles) throw error;
    return api.createStream({ ...loading, max_bytes: maxBytes, discard: 'new' });
  };
  try {
    return await api.createStream(loading).catch(retryWithMaxBytes);
  } catch (error) {
    const { serverCode } = toBackupError(error);
    // A server checks the account's limits before the name, and they count the existing stream.
    const existing = serverCode === undefined ? undefined : await api.findStream(name);
    if (existing === undefined && !isNameTaken(serverCode)) throw error;
    return existing;
  }
}

/**
 * Seals an empty stream, and returns its final state. A deletion has no precondition, so an application could otherwise give the
 * stream its subjects and publish just before it. A sealed stream accepts no message, whatever its later updates are.
 */
async function sealEmptyLoad(api: JetStreamApi, { config }: StreamInfo): Promise<StreamInfo | undefined> {
  try {
    return await api.updateStream({ ...withoutServerMetadata(config), sealed: true });
  } catch (error) {
    if (toBackupError(error).serverCode === undefined) throw error;
    // An application has deleted the stream, or has given it a setting that no update can remove.
    const current = await api.findStream(config.name);
    if (current !== undefined && isEmptyLoad(current)) throw error;
    return current;
  }
}

function unreadableFilesError(stream: string): BackupError {
  const text =
    `Stream ${stream} was not restored, because the server cannot open its folder, whose files may have newer messages than the backup. ` +
    "The server's log has the cause. Correct it, or move that folder out of the data directory, and restore the stream again.";
  return new BackupError('serverError', text);
}

/** An encrypted server panics if it loads a stream whose key file is too short (`recoverAEK`). */
function crashError(streams: readonly string[], cause: BackupError): BackupError {
  const folder =
    streams.length === 1
      ? `the folder jetstream/<account>/streams/${streams.join()}`
      : 'the folder of one of them, below jetstream/<account>/streams';
  const text =
    `The connection was lost before any upload, while the server loaded any files of ${joinFirstNames(streams, 5)}. ` +
    `If an encrypted server has crashed, the likely cause is an empty meta.key in ${folder}. ` +
    'In that case, move that folder out of the data directory, and start the server. Then run the restore again.';
  return new BackupError(cause.code, text, { cause });
}
