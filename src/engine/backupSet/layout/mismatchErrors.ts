import { isConvertedText } from '../../disk/sha256OfText';
import { BackupError } from '../../errors';

/** Returns the error for a file whose size differs from the one in its manifest. */
export function sizeMismatchError(path: string, size: number, listedSize: number): BackupError {
  const message = `${path} is ${size} bytes long, but the manifest lists ${listedSize}.`;
  return new BackupError(size < listedSize ? 'archiveTruncated' : 'archiveMismatch', message, { path });
}

/** Returns the error for a file whose SHA-256 differs from the one in its manifest. */
export function hashMismatchError(path: string): BackupError {
  return new BackupError('archiveMismatch', `${path} is not the file that was backed up: its SHA-256 differs.`, {
    path,
  });
}

/**
 * Checks the hash of a copied file against the manifest, if that lists the file.
 *
 * @param source Path of the original, for the error.
 * @param copied A local file with the copied bytes, and their SHA-256.
 * @throws BackupError `archiveMismatch`
 */
export async function assertCopyMatches(
  source: string,
  { size, sha256 }: { size: number; sha256?: string },
  copied: { path: string; sha256: string },
): Promise<void> {
  if (sha256 === undefined || sha256 === copied.sha256 || (await isConvertedText(copied.path, { size, sha256 })))
    return;
  const text = `${source} is not the file that was backed up: its SHA-256 differs. A damaged backup cannot be copied.`;
  throw new BackupError('archiveMismatch', text);
}
