import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import {
  isBackupError,
  parseIdentities,
  parseRecipients,
  proveKey,
  readIdentityFile,
  readRecipientsFile,
  recipientsOf,
} from '../../../src/engine';
import { generateKey } from '../../../src/engine/jobs/safety/keys';
import { redact } from '../../../src/engine/redact';
import { useTempDir } from '../../support/disk/tempDir';
import { otherTestKey, testKey } from '../../support/encryption/testKeys';
import { runtime } from '../../support/engine/engineRun';

const { identity, recipient } = testKey;
const mistype = (key: string, letters: string) =>
  key.slice(0, 30) + letters[key[30] === letters[0] ? 1 : 0] + key.slice(31);

function assertRejected(parse: typeof parseRecipients, text: string, message: RegExp): void {
  assert.throws(
    () => parse(text, 'keys.txt'),
    (error) => {
      assert.ok(isBackupError(error));
      assert.equal(error.code, 'invalidOption');
      assert.match(error.message, /^keys\.txt /);
      assert.match(error.message, message);
      assert.ok(!error.message.toUpperCase().includes(identity.slice(-20)), 'the key is not quoted');
      return true;
    },
  );
}

describe('age key files', () => {
  const folder = useTempDir();
  const fileWith = (keys: string[]) => `# créé\r\n\r\n  ${keys.join(' \r\n# next\r\n')}\r\n`;

  for (const [name, encode] of Object.entries({
    'UTF-8 with a byte order mark': (text: string) => Buffer.from(`\uFEFF${text}`),
    'UTF-16': (text: string) => Buffer.from(`\uFEFF${text}`, 'utf16le'),
  })) {
    it(`are read in ${name}, with comments and repeated keys`, async () => {
      const identities = [identity, otherTestKey.identity];
      const recipients = [recipient, otherTestKey.recipient];
      writeFileSync(folder('private'), encode(fileWith([...identities, identity])));
      writeFileSync(folder('public'), encode(fileWith([...recipients, recipient])));
      assert.deepEqual(await readIdentityFile(folder('private')), identities);
      assert.deepEqual(await readRecipientsFile(folder('public')), recipients);
    });
  }

  it('are reported by path if they are in another encoding', async () => {
    writeFileSync(folder('latin'), fileWith([identity]), 'latin1');
    await assert.rejects(readIdentityFile(folder('latin')), { message: /latin is not .* Save it as UTF-8\.$/ });
  });

  it('are reported by path if they are missing', async () => {
    await assert.rejects(readIdentityFile(folder('none')), { code: 'fileAccess', message: /key file \(.*none\)/ });
  });

  it('are not looked up under the name of a private key', async () => {
    for (const read of [readIdentityFile, readRecipientsFile])
      await assert.rejects(read(folder(identity)), { message: /^A private key was specified instead/ });
  });

  it('are rejected with advice if they have a passphrase', async () => {
    writeFileSync(
      folder('key.age'),
      Buffer.from('age-encryption.org/v1\n-> scrypt c2FsdA 18\n--- x\n\xff\xfe', 'latin1'),
    );
    await assert.rejects(readIdentityFile(folder('key.age')), { message: /passphrase.*age --decrypt/ });
  });
});

describe('parsing age keys', () => {
  const cases: [title: string, parse: typeof parseRecipients, text: string, message: RegExp][] = [
    ['a private key as a recipient', parseRecipients, `# a\n${identity}`, /\(line 2\) contains a private key/],
    ['a public key as a private key', parseIdentities, recipient, /contains a public key, which cannot decrypt/],
    ['a mistyped public key', parseRecipients, mistype(recipient, 'qp'), /mistyped/],
    ['a public key with 1 for l', parseRecipients, mistype(recipient, '1p'), /mistyped/],
    ['a mistyped private key', parseIdentities, mistype(identity, 'QP'), /mistyped/],
    ['an incomplete private key', parseIdentities, identity.slice(0, -1), /mistyped or incomplete/],
    ['two keys on one line', parseRecipients, `${recipient}, ${recipient}`, /on its own line/],
    ['a text without keys', parseRecipients, '# nothing\n', /contains no public key/],
    ['an empty text', parseIdentities, '', /contains no private key/],
    ['a public SSH key', parseRecipients, 'ssh-ed25519 AAAAC3Nza user', /SSH key.*age-keygen/],
    ['a private SSH key', parseIdentities, '-----BEGIN OPENSSH PRIVATE KEY-----\nb3Bl', /SSH key.*age-keygen/],
    ['a public plugin key', parseRecipients, `age1yubikey1${'q'.repeat(59)}`, /plugin.*age-keygen/],
    ['a private plugin key', parseIdentities, 'AGE-PLUGIN-YUBIKEY-1QQQQ', /plugin.*age-keygen/],
    ['a post-quantum key', parseRecipients, `age1pq1${'q'.repeat(1952)}`, /post-quantum/],
    ['an armored key file', parseIdentities, '-----BEGIN AGE ENCRYPTED FILE-----\nYWdl', /passphrase/],
    ['other text', parseIdentities, 'hunter2', /is not an age private key/],
  ];
  for (const [title, parse, text, message] of cases) it(`rejects ${title}`, () => assertRejected(parse, text, message));

  it('registers a private key for redaction', () => {
    parseIdentities(identity, 'keys.txt');
    assert.ok(!redact(`key ${identity}.`).includes(identity.slice(-20)));
  });
});

describe('key operations @full', () => {
  it('derive the public keys that age-keygen prints', async () => {
    const derived = await recipientsOf(runtime.threads, [identity, otherTestKey.identity]);
    assert.deepEqual(derived, [recipient, otherTestKey.recipient]);
  });

  it('prove a generated key only for its own recipient', async () => {
    const generated = await generateKey(runtime.threads);
    const identities = parseIdentities(generated.fileText, 'key.txt');
    await proveKey(runtime.threads, identities, [recipient, generated.recipient]);
    await assert.rejects(proveKey(runtime.threads, identities, [recipient]), { code: 'keyRequired' });
  });
});
