import { readFileSync } from 'node:fs';

const sampleIntervalMs = 20;

/**
 * Polls the peak memory of a process while the caller waits for it to exit. Only Linux reports it.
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

/** @param {number | undefined} pid */
function readPeakMemory(pid) {
  try {
    const match = /^VmHWM:\s*(\d+) kB/m.exec(readFileSync(`/proc/${pid}/status`, 'utf8'));
    return match === null ? undefined : Number(match[1]) * 1024;
  } catch {
    return undefined;
  }
}
