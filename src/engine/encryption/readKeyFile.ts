import { withFileErrors } from '../disk/fileError';
import { readSmallFile, statRegularFile } from '../disk/readJson';
import { BackupError } from '../errors';
import { decodeTextLeniently, EncodingError } from '../util/text/decodeText';
import { parseIdentities, parseRecipients } from './parseKeys';

const maxKeyFileBytes = 1024 * 1024;

/**
 * Reads a file of public keys, in the format of `age --recipients-file`.
 *
 * @throws BackupError `fileAccess`, `limitExceeded`, `invalidOption`
 */
export async function readRecipientsFile(path: string): Promise<string[]> {
  return parseRecipients(await readKeyFile(path), path);
}

/**
 * Reads a file of private keys, as `age-keygen` writes it.
 *
 * @throws BackupError `fileAccess`, `limitExceeded`, `invalidOption`
 */
export async function readIdentityFile(path: string): Promise<string[]> {
  return parseIdentities(await readKeyFile(path), path);
}

async function readKeyFile(path: string): Promise<string> {
  // The error for a missing file would quote the key.
  if (/AGE-SECRET-KEY-(PQ-)?1\w{20}/i.test(path))
    throw new BackupError(
      'invalidOption',
      'A private key was specified instead of a file. Specify the path of a key file.',
    );
  await withFileErrors('read the key file', path, () => statRegularFile(path));
  const bytes = await readSmallFile(path, maxKeyFileBytes);
  try {
    // Comments may be in any encoding, and a key file with a passphrase is binary.
    return decodeTextLeniently(bytes);
  } catch (error) {
    throw error instanceof EncodingError ? new BackupError('invalidOption', `${path} ${error.message}.`) : error;
  }
}
