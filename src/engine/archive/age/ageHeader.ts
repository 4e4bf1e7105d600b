import { hkdfSync } from 'node:crypto';
import type { Identity, Recipient } from 'age-encryption';
import { BackupError, messageOf } from '../../errors';
import { tagBytes } from './chunkCipher';

/** Maximum size of a header with its nonce. Each recipient adds 98 bytes. */
export const maxHeaderBytes = 64 * 1024;

const nonceBytes = 16;

/**
 * The key of one age file. Plain data, so that it can be sent between threads. It must encrypt only one payload, because
 * the nonces of the chunks are the same in every file.
 */
export interface FileKey {
  /** The bytes that precede the first chunk: the header and the payload's nonce. */
  header: Uint8Array;
  payloadKey: Uint8Array;
}

/**
 * Creates the key and the header of a new file.
 *
 * @throws BackupError `invalidOption` if a recipient is not a usable key
 */
export async function createFileKey(recipients: readonly (string | Recipient)[]): Promise<FileKey> {
  const { Encrypter } = await import('age-encryption');
  const parser = new Encrypter();
  const encrypter = new Encrypter();
  let secret: Uint8Array = new Uint8Array(0);
  // The library shows the file key only to recipients, and refuses to mix a custom recipient with X25519 keys. So one
  // recipient stands for all. The class of a parsed key is not exported, so they come from the list of another encrypter.
  encrypter.addRecipient({
    async wrapFileKey(fileKey) {
      secret = fileKey;
      const parsed = parser['recipients'] as Recipient[];
      return (await Promise.all(parsed.map(async (each) => await each.wrapFileKey(fileKey)))).flat();
    },
  });
  try {
    for (const recipient of recipients) parser.addRecipient(recipient);
    const emptyFile = await encrypter.encrypt(new Uint8Array(0));
    return deriveKey(secret, emptyFile.subarray(0, -tagBytes));
  } catch (cause) {
    const text = `Could not encrypt to the configured public keys: ${messageOf(cause)}. Check the keys.`;
    throw new BackupError('invalidOption', text, { cause });
  }
}

/**
 * Returns the header, including the payload's nonce, of the file with the given first bytes.
 *
 * @param start The first {@link maxHeaderBytes} bytes, or the complete file if it is shorter.
 * @throws BackupError `archiveTruncated`, `archiveDamaged`
 */
export function findHeader(start: Buffer): Buffer {
  const lastLine = start.indexOf('\n--- ');
  const newline = lastLine < 0 ? -1 : start.indexOf('\n', lastLine + 1);
  const end = newline + 1 + nonceBytes;
  if (newline >= 0 && end <= start.length) return start.subarray(0, end);
  if (start.length >= maxHeaderBytes) throw damagedHeaderError(`it does not end within ${maxHeaderBytes} bytes`);
  throw new BackupError('archiveTruncated', 'The archive ends within its encryption header. Use another backup.');
}

/**
 * Decrypts the key in a header. Returns undefined if none of the identities is a recipient.
 *
 * @throws BackupError `archiveDamaged` if the header is malformed or not authentic
 */
export async function decryptFileKey(
  header: Uint8Array,
  identities: readonly (string | Identity)[],
): Promise<FileKey | undefined> {
  const { Decrypter } = await import('age-encryption');
  const decrypter = new Decrypter();
  const attempt = { hasNoMatch: false };
  for (const identity of identities) decrypter.addIdentity(identity);
  // The library's errors have no codes. It tries this last identity only if the header is well formed and nothing matched.
  decrypter.addIdentity({ unwrapFileKey: () => ((attempt.hasNoMatch = true), null) });
  try {
    return deriveKey(await decrypter.decryptHeader(header.subarray(0, -nonceBytes)), header);
  } catch (cause) {
    if (attempt.hasNoMatch) return undefined;
    throw damagedHeaderError('it is malformed or does not match its checksum', cause);
  }
}

function deriveKey(secret: Uint8Array, header: Uint8Array): FileKey {
  const payloadKey = new Uint8Array(hkdfSync('sha256', secret, header.subarray(-nonceBytes), 'payload', 32));
  // Copy the header, because posting a view to another thread would clone its entire buffer.
  return { header: new Uint8Array(header), payloadKey };
}

function damagedHeaderError(reason: string, cause?: unknown): BackupError {
  const text = `The archive's encryption header is damaged: ${reason}. Use another backup.`;
  return new BackupError('archiveDamaged', text, { cause });
}
