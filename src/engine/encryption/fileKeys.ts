/** Creates and recovers the keys of encrypted files. For worker threads, because it loads the age library. */
import { hkdfSync, randomBytes } from 'node:crypto';
import type { Identity, Recipient } from 'age-encryption';
import { createFileKey, decryptFileKey, findHeader, type FileKey } from '../archive/age/ageHeader';
import { AgeDecryptor } from '../archive/age/agePayload';
import { loadChunkCipher, tagBytes } from '../archive/age/chunkCipher';
import { BackupError } from '../errors';
import { requestKeys } from './keyRequests';

/** The keys that can decrypt a new file. */
export interface Encryption {
  recipients: readonly string[];
  /** Whether this process can also decrypt the file without a private key, for as long as it runs. */
  isTemporary?: boolean;
}

/** Type of the header entry for the key in memory. Other age programs ignore entries of an unknown type. */
const memoryStanzaType = 'jetstream-backup/temporary';
const fileKeyBytes = 16;

/**
 * Creates the key for one new file. Returns undefined if the file is not to be encrypted.
 *
 * @throws BackupError `invalidOption` if a recipient is not a usable key
 */
export async function createKeyForFile(encryption: Encryption | undefined): Promise<FileKey | undefined> {
  if (encryption === undefined) return undefined;
  const { recipients, isTemporary = false } = encryption;
  return await createFileKey(isTemporary ? [...recipients, await loadMemoryKey()] : recipients);
}

/**
 * Recovers the key of a file from its header. Requests the user's private keys unless this process wrote the file as a
 * temporary one.
 *
 * @throws BackupError `keyRequired`; `archiveDamaged` if the header is invalid
 */
export async function recoverFileKey(path: string, header: Buffer): Promise<FileKey> {
  const isTemporary = header.includes(`\n-> ${memoryStanzaType} `);
  const temporaryKey = isTemporary ? await decryptFileKey(header, [await loadMemoryKey()]) : undefined;
  if (temporaryKey !== undefined) return temporaryKey;
  const { keys, missingKeyHint } = await requestKeys('identities');
  const key = await decryptFileKey(header, keys);
  if (key !== undefined) return key;
  const reason = keys.length === 0 ? 'no private key is available' : 'none of the available private keys decrypts it';
  throw new BackupError('keyRequired', `${path} is encrypted, and ${reason}. ${missingKeyHint}`);
}

/**
 * Decrypts a file that is in memory.
 *
 * @throws BackupError as {@link recoverFileKey}
 */
export async function decryptSmallFile(label: string, file: Buffer): Promise<Buffer> {
  return await decryptBytes(await recoverFileKey(label, findHeader(file)), file);
}

export async function decryptBytes(key: FileKey, file: Buffer): Promise<Buffer> {
  const decryptor = await AgeDecryptor.create(key, file.length);
  return decryptor.decrypt(0, file.subarray(key.header.length), (size) => Buffer.alloc(size));
}

/** Returns the key in memory. It wraps a file key the way age does for a passphrase, with HKDF in place of scrypt. */
async function loadMemoryKey(): Promise<Recipient & Identity> {
  const [secret, cipher] = await Promise.all([requestKeys('memoryKey'), loadChunkCipher()]);
  const deriveKey = (salt: string) => new Uint8Array(hkdfSync('sha256', secret, salt, memoryStanzaType, 32));
  // The nonce can be constant, because every file has its own salt and therefore its own wrapping key.
  const nonce = new Uint8Array(12);
  return {
    wrapFileKey(fileKey) {
      const salt = randomBytes(16).toString('hex');
      const body = new Uint8Array(fileKeyBytes + tagBytes);
      cipher.seal(deriveKey(salt), nonce, fileKey, body);
      return [{ args: [memoryStanzaType, salt], body }];
    },
    unwrapFileKey(stanzas) {
      const stanza = stanzas.find(({ args }) => args[0] === memoryStanzaType);
      if (stanza?.body.length !== fileKeyBytes + tagBytes) return null;
      const fileKey = new Uint8Array(fileKeyBytes);
      return cipher.open(deriveKey(stanza.args[1] ?? ''), nonce, stanza.body, fileKey) ? fileKey : null;
    },
  };
}
