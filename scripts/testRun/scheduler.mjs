import { availableParallelism } from 'node:os';
import { setImmediate } from 'node:timers';

/** @typedef {Pick<import('./planJobs.mjs').Job, 'level' | 'seconds' | 'cpuShare'>} ScheduledJob */

/**
 * Runs jobs concurrently while their recorded shares of CPU time fit into the machine. Many tests mostly wait for a
 * server's timers, so that can be more jobs than there are cores. The longest jobs start first, so that they do not delay
 * the end of the run.
 *
 * A share that was recorded on an overloaded machine is too low, and would overload it again. So while the load is reported, only
 * one job for each core starts immediately, and each further one needs a report without overload.
 */
export class Scheduler {
  /** @type {ScheduledJob[]} */
  running = [];
  /** @type {{ job: ScheduledJob, begin: () => void }[]} */
  waiting = [];
  /** Number of jobs that may start although every core has one. */
  spareStarts = Infinity;

  /** @param {number} [cores] */
  constructor(cores = availableParallelism()) {
    this.cores = cores;
  }

  /**
   * @template T
   * @param {ScheduledJob} job
   * @param {() => Promise<T>} work
   * @returns {Promise<T>}
   */
  async run(job, work) {
    await new Promise((/** @type {(value?: unknown) => void} */ begin) => {
      this.waiting.push({ job, begin });
      // Defer the start, so that all jobs queued in the same tick are ranked together.
      setImmediate(() => this.startJobs());
    });
    try {
      return await work();
    } finally {
      this.running.splice(this.running.indexOf(job), 1);
      this.startJobs();
    }
  }

  /** @param {boolean} isOverloaded */
  reportLoad(isOverloaded) {
    this.spareStarts = isOverloaded ? 0 : 1;
    this.startJobs();
  }

  startJobs() {
    for (const next of this.waiting.toSorted((a, b) => b.job.seconds - a.job.seconds)) {
      if (!canStart(next.job, this.running, this.cores)) continue;
      if (this.running.length >= this.cores && this.spareStarts-- <= 0) return;
      this.waiting.splice(this.waiting.indexOf(next), 1);
      this.running.push(next.job);
      next.begin();
    }
  }
}

/**
 * Returns whether at least half of a job's share is free, so that the cores are neither idle nor overloaded on average.
 * @param {ScheduledJob} job
 * @param {ScheduledJob[]} running
 * @param {number} cores
 */
function canStart(job, running, cores) {
  const load = running.reduce((sum, { cpuShare }) => sum + cpuShare, 0);
  const sameLevel = running.filter(({ level }) => level === job.level);
  return load + job.cpuShare / 2 <= cores && sameLevel.length < job.level.maxProcesses;
}

/**
 * Returns the jobs of each phase of a run. A phase starts when the previous one has ended.
 * @template {ScheduledJob} Job
 * @param {Job[]} jobs
 * @returns {Job[][]}
 */
export function splitIntoPhases(jobs) {
  const phases = [jobs.filter(({ level }) => !level.runsAlone), jobs.filter(({ level }) => level.runsAlone)];
  return phases.filter((phase) => phase.length > 0);
}

/**
 * Returns the seconds that the scheduler needs for the jobs, if each takes its recorded time.
 * @param {ScheduledJob[]} jobs
 * @param {number} cores
 */
export function estimateSeconds(jobs, cores) {
  let now = 0;
  for (const phase of splitIntoPhases(jobs)) {
    const waiting = new Set(phase.toSorted((a, b) => b.seconds - a.seconds));
    /** @type {(ScheduledJob & { end: number })[]} */
    let running = [];
    while (waiting.size + running.length > 0) {
      for (const job of waiting) {
        if (canStart(job, running, cores) && waiting.delete(job)) running.push({ ...job, end: now + job.seconds });
      }
      now = Math.min(...running.map(({ end }) => end));
      running = running.filter(({ end }) => end > now);
    }
  }
  return now;
}
