/** The user's age keys. */
export interface Keyring {
  /**
   * Returns the public keys that new archives are encrypted to. An empty list turns encryption off, except for
   * safety backups, which then use {@link ownRecipients}.
   *
   * @throws BackupError if the configured keys are invalid or unreadable.
   */
  recipients(): Promise<readonly string[]>;
  /** Returns the private keys. Called only when an encrypted archive must be read. */
  identities(): Promise<readonly string[]>;
  /**
   * Returns the public keys of {@link identities}. Called only if there are no recipients. It may return none until
   * {@link identities} has been called, so that the private key is not needed as long as nothing is encrypted.
   */
  ownRecipients(): Promise<readonly string[]>;
  /** Sentence for error messages that explains how the user provides a private key in this front end. */
  missingKeyHint: string;
}

export const emptyKeyring: Keyring = {
  recipients: () => Promise.resolve([]),
  identities: () => Promise.resolve([]),
  ownRecipients: () => Promise.resolve([]),
  missingKeyHint: 'Provide the private key.',
};
