import { isBackupError } from '../../../errors';
import type { JetStreamApi } from '../../../nats/api/jetstreamApi';
import { readOriginLink } from '../../../nats/api/mirrorState';
import type { StreamRestoreResult } from '../../../results/runResults';
import { neverAborted } from '../../../util/async/abort';
import { poll } from '../../../util/async/retry';
import { countOf, joinNames } from '../../../util/text/format';
import { reportWait, type OperationContext } from '../../run/operationContext';
import { withApi, type ServerTarget } from '../../server/withApi';
import type { PlannedStream } from '../plan/restorePlan';
import { diffValues } from '../upload/diffValues';
import { countRemovedNewMessages, diffEarlyMessages } from '../upload/earlyMessages';
import { withShortfall } from '../upload/withShortfall';

/** A follower waits up to 30 seconds for a reply from its origin, and up to 2 minutes before its next attempt. */
const reconnectTimeoutMs = 160_000;
const usualSeconds = 30;
const pollIntervalMs = 250;

/**
 * Waits until the followers for which a queue keeps no message have connected to it. Its workers would otherwise finish
 * the new messages first. Cancellation ends the wait. Never throws.
 *
 * @returns The result, with a difference for each follower that has not connected.
 */
export async function awaitFollowers(
  target: ServerTarget,
  { name, awaitedFollowers = [] }: PlannedStream,
  result: StreamRestoreResult,
  ctx: OperationContext,
): Promise<StreamRestoreResult> {
  if (awaitedFollowers.length === 0) return result;
  const text = `Waiting for ${joinNames(awaitedFollowers)} to reconnect to stream ${name}`;
  ctx.emit({ kind: 'message', level: 'info', text, brief: text });
  const startTime = performance.now();
  const remaining = new Set(awaitedFollowers);
  const check = async (api: JetStreamApi) => {
    for (const follower of remaining) {
      const elapsedMs = performance.now() - startTime;
      const { silenceMs } = await readOriginLink(api, follower, name).catch((error: unknown) => {
        if (api.connection.lostReason !== undefined || !isBackupError(error) || error.code === 'permissionDenied')
          throw error;
        return { silenceMs: error.code === 'streamNotFound' ? 0 : Infinity };
      });
      if (silenceMs < elapsedMs) remaining.delete(follower);
    }
  };
  const isDone = () => remaining.size === 0 || ctx.signal.aborted || performance.now() - startTime > reconnectTimeoutMs;
  ctx.slot?.release();
  const polling = withApi(target, neverAborted, (api) => poll(() => check(api), { delayMs: pollIntervalMs, isDone }));
  await reportWait(ctx, { stream: name, reason: 'followers', usualSeconds }, polling).catch(() => undefined);
  return withShortfall(result, {
    differences: [...remaining].flatMap((follower) =>
      diffValues('follower', `follower ${follower}`, 'connected', 'not connected'),
    ),
    nextSteps: [
      `Stop the publishers of ${name} until these streams have reconnected, because they miss the messages that are acknowledged before that: ${joinNames([...remaining])}.`,
    ],
  });
}

/** Waits for the followers of a queue that could not be closed, and reports the messages that it has removed until then. Never throws. */
export async function checkFollowersOfOpenQueue(
  target: ServerTarget,
  planned: PlannedStream,
  result: StreamRestoreResult,
  ctx: OperationContext,
): Promise<StreamRestoreResult> {
  const { name, upload, awaitedFollowers } = planned;
  if (upload === undefined || awaitedFollowers === undefined) return result;
  const followed = await awaitFollowers(target, planned, result, ctx);
  const live = await withApi(target, neverAborted, (api) => api.streamInfo(name)).catch(() => undefined);
  if (live === undefined) return followed;
  const count = countRemovedNewMessages(upload.summary, live.state);
  return withShortfall(followed, {
    differences: diffEarlyMessages('its followers', count),
    nextSteps: [
      `These streams may lack up to ${countOf(count, 'message')} of ${name}, from sequence ${upload.summary.lastSeq + 1n} on, ` +
        `because it could not stay closed until they had reconnected: ${joinNames(awaitedFollowers)}.`,
    ],
  });
}
