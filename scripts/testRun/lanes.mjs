import { availableParallelism, cpus } from 'node:os';
import { setImmediate } from 'node:timers';

/** Minimum fraction of CPU time that must have been idle since the last poll for an additional job to start. */
const minIdleFraction = 0.1;

/**
 * @typedef {object} LanesOptions
 * @property {number} [least] Number of jobs that can run regardless of load. Default: the CPU count plus one.
 * @property {() => number} [idle] Returns the idle CPU fraction since the last call, from 0 to 1.
 * @property {number} [lookEvery] Interval between calls to `idle`, in milliseconds.
 */

/**
 * Schedules concurrent jobs. Tests spend most of their time waiting on server timers, so the scheduler starts more jobs
 * than there are CPUs while the CPUs are idle. The longest jobs start first, so that they do not delay the end of the
 * run.
 */
export class Lanes {
  running = 0;
  /** @type {{ seconds: number, begin: () => void }[]} */
  waiting = [];
  /** @type {NodeJS.Timeout | undefined} */
  timer;

  /** @param {LanesOptions} [options] */
  constructor({ least = availableParallelism() + 1, idle = createIdleSampler(), lookEvery = 1000 } = {}) {
    this.least = least;
    this.idle = idle;
    this.lookEvery = lookEvery;
  }

  /**
   * @template T
   * @param {number} seconds Estimated duration.
   * @param {() => Promise<T>} work
   * @returns {Promise<T>}
   */
  async run(seconds, work) {
    await new Promise((/** @type {(value?: unknown) => void} */ begin) => {
      this.waiting.push({ seconds, begin });
      this.startQueuedJobs();
    });
    try {
      return await work();
    } finally {
      this.running -= 1;
      this.startQueuedJobs();
    }
  }

  /** Starts queued jobs. This is deferred so that all jobs queued in the same tick are ranked together. */
  startQueuedJobs() {
    setImmediate(() => {
      while (this.waiting.length > 0 && this.running < this.least) this.startNextJob();
      if (this.waiting.length > 0) this.timer ??= setInterval(() => this.poll(), this.lookEvery);
      else this.stopPolling();
    });
  }

  /**
   * Starts one queued job if the CPUs are idle enough. Only one job starts per poll, because its load is not measurable
   * until the next poll.
   */
  poll() {
    if (this.idle() >= minIdleFraction) this.startNextJob();
    if (this.waiting.length === 0) this.stopPolling();
  }

  stopPolling() {
    clearInterval(this.timer);
    this.timer = undefined;
  }

  startNextJob() {
    this.waiting.sort((a, b) => b.seconds - a.seconds);
    const next = this.waiting.shift();
    if (next === undefined) return;
    this.running += 1;
    next.begin();
  }
}

/** @returns {() => number} */
function createIdleSampler() {
  let before = readCpuTimes();
  return () => {
    const now = readCpuTimes();
    const idle = now.idle - before.idle;
    const total = now.total - before.total;
    before = now;
    return total === 0 ? 0 : idle / total;
  };
}

function readCpuTimes() {
  const times = cpus().map((each) => each.times);
  const idle = times.reduce((sum, each) => sum + each.idle, 0);
  return {
    idle,
    total: times.reduce((sum, { user, nice, sys, idle, irq }) => sum + user + nice + sys + idle + irq, 0),
  };
}
