import { detectCompressionFormat } from '../disk/compressionFormat';
import { fileError } from '../disk/fileError';
import { readFileOrPipe, UnusableFileError, type PipeOptions } from '../disk/readFileOrPipe';
import { BackupError } from '../errors';
import { decodeText, EncodingError } from '../util/text/decodeText';
import { parseIdentities, parseRecipients } from './parseKeys';

const maxKeyFileBytes = 1024 * 1024;

/**
 * Reads a file of public keys, in the format of `age --recipients-file`.
 *
 * @throws BackupError `fileAccess`, `limitExceeded`, `invalidOption`, `cancelled`
 */
export async function readRecipientsFile(path: string, options: PipeOptions = {}): Promise<string[]> {
  return parseRecipients(await readKeyFile(path, options), path);
}

/**
 * Reads a file of private keys, as `age-keygen` writes it.
 *
 * @throws BackupError `fileAccess`, `limitExceeded`, `invalidOption`, `cancelled`
 */
export async function readIdentityFile(path: string, options: PipeOptions = {}): Promise<string[]> {
  return parseIdentities(await readKeyFile(path, options), path);
}

async function readKeyFile(path: string, options: PipeOptions): Promise<string> {
  // The error for a missing file would quote the key.
  if (/AGE-SECRET-KEY-(PQ-)?1\w{20}/i.test(path))
    throw new BackupError(
      'invalidOption',
      'A private key was specified instead of a file. Specify the path of a key file.',
    );
  const bytes = await readFileOrPipe(path, maxKeyFileBytes, options).catch((error: unknown) => {
    if (!(error instanceof UnusableFileError)) throw fileError(error, 'read the key file', path);
    throw new BackupError(error.code, `The key file ${path} ${error.message}.`);
  });
  try {
    // A key file with a passphrase is binary after its first line, by which the parser recognizes it.
    return decodeText(detectCompressionFormat(bytes) === 'age' ? bytes.subarray(0, bytes.indexOf('\n')) : bytes);
  } catch (error) {
    throw error instanceof EncodingError ? new BackupError('invalidOption', `${path} ${error.message}.`) : error;
  }
}
