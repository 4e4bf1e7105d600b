import { getEnvironmentData, setEnvironmentData } from 'node:worker_threads';

/** Effect of a fault on a call: fail with a system error, add a delay, or run a hook just before the call. */
export type FaultEffect = { fail: string } | { lateMs: number } | 'hook';

/** Serializable description of a fault, which every thread receives at startup. */
export interface FaultPlan {
  /** Names of the calls to count, such as `writeSync`. */
  calls: readonly string[];
  /** Folder or remote port. Only calls on paths in this folder, or on sockets connected to this port, are counted. */
  place: string | number;
  /**
   * One-based index of the call that receives the fault, counted across all threads. Consecutive reads or writes of one
   * file count as one call.
   */
  nth: number;
  /** Whether consecutive reads or writes of one file are counted separately. */
  everyPiece?: boolean;
  effect: FaultEffect;
  shared: SharedArrayBuffer;
}

const environmentDataKey = 'jetstream-backup-faults';
const maxCallNameBytes = 1000;

/**
 * Fault state that all threads share: the call count, whether the hook has run, and the name of the call that received
 * the fault.
 */
export class SharedFaultState {
  static readonly size = 8 + maxCallNameBytes;
  private readonly counters: Int32Array;
  private readonly callNameBytes: Uint8Array;

  constructor(memory: SharedArrayBuffer) {
    this.counters = new Int32Array(memory, 0, 2);
    this.callNameBytes = new Uint8Array(memory, 8, maxCallNameBytes);
  }

  incrementCallCount(): number {
    return Atomics.add(this.counters, 0, 1) + 1;
  }

  get hit(): string | undefined {
    return Buffer.from(this.callNameBytes).toString().replace(/\0+$/, '') || undefined;
  }

  set hit(call: string) {
    this.callNameBytes.set(Buffer.from(call).subarray(0, maxCallNameBytes));
  }

  /** Blocks this thread until the hook has run on the test thread. */
  waitForHook(): void {
    Atomics.wait(this.counters, 1, 0);
  }

  markHookDone(): void {
    Atomics.store(this.counters, 1, 1);
    Atomics.notify(this.counters, 1);
  }
}

/** Sets the fault plan for this thread and for all threads that start afterward. */
export function setFaultPlan(plan: FaultPlan | undefined): void {
  setEnvironmentData(environmentDataKey, plan);
}

export function readFaultPlan(): FaultPlan | undefined {
  return getEnvironmentData(environmentDataKey) as FaultPlan | undefined;
}

/** Name and target of the last call that was counted on this thread. */
let lastCallKey = '';

/** Counts a call. If it is the fault's target, returns the effect and the shared state that records the hit. */
export function matchFault(
  call: string,
  location: string | number,
): { effect: FaultEffect; state: SharedFaultState } | undefined {
  const plan = readFaultPlan();
  if (plan === undefined || !plan.calls.includes(call) || !matchesTarget(plan.place, location)) return undefined;
  const state = new SharedFaultState(plan.shared);
  const callKey = `${call} ${location}`;
  if (callKey === lastCallKey && typeof location === 'string' && plan.everyPiece !== true) return undefined;
  lastCallKey = callKey;
  if (state.incrementCallCount() !== plan.nth) return undefined;
  state.hit = callKey;
  return { effect: plan.effect, state };
}

function matchesTarget(target: string | number, location: string | number): boolean {
  return typeof target === 'string' ? String(location).startsWith(target) : target === location;
}
