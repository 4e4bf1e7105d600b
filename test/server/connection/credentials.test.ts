import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createUser, type KeyPair } from 'nkeys.js';
import type { ContextFile } from '../../../src/engine/contexts/contextFile';
import { ContextStore } from '../../../src/engine/contexts/contextStore';
import { resolveContext } from '../../../src/engine/contexts/resolveContext';
import { connectServer } from '../../../src/engine/nats/connection/connect';
import { createCertificate } from '../../support/servers/network/certificates';
import { natsCli, runNatsCliOrThrow } from '../../support/servers/natsCli';
import { startNatsServer, type NatsServer } from '../../support/servers/natsServer';
import { createOperatorSetup } from '../../support/servers/operator';
import { natsServerVersions } from '../../support/servers/tools';
import { tierSuffixFor } from '../../support/tiers';

/** Folder for the seeds, credentials and certificates of this test run. */
const folder = mkdtempSync(join(tmpdir(), 'credentials-'));
after(() => rmSync(folder, { recursive: true, force: true }));

function writeSecretFile(name: string, text: string): string {
  const path = join(folder, name);
  writeFileSync(path, text, { mode: 0o600 });
  return path;
}

/** A type of credential, a server configuration that requires it, and a valid and an invalid context for it. */
interface CredentialCase {
  title: string;
  config: string;
  /** A valid context. `<host>` stands for the server's host:port. No random seed, JWT or path contains it. */
  validContext: ContextFile;
  invalidContext: ContextFile;
  /** Expected error code for the invalid context. Default: `unauthorized`. */
  code?: string;
  /**
   * Flags for `nats context add` that create the equivalent of `validContext`. The flags include `--server` if the
   * context's `url` is more than a plain address.
   */
  flags: string[];
}

const operator = createOperatorSetup();
const user = operator.createUser('anna');
const bearer = operator.createUser('bearer', { bearer: true });
const untrustedUser = createOperatorSetup().createUser('stranger');
const expired = operator.createUser('expired', { expires: Math.floor(Date.now() / 1000) - 60 });
const userKeyPair = createUser();
const otherKeyPair = createUser();
const seedOf = (keys: KeyPair) => new TextDecoder().decode(keys.getSeed());

const authority = createCertificate('authority');
const untrustedAuthority = createCertificate('stray authority');
const names = ['127.0.0.1', 'localhost'];
const server = createCertificate('server', { issuer: authority, names });
const client = createCertificate('client', { issuer: authority, names: ['anna.example'] });
const untrustedClient = createCertificate('client', { issuer: untrustedAuthority });
const files = {
  creds: writeSecretFile('anna.creds', user.creds),
  strangerCreds: writeSecretFile('stranger.creds', untrustedUser.creds),
  expiredCreds: writeSecretFile('expired.creds', expired.creds),
  nkey: writeSecretFile('anna.nk', seedOf(userKeyPair)),
  otherNkey: writeSecretFile('other.nk', seedOf(otherKeyPair)),
  ca: writeSecretFile('ca.pem', authority.cert),
  strayCa: writeSecretFile('stray-ca.pem', untrustedAuthority.cert),
  cert: writeSecretFile('client.pem', client.cert),
  key: writeSecretFile('client-key.pem', client.key),
  strayCert: writeSecretFile('stray.pem', untrustedClient.cert),
  strayKey: writeSecretFile('stray-key.pem', untrustedClient.key),
};
const tls = `cert_file: "${writeSecretFile('server.pem', server.cert)}", key_file: "${writeSecretFile('server-key.pem', server.key)}"`;
const mutualTlsOptions = `${tls}, ca_file: "${files.ca}", verify: true`;

const credentialCases: CredentialCase[] = [
  {
    title: 'user and password',
    config: 'authorization { user: anna, password: "p:w@/%" }',
    validContext: { url: '<host>', user: 'anna', password: 'p:w@/%' },
    invalidContext: { url: '<host>', user: 'anna', password: 'x' },
    flags: ['--user', 'anna', '--password', 'p:w@/%'],
  },
  {
    title: 'user and password in the URL',
    config: 'authorization { user: anna, password: "p:w@/%" }',
    validContext: { url: 'nats://anna:p%3Aw%40%2F%25@<host>' },
    invalidContext: { url: 'nats://anna:x@<host>' },
    flags: ['--server', 'nats://anna:p%3Aw%40%2F%25@<host>'],
  },
  {
    title: 'a token',
    config: 'authorization { token: t0ken }',
    validContext: { url: '<host>', token: 't0ken' },
    invalidContext: { url: '<host>', token: 'x' },
    // NATS CLI 0.5.1 drops --token when it saves a context, and treats a user without a password as a token.
    flags: ['--user', 't0ken'],
  },
  {
    title: 'a token in the URL',
    config: 'authorization { token: t0ken }',
    validContext: { url: 'nats://t0ken@<host>' },
    invalidContext: { url: '<host>' },
    flags: ['--server', 'nats://t0ken@<host>'],
  },
  {
    title: 'an NKEY',
    config: `authorization { users: [ { nkey: ${userKeyPair.getPublicKey()} } ] }`,
    validContext: { url: '<host>', nkey: files.nkey },
    invalidContext: { url: '<host>', nkey: files.otherNkey },
    flags: ['--nkey', files.nkey],
  },
  {
    title: 'a credentials file',
    config: operator.config,
    validContext: { url: '<host>', creds: files.creds },
    invalidContext: { url: '<host>', creds: files.strangerCreds },
    flags: ['--creds', files.creds],
  },
  {
    title: 'a credentials file inside the context',
    config: operator.config,
    validContext: { url: '<host>', creds: `data:;base64,${Buffer.from(user.creds).toString('base64')}` },
    invalidContext: { url: '<host>', creds: files.expiredCreds },
    flags: ['--creds', files.creds, '--embed'],
  },
  {
    title: 'JWT and seed',
    config: operator.config,
    validContext: { url: '<host>', user_jwt: user.jwt, user_seed: user.seed },
    invalidContext: { url: '<host>', user_jwt: user.jwt, user_seed: untrustedUser.seed },
    flags: ['--jwt', user.jwt, '--seed', user.seed],
  },
  {
    title: 'a bearer JWT alone',
    config: operator.config,
    validContext: { url: '<host>', user_jwt: bearer.jwt },
    invalidContext: { url: '<host>', user_jwt: user.jwt },
    flags: ['--jwt', bearer.jwt],
  },
  {
    title: 'TLS with a custom certificate authority',
    config: `tls { ${tls} }`,
    validContext: { url: 'tls://<host>', ca: files.ca },
    invalidContext: { url: 'tls://<host>', ca: files.strayCa },
    code: 'tlsFailed',
    flags: ['--server', 'tls://<host>', '--tlsca', files.ca],
  },
  {
    title: 'a client certificate',
    config: `tls { ${mutualTlsOptions} }`,
    validContext: { url: '<host>', ca: files.ca, cert: files.cert, key: files.key },
    invalidContext: { url: '<host>', ca: files.ca, cert: files.strayCert, key: files.strayKey },
    code: 'tlsFailed',
    flags: ['--tlsca', files.ca, '--tlscert', files.cert, '--tlskey', files.key],
  },
  {
    title: 'a client certificate that is mapped to a user',
    config: `tls { ${mutualTlsOptions}, verify_and_map: true }\nauthorization { users: [ { user: anna.example } ] }`,
    validContext: { url: '<host>', ca: files.ca, cert: files.cert, key: files.key },
    invalidContext: { url: '<host>', ca: files.ca },
    code: 'tlsFailed',
    flags: ['--tlsca', files.ca, '--tlscert', files.cert, '--tlskey', files.key],
  },
];

/** Test case for a server with TLS `handshake_first`, which requires nats-server 2.10 or later. */
const tlsFirstCase: CredentialCase = {
  title: 'TLS before the greeting',
  config: `tls { ${tls}, handshake_first: true, timeout: 0.5 }`,
  validContext: { url: '<host>', ca: files.ca, tls_first: true },
  invalidContext: { url: '<host>', ca: files.ca },
  code: 'tlsFailed',
  flags: ['--tlsca', files.ca, '--tlsfirst'],
};

for (const version of natsServerVersions) {
  const supportedCases = version.startsWith('2.9.') ? credentialCases : [...credentialCases, tlsFirstCase];
  for (const kind of supportedCases)
    describe(`${kind.title}, required by nats-server ${version}${tierSuffixFor(version)}`, () =>
      testCredential(kind, version));
}

function testCredential(kind: CredentialCase, version: string): void {
  let runningServer: NatsServer;
  let configHome: string;
  const substituteHost = (file: ContextFile): ContextFile => ({
    ...file,
    url: file.url?.replace('<host>', hostPort()) ?? '',
  });
  const hostPort = () => `${runningServer.host}:${runningServer.port}`;

  before(async () => {
    configHome = mkdtempSync(join(tmpdir(), 'contexts-'));
    runningServer = await startNatsServer({ version, config: kind.config });
  });
  after(async () => {
    await runningServer.stop();
    rmSync(configHome, { recursive: true, force: true });
  });

  async function connectAndReadVersion(name: string, file: ContextFile): Promise<string> {
    const connection = await connectServer(await resolveContext(name, file), { purpose: 'shared' });
    try {
      const reply = await connection.request(connection.apiSubject('INFO'));
      assert.match(Buffer.from(reply).toString(), /"type":"io\.nats\.jetstream\.api\.v1\.account_info_response"/);
      return connection.info.version;
    } finally {
      await connection.close();
    }
  }

  it('is accepted from a context that was saved and read back', async () => {
    const store = new ContextStore(configHome);
    await store.save('ours', substituteHost(kind.validContext));
    assert.equal(await connectAndReadVersion('ours', await store.read('ours')), version);
  });

  it('is rejected if it is wrong, without revealing secrets', async () => {
    const secrets = [user.seed, untrustedUser.seed, 't0ken', 'p:w@/%', user.jwt];
    await assert.rejects(
      connectAndReadVersion('wrong', substituteHost(kind.invalidContext)),
      (error: Error & { code?: string }) => {
        assert.equal(error.code, kind.code ?? 'unauthorized', error.message);
        assert.ok(error.message.startsWith(`Context "wrong": cannot connect to ${hostPort()}: `), error.message);
        for (const secret of secrets) assert.ok(!error.message.includes(secret));
        return true;
      },
    );
  });

  it('works in the NATS CLI with a context saved by the extension', async () => {
    await new ContextStore(configHome).save('ours', substituteHost(kind.validContext));
    await runNatsCliOrThrow(['--context', 'ours', 'stream', 'list', '--names'], { configHome });
  });

  it('works in the extension with a context saved by the NATS CLI @quick', async () => {
    const flags = kind.flags.map((flag) => flag.replace('<host>', hostPort()));
    const address = flags.includes('--server') ? [] : ['--server', `nats://${hostPort()}`];
    await runNatsCliOrThrow(['context', 'add', 'theirs', ...address, ...flags, '--select'], { configHome });
    const store = new ContextStore(configHome);
    assert.equal(await store.readSelectedName(), 'theirs');
    assert.equal(await connectAndReadVersion('theirs', await store.read('theirs')), version);
  });

  it('still works in the NATS CLI after the extension edits a context that the CLI saved', async () => {
    const store = new ContextStore(configHome);
    await store.save('theirs', { ...(await store.read('theirs')), description: 'edited here' });
    const contextInfo = await natsCli(['context', 'info', 'theirs', '--json'], { configHome });
    assert.match(contextInfo.stdout, /"description": "edited here"/);
    await runNatsCliOrThrow(['--context', 'theirs', 'stream', 'list', '--names'], { configHome });
  });
}
