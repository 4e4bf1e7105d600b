import type { Omission, OmittedSubject } from '../../model';

/** A task that creates or checks age keys. It runs in a worker, so that the main thread never loads the library. */
export type KeyTask = {
  /** Display name of the key. */
  stream: string;
} & (
  | { kind: 'generateKey' }
  | { kind: 'deriveRecipients'; identities: readonly string[] }
  | { kind: 'encryptText'; text: string; recipients: readonly string[] }
  | { kind: 'readSubjects'; omission: Omission }
  | { kind: 'proveKey'; identities: readonly string[]; recipients: readonly string[] }
);

export interface KeyResultsByKind {
  generateKey: { identity: string; recipient: string };
  deriveRecipients: string[];
  /** The age file, in base64. */
  encryptText: string;
  readSubjects: OmittedSubject[];
  /** Whether one of the identities decrypted a sample that was encrypted to the recipients. */
  proveKey: boolean;
}
