import { readFileSync } from 'node:fs';
import { cpus } from 'node:os';
import { setInterval } from 'node:timers';

const sampleIntervalMs = 100;
/** Number of samples that are averaged. The scheduler is notified once for each such period. */
const samplesPerPeriod = 5;
/** Runnable threads for each core above which the servers of a test cluster start to miss their timeouts. */
const maxThreadsPerCore = 3;

/**
 * Reports twice a second whether the machine is overloaded. The load average reacts too slowly for that. Reports nothing on
 * other systems than Linux.
 * @param {(isOverloaded: boolean) => void} listener
 */
export function watchLoad(listener) {
  if (process.platform !== 'linux') return;
  // In a container, both the threads and these cores are those of the host.
  const maxThreads = maxThreadsPerCore * cpus().length;
  /** @type {number[]} */
  let samples = [];
  let count = 0;
  listener(false);
  setInterval(() => {
    const runnable = Number.parseInt(readFileSync('/proc/loadavg', 'utf8').split(' ')[3] ?? '');
    // One of those threads is this one.
    samples = [...samples, runnable - 1].slice(-2 * samplesPerPeriod);
    if (++count % samplesPerPeriod === 0)
      listener(samples.reduce((sum, each) => sum + each) / samples.length > maxThreads);
  }, sampleIntervalMs).unref();
}
