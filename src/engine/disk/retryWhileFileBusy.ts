import type { RmOptions } from 'node:fs';
import { rename, rm } from 'node:fs/promises';
import { retry } from '../util/async/retry';
import { systemErrorCodeOf } from './fileError';

/** Error codes that Windows reports while a virus scanner or another program has a file open. */
const fileBusyCodes = ['EPERM', 'EACCES', 'EBUSY'];
/** Windows keeps a deleted file in its folder until every program has closed it, so that folder is not yet empty. */
const removalBusyCodes = [...fileBusyCodes, 'ENOTEMPTY'];

/** Maximum number of attempts. With a delay that grows by `stepDelayMs` each time, they take 15 seconds. */
const maxAttempts = 25;
const stepDelayMs = 50;

/**
 * Runs `body`. On Windows, retries for 15 seconds while another program has the file open.
 *
 * @throws The error of the last attempt.
 */
export async function retryWhileFileBusy<T>(
  body: () => Promise<T>,
  busyCodes: readonly string[] = fileBusyCodes,
): Promise<T> {
  return await retry(body, {
    delayMs: (attempts) => stepDelayMs * attempts,
    shouldRetry: (error, attempts) =>
      process.platform === 'win32' && attempts < maxAttempts && busyCodes.includes(systemErrorCodeOf(error) ?? ''),
  });
}

/**
 * Renames a file or folder, and retries as described in {@link retryWhileFileBusy}.
 *
 * @throws The file system error.
 */
export async function renameWithRetry(from: string, to: string): Promise<void> {
  await retryWhileFileBusy(() => rename(from, to));
}

/**
 * Deletes a file or folder, and retries as described in {@link retryWhileFileBusy}.
 *
 * @throws The file system error.
 */
export async function removeWithRetry(
  path: string,
  options: Pick<RmOptions, 'recursive' | 'force'> = {},
): Promise<void> {
  // On other systems, Node's short retry covers a file that is created in the folder during its removal.
  const maxRetries = process.platform === 'win32' ? 0 : 3;
  await retryWhileFileBusy(() => rm(path, { ...options, maxRetries }), removalBusyCodes);
}
