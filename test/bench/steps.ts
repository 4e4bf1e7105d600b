import { writeFileSync } from 'node:fs';
import { setTimeout as delay } from 'node:timers/promises';
import { getHeapSpaceStatistics, setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { measureThread, slowness } from '../support/vscode/threadLoad';

/** The thread is idle when it works for less than `mostMs` within `forMs`. */
const idle = { forMs: 2000, mostMs: 200 };

/** One thing that was measured in VS Code's extension host. */
export interface InVscode {
  what: string;
  seconds: number;
  /** Milliseconds during which nothing else on VS Code's thread had its turn. */
  longestBlock: number;
  /** The most bytes of the extension host's process, with VS Code's own. */
  memory: number;
  /** What V8 had of these for new objects, which it lets grow while any extension makes many. */
  young: number;
  /** Bytes of its thread's heap that are in use afterwards, without garbage. */
  kept: number;
  /** How many times slower than a quiet one the processor was afterwards. */
  slowness: number;
}

/** Measures one thing after the other, and writes all figures to a file after each. */
export class Steps {
  private readonly measured: InVscode[] = [];

  constructor(private readonly file: string) {}

  /** The seconds are those of `body`; blocks and memory also of what it leaves to be done, such as rows to be drawn. */
  async measure<T>(what: string, body: () => PromiseLike<T>): Promise<T> {
    let seconds = 0;
    let peak = { memory: 0, young: 0 };
    const looks = setInterval(() => {
      const memory = process.memoryUsage.rss();
      if (memory > peak.memory) peak = { memory, young: youngBytes() };
    }, 50);
    const timed = async () => {
      const begin = performance.now();
      const result = await body();
      seconds = (performance.now() - begin) / 1000;
      await untilIdle();
      return result;
    };
    const { result, longestBlock } = await measureThread(timed).finally(() => clearInterval(looks));
    this.measured.push({ what, seconds, longestBlock, ...peak, kept: heapInUse(), slowness: slowness() });
    writeFileSync(this.file, JSON.stringify(this.measured));
    return result;
  }
}

/** VS Code's own extensions start on the same thread. */
export async function untilIdle(): Promise<void> {
  for (;;) if ((await measureThread(() => delay(idle.forMs))).total < idle.mostMs) return;
}

function youngBytes(): number {
  const spaces = getHeapSpaceStatistics().filter((space) => space.space_name.startsWith('new_'));
  return spaces.reduce((sum, space) => sum + space.physical_space_size, 0);
}

function heapInUse(): number {
  setFlagsFromString('--expose-gc');
  (runInNewContext('gc') as () => void)();
  return process.memoryUsage().heapUsed;
}
