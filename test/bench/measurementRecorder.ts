import { writeFileSync } from 'node:fs';
import { setTimeout as delay } from 'node:timers/promises';
import { getHeapSpaceStatistics, setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { measureThreadLoad, measureCpuSlowdown } from '../support/vscode/threadLoad';

/** Idle threshold: the thread counts as idle if it uses less than `mostMs` of CPU time within `forMs`. */
const idleThreshold = { forMs: 2000, mostMs: 200 };

/** One measurement from VS Code's extension host. */
export interface HostMeasurement {
  what: string;
  seconds: number;
  /** Longest event loop stall of the extension host, in milliseconds. */
  longestBlock: number;
  /** Peak memory of the extension host process in bytes, including VS Code's own use. */
  memory: number;
  /** Size in bytes of V8's young generation at peak memory use. It grows while any extension allocates heavily. */
  young: number;
  /** Size in bytes of the rest of this thread's heap at peak memory use, including garbage. */
  old: number;
  /** Heap in use in bytes after the measured step and a garbage collection. */
  kept: number;
  /** CPU slowdown factor relative to an idle machine, measured after the step. */
  slowness: number;
}

/** Runs measurements in sequence, and writes all results to a file after each one. */
export class MeasurementRecorder {
  private readonly measurements: HostMeasurement[] = [];

  constructor(private readonly file: string) {}

  /**
   * Measures `body`. The duration covers only `body`. Stalls and memory also cover the work that it defers, such as
   * rendering rows.
   */
  async measure<T>(what: string, body: () => PromiseLike<T>): Promise<T> {
    let seconds = 0;
    let peak = { memory: 0, young: 0, old: 0 };
    const sampler = setInterval(() => {
      const memory = process.memoryUsage.rss();
      if (memory > peak.memory) peak = { memory, young: readHeapBytes('young'), old: readHeapBytes('old') };
    }, 50);
    const runTimed = async () => {
      const startedAt = performance.now();
      const result = await body();
      seconds = (performance.now() - startedAt) / 1000;
      await waitUntilIdle();
      return result;
    };
    const { result, longestBlock } = await measureThreadLoad(runTimed).finally(() => clearInterval(sampler));
    this.measurements.push({
      what,
      seconds,
      longestBlock,
      ...peak,
      kept: measureHeapAfterGc(),
      slowness: measureCpuSlowdown(),
    });
    writeFileSync(this.file, JSON.stringify(this.measurements));
    return result;
  }
}

/**
 * Waits until the extension host thread is idle, so that the startup of VS Code's built-in extensions does not affect a
 * measurement.
 */
export async function waitUntilIdle(): Promise<void> {
  for (;;) if ((await measureThreadLoad(() => delay(idleThreshold.forMs))).total < idleThreshold.mostMs) return;
}

function readHeapBytes(generation: 'young' | 'old'): number {
  const spaces = getHeapSpaceStatistics().filter(
    ({ space_name }) => space_name.startsWith('new_') === (generation === 'young'),
  );
  return spaces.reduce((sum, space) => sum + space.physical_space_size, 0);
}

function measureHeapAfterGc(): number {
  setFlagsFromString('--expose-gc');
  (runInNewContext('gc') as () => void)();
  return process.memoryUsage().heapUsed;
}
