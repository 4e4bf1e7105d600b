import assert from 'node:assert/strict';

/** CPU usage of a thread. Times are in milliseconds of CPU time, so waiting is not counted. */
export interface ThreadLoad {
  /** Longest time that the event loop was blocked. It can be overestimated by up to 5 ms. */
  longestBlock: number;
  /** Total CPU time of the thread. */
  total: number;
  /** The thread's fraction of the process's CPU time, from 0 to 1. */
  share: number;
}

/** Maximum time in milliseconds that the extension host thread may be blocked on an otherwise idle CPU. */
const maxBlockMs = 50;

/**
 * Maximum number of measurements before {@link assertNonBlocking} fails. Code that blocks the thread does so every
 * time, whereas noise from a busy machine varies.
 */
const maxAttempts = 5;

/** Interval in milliseconds between readings of the thread's CPU time. */
const sampleIntervalMs = 5;

/** Measures the CPU usage of the calling thread while `body` runs. */
export async function measureThreadLoad<T>(body: () => Promise<T>): Promise<ThreadLoad & { result: T }> {
  const begin = threadCpuTime();
  const processUsage = process.cpuUsage();
  let last = begin;
  let longestBlock = 0;
  const sample = () => {
    const now = threadCpuTime();
    longestBlock = Math.max(longestBlock, now - last);
    last = now;
  };
  const timer = setInterval(sample, sampleIntervalMs);
  try {
    const result = await body();
    sample();
    const total = threadCpuTime() - begin;
    // Cap the share at 1. The thread and process CPU clocks have different resolutions, so in a short measurement the
    // thread's time can exceed the process's time.
    const share = total === 0 ? 0 : Math.min(1, total / toCpuMilliseconds(process.cpuUsage(processUsage)));
    return { result, longestBlock, total, share };
  } finally {
    clearInterval(timer);
  }
}

/**
 * Runs `work` and returns its result. Fails if `work` blocks the event loop for too long in every attempt.
 *
 * @param maxCpuShare Maximum fraction of the process's CPU time that this thread may use.
 */
export async function assertNonBlocking<T>(label: string, work: () => Promise<T>, maxCpuShare = 1): Promise<T> {
  const failures: string[] = [];
  while (failures.length < maxAttempts) {
    const { result, longestBlock, total, share } = await measureThreadLoad(work);
    const allowedBlockMs = maxBlockMs * measureCpuSlowdown();
    if (longestBlock <= allowedBlockMs && share <= maxCpuShare) return result;
    const block = `${longestBlock.toFixed(0)} ms without yielding (${allowedBlockMs.toFixed(0)} ms are allowed at this machine's speed)`;
    failures.push(`${block}, ${total.toFixed(0)} ms in all, ${(share * 100).toFixed(0)} % of the process`);
  }
  assert.fail(`${label} held up the thread each time:\n${failures.join('\n')}`);
}

const calibrationJson = JSON.stringify(Array.from({ length: 20_000 }, (_, id) => ({ id, name: `n${id}` })));

/** Time in milliseconds to parse the calibration JSON on an idle machine. */
const calibrationMs = 4;

/**
 * Returns the current CPU slowdown relative to an idle machine, at least 1. The same work takes two to four times as
 * much CPU time while other processes share the core and its caches.
 */
export function measureCpuSlowdown(): number {
  const times = Array.from({ length: 9 }, () => {
    const begin = threadCpuTime();
    JSON.parse(calibrationJson);
    return threadCpuTime() - begin;
  });
  return Math.max(1, (times.sort((a, b) => a - b)[4] ?? 0) / calibrationMs);
}

/** Returns the CPU time of this thread in milliseconds. */
function threadCpuTime(): number {
  // The typings are for the Node.js of the oldest supported VS Code, which lacks threadCpuUsage.
  const { threadCpuUsage } = process as typeof process & { threadCpuUsage?: () => NodeJS.CpuUsage };
  if (threadCpuUsage === undefined) throw new Error(`Node ${process.version} cannot report a thread's CPU time`);
  return toCpuMilliseconds(threadCpuUsage());
}

function toCpuMilliseconds({ user, system }: NodeJS.CpuUsage): number {
  return (user + system) / 1000;
}
