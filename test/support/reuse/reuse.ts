/** Whether operations reuse threads, and runs of the tool reuse a process. `reuseThreads.ts` turns it on. */
export const reuse = { isEnabled: false };
