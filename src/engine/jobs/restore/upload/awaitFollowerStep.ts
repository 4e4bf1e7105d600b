/**
 * The two waits that make a follower reset a user's consumer before it gets a new message. A follower in another account cannot
 * be observed, so each wait lasts for the longest time that a server needs.
 */
import { setTimeout as delay } from 'node:timers/promises';
import { reportWait, type OperationContext } from '../../run/operationContext';
import type { PlannedStream } from '../plan/restorePlan';

/** Waits for one step of the followers' reconnection, if the stream needs it. Never throws. */
export async function awaitFollowerStep(
  step: 'disconnect' | 'reconnect',
  { name, upload, exists, followerWaitSeconds }: PlannedStream,
  ctx: OperationContext,
): Promise<void> {
  const seconds = followerWaitSeconds?.[step];
  if (!seconds) return;
  const text = `Waiting ${seconds} seconds for the streams that copy ${name} to ${step}`;
  ctx.emit({ kind: 'message', level: 'info', text, brief: text });
  // A closed stream that has been restored is opened even after a cancellation.
  const mustComplete = step === 'reconnect' && upload?.openConfig !== undefined;
  // The upload of a stream that was deleted for it must not wait for another stream.
  if (step === 'reconnect' || !exists) ctx.slot?.release();
  const timer = delay(1000 * seconds, undefined, mustComplete ? {} : { signal: ctx.signal }).catch(() => undefined);
  await reportWait(ctx, { stream: name, reason: 'followers', usualSeconds: seconds }, timer);
}
