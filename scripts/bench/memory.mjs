import { readFileSync, writeFileSync } from 'node:fs';

const sampleIntervalMs = 20;

/**
 * Returns the peak memory of a process so far in bytes, or undefined if it is unavailable. Only Linux reports it.
 * @param {number | undefined} pid
 */
export function readPeakMemory(pid) {
  return readProcStatusBytes(pid, 'VmHWM');
}

/**
 * Resets the peak memory of a process to its current usage, and returns that usage in bytes.
 * @param {number | undefined} pid
 */
export function resetPeakMemory(pid) {
  try {
    writeFileSync(`/proc/${pid}/clear_refs`, '5');
  } catch {
    return undefined;
  }
  return readProcStatusBytes(pid, 'VmRSS');
}

/**
 * Polls the peak memory of a process while the caller waits for it to exit.
 * @param {number | undefined} pid
 * @returns {() => number | undefined} A function that stops polling and returns the peak.
 */
export function watchPeakMemory(pid) {
  /** @type {number | undefined} */
  let peak;
  const samplePeak = () => (peak = readPeakMemory(pid) ?? peak);
  const timer = setInterval(samplePeak, sampleIntervalMs);
  return () => {
    clearInterval(timer);
    return peak;
  };
}

/**
 * @param {number | undefined} pid
 * @param {string} field
 */
function readProcStatusBytes(pid, field) {
  try {
    const match = new RegExp(`^${field}:\\s*(\\d+) kB`, 'm').exec(readFileSync(`/proc/${pid}/status`, 'utf8'));
    return match === null ? undefined : Number(match[1]) * 1024;
  } catch {
    return undefined;
  }
}
