import { BackupError } from '../../errors';
import { groupDigits } from '../../util/text/format';
import type { JsonFileLimits } from '../../disk/readJson';

const MiB = 1024 * 1024;

/** Limits of a manifest. They allow 10,000 streams with 70 consumers each. */
export const manifestLimits: JsonFileLimits = {
  maxBytes: 256 * MiB,
  maxEntries: 750_000,
  maxValues: 10_000_000,
  maxStringBytes: 4 * MiB,
};

const splitAdvice = 'Select fewer streams for each backup.';

/**
 * Rejects a backup that would have more files than a manifest can list, so that it fails before it transfers any data.
 *
 * @param counts Numbers of streams, of durable consumers, and of streams whose messages are backed up.
 * @throws BackupError `limitExceeded`
 */
export function assertFilesFitManifest(counts: { streams: number; consumers: number; archives: number }): void {
  // Each archive has a `backup.json` next to it.
  const files = counts.streams + counts.consumers + 2 * counts.archives;
  if (files <= manifestLimits.maxEntries) return;
  throw new BackupError(
    'limitExceeded',
    `No backup was created, because it would have ${groupDigits(files)} files and a backup set can have at most ` +
      `${groupDigits(manifestLimits.maxEntries)}. ${splitAdvice}`,
  );
}

/** Returns the error for a backup whose own manifest was rejected when it was read back. */
export function unreadableManifestError(cause: BackupError): BackupError {
  if (['fileAccess', 'diskFull', 'outOfResources'].includes(cause.code)) return cause;
  const isTooLarge = cause.code === 'limitExceeded';
  const message = `No backup was created, because its manifest could not be read back: ${cause.message}`;
  return new BackupError(
    isTooLarge ? 'limitExceeded' : 'internal',
    isTooLarge ? `${message} ${splitAdvice}` : message,
    { cause },
  );
}
