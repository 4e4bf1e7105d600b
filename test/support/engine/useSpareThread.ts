import { runtime } from './engineRun';

/**
 * Keeps a spare thread ready for each test, as both front ends do for an operation. Verifications then share one thread,
 * and so do a plan and its restore. Do not combine this with a preload or an injected fault, which apply only to new
 * threads. Call this inside a `describe`.
 */
export function useSpareThread(): void {
  beforeEach(() => runtime.threads.prepare('verify'));
  after(() => runtime.threads.takeSpare()?.terminate());
}
