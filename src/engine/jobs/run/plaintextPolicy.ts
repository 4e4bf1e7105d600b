import { BackupError } from '../../errors';

/** The reason why an operation writes messages to a file. */
export type PlaintextPurpose = 'backup' | 'safetyBackup' | 'export';

/** Describes how a front end decides whether messages that are kept encrypted may be written unencrypted. */
export interface PlaintextPolicy {
  /** Returns the backup locations that the command knows for a context. */
  listLocations(context: string): readonly string[] | Promise<readonly string[]>;
  /**
   * Returns whether the user allows unencrypted messages.
   *
   * @param reason Whole sentences that explain why consent is needed.
   * @throws BackupError `cancelled` if the user declines a prompt.
   */
  isAllowed(reason: string, purpose: PlaintextPurpose): boolean | Promise<boolean>;
  /** Returns the sentences that explain how the user provides a key, or allows unencrypted messages. */
  advise(purpose: PlaintextPurpose): string;
}

/**
 * Checks that the user allows unencrypted messages. Without a policy, they are not allowed.
 *
 * @param reason Whole sentences that explain why consent is needed.
 * @throws BackupError `confirmationRequired` with the option `allowUnencrypted`; `cancelled`
 */
export async function assertPlaintextAllowed(
  policy: PlaintextPolicy | undefined,
  purpose: PlaintextPurpose,
  reason: string,
): Promise<void> {
  if (await policy?.isAllowed(reason, purpose)) return;
  const refusal = {
    backup: 'No backup was created, because it would be unencrypted.',
    safetyBackup: 'Nothing was changed, because the safety backup would be unencrypted.',
    export: 'Nothing was exported, because the files would be unencrypted.',
  }[purpose];
  const text = [refusal, reason, policy?.advise(purpose) ?? []].flat().join(' ');
  throw new BackupError('confirmationRequired', text, { option: 'allowUnencrypted' });
}
