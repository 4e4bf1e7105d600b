import { createDecipheriv, createHmac } from 'node:crypto';
import { xchacha20, xchacha20poly1305 } from '@noble/ciphers/chacha.js';

/** The ciphers of a server's encryption at rest, as in `genEncryptionKeys` of its `filestore.go`. */
interface Cipher {
  nonceBytes: number;
  /** @throws Error if the bytes are not authentic. */
  open(key: Uint8Array, nonce: Uint8Array, sealed: Uint8Array): Uint8Array;
  decrypt(key: Uint8Array, nonce: Uint8Array, bytes: Uint8Array): Uint8Array;
}

const tagBytes = 16;
const seedBytes = 32;

const ciphers: readonly Cipher[] = [
  {
    nonceBytes: 24,
    open: (key, nonce, sealed) => xchacha20poly1305(key, nonce).decrypt(sealed),
    decrypt: (key, nonce, bytes) => xchacha20(key, nonce, bytes),
  },
  {
    nonceBytes: 16,
    open(key, nonce, sealed) {
      const decipher = createDecipheriv('aes-256-gcm', key, nonce, { authTagLength: tagBytes });
      decipher.setAuthTag(sealed.subarray(-tagBytes));
      return Buffer.concat([decipher.update(sealed.subarray(0, -tagBytes)), decipher.final()]);
    },
    decrypt: (key, nonce, bytes) => createDecipheriv('aes-256-ctr', key, nonce).update(bytes),
  },
];

/** The key of one stream, consumer or block. Its methods return undefined for bytes that are not authentic. */
export interface AssetKey {
  /** Opens a file that starts with its own nonce. */
  openFile(bytes: Uint8Array): Buffer | undefined;
  /** Opens the `N.idx` of server 2.9. */
  openBlockIndex(bytes: Uint8Array): Buffer | undefined;
  decryptBlock(bytes: Uint8Array): Buffer;
}

/**
 * Opens a key file, whose size shows the cipher. Returns undefined if it is damaged or one of the other arguments is wrong.
 *
 * @param asset `<stream>`, `<stream>:<block number>` or `<stream>.<consumer>`.
 */
export function openKeyFile(file: Uint8Array, serverKey: string, account: string, asset: string): AssetKey | undefined {
  const cipher = ciphers.find(({ nonceBytes }) => nonceBytes + seedBytes + tagBytes === file.length);
  if (cipher === undefined) return undefined;
  const open = (key: Uint8Array, nonce: Uint8Array, sealed: Uint8Array) => {
    try {
      return toBuffer(cipher.open(key, nonce, sealed));
    } catch {
      return undefined;
    }
  };
  const split = (bytes: Uint8Array) =>
    [bytes.subarray(0, cipher.nonceBytes), bytes.subarray(cipher.nonceBytes)] as const;
  const [nonce, sealedSeed] = split(file);
  const seed = open(createHmac('sha256', serverKey).update(account).update(asset).digest(), nonce, sealedSeed);
  return (
    seed && {
      openFile: (bytes) => open(seed, ...split(bytes)),
      openBlockIndex: (bytes) => open(seed, nonce, bytes),
      decryptBlock: (bytes) => toBuffer(cipher.decrypt(seed, nonce, bytes)),
    }
  );
}

function toBuffer({ buffer, byteOffset, length }: Uint8Array): Buffer {
  return Buffer.from(buffer, byteOffset, length);
}
