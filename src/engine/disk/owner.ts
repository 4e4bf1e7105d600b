import { readlinkSync } from 'node:fs';
import { stat, utimes } from 'node:fs/promises';
import { hostname } from 'node:os';
import { join } from 'node:path';
import { stringifyJson } from '../util/json/losslessJson';
import { systemErrorCodeOf } from './fileError';
import { writePrivateFile } from './privateFile';
import { ifExists, readJsonObject } from './readJson';

/** Name of the file that identifies the process writing a temporary folder. Its modification time is the heartbeat. */
export const ownerFile = 'owner.json';

export const heartbeatIntervalMs = 5_000;

/**
 * Time without a heartbeat after which a folder counts as abandoned. Allows for a machine that sleeps briefly, and for
 * clock skew on network disks.
 */
const heartbeatTimeoutMs = 10 * 60_000;

const maxSuspensionMs = 24 * 60 * 60_000;

export interface Owner {
  host: string;
  pid: number;
}

export interface Heartbeat {
  /**
   * Writes a heartbeat. Resolves when the write succeeds or fails, so a promise that stays pending indicates a hung
   * disk.
   */
  beat(): Promise<void>;
  /**
   * Stops the timer and writes a final heartbeat. Await this call before other disk operations on the backup set, so
   * that a hung disk is detected first.
   */
  stop(): Promise<void>;
}

export function identifyProcess(): Owner {
  return { host: readHostIdentity(), pid: process.pid };
}

/** Returns the name of an owner's machine, without its PID namespace. */
export function hostnameOf({ host }: Owner): string {
  return host.replace(/ pid:.*/, '');
}

/** Returns whether a process ran on this machine and has exited. */
export function hasExited({ host, pid }: Owner): boolean {
  return host === readHostIdentity() && !isProcessRunning(pid);
}

/** Marks the folder as owned by this process, and refreshes the heartbeat until it is stopped. */
export async function claimFolder(folder: string, intervalMs = heartbeatIntervalMs): Promise<Heartbeat> {
  const path = join(folder, ownerFile);
  await writePrivateFile(path, `${stringifyJson(identifyProcess(), 2)}\n`);
  return startHeartbeat(path, intervalMs);
}

/** Refreshes the modification time of a file or folder until the heartbeat is stopped. */
export function startHeartbeat(path: string, intervalMs = heartbeatIntervalMs): Heartbeat {
  let pendingHeartbeat: Promise<void> | undefined;
  const beat = () => {
    const now = new Date();
    // Allow one write at a time: on a hung disk, each would block one of the few file I/O threads of the process. A
    // failed write only counts as a missed heartbeat.
    pendingHeartbeat ??= utimes(path, now, now)
      .catch(() => undefined)
      .finally(() => (pendingHeartbeat = undefined));
    return pendingHeartbeat;
  };
  const timer = setInterval(() => void beat(), intervalMs).unref();
  return {
    beat,
    stop: () => {
      clearInterval(timer);
      return beat();
    },
  };
}

/**
 * Checks whether a temporary folder is abandoned: its owner ran on this machine and has exited, or there has been no
 * heartbeat for ten minutes.
 */
export async function isAbandoned(folder: string): Promise<boolean> {
  const owner = await readOwner(folder);
  if (owner !== undefined && hasExited(owner)) return true;
  const lastHeartbeat = (await ifExists(stat(join(folder, ownerFile)))) ?? (await ifExists(stat(folder)));
  return lastHeartbeat !== undefined && Date.now() - lastHeartbeat.mtimeMs > heartbeatTimeoutMs;
}

/**
 * Checks whether a folder without a recent heartbeat may belong to a suspended process on this machine. After a day, the
 * process ID is assumed to have been reused.
 */
export async function mayOwnerBeSuspended(folder: string): Promise<boolean> {
  const owner = await readOwner(folder);
  // A restarted container can have the host identity and the process ID of its predecessor.
  if (owner?.host !== readHostIdentity() || owner.pid === process.pid || !isProcessRunning(owner.pid)) return false;
  const lastHeartbeat = await ifExists(stat(join(folder, ownerFile)));
  return lastHeartbeat !== undefined && Date.now() - lastHeartbeat.mtimeMs < maxSuspensionMs;
}

async function readOwner(folder: string): Promise<Owner | undefined> {
  try {
    const { host, pid } = await readJsonObject(join(folder, ownerFile), 4096);
    return typeof host === 'string' && typeof pid === 'number' && Number.isInteger(pid) && pid > 0
      ? { host, pid }
      : undefined;
  } catch {
    // The file is partly written or was just removed. The caller falls back to the modification time.
    return undefined;
  }
}

/** Returns the host name, plus the PID namespace if available, because containers can share a host name and a disk. */
function readHostIdentity(): string {
  try {
    return `${hostname()} ${readlinkSync('/proc/self/ns/pid')}`;
  } catch {
    return hostname();
  }
}

function isProcessRunning(pid: number): boolean {
  try {
    process.kill(pid, 0);
    return true;
  } catch (error) {
    return systemErrorCodeOf(error) !== 'ESRCH';
  }
}
