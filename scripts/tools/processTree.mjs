import { spawnSync } from 'node:child_process';

/**
 * Kills a process and all its descendants, including those in process groups of their own, such as browsers and VS Code.
 * @param {number | undefined} pid
 */
export function killTree(pid) {
  if (pid === undefined) return;
  if (process.platform === 'win32') {
    spawnSync('taskkill', ['/pid', String(pid), '/T', '/F'], { stdio: 'ignore' });
    return;
  }
  // Stop every process first, so that none can start another between the listing and the kill.
  const stopped = new Set([pid]);
  for (let found = [pid]; found.length > 0; found = findChildren(stopped)) {
    for (const each of found) {
      sendSignal(each, 'SIGSTOP');
      stopped.add(each);
    }
  }
  for (const each of stopped) {
    // The group also holds orphans, which are no longer listed as descendants.
    killGroup(each, 'SIGKILL');
    sendSignal(each, 'SIGKILL');
  }
}

/**
 * Sends a signal to the process group that a process leads. Does nothing if there is no such group.
 * @param {number | undefined} pid ID of a process that was started with `detached`.
 * @param {NodeJS.Signals} signal
 */
export function killGroup(pid, signal) {
  if (pid !== undefined) sendSignal(process.platform === 'win32' ? pid : -pid, signal);
}

/**
 * @param {number} pid
 * @param {NodeJS.Signals} signal
 */
function sendSignal(pid, signal) {
  try {
    process.kill(pid, signal);
  } catch {
    // The process has already exited.
  }
}

/**
 * Returns the children of the given processes that are not themselves among them.
 * @param {Set<number>} parents
 * @returns {number[]}
 */
function findChildren(parents) {
  // Run ps in a separate process group, so that a second Ctrl-C does not interrupt the listing.
  const options = { encoding: /** @type {const} */ ('utf8'), detached: true };
  const { stdout, error } = spawnSync('ps', ['-A', '-o', 'pid=,ppid='], options);
  if (error !== undefined) {
    console.error(`Child processes may still be running, because ps failed: ${error.message}. Install ps (procps).`);
    return [];
  }
  return stdout.split('\n').flatMap((line) => {
    const [child = 0, parent = 0] = line.trim().split(/\s+/).map(Number);
    return parents.has(parent) && !parents.has(child) ? [child] : [];
  });
}
