import { readFileSync } from 'node:fs';

/** Clock ticks per second. Linux reports process times in hundredths of a second on every machine. */
const ticksPerSecond = 100;

/**
 * Returns the total CPU time of the processes in seconds, including their threads and exited children. Returns NaN if
 * it is unavailable. Only Linux reports it.
 * @param {readonly (number | undefined)[]} pids
 */
export function readCpuSeconds(pids) {
  try {
    const ticks = pids.flatMap((pid) => {
      const line = readFileSync(`/proc/${pid}/stat`, 'utf8');
      // Skip the process name, which can contain spaces, and read utime, stime, cutime and cstime. See proc(5).
      return line
        .slice(line.lastIndexOf(')') + 2)
        .split(' ')
        .slice(11, 15)
        .map(Number);
    });
    return ticks.reduce((sum, each) => sum + each, 0) / ticksPerSecond;
  } catch {
    return NaN;
  }
}
