import assert from 'node:assert/strict';
import { mkdirSync, writeFileSync } from 'node:fs';
import { findMissingUrlWarning, parseContextFile } from '../../../src/engine/contexts/contextFile';
import { ContextStore } from '../../../src/engine/contexts/contextStore';
import { readSecret, readTextFile } from '../../../src/engine/contexts/secretReference';
import { parseUserCredentials } from '../../../src/engine/contexts/userCredentials';
import { useTempDir } from '../../support/disk/tempDir';
import { textEncodings, unsupportedEncodings } from '../../support/disk/textEncodings';

describe('context and credential files as users save them', () => {
  const temp = useTempDir();
  const credentials = { jwt: 'aaa.bbb.ccc', seed: `SU${'A'.repeat(56)}` };
  const credentialsText =
    `-----BEGIN NATS USER JWT-----\r\n${credentials.jwt}\r\n------END NATS USER JWT------\r\n\r\n` +
    `-----BEGIN USER NKEY SEED-----\r\n${credentials.seed}\r\n------END USER NKEY SEED------\r\n`;

  async function readContext(bytes: Buffer) {
    mkdirSync(temp('nats', 'context'), { recursive: true });
    writeFileSync(temp('nats', 'context', 'saved.json'), bytes);
    return await new ContextStore(temp()).read('saved');
  }

  async function readSecretFile(field: 'password' | 'creds', bytes: Buffer) {
    writeFileSync(temp('secret'), bytes);
    return await readSecret(`file://${temp('secret')}`, { context: 'saved', field }, { env: {}, allowPrograms: false });
  }

  for (const [encoding, encode] of Object.entries(textEncodings)) {
    it(`reads a context, the selection, a password and credentials in ${encoding}`, async () => {
      assert.deepEqual(await readContext(encode('{\r\n"description": "Zürich"}\r\n')), { description: 'Zürich' });
      writeFileSync(temp('nats', 'context.txt'), encode('saved\r\n'));
      assert.equal(await new ContextStore(temp()).readSelectedName(), 'saved');
      assert.equal(await readSecretFile('password', encode('geheimnis-ä\r\n')), 'geheimnis-ä');
      assert.deepEqual(parseUserCredentials(await readSecretFile('creds', encode(credentialsText))), credentials);
    });
  }

  for (const [encoding, encode] of Object.entries(unsupportedEncodings)) {
    it(`rejects a context, the selection, a password and credentials in ${encoding}`, async () => {
      await assert.rejects(readContext(encode('{"description": "Zürich"}')), /"saved" .* Save it as UTF-8\.$/);
      writeFileSync(temp('nats', 'context.txt'), encode('zürich'));
      await assert.rejects(new ContextStore(temp()).readSelectedName(), /context\.txt .* Save it as UTF-8\.$/);
      await assert.rejects(readSecretFile('password', encode('geheimnis-ä')), /"password".* Save it as UTF-8\.$/);
      await assert.rejects(
        readSecretFile('creds', encode(`# für a\n${credentialsText}`)),
        /"creds".* Save it as UTF-8\.$/,
      );
    });
  }

  it('advises to convert a binary certificate to PEM', async () => {
    writeFileSync(temp('ca.der'), Buffer.from('308201ff', 'hex'));
    const reading = readTextFile(temp('ca.der'), { context: 'saved', field: 'ca' }, { env: {}, allowPrograms: false });
    await assert.rejects(reading, /Convert it to PEM/);
  });

  it('ignores trailing spaces and CR line endings in credentials, and blank lines after a password', async () => {
    assert.deepEqual(parseUserCredentials(credentialsText.replaceAll('\r\n', ' \r')), credentials);
    assert.equal(await readSecretFile('password', Buffer.from(' geheimnis \n  \n')), ' geheimnis ');
  });

  it('names the cause and line of a syntax error', () => {
    assert.throws(() => parseContextFile('{\n"user": "a",\n}', 'saved'), /a trailing comma is not allowed \(line 2\)/);
  });

  it('warns about a context without "url", but not about the empty one that the NATS CLI writes', () => {
    const warningFor = (text: string) => findMissingUrlWarning(parseContextFile(text, 'saved'), 'saved');
    assert.match(warningFor('{"server": "nats://example.com"}') ?? '', /has no "url".*Rename its field "server"/);
    assert.match(warningFor('{"user": "a"}') ?? '', /has no "url".*Add "url"/);
    assert.equal(warningFor('{"url": ""}'), undefined);
  });
});
