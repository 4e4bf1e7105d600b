/**
 * The user's age keys. They apply to the whole process instead of to one request, so that no operation can write
 * plaintext by omitting them.
 */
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
  /** Returns the public keys of {@link identities}. Called only if there are no recipients. */
  ownRecipients(): Promise<readonly string[]>;
  /** Sentence for error messages that explains how the user provides a private key in this front end. */
  missingKeyHint: string;
}

const emptyKeyring: Keyring = {
  recipients: () => Promise.resolve([]),
  identities: () => Promise.resolve([]),
  ownRecipients: () => Promise.resolve([]),
  missingKeyHint: 'Provide the private key.',
};

let keyring = emptyKeyring;

/** Sets the keys of this process. Undefined removes them. */
export function configureKeyring(newKeyring: Keyring | undefined): void {
  keyring = newKeyring ?? emptyKeyring;
}

export function getKeyring(): Keyring {
  return keyring;
}
