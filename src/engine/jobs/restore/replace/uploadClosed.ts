import type { StreamObservation } from '../../../catalog/judgement/records';
import { BackupError, toPlainError } from '../../../errors';
import type { StreamConfig } from '../../../model';
import { isAccountLimit } from '../../../nats/api/apiRequest';
import type { StreamRestoreResult } from '../../../results/runResults';
import type { OperationContext } from '../../run/operationContext';
import { removeHomePlacement, withHomePlacement } from '../../safety/homePlacement';
import type { SwapGuard } from '../../safety/swapGuard';
import { ServerMismatchError } from '../../server/knownServer';
import { isOutage } from '../../server/outages';
import { continueAfterOutage } from '../../server/withApi';
import { withConditions } from '../plan/chooseUploadMethod';
import { findSingleReplicaNeeds } from '../plan/planClosedSwap';
import {
  createFailedResult,
  createNotRestoredResult,
  type PlannedStream,
  type RestorePlan,
  type RestoreRequest,
} from '../plan/restorePlan';
import { describeDifference } from '../upload/diffValues';
import { fillLastSequence } from '../upload/fillLastSequence';
import { releaseHeldMessages } from '../upload/awaitUploadedReplicas';
import { uploadStreams } from '../upload/uploadStreams';
import { withShortfall } from '../upload/withShortfall';
import { awaitFollowers, checkFollowersOfOpenQueue } from './awaitFollowers';
import { deleteClosedUpload } from './deleteClosedUpload';

/** Maximum number of uploads with one replica if the consumers keep changing. One upload with all replicas follows. */
const maxSingleReplicaAttempts = 7;

const repetitionWarning =
  'It was uploaded again, because it lost messages, or one of its consumers lost its position or its replicas. Its consumers may have received some messages twice.';

interface ClosedUpload {
  request: RestoreRequest;
  plan: RestorePlan;
  planned: PlannedStream;
  guard: SwapGuard;
  /** Whether a safety backup can take the place of an upload that would lose messages. Default: false. */
  canRollBack?: boolean;
  /** Returns the catalog's records of the result. Absent if the upload does not complete the guarded operation. */
  observe?: (result: StreamRestoreResult) => StreamObservation[];
}

/**
 * Uploads a missing stream with a placeholder subject, checks and replicates it, and only then gives it its subjects. The
 * result has `actual` only if the stream is open. Never throws.
 */
export async function uploadClosed(upload: ClosedUpload, ctx: OperationContext): Promise<StreamRestoreResult> {
  const { planned, guard } = upload;
  try {
    let canBeSingle = true;
    let wasDisturbed = false;
    for (let attempt = 1; ; attempt += 1) {
      const canRepeat = !ctx.signal.aborted;
      const { result, hadSingleReplica } = await continueAfterOutage(guard.target, ctx.emit, () =>
        uploadAndOpen(upload, { canBeSingle, canRepeat }, ctx),
      );
      const { error } = result;
      // Some applications delete a stream that they cannot update.
      const hasVanished = attempt === 1 && error?.code === 'streamNotFound';
      // The account's tier for one replica can have limits that were not predicted.
      const isRejected = hadSingleReplica && isAccountLimit(error?.serverCode);
      const isDisturbed = canRepeat && hadSingleReplica && error?.code === 'changedMeanwhile';
      if (!hasVanished && !isRejected && !isDisturbed) {
        return wasDisturbed ? { ...result, advice: [...(result.advice ?? []), { text: repetitionWarning }] } : result;
      }
      canBeSingle = !isRejected && attempt < maxSingleReplicaAttempts;
      const text = !canBeSingle
        ? `Uploading stream ${planned.name} with all its replicas instead. Stop the applications that declare its consumers.`
        : `Stream ${planned.name} was ${hasVanished ? 'deleted' : 'changed'} before it could be opened. Uploading it again.`;
      ctx.emit({ kind: 'message', level: 'warning', text });
      await deleteClosedUpload(guard, ctx);
      wasDisturbed ||= isDisturbed;
    }
  } catch (thrown) {
    return createFailedResult(
      planned,
      thrown instanceof ServerMismatchError ? serverChangedError(planned.name, thrown) : thrown,
    );
  }
}

/** Throws only before the upload has started. The upload repeats itself after an outage, and returns its failure. */
async function uploadAndOpen(
  { request, plan, planned, guard, canRollBack, observe }: ClosedUpload,
  { canBeSingle, canRepeat }: Record<'canBeSingle' | 'canRepeat', boolean>,
  ctx: OperationContext,
): Promise<{ result: StreamRestoreResult; hadSingleReplica: boolean }> {
  const { upload } = planned;
  if (upload === undefined || planned.action === 'refused')
    return { result: createNotRestoredResult(planned), hadSingleReplica: false };
  const config = withHomePlacement(upload.config, guard.home);
  // The guard tests the obstacles again, because the plan may be minutes old.
  const wanted = withConditions(
    { ...upload, config },
    {
      operation: 'swap',
      hasClosingObstacle: false,
      hasScaleUpObstacle: !canBeSingle,
    },
  );
  const closed = await guard.close(config, upload.summary.lastSeq, findSingleReplicaNeeds(wanted, planned), ctx.signal);
  const hadSingleReplica = (closed ?? config).num_replicas !== config.num_replicas;
  const sent = closed
    ? withConditions(
        { ...wanted, config: closed, openConfig: config, canRepeat },
        { hasScaleUpObstacle: !hadSingleReplica },
      )
    : withConditions(wanted, { hasClosingObstacle: true });
  const { streams } = await uploadStreams(
    { ...request, assertOwner: guard.assertOwner, shrinkFences: guard.shrinkFences, onReadable: guard.markReadable },
    { ...plan, server: guard.target.server, streams: [{ ...planned, action: 'restore', upload: sent }] },
    ctx,
  );
  const [uploaded = createNotRestoredResult(planned)] = streams;
  const { actual, compared } = uploaded;
  if (actual === undefined) return { result: uploaded, hadSingleReplica };
  const advice = config === upload.config ? [] : await removeHomePlacement(guard.target, config);
  const result = advice.length === 0 ? uploaded : { ...uploaded, advice: [...(uploaded.advice ?? []), ...advice] };
  if (closed === undefined)
    return { result: await checkFollowersOfOpenQueue(guard.target, planned, result, ctx), hadSingleReplica };
  try {
    if (canRollBack === true) assertKeepsMessages(result, config, request);
    const followed = await awaitFollowers(guard.target, planned, result, ctx);
    const isProtected = await guard.open(
      config,
      closed,
      compared === 'equal' ? { state: actual, observations: observe?.(result) } : undefined,
    );
    const mayHold = hadSingleReplica && config.retention === 'interest';
    const opened = mayHold ? withShortfall(followed, await releaseHeldMessages(guard.target, upload)) : followed;
    const filled = await fillLastSequence(guard.target, planned, opened, ctx.emit);
    return { result: isProtected ? filled : { ...filled, mayBeLostInCrash: true }, hadSingleReplica };
  } catch (thrown) {
    const error = toPlainError(thrown);
    ctx.emit({ kind: 'message', level: 'error', text: error.message, isOutage: isOutage(error) });
    return { result: { ...createFailedResult(planned, thrown), leftBehind: 'unknown' }, hadSingleReplica };
  }
}

/** @throws BackupError `restoredDiffers` if an upload lacks messages, or would discard new ones once it is open. A recreation must not differ at all. */
function assertKeepsMessages(
  { error, differences }: StreamRestoreResult,
  { name, retention }: StreamConfig,
  { isRecreation }: RestoreRequest,
): void {
  const harmful = differences.filter(
    ({ kind, actual, expected }) =>
      error !== undefined ||
      // A rollback would not help a follower.
      (isRecreation === true && kind !== 'follower') ||
      (kind === 'messages' && Number(actual) < Number(expected)) ||
      (retention === 'interest' && kind === 'missingConsumer'),
  );
  if (harmful.length === 0) return;
  const text = `The upload of stream ${name} was not opened, because it differs from its archive.`;
  throw new BackupError(
    'restoredDiffers',
    [text, ...harmful.map((each) => `${describeDifference(name, each)}.`)].join(' '),
  );
}

function serverChangedError(stream: string, { difference }: ServerMismatchError): BackupError {
  const text = `Stream ${stream} was not restored, because the context now connects to a different server: ${difference}.`;
  return new BackupError('changedMeanwhile', text);
}
