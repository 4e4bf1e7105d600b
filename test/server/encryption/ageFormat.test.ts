import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { findHeader, maxHeaderBytes } from '../../../src/engine/archive/age/ageHeader';
import { chunkBytes, sealedChunkBytes } from '../../../src/engine/archive/age/agePayload';
import { openArchiveFile } from '../../../src/engine/backupSet/write/openArchiveFile';
import { readFileIdentity } from '../../../src/engine/disk/archiveFile';
import { sha256Of } from '../../../src/engine/disk/privateFile';
import { EncryptedFile, type DecryptOptions } from '../../../src/engine/encryption/encryptedFile';
import { createKeyForFile, type Encryption } from '../../../src/engine/encryption/fileKeys';
import { toBackupError } from '../../../src/engine/errors';
import { generateKey } from '../../../src/engine/jobs/safety/keys';
import { useTempDir } from '../../support/disk/tempDir';
import { useAgeCommand } from '../../support/encryption/ageCommand';
import { eachCipher } from '../../support/encryption/eachCipher';
import {
  createKeyring,
  otherTestKey,
  setKeyring,
  setKeys,
  testKey,
  testKeyHint,
  useKeys,
} from '../../support/encryption/testKeys';
import { runtime } from '../../support/engine/engineRun';

const neverAborted = new AbortController().signal;
const boundarySizes = [0, 1, 2, 4, 16, 17]
  .flatMap((chunks) => [-1, 0, 1].map((more) => chunks * chunkBytes + more))
  .slice(1);

eachCipher('an age file', () => {
  const folder = useTempDir();
  const age = useAgeCommand();
  useKeys([], [testKey]);

  /** Writes the plaintext in pieces of an odd size, and returns the path. */
  async function encrypt(plaintext: Buffer, encryption: Encryption = { recipients: [testKey.recipient] }) {
    const file = await openArchiveFile(folder(), { key: await createKeyForFile(encryption) });
    for (let at = 0; at < plaintext.length; at += 100_003) file.write(plaintext.subarray(at, at + 100_003));
    const { name, size, sha256 } = await file.finish('v2');
    const written = readFileSync(folder(name));
    assert.deepEqual([name, size, sha256], ['stream.arc.s2.age', written.length, sha256Of(written)]);
    return folder(name);
  }

  async function decrypt(contents: Buffer, options: DecryptOptions = { inPlace: true }): Promise<Buffer> {
    writeFileSync(folder('file'), contents);
    const file = await EncryptedFile.open(folder('file'), await readFileIdentity(folder('file')), neverAborted);
    const pieces = [];
    for await (const piece of file.read(options)) pieces.push(Buffer.from(piece));
    return Buffer.concat(pieces);
  }

  const errorCodeOf = (contents: Buffer) =>
    decrypt(contents).then(
      () => 'accepted',
      (error: unknown) => toBackupError(error).code,
    );

  for (const size of boundarySizes) {
    it(`of ${size} bytes is exchanged with the age command in both directions`, async () => {
      const plaintext = randomBytes(size);
      assert.ok(age.decrypt(await encrypt(plaintext)).equals(plaintext));
      assert.ok((await decrypt(age.encrypt(plaintext))).equals(plaintext));
    });
  }

  it('opens with the key of each recipient, including a generated key', async () => {
    const generated = await generateKey(runtime.threads);
    assert.equal(age.deriveRecipient(generated.fileText), generated.recipient);
    const path = await encrypt(Buffer.from('text'), { recipients: [testKey.recipient, generated.recipient] });
    for (const key of [testKey, generated]) assert.equal(age.decrypt(path, key).toString(), 'text');
  });

  it('that is temporary opens in this process without a key, and with the age command', async () => {
    const path = await encrypt(Buffer.from('text'), { recipients: [testKey.recipient], isTemporary: true });
    setKeys([], []);
    assert.equal((await decrypt(readFileSync(path))).toString(), 'text');
    assert.equal(age.decrypt(path).toString(), 'text');
  });

  it('returns any range of its plaintext', async () => {
    const plaintext = randomBytes(40 * chunkBytes + 5);
    const contents = age.encrypt(plaintext);
    const positions = [0, 1, chunkBytes - 1, chunkBytes, 17 * chunkBytes + 3, 40 * chunkBytes, plaintext.length];
    for (const begin of positions) {
      for (const end of positions.filter((each) => each >= begin)) {
        const read = await decrypt(contents, { inPlace: true, range: { begin, end } });
        assert.ok(read.equals(plaintext.subarray(begin, end)), `${begin} to ${end}`);
      }
    }
  });

  it('is damaged if a bit of its nonce or payload is flipped', async () => {
    const contents = age.encrypt(randomBytes(2 * chunkBytes + 9));
    const start = findHeader(contents).length;
    for (const at of [start - 1, start, start + chunkBytes, start + sealedChunkBytes, contents.length - 1]) {
      const flipped = Buffer.from(contents.map((byte, index) => (index === at ? byte ^ 1 : byte)));
      assert.equal(await errorCodeOf(flipped), 'archiveDamaged', `byte ${at}`);
    }
  });

  it('is never accepted if a bit of its header is flipped', async () => {
    const contents = age.encrypt(randomBytes(100));
    for (let at = 0; at < findHeader(contents).length; at++) {
      const flipped = Buffer.from(contents.map((byte, index) => (index === at ? byte ^ 1 : byte)));
      assert.match(await errorCodeOf(flipped), /^(archiveDamaged|archiveTruncated|keyRequired)$/, `byte ${at}`);
    }
  });

  it('is truncated if it ends in its header or between two chunks', async () => {
    const contents = age.encrypt(randomBytes(2 * chunkBytes + 9));
    const start = findHeader(contents).length;
    for (const end of [30, start - 1, start, start + sealedChunkBytes, start + 2 * sealedChunkBytes + 16])
      assert.equal(await errorCodeOf(contents.subarray(0, end)), 'archiveTruncated', `${end} bytes`);
  });

  it('is damaged if it ends within a chunk or has more bytes', async () => {
    const contents = age.encrypt(randomBytes(2 * chunkBytes));
    assert.equal(await errorCodeOf(contents.subarray(0, -1)), 'archiveDamaged');
    assert.equal(await errorCodeOf(Buffer.concat([contents, randomBytes(100)])), 'archiveDamaged');
  });

  it('is damaged if its header exceeds the size limit', async () => {
    const header = `age-encryption.org/v1\n${'-> filler\n\n'.repeat(maxHeaderBytes)}--- mac\n`;
    await assert.rejects(decrypt(Buffer.from(header)), { code: 'archiveDamaged', message: /does not end within/ });
  });

  it('requires a key if no private key matches', async () => {
    const message = new RegExp(
      `file is encrypted, and none of the available private keys decrypts it. ${testKeyHint}$`,
    );
    await assert.rejects(decrypt(age.encrypt(randomBytes(9), otherTestKey)), { code: 'keyRequired', message });
  });

  it('requires a key if the private keys cannot be read', async () => {
    const identities = () => Promise.reject(new Error('The keychain is locked.'));
    setKeyring({ ...createKeyring(), recipients: () => Promise.resolve([]), identities });
    await assert.rejects(decrypt(age.encrypt(randomBytes(9))), { code: 'keyRequired', message: /keychain is locked/ });
  });
});
