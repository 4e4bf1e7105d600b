import { constants } from 'node:os';
import { setTimeout as delay } from 'node:timers/promises';
import { getSystemErrorMap } from 'node:util';
import { BroadcastChannel, isMainThread } from 'node:worker_threads';
import { matchFault } from './plan';

/** Name of the broadcast channel on which a worker thread asks the test thread to run the hook. */
export const hookChannelName = 'jetstream-backup-fault-hook';

let hook: () => Promise<void> = () => Promise.resolve();

/**
 * Sets the callback that runs before the targeted call if the fault's effect is `hook` and the call is on the test
 * thread.
 */
export function setHook(body: () => Promise<void>): void {
  hook = body;
}

/**
 * Applies the planned fault if this call is its target. Await it before each intercepted call.
 *
 * @throws The simulated system error.
 */
export async function injectFault(call: string, target: string | number): Promise<void> {
  const hit = matchFault(call, target);
  if (hit === undefined) return;
  if (hit.effect === 'hook' && isMainThread) return await hook();
  if (hit.effect !== 'hook' && 'lateMs' in hit.effect) return void (await delay(hit.effect.lateMs));
  applyEffectSync(call, hit);
}

/** Applies the planned fault if this synchronous call is its target. */
export function injectFaultSync(call: string, target: string | number): void {
  const hit = matchFault(call, target);
  if (hit !== undefined) applyEffectSync(call, hit);
}

function applyEffectSync(call: string, { effect, state }: NonNullable<ReturnType<typeof matchFault>>): void {
  if (effect === 'hook') {
    if (isMainThread) throw new Error(`${call} blocks the test's thread, so a hook cannot run`);
    const channel = new BroadcastChannel(hookChannelName);
    channel.postMessage(call);
    state.waitForHook();
    channel.close();
  } else if ('lateMs' in effect) {
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, effect.lateMs);
  } else {
    throw createSystemError(effect.fail, call);
  }
}

/** Creates the error that Node would throw for a system error code such as `ENOSPC`. */
export function createSystemError(code: string, call: string): NodeJS.ErrnoException {
  const errnoByCode: Record<string, number> = constants.errno;
  // Node reports libuv's numbers, which differ from the system's on Windows. libuv does not define every code.
  const libuvErrno = [...getSystemErrorMap()].find(([, [name]]) => name === code)?.[0];
  return Object.assign(new Error(`${code}: by a test, ${call}`), {
    code,
    errno: libuvErrno ?? -(errnoByCode[code] ?? 0),
    syscall: call,
  });
}
