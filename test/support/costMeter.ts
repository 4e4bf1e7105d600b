import { globSync, readFileSync } from 'node:fs';

/** Unit of the CPU times in `/proc`, which Linux fixes for all programs. */
const ticksPerSecond = 100;

export interface Cost {
  seconds: number;
  /** CPU time of this process and its descendants. */
  cpuSeconds: number;
}

/** Measures consecutive parts of this process. The first part includes its start. */
export class CostMeter {
  private spent: Cost = { seconds: 0, cpuSeconds: 0 };

  /** Returns the cost since the last call. */
  takeCost(): Cost {
    const now = { seconds: process.uptime(), cpuSeconds: Math.max(readCpuSeconds(), this.spent.cpuSeconds) };
    const cost = { seconds: now.seconds - this.spent.seconds, cpuSeconds: now.cpuSeconds - this.spent.cpuSeconds };
    this.spent = now;
    return cost;
  }
}

/** Returns the CPU time of a process and its descendants, including those that have exited. Only Linux reports it. */
function readCpuSeconds(pid = 'self'): number {
  try {
    // The name of the program precedes the other fields, and can contain spaces.
    const fields = readFileSync(`/proc/${pid}/stat`, 'utf8')
      .replace(/^.*\) /s, '')
      .split(' ');
    const ticks = fields.slice(11, 15).reduce((sum, field) => sum + Number(field), 0);
    const children = globSync(`/proc/${pid}/task/*/children`).flatMap(
      (file) => readFileSync(file, 'utf8').match(/\d+/g) ?? [],
    );
    return children.reduce((sum, child) => sum + readCpuSeconds(child), ticks / ticksPerSecond);
  } catch {
    // The process or one of its threads has just exited.
    return 0;
  }
}
