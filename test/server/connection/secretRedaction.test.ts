import assert from 'node:assert/strict';
import { readdirSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { resolveContext } from '../../../src/engine/contexts/resolveContext';
import { connectServer } from '../../../src/engine/nats/connection/connect';
import { backupRequest, runBackup } from '../../support/engine/engineRun';
import {
  assertNoSecret,
  buildContextWithField,
  recognizableCredentials,
  samplePasswords,
  secretFields,
} from '../../support/servers/leaks';
import { startNatsServer, type NatsServer } from '../../support/servers/natsServer';
import { createSampleStreams } from '../../support/streams/sampleStreams';
import { useTempDir } from '../../support/disk/tempDir';
import { natsServerVersions } from '../../support/servers/tools';

describe('secrets for a server that requires a password @quick', () => {
  const credential = { kind: 'the password', value: 'r@ight/w:rd%', secrets: ['r@ight', 'w:rd%'] };
  const folder = useTempDir();
  let server: NatsServer;
  before(async () => {
    const config = `authorization { user: joe, password: "${credential.value}" }`;
    server = await startNatsServer({ version: natsServerVersions.at(-1) ?? '', config });
    await createSampleStreams(server.url, { user: 'joe', pass: credential.value });
  });
  after(() => server.stop());

  it('do not appear in connection errors, regardless of the field that they were entered in', async () => {
    for (const wrongCredential of [...recognizableCredentials, ...samplePasswords]) {
      for (const field of secretFields) {
        const connecting = resolveContext('prod', buildContextWithField(field, wrongCredential.value, server.url)).then(
          (settings) => connectServer(settings, { purpose: 'transfer' }),
        );
        await assert.rejects(connecting, (error) => {
          assertNoSecret(error, wrongCredential, field);
          return true;
        });
      }
    }
  });

  it('do not appear in the files or the result of a backup', async () => {
    const url = server.url.replace('//', `//joe:${encodeURIComponent(credential.value)}@`);
    const settings = await resolveContext('prod', { url });
    const { result } = await runBackup(backupRequest(settings, folder('backups')));
    assertNoSecret(JSON.stringify(result), credential, 'the result');
    const files = readdirSync(folder(), { recursive: true, encoding: 'utf8' }).map((name) => join(folder(), name));
    const jsonFiles = files.filter((path) => path.endsWith('.json') && statSync(path).isFile());
    assert.ok(jsonFiles.length > 1);
    for (const path of jsonFiles) assertNoSecret(readFileSync(path, 'utf8'), credential, path);
  });
});
