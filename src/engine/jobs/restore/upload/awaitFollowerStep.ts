/**
 * The two waits that make a follower reset a user's consumer before it gets a new message. A follower in another account cannot
 * be observed, so each wait lasts for the longest time that a server needs.
 */
import { setTimeout as delay } from 'node:timers/promises';
import { reportWait, type OperationContext } from '../../run/operationContext';
import type { TransferSlot } from '../../run/transferSlot';
import type { PlannedStream } from '../plan/restorePlan';

/** Waits for one step of the followers' reconnection, if the stream needs it, and releases `slot` for that. Never throws. */
export async function awaitFollowerStep(
  step: 'disconnect' | 'reconnect',
  { name, upload, followerWaitSeconds }: PlannedStream,
  slot: TransferSlot | undefined,
  ctx: OperationContext,
): Promise<void> {
  const seconds = followerWaitSeconds?.[step];
  if (!seconds) return;
  const text = `Waiting ${seconds} seconds for the streams that copy ${name} to ${step}`;
  ctx.emit({ kind: 'message', level: 'info', text, brief: text });
  // A closed stream that has been restored is opened even after a cancellation.
  const mustComplete = step === 'reconnect' && upload?.openConfig !== undefined;
  slot?.release();
  const timer = delay(1000 * seconds, undefined, mustComplete ? {} : { signal: ctx.signal }).catch(() => undefined);
  await reportWait(ctx, { stream: name, reason: 'followers', usualSeconds: seconds }, timer);
}
