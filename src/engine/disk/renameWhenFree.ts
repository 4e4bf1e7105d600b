import { rename } from 'node:fs/promises';
import { setTimeout as delay } from 'node:timers/promises';
import { errorNumber } from './fileError';

/** Error codes that Windows reports while a virus scanner or another program has a file open. */
const fileBusyCodes = ['EPERM', 'EACCES', 'EBUSY'];

/**
 * Renames a file or folder, and retries as described in {@link retryWhileFileBusy}.
 *
 * @throws The file system error.
 */
export async function renameWhenFree(from: string, to: string, maxAttempts?: number): Promise<void> {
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
  for (let attempt = 1; ; attempt++) {
    try {
      return await body();
    } catch (error) {
      if (platform !== 'win32' || attempt >= maxAttempts || !fileBusyCodes.includes(errorNumber(error) ?? ''))
        throw error;
      await delay(50 * attempt);
    }
  }
}
