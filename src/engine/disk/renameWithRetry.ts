import { rename } from 'node:fs/promises';
import { systemErrorCodeOf } from './fileError';
import { retry } from '../util/retry';

/** Error codes that Windows reports while a virus scanner or another program has a file open. */
const fileBusyCodes = ['EPERM', 'EACCES', 'EBUSY'];

/**
 * Renames a file or folder, and retries as described in {@link retryWhileFileBusy}.
 *
 * @throws The file system error.
 */
export async function renameWithRetry(from: string, to: string, maxAttempts?: number): Promise<void> {
  await retryWhileFileBusy(() => rename(from, to), maxAttempts);
}

/**
 * Runs `body`. On Windows, retries while another program has the file open. Six attempts take 0.75 seconds, and ten
 * take about 2 seconds.
 *
 * @throws The error of the last attempt.
 */
export async function retryWhileFileBusy<T>(
  body: () => Promise<T>,
  maxAttempts = 6,
  platform = process.platform,
): Promise<T> {
  return await retry(body, {
    delayMs: (attempts) => 50 * attempts,
    shouldRetry: (error, attempts) =>
      platform === 'win32' && attempts < maxAttempts && fileBusyCodes.includes(systemErrorCodeOf(error) ?? ''),
  });
}
