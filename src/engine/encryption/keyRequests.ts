/** Reads keys on any thread. A worker thread has no keyring, and requests each key when it needs it. */
import { randomBytes } from 'node:crypto';
import { BackupError, messageOf } from '../errors';
import { emptyKeyring, type Keyring } from './keyring';
import { parseIdentities, parseRecipients } from './parseKeys';

interface KeysByKind {
  /** The validated public keys, sorted. Empty if encryption is off. */
  recipients: string[];
  /**
   * The public keys for safety backups, sorted: the recipients, or else those of the private keys. Restoring an encrypted
   * backup therefore leaves no plaintext behind, although a private key does not turn on the encryption of other backups.
   */
  safetyRecipients: string[];
  /** The validated private keys, and the hint for the case that none of them matches. */
  identities: { keys: string[]; missingKeyHint: string };
  /** A secret for temporary files, which exists only in the memory of this process. */
  memoryKey: Uint8Array;
}

export type KeyKind = keyof KeysByKind;
export type Keys = KeysByKind[KeyKind];

let memoryKey: Uint8Array | undefined;
let requestFromOwner = (kind: KeyKind): Promise<Keys> => readFromKeyring(emptyKeyring, kind);

/**
 * Returns the keys of one kind from a keyring.
 *
 * @throws BackupError if the recipients are invalid or unreadable; `keyRequired` if the private keys are
 */
export async function readKeys<Kind extends KeyKind>(keyring: Keyring, kind: Kind): Promise<KeysByKind[Kind]> {
  return (await readFromKeyring(keyring, kind)) as KeysByKind[Kind];
}

/** Returns keys in a worker thread, like {@link readKeys}, from the keyring of the operation that owns the thread. */
export async function requestKeys<Kind extends KeyKind>(kind: Kind): Promise<KeysByKind[Kind]> {
  return (await requestFromOwner(kind)) as KeysByKind[Kind];
}

/** Sets how this thread requests its keys. */
export function forwardKeyRequests(request: (kind: KeyKind) => Promise<Keys>): void {
  requestFromOwner = request;
}

async function readFromKeyring(keyring: Keyring, kind: KeyKind): Promise<Keys> {
  if (kind === 'memoryKey') return (memoryKey ??= new Uint8Array(randomBytes(32)));
  if (kind === 'identities') return await readIdentities(keyring);
  let recipients = await keyring.recipients();
  if (recipients.length === 0 && kind === 'safetyRecipients') recipients = await keyring.ownRecipients();
  return recipients.length === 0 ? [] : parseRecipients(recipients.join('\n'), 'The list of recipients').sort();
}

async function readIdentities(keyring: Keyring): Promise<KeysByKind['identities']> {
  const { missingKeyHint } = keyring;
  try {
    const keys = await keyring.identities();
    return { keys: keys.length === 0 ? [] : parseIdentities(keys.join('\n'), 'The list of keys'), missingKeyHint };
  } catch (cause) {
    // With the code of a file error, callers would report the archive as unreadable.
    throw new BackupError('keyRequired', `Could not read the private key. ${messageOf(cause)}`, { cause });
  }
}
