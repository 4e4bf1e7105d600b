import assert from 'node:assert/strict';

/** What a thread's own work cost, in milliseconds of its processor time: time during which it had to wait does not count. */
export interface ThreadLoad {
  /** The longest piece of work during which nothing else had its turn; up to 5 ms too much. */
  longestBlock: number;
  /** All work together. */
  total: number;
  /** Of the processor time of the whole process, what this thread took: 0 to 1. */
  share: number;
}

/** Milliseconds that VS Code's thread may be held up at once, on a processor that works for nobody else. */
const longestAllowed = 50;

/** What holds up the thread by itself does so each time; the rest of a busy machine does not. */
const rounds = 5;

/** Milliseconds between two looks. */
const interval = 5;

/** Measures the calling thread while `body` runs. */
export async function measureThread<T>(body: () => Promise<T>): Promise<ThreadLoad & { result: T }> {
  const [begin, ofAll] = [processorTime(), process.cpuUsage()];
  let last = begin;
  let longestBlock = 0;
  const look = () => {
    const now = processorTime();
    longestBlock = Math.max(longestBlock, now - last);
    last = now;
  };
  const timer = setInterval(look, interval);
  try {
    const result = await body();
    look();
    const total = processorTime() - begin;
    // The two clocks advance in different steps, so after a few milliseconds the thread's can be ahead of the process's.
    const share = total === 0 ? 0 : Math.min(1, total / milliseconds(process.cpuUsage(ofAll)));
    return { result, longestBlock, total, share };
  } finally {
    clearInterval(timer);
  }
}

/**
 * Runs `work`, which must let other work on this thread have its turn, and gives what it gives.
 *
 * @param largestShare of the processor time of the whole process, what may be spent on this thread
 */
export async function neverLong<T>(what: string, work: () => Promise<T>, largestShare = 1): Promise<T> {
  const seen: string[] = [];
  while (seen.length < rounds) {
    const { result, longestBlock, total, share } = await measureThread(work);
    const allowed = longestAllowed * slowness();
    if (longestBlock <= allowed && share <= largestShare) return result;
    const block = `${longestBlock.toFixed(0)} ms at once (${allowed.toFixed(0)} ms are allowed at this machine's speed)`;
    seen.push(`${block}, ${total.toFixed(0)} ms in all, ${(share * 100).toFixed(0)} % of the process`);
  }
  assert.fail(`${what} held up the thread each time:\n${seen.join('\n')}`);
}

const yardstick = JSON.stringify(Array.from({ length: 20_000 }, (_, id) => ({ id, name: `n${id}` })));

/** Milliseconds that parsing the yardstick takes on a quiet machine. */
const yardstickMs = 4;

/**
 * How many times slower than a quiet one the processor is now, 1 or more. The same work costs two to four times as much
 * processor time while others use the other half of a core and its caches.
 */
export function slowness(): number {
  const times = Array.from({ length: 9 }, () => {
    const begin = processorTime();
    JSON.parse(yardstick);
    return processorTime() - begin;
  });
  return Math.max(1, (times.sort((a, b) => a - b)[4] ?? 0) / yardstickMs);
}

/** Milliseconds that the processor worked for this thread. */
function processorTime(): number {
  // Node 24, on which the tests and VS Code run, has it; the types are those of the oldest VS Code's Node 20.
  const { threadCpuUsage } = process as typeof process & { threadCpuUsage?: () => NodeJS.CpuUsage };
  if (threadCpuUsage === undefined) throw new Error(`Node ${process.version} cannot tell a thread's processor time`);
  return milliseconds(threadCpuUsage());
}

function milliseconds({ user, system }: NodeJS.CpuUsage): number {
  return (user + system) / 1000;
}
