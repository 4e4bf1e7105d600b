import { readFileSync } from 'node:fs';

/** Linux tells the times of a process in hundredths of a second on every machine. */
const ticksPerSecond = 100;

/**
 * Seconds that processors have worked for these processes, with their threads and the children that have ended; NaN where the
 * system does not tell (only Linux does).
 * @param {readonly (number | undefined)[]} pids
 */
export function processorSeconds(pids) {
  try {
    const ticks = pids.flatMap((pid) => {
      const line = readFileSync(`/proc/${pid}/stat`, 'utf8');
      // After the name, which may hold blanks: utime, stime, cutime and cstime of proc(5).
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
