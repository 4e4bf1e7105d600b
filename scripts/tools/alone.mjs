import { linkSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { cacheFolder } from './cache.mjs';

/**
 * Runs `work` under a named lock that all processes and clones on this machine share. Concurrent builds slow each other
 * down, and package managers reject a second instance.
 * @template T
 * @param {string} name
 * @param {() => Promise<T>} work
 * @returns {Promise<T>}
 */
export async function alone(name, work) {
  mkdirSync(cacheFolder(), { recursive: true });
  const lock = join(cacheFolder(), `${name}.lock`);
  while (!tryAcquireLock(lock)) await delay(200);
  try {
    return await work();
  } finally {
    rmSync(lock, { force: true });
  }
}

/** @param {string} lock */
function tryAcquireLock(lock) {
  const ownLockPath = `${lock}.${process.pid}`;
  writeFileSync(ownLockPath, String(process.pid));
  try {
    // A hard link appears atomically with its content, unlike a file that is created and then written.
    linkSync(ownLockPath, lock);
    return true;
  } catch {
    if (!isLockHeld(lock)) rmSync(lock, { force: true });
    return false;
  } finally {
    rmSync(ownLockPath, { force: true });
  }
}

/**
 * Returns whether the process that holds the lock is still running.
 * @param {string} lock
 */
function isLockHeld(lock) {
  try {
    return process.kill(Number(readFileSync(lock, 'utf8')), 0);
  } catch (error) {
    return error instanceof Error && 'code' in error && error.code === 'EPERM';
  }
}
