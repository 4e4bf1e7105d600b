import { readKeys } from '../../encryption/keyRequests';
import { BackupError, toBackupError } from '../../errors';
import type { Runtime } from '../../transfer/threads/workerPool';
import { proveKey } from './keys';

/**
 * Checks that the user could decrypt a safety backup, so that none is created in vain. `assertRollbackPossible` later
 * decrypts the backup itself. Does nothing if encryption is off.
 *
 * @throws BackupError `keyRequired`, and any error from reading the recipients.
 */
export async function assertKeyAvailable(stream: string, ctx: Runtime): Promise<void> {
  const recipients = await readKeys(ctx.keyring, 'safetyRecipients');
  if (recipients.length === 0) return;
  const { keys, missingKeyHint } = await readKeys(ctx.keyring, 'identities').catch((thrown: unknown) => {
    throw undecryptableSafetyBackupError(stream, toBackupError(thrown).message);
  });
  if (keys.length === 0) throw undecryptableSafetyBackupError(stream, `No private key is available. ${missingKeyHint}`);
  await proveKey(ctx.threads, keys, recipients).catch((thrown: unknown) => {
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
