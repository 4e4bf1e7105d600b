import { requestKeys } from '../../encryption/keyRequests';
import { BackupError, toBackupError } from '../../errors';
import { proveKey } from '../keys/keys';

/**
 * Checks that the user could decrypt a safety backup, so that none is created in vain. `assertRollbackPossible` later
 * decrypts the backup itself. Does nothing if encryption is off.
 *
 * @throws BackupError `keyRequired`, and any error from reading the recipients.
 */
export async function assertKeyAvailable(workerFile: string, stream: string): Promise<void> {
  const recipients = await requestKeys('safetyRecipients');
  if (recipients.length === 0) return;
  const { keys, missingKeyHint } = await requestKeys('identities').catch((thrown: unknown) => {
    throw undecryptableSafetyBackupError(stream, toBackupError(thrown).message);
  });
  if (keys.length === 0) throw undecryptableSafetyBackupError(stream, `No private key is available. ${missingKeyHint}`);
  await proveKey(workerFile, keys, recipients).catch((thrown: unknown) => {
    const error = toBackupError(thrown);
    if (error.code !== 'keyRequired') throw error;
    throw undecryptableSafetyBackupError(
      stream,
      `No private key matches ${recipients.join(' or ')}. ${missingKeyHint}`,
    );
  });
}

export function undecryptableSafetyBackupError(stream: string, details: string): BackupError {
  const text = `Nothing was changed, because the safety backup of stream ${stream} requires its private key.`;
  return new BackupError('keyRequired', `${text} ${details}`);
}
