import { removeSet } from '../../backupSet/write/removeSet';
import type { BackupResult, RestoreResult } from '../../results/runResults';

/**
 * Runs `use`, then deletes the temporary backup of a copy. The backup is kept if it holds a replaced stream or a
 * replacement is unfinished, because the deleted stream may exist nowhere else. If the process ends first, the set remains
 * as a safety backup.
 */
export async function consumeTemporaryBackup<T extends RestoreResult | undefined>(
  { directory }: BackupResult,
  use: () => Promise<T>,
): Promise<T> {
  let result: T | undefined;
  try {
    return (result = await use());
  } finally {
    const isStillNeeded = result?.streams.some(
      ({ replaced }) => replaced?.savedIn === directory || replaced?.unfinished === true,
    );
    // A set that cannot be deleted does not fail the copy.
    if (directory !== undefined && isStillNeeded !== true) await removeSet(directory).catch(() => undefined);
  }
}
