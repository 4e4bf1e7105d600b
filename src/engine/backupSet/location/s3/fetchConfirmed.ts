import { BackupError } from '../../../errors';

const maxAttempts = 3;

/**
 * Fetches an object until its content is the expected one, or until two attempts agree on another content. This
 * distinguishes a damaged object from one that was corrupted in transit.
 *
 * @returns The last result, which the caller must report as damage if it is not the expected one.
 * @throws BackupError `storageUnavailable` if every attempt returns different bytes; an error of `fetch`.
 */
export async function fetchConfirmed<T extends { sha256: string }>(
  path: string,
  fetch: () => Promise<T>,
  isExpected: (fetched: T) => boolean,
): Promise<T> {
  const seenHashes = new Set<string>();
  while (seenHashes.size < maxAttempts) {
    const fetched = await fetch();
    if (isExpected(fetched) || seenHashes.has(fetched.sha256)) return fetched;
    seenHashes.add(fetched.sha256);
  }
  const text =
    `Could not download ${path}: ${maxAttempts} attempts returned different contents. The backup may be intact. ` +
    'Check the network and any proxy, then try again.';
  throw new BackupError('storageUnavailable', text);
}
