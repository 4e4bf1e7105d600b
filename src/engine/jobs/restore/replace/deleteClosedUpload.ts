import { findUploadEnd, isClosedUpload } from '../../../config/names/pausedSubject';
import type { JetStreamApi } from '../../../nats/api/jetstreamApi';
import { neverAborted } from '../../../util/async/abort';
import { poll } from '../../../util/async/retry';
import { withoutCancellation, type OperationContext } from '../../run/operationContext';
import { deleteUnresponsiveStream } from '../../safety/deleteLostStream';
import { deleteStream, withDeleteLock } from '../../safety/deleteStreamIfUnchanged';
import type { Fence } from '../../safety/fence';
import { guardsUpload } from '../../journal/fenceState';
import { awaitStreamLeader } from '../../server/streamAvailability';
import type { ServerTarget } from '../../server/withApi';
import { FinalStateDetector, finalStatePollIntervalMs } from '../upload/attempts/finalStateDetector';

interface GuardedStream {
  target: ServerTarget;
  stream: string;
  fence: Fence | undefined;
  assertOwner: (api: JetStreamApi) => Promise<void>;
}

/**
 * Deletes an upload that was never opened. It needs no safety backup, because it has acknowledged no message. Keeps any other
 * stream, and ignores cancellation.
 */
export async function deleteClosedUpload(
  { target, stream, fence, assertOwner }: GuardedStream,
  ctx: OperationContext,
): Promise<void> {
  await withDeleteLock(target, stream, withoutCancellation(ctx), async (api) => {
    if (!api.clustered) await awaitEndOfUpload(api, stream);
    const found = await awaitStreamLeader(api, stream, neverAborted);
    if (found.kind === 'deleted' || found.kind === 'keptOffline') return;
    const wasGuarded = guardsUpload(fence?.current);
    await assertOwner(api);
    if (!('info' in found ? isClosedUpload(found.info) : wasGuarded)) return;
    if (found.kind === 'available' || found.kind === 'unlisted') await deleteStream(api, target, stream, ctx.emit);
    else await deleteUnresponsiveStream(api, stream);
  });
}

/** Waits until a standalone server has ended a V2 upload, because deleting a stream during a restore can crash it. */
async function awaitEndOfUpload(api: JetStreamApi, stream: string): Promise<void> {
  if (!api.rules.failedRestoreLeavesPartialStream) return;
  const detector = new FinalStateDetector({ format: 'v2', uncompressedBytes: 0 });
  await poll(() => api.findStream(stream), {
    delayMs: finalStatePollIntervalMs,
    isDone: (info) =>
      info === undefined ||
      info.state.lastSeq > (findUploadEnd(info.config) ?? -1n) ||
      detector.recordAndCheckFinal(info.state),
  });
}
