import { BroadcastChannel } from 'node:worker_threads';
import './preload';
import { hookChannelName, setHook } from './injectFault';
import { SharedFaultState, setFaultPlan, type FaultEffect, type FaultPlan } from './plan';

/** Selects one call that the engine makes, on any thread, and the effect to apply to it. */
export interface Fault extends Pick<FaultPlan, 'calls' | 'place' | 'nth' | 'everyPiece'> {
  effect: Exclude<FaultEffect, 'hook'> | (() => Promise<void>);
}

/**
 * Runs `body` with a fault armed. The code under test needs no hooks, because Node's own functions are wrapped: on this
 * thread by importing `preload`, and in every worker that starts while `body` runs.
 *
 * @param body Receives a function that returns the call that was hit so far, if any.
 * @returns The result of `body`, and the call that was hit, which is undefined if there were too few matching calls.
 */
export async function withFault<T>(
  fault: Fault,
  body: (hit: () => string | undefined) => Promise<T>,
): Promise<{ value: T; hit: string | undefined }> {
  const shared = new SharedArrayBuffer(SharedFaultState.size);
  const state = new SharedFaultState(shared);
  const { effect, ...selector } = fault;
  const hook = typeof effect === 'function' ? effect : () => Promise.resolve();
  const channel = new BroadcastChannel(hookChannelName);
  channel.onmessage = () => void hook().finally(() => state.markHookDone());
  setHook(hook);
  setFaultPlan({ ...selector, effect: typeof effect === 'function' ? 'hook' : effect, shared });
  try {
    return { value: await body(() => state.hit), hit: state.hit };
  } finally {
    setFaultPlan(undefined);
    channel.close();
  }
}
