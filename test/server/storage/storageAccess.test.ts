import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { existsSync, mkdirSync, writeFileSync } from 'node:fs';
import { createServer, type RequestListener } from 'node:http';
import { createServer as createTlsServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { BackupError } from '../../../src/engine/errors';
import type { S3Settings, StorageAccess } from '../../../src/engine/storage/s3Settings';
import { configureStorage, storageOf } from '../../../src/engine/storage/storageOf';
import { useCleanUp } from '../../support/disk/cleanUp';
import { useTempDir } from '../../support/disk/tempDir';
import { createCertificate, createIssuedCertificate } from '../../support/servers/network/certificates';
import { errorReply, useFaultyProxy } from '../../support/storage/faultyProxy';
import { useS3Server } from '../../support/storage/s3Server';

const workerFile = require.resolve('../../support/storage/loopbackWorker');

describe('access to S3', () => {
  const s3 = useS3Server();
  const proxy = useFaultyProxy(s3);
  const home = useTempDir();
  const cleanUp = useCleanUp();
  const originalEnv = { ...process.env };
  const { accessKeyId, secretAccessKey } = s3.credentials;
  const keyLines = `aws_access_key_id = ${accessKeyId}\naws_secret_access_key = ${secretAccessKey}\n`;
  const expiration = new Date(Date.now() + 24 * 3_600_000).toISOString();
  const temporaryKeys = { AccessKeyId: accessKeyId, SecretAccessKey: secretAccessKey, Expiration: expiration };
  const path = 's3://backups/access';
  const list = () => storageOf(path).list(path);
  let mock = '';
  let mockRequests: string[] = [];

  /** Replies as STS, SSO, the container endpoint and the instance metadata service do. */
  const serveCredentials: RequestListener = (request, response) => {
    void text(request).then((body) => {
      const url = request.url ?? '';
      const action = new URLSearchParams(body).get('Action');
      mockRequests.push(action ?? url);
      const fields = Object.entries(temporaryKeys).map(([name, value]) => `<${name}>${value}</${name}>`);
      const result = `<${action}Result><Credentials>${fields.join('')}</Credentials></${action}Result>`;
      const roleCredentials = {
        accessKeyId,
        secretAccessKey,
        sessionToken: 'sso-t0ken',
        expiration: Date.parse(expiration),
      };
      if (action !== null) response.end(`<${action}Response>${result}</${action}Response>`);
      else if (url.startsWith('/federation/')) response.end(JSON.stringify({ roleCredentials }));
      else
        response.end(
          /\/(token|security-credentials\/)$/.test(url) ? 'name' : JSON.stringify({ ...temporaryKeys, Token: '' }),
        );
    });
  };

  async function listen(server: ReturnType<typeof createServer>): Promise<number> {
    await once(server.listen(0, '127.0.0.1'), 'listening');
    cleanUp(server, () => Promise.resolve(void server.close().closeAllConnections()));
    return (server.address() as AddressInfo).port;
  }

  /** Restarts the storage thread with an environment in which every AWS service is on loopback. */
  function configure(
    settings: S3Settings,
    env: NodeJS.ProcessEnv = {},
    approveProgram: StorageAccess['approveProgram'] = () => Promise.resolve(),
  ) {
    for (const name of Object.keys(process.env)) if (/^(AWS_|https_proxy$)/i.test(name)) delete process.env[name];
    const files = { HOME: home(), AWS_CONFIG_FILE: home('config'), AWS_SHARED_CREDENTIALS_FILE: home('credentials') };
    const endpoints = {
      AWS_ENDPOINT_URL: mock,
      AWS_ENDPOINT_URL_S3: proxy().endpoint,
      AWS_EC2_METADATA_SERVICE_ENDPOINT: mock,
    };
    Object.assign(process.env, files, endpoints, { AWS_EC2_METADATA_DISABLED: 'true' }, env);
    // Saved keys ignore the endpoint in the variables.
    const endpoint = settings.credentials && { endpoint: proxy().endpoint };
    configureStorage({ workerFile, settingsOf: () => Promise.resolve({ ...endpoint, ...settings }), approveProgram });
  }

  beforeEach(async () => {
    mock = `http://127.0.0.1:${await listen(createServer(serveCredentials))}`;
    mockRequests = [];
  });
  afterEach(() => {
    for (const name of Object.keys(process.env)) if (!(name in originalEnv)) delete process.env[name];
    Object.assign(process.env, originalEnv);
  });

  it('uses the keys and the region in the standard variables', async () => {
    configure({}, { AWS_ACCESS_KEY_ID: accessKeyId, AWS_SECRET_ACCESS_KEY: secretAccessKey, AWS_REGION: 'eu-north-1' });
    await list();
    assert.match(proxy().requests[0]?.headers.authorization ?? '', /\/eu-north-1\/s3\//);
  });

  for (const [reader, config] of Object.entries({
    'the engine': '',
    "a profile's role": '[default]\nrole_arn = arn:aws:iam::1:role/backup\ncredential_source = Environment\n',
  })) {
    it(`ignores a line break after the variables that ${reader} reads`, async () => {
      writeFileSync(home('config'), config);
      const keys = { AWS_ACCESS_KEY_ID: `${accessKeyId}\n`, AWS_SECRET_ACCESS_KEY: `${secretAccessKey}\r\n` };
      configure({}, { ...keys, AWS_SESSION_TOKEN: '\n', AWS_REGION: 'eu-north-1\n' });
      await list();
    });
  }

  it('omits the query parameter x-id', async () => {
    configure({ credentials: s3.credentials });
    const file = `${await s3.newLocation()}/file`;
    await storageOf(file).write(file, 'content');
    await storageOf(file).read(file, 100);
    await storageOf(file).remove(file);
    assert.deepEqual(
      proxy().requests.map(({ method, query }) => [method, ...query.keys()]),
      [['PUT'], ['GET'], ['DELETE']],
    );
  });

  it("prefers a named profile's keys to the variables, and uses its endpoint", async () => {
    writeFileSync(home('credentials'), `[offsite]\n${keyLines}`);
    writeFileSync(
      home('config'),
      `[default]\nendpoint_url = ${mock}\n[profile offsite]\nservices = own\n[services own]\ns3 =\n  endpoint_url = ${proxy().endpoint}\n`,
    );
    configure(
      { profile: 'offsite' },
      { AWS_ACCESS_KEY_ID: 'a', AWS_SECRET_ACCESS_KEY: 'b', AWS_ENDPOINT_URL: '', AWS_ENDPOINT_URL_S3: '' },
    );
    await list();
    assert.match(proxy().requests[0]?.headers.authorization ?? '', /\/us-east-1\/s3\//);
  });

  it('uses corrected keys in a profile without a restart', async () => {
    writeFileSync(home('credentials'), `[default]\n${keyLines.replace(secretAccessKey, 'wr0ng')}`);
    configure({});
    await assert.rejects(list(), { code: 'storageDenied' });
    writeFileSync(home('credentials'), `[default]\n${keyLines}`);
    await list();
  });

  it('uses a web identity token', async () => {
    writeFileSync(home('token'), 'web-token');
    configure({}, { AWS_WEB_IDENTITY_TOKEN_FILE: home('token'), AWS_ROLE_ARN: 'arn:aws:iam::1:role/backup' });
    await list();
    assert.deepEqual(mockRequests, ['AssumeRoleWithWebIdentity']);
  });

  it('uses the credentials of a container', async () => {
    configure({}, { AWS_CONTAINER_CREDENTIALS_FULL_URI: `${mock}/container` });
    await list();
    assert.deepEqual(mockRequests, ['/container']);
  });

  it('uses the token of an SSO session', async () => {
    writeFileSync(
      home('config'),
      '[default]\nsso_session = work\nsso_account_id = 1\nsso_role_name = backup\n[sso-session work]\nsso_region = us-east-1\nsso_start_url = https://sso.invalid\n',
    );
    configure({});
    await assert.rejects(list(), { code: 'storageDenied', message: /aws sso login/ });
    const cache = home('.aws', 'sso', 'cache');
    mkdirSync(cache, { recursive: true });
    writeFileSync(
      join(cache, `${createHash('sha1').update('work').digest('hex')}.json`),
      JSON.stringify({ accessToken: 'access', expiresAt: expiration }),
    );
    proxy().inject(() => errorReply(400, 'ExpiredToken'));
    await assert.rejects(list(), { code: 'storageDenied', message: /have expired/ });
    assert.equal(proxy().requests[0]?.headers['x-amz-security-token'], 'sso-t0ken');
  });

  for (const config of [
    '',
    '[default]\nrole_arn = arn:aws:iam::1:role/backup\ncredential_source = Ec2InstanceMetadata\n',
  ]) {
    it(`contacts the instance metadata service ${config === '' ? 'as the last source' : 'for a profile'} only if it is enabled`, async () => {
      writeFileSync(home('config'), config);
      const mockEnabled = { AWS_EC2_METADATA_DISABLED: '', AWS_DEFAULTS_MODE: 'auto' };
      configure({}, mockEnabled);
      await assert.rejects(list(), { code: 'storageDenied', message: /instance metadata service/ });
      configure({ usesInstanceMetadata: true });
      await assert.rejects(list(), { code: 'storageDenied' });
      assert.deepEqual(mockRequests, []);
      configure({ usesInstanceMetadata: true }, mockEnabled);
      await list();
      assert.equal(mockRequests[0], '/latest/api/token');
    });
  }

  for (const profile of ['program', 'role']) {
    it(`runs the credential_process of the profile "${profile}" only after approval`, async () => {
      const output = JSON.stringify({ Version: 1, ...temporaryKeys });
      writeFileSync(home('keys.js'), `require('fs').writeFileSync(__filename + '.ran', ''); console.log('${output}');`);
      const command = `"${process.execPath}" "${home('keys.js')}"`;
      writeFileSync(
        home('config'),
        `[profile program]\ncredential_process = ${command}\n[profile role]\nrole_arn = arn:aws:iam::1:role/backup\nsource_profile = program\n`,
      );
      const prompts: string[] = [];
      configure({ profile }, {}, (asked) =>
        prompts.push(asked) === 1
          ? Promise.reject(new BackupError('invalidContext', 'Not allowed.'))
          : Promise.resolve(),
      );
      await assert.rejects(list(), { code: 'storageDenied', message: /Not allowed/ });
      assert.equal(existsSync(home('keys.js.ran')), false);
      await Promise.all([list(), list(), list()]);
      assert.deepEqual(prompts, [command, command]);
    });
  }

  it('does not show the output of a failed credential_process', async () => {
    writeFileSync(home('config'), '[default]\ncredential_process = echo hunter2 >&2 && exit 1\n');
    configure({});
    await assert.rejects(
      list(),
      ({ message }: Error) => message.includes('in a terminal') && !message.includes('hunter2'),
    );
  });

  it('can be canceled while the approval is pending', async () => {
    writeFileSync(home('config'), '[default]\ncredential_process = exit 1\n');
    const abort = new AbortController();
    configure({}, {}, () => new Promise(() => abort.abort()));
    await assert.rejects(storageOf(path).list(path, { signal: abort.signal }), { code: 'cancelled' });
  });

  const mistakes: [string, () => S3Settings, string, RegExp][] = [
    ['missing credentials', () => ({}), 'storageDenied', /no credentials were found/],
    ['an unknown profile', () => ({ profile: 'typo' }), 'storageDenied', /profile "typo" does not exist/],
    [
      'an unknown key',
      () => ({ credentials: { accessKeyId: 'other', secretAccessKey } }),
      'storageDenied',
      /does not know the access key ID/,
    ],
    [
      'a wrong secret',
      () => ({ credentials: { accessKeyId, secretAccessKey: 'hunter2' } }),
      'storageDenied',
      /secret access key is wrong/,
    ],
    [
      'an endpoint without a scheme',
      () => ({ endpoint: '127.0.0.1:1' }),
      'storageUnavailable',
      /endpoint is not valid/,
    ],
    [
      'an endpoint with a password',
      () => ({ endpoint: 'http://joe:hunter2@127.0.0.1:1' }),
      'storageUnavailable',
      /endpoint is not valid/,
    ],
    [
      'https for a plain endpoint',
      () => ({ endpoint: mock.replace('http', 'https'), credentials: s3.credentials }),
      'storageUnavailable',
      /https or http/,
    ],
  ];
  for (const [title, settings, code, cause] of mistakes) {
    it(`explains ${title}`, async () => {
      configure(settings());
      await assert.rejects(list(), {
        code,
        message: new RegExp(`^Could not list ${path}(?!.*hunter2).*${cause.source}`),
      });
    });
  }

  it('explains a wrong clock, and redacts a secret that the service quotes', async () => {
    configure({ credentials: s3.credentials });
    proxy().inject(() => errorReply(403, 'RequestTimeTooSkewed'));
    await assert.rejects(list(), { code: 'storageDenied', message: /Set the correct time/ });
    proxy().inject(() => errorReply(400, `Odd ${secretAccessKey}`));
    await assert.rejects(list(), { message: /status 400, Odd …/ });
  });

  it('explains an endpoint at which nothing listens', async () => {
    const server = createServer();
    const port = await listen(server);
    await once(server.close(), 'close');
    configure({ endpoint: `http://127.0.0.1:${port}`, credentials: s3.credentials });
    await assert.rejects(list(), { code: 'storageUnavailable', message: /unreachable \(ECONNREFUSED\)/ });
  });

  it('trusts a private certificate authority only if it is configured', async () => {
    const authority = createCertificate('authority');
    const { cert, key } = createCertificate('s3', { issuer: authority, names: ['127.0.0.1'] });
    const listing = '<ListBucketResult><IsTruncated>false</IsTruncated></ListBucketResult>';
    const port = await listen(createTlsServer({ cert, key }, (_, response) => response.end(listing)));
    const settings = { endpoint: `https://127.0.0.1:${port}`, credentials: s3.credentials };
    configure(settings);
    await assert.rejects(list(), { code: 'storageUnavailable', message: /certificate is not trusted/ });
    writeFileSync(home('ca.pem'), authority.cert);
    for (const variable of ['AWS_CA_BUNDLE', 'SSL_CERT_FILE']) {
      configure(settings, { [variable]: home('ca.pem') });
      await list();
    }
  });

  for (const variable of ['AWS_CA_BUNDLE', 'SSL_CERT_FILE']) {
    it(`trusts the issuing authority in ${variable} without its root, but not its sibling`, async function () {
      if (variable === 'SSL_CERT_FILE' && process.platform !== 'linux') this.skip();
      const { issuer, sibling, certificate } = createIssuedCertificate();
      const listing = '<ListBucketResult><IsTruncated>false</IsTruncated></ListBucketResult>';
      const port = await listen(createTlsServer(certificate, (_, response) => response.end(listing)));
      const listTrusting = (authority: string) => {
        writeFileSync(home('ca.pem'), authority);
        configure(
          { endpoint: `https://127.0.0.1:${port}`, credentials: s3.credentials },
          { [variable]: home('ca.pem') },
        );
        return list();
      };
      await listTrusting(issuer.cert);
      await assert.rejects(listTrusting(sibling.cert), { message: /certificate is not trusted/ });
    });
  }

  it('accepts an Ed25519 certificate with the TLS library of desktop VS Code', async () => {
    const authority = createCertificate('authority');
    const certificate = createCertificate('s3', { issuer: authority, names: ['127.0.0.1'], keyType: 'Ed25519' });
    const listing = '<ListBucketResult><IsTruncated>false</IsTruncated></ListBucketResult>';
    const port = await listen(createTlsServer(certificate, (_, response) => response.end(listing)));
    const imitation = JSON.stringify(require.resolve('../../support/servers/network/imitateBoringSsl'));
    writeFileSync(
      home('worker.js'),
      `require(${imitation}).imitateBoringSsl(); require(${JSON.stringify(workerFile)});`,
    );
    writeFileSync(home('ca.pem'), authority.cert);
    const settings = { endpoint: `https://127.0.0.1:${port}`, credentials: s3.credentials };
    configure(settings, { AWS_CA_BUNDLE: home('ca.pem') });
    configureStorage({
      workerFile: home('worker.js'),
      settingsOf: () => Promise.resolve(settings),
      approveProgram: () => Promise.resolve(),
    });
    await list();
  });

  it('fails the calls of a storage thread that exits, and starts another', async () => {
    const crashOnce = `const fs = require('fs'), mark = __filename + '.ran';
      if (fs.existsSync(mark)) require(${JSON.stringify(workerFile)}); else fs.writeFileSync(mark, ''), process.exit(3);`;
    writeFileSync(home('worker.js'), crashOnce);
    configure({});
    const settings = { endpoint: s3.endpoint, credentials: s3.credentials };
    configureStorage({
      workerFile: home('worker.js'),
      settingsOf: () => Promise.resolve(settings),
      approveProgram: () => Promise.resolve(),
    });
    await assert.rejects(list(), { code: 'storageUnavailable', message: /exit code 3/ });
    await list();
  });

  it('cancels the calls in progress when access ends', async () => {
    configure({ credentials: s3.credentials });
    proxy().inject(() => (configureStorage(undefined), 'stall'));
    await assert.rejects(list(), { code: 'cancelled' });
  });
});
