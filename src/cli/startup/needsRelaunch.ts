import { readFileSync } from 'node:fs';

/**
 * Option that makes WebAssembly check bounds in code. Without it, each thread reserves about 10 GB of address space as a
 * guard region. Node.js reads the option only at startup.
 */
export const noGuardRegionOption = '--disable-wasm-trap-handler';

/** Returns whether virtual memory is limited (`ulimit -v` on Linux) and a restart with another option would help. */
export function needsRelaunch(): boolean {
  if (process.platform !== 'linux' || process.execArgv.includes(noGuardRegionOption)) return false;
  try {
    const isLimited = /^Max address space +\d/m.test(readFileSync('/proc/self/limits', 'utf8'));
    return isLimited && process.allowedNodeEnvironmentFlags.has(noGuardRegionOption);
  } catch {
    return false;
  }
}
