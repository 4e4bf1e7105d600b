import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { mkdirSync, writeFileSync } from 'node:fs';
import type { RequestListener } from 'node:http';
import { createServer as createPlainServer } from 'node:http';
import { createServer } from 'node:https';
import { createServer as createTcpServer } from 'node:net';
import { ListObjectsV2Command } from '@aws-sdk/client-s3';
import { createMissingError, readObject } from '../../../src/engine/storage/s3/downloadObject';
import { isException } from '../../../src/engine/storage/s3/proxyTransport';
import { RunPatience } from '../../../src/engine/storage/s3/runPatience';
import { S3Bucket, type S3Call } from '../../../src/engine/storage/s3/s3Bucket';
import type { S3Settings } from '../../../src/engine/storage/s3Settings';
import { neverAborted } from '../../../src/engine/util/async/abort';
import { useCleanUp } from '../../support/disk/cleanUp';
import { useTempDir } from '../../support/disk/tempDir';
import {
  createCertificate,
  createIssuedCertificate,
  type Certificate,
} from '../../support/servers/network/certificates';
import {
  listenOnLoopback,
  startHttpProxy,
  type HttpProxy,
  type Listener,
} from '../../support/servers/network/httpProxy';

describe('object storage with a proxy @full', () => {
  const home = useTempDir();
  const cleanUp = useCleanUp();
  const originalEnv = process.env;
  const authority = createCertificate('authority');
  const certificate = createCertificate('s3', { issuer: authority, names: ['127.0.0.1'] });
  const untrusted = createCertificate('s3', { issuer: createCertificate('stranger'), names: ['127.0.0.1'] });
  const expiration = new Date(Date.now() + 24 * 3_600_000).toISOString();
  const keys = { AccessKeyId: 'id', SecretAccessKey: 's3cr3t-k3y', Token: 't0ken-1', Expiration: expiration };
  let proxy: HttpProxy;
  let service: Listener;
  /** A port that resets every connection, like a firewall. Only the proxy maps it to the service. */
  let blocked: Listener;
  let blockedConnections: number;

  /** Replies as S3, STS and SSO do. */
  const serve: RequestListener = ({ method, headers }, response) => {
    const fields = Object.entries(keys).map(([name, value]) => `<${name}>${value}</${name}>`);
    const action = 'authorization' in headers ? 'AssumeRole' : 'AssumeRoleWithWebIdentity';
    const roleCredentials = { accessKeyId: 'id', secretAccessKey: 's3cr3t-k3y', sessionToken: 't0ken-1' };
    if ('x-amz-sso_bearer_token' in headers)
      response.end(JSON.stringify({ roleCredentials: { ...roleCredentials, expiration: Date.parse(expiration) } }));
    else if (method === 'POST')
      response.end(
        `<Response><${action}Result><Credentials>${fields.join('')}</Credentials></${action}Result></Response>`,
      );
    else response.end('<ListBucketResult><IsTruncated>false</IsTruncated></ListBucketResult>');
  };
  const track = <T extends Listener>(listener: T) => cleanUp(listener, (each) => each.stop());
  const startService = async (own: Certificate, listener = serve, address?: string) =>
    track(await listenOnLoopback(createServer(own, listener), address));

  const useWebIdentity = () => {
    writeFileSync(home('token'), 'web-token');
    Object.assign(process.env, {
      AWS_WEB_IDENTITY_TOKEN_FILE: home('token'),
      AWS_ROLE_ARN: 'arn:aws:iam::1:role/backup',
    });
  };

  /** Starts a proxy that sends `reply` to every request. */
  const startReplying = async (reply: string) =>
    track(await listenOnLoopback(createTcpServer((socket) => socket.once('data', () => socket.end(reply)))));

  function createCall({ address }: Listener, settings: S3Settings = {}): S3Call {
    const credentials = { accessKeyId: 'id', secretAccessKey: 's3cr3t-k3y' };
    const all = { endpoint: `https://${address}`, credentials, ...settings };
    return {
      bucket: new S3Bucket('bucket', all, () => assert.fail()),
      key: 'file',
      path: 's3://bucket',
      signal: neverAborted,
    };
  }

  /** Returns a function that lists a bucket, always with the same client. */
  function open(endpoint: Listener, settings?: S3Settings, patience?: RunPatience) {
    const call = { ...createCall(endpoint, settings), patience };
    return () =>
      call.bucket.request(call, 'ListBucket', (client, options) =>
        client.send(new ListObjectsV2Command({ Bucket: 'bucket' }), options),
      );
  }

  beforeEach(async () => {
    proxy = track(await startHttpProxy());
    service = await startService(certificate);
    blockedConnections = 0;
    blocked = track(
      await listenOnLoopback(createTcpServer((socket) => (blockedConnections++, socket.resetAndDestroy()))),
    );
    proxy.routes.set(blocked.address, service.address);
    writeFileSync(home('ca.pem'), authority.cert);
    process.env = {
      HOME: home(),
      AWS_CONFIG_FILE: home('config'),
      AWS_SHARED_CREDENTIALS_FILE: home('credentials'),
      AWS_CA_BUNDLE: home('ca.pem'),
      AWS_ENDPOINT_URL: `https://${blocked.address}`,
      AWS_EC2_METADATA_DISABLED: 'true',
      AWS_SDK_JS_NODE_VERSION_SUPPORT_WARNING_DISABLED: 'true',
      HTTPS_PROXY: `http://${proxy.address}`,
    };
  });
  afterEach(() => void (process.env = originalEnv));

  it('sends all requests through one tunnel, in which AWS_CA_BUNDLE applies', async () => {
    const list = open(blocked);
    for (let count = 0; count < 3; count++) await list();
    assert.deepEqual([blockedConnections, proxy.requests], [0, [blocked.address]]);
  });

  it('does not bypass a proxy that refuses, until the host is in NO_PROXY', async () => {
    const message = /proxy http:\S+ did not connect to the service \(status 403\).* add 127\.0\.0\.1 to NO_PROXY\.$/;
    await assert.rejects(open(service)(), { code: 'storageUnavailable', message });
    process.env['NO_PROXY'] = '127.0.0.1';
    await open(service)();
    await open(service, { proxy: `socks5://${proxy.address}` })();
  });

  it('prefers the lowercase variables, as the AWS CLI does', async function () {
    if (process.platform === 'win32') this.skip();
    Object.assign(process.env, { https_proxy: process.env['HTTPS_PROXY'], HTTPS_PROXY: `http://${blocked.address}` });
    Object.assign(process.env, { no_proxy: '127.0.0.2', NO_PROXY: '127.0.0.1' });
    await assert.rejects(open(service)(), { message: /status 403.* add 127\.0\.0\.1 to no_proxy\.$/ });
  });

  it('connects directly to a loopback address if the front end has that convention', async () => {
    await open(service, { skipsProxyForLoopback: true })();
    assert.deepEqual(proxy.requests, []);
  });

  it('names the setting that replaces NO_PROXY', async () => {
    await assert.rejects(open(service, { noProxy: '127.0.0.2' })(), { message: / to the setting "http\.noProxy"\.$/ });
  });

  for (const [status, code] of [
    [302, 'Redirect'],
    [403, 'AccessDenied'],
    [404, 'NoSuchKey'],
  ] as const) {
    const expected = {
      code: 'storageUnavailable',
      message: new RegExp(`did not connect .*status ${status}.*NO_PROXY`),
    };

    it(`does not take a proxy's status ${status} for the bucket's reply, even in the form of S3`, async () => {
      const body = `<Error><Code>${code}</Code></Error>`;
      const headers = `x-amz-request-id: 1\r\ncontent-type: application/xml\r\ncontent-length: ${body.length}`;
      const { address } = await startReplying(`HTTP/1.1 ${status} No\r\n${headers}\r\n\r\n${body}`);
      await assert.rejects(readObject(createCall(blocked, { proxy: `http://${address}` }), 100), expected);
    });

    it(`does not take a web page with status ${status} inside the tunnel for the bucket's reply`, async () => {
      const inspector = await startService(certificate, (_, response) =>
        response.writeHead(status, { 'content-type': 'text/html' }).end('<html>Blocked</html>'),
      );
      proxy.routes.set(blocked.address, inspector.address);
      await assert.rejects(readObject(createCall(blocked), 100), expected);
    });
  }

  for (const status of [403, 503]) {
    it(`waits in a run while the proxy replies with plain text and status ${status}`, async () => {
      let requestCount = 0;
      const inspector = await startService(certificate, (request, response) =>
        [2, 3].includes(++requestCount)
          ? response.writeHead(status, { 'content-type': 'text/plain' }).end('No route')
          : serve(request, response),
      );
      proxy.routes.set(blocked.address, inspector.address);
      const list = open(blocked, {}, new RunPatience(neverAborted));
      await list();
      await list();
      assert.equal(requestCount, 4);
    });
  }

  it('names a proxy that is unreachable', async () => {
    await proxy.stop();
    await assert.rejects(open(service)(), { message: /through the proxy \S+ failed \(ECONNREFUSED\).*NO_PROXY/ });
  });

  for (const [title, headers] of Object.entries({ XML: { 'content-type': 'application/xml' }, 'no content': {} })) {
    it(`reports the service's own denial with ${title} through the proxy`, async () => {
      const strict = await startService(certificate, (_, response) => response.writeHead(403, headers).end());
      proxy.routes.set(blocked.address, strict.address);
      await assert.rejects(open(blocked)(), {
        code: 'storageDenied',
        message: /s3:ListBucket\. .*policy.*NO_PROXY\.$/,
      });
    });
  }

  for (const [title, wrong] of Object.entries({
    'of another authority': untrusted,
    // Node checks for this name if a connection through a tunnel loses its host.
    'for another host': createCertificate('localhost', { issuer: authority, names: ['localhost'] }),
  })) {
    it(`rejects a certificate ${title} behind the proxy`, async () => {
      proxy.routes.set(blocked.address, (await startService(wrong)).address);
      await assert.rejects(open(blocked)(), { message: /certificate received through the proxy \S+ is not trusted/ });
    });
  }

  it('trusts an issuing authority without its root for an https proxy, STS and the service', async () => {
    const issued = createIssuedCertificate();
    const secure = track(await startHttpProxy(issued.certificate));
    secure.routes.set(blocked.address, (await startService(issued.certificate)).address);
    writeFileSync(home('ca.pem'), issued.issuer.cert);
    useWebIdentity();
    await open(blocked, { proxy: `https://${secure.address}`, credentials: undefined })();
  });

  it('reads the authorities again if the certificate behind the proxy is not trusted', async () => {
    writeFileSync(home('ca.pem'), untrusted.cert);
    const renewing = createServer(certificate, serve).on('connection', () =>
      writeFileSync(home('ca.pem'), authority.cert),
    );
    proxy.routes.set(blocked.address, track(await listenOnLoopback(renewing)).address);
    await open(blocked)();
  });

  it("checks the certificate of an https proxy against the proxy's own name", async () => {
    const secure = track(await startHttpProxy(certificate));
    const endpoint = `https://${blocked.address.replace('127.0.0.1', 'localhost')}`;
    const named = await startService(createCertificate('s3', { issuer: authority, names: ['localhost'] }));
    secure.routes.set(new URL(endpoint).host, named.address);
    await open(blocked, { endpoint, proxy: `https://${secure.address}` })();
    const impostor = track(await startHttpProxy(untrusted));
    await assert.rejects(open(blocked, { proxy: `https://${impostor.address}` })(), { message: /is not trusted/ });
    assert.deepEqual(impostor.requests, []);
  });

  it('sends a percent-encoded password, and accepts a URL without a scheme', async () => {
    proxy.login = 'joe:p@ss/w%rd';
    await open(blocked, { proxy: `joe:p%40ss%2Fw%rd@${proxy.address}` })();
  });

  for (const [title, url, message] of [
    [
      'a wrong password',
      'http://joe:hunter2@PROXY',
      /proxy http:..127.0.0.1:\d+ rejected .* Correct them in HTTPS_PROXY\./,
    ],
    ['a missing password', 'http://PROXY', /requires a user name and password/],
    ['a password that is not encoded', 'http://PROXY#hunter2@PROXY', /HTTPS_PROXY is not the URL of an HTTP proxy/],
    ['a SOCKS proxy', 'socks5://joe:hunter2@PROXY', /HTTPS_PROXY is not the URL of an HTTP proxy/],
  ] as const) {
    it(`explains ${title} without quoting the setting`, async () => {
      proxy.login = 'joe:right';
      process.env['HTTPS_PROXY'] = url.replaceAll('PROXY', proxy.address);
      await assert.rejects(open(blocked)(), { message: new RegExp(`^(?!.*(joe|hunter2)).*${message.source}`) });
    });
  }

  it('explains a wrong password that the proxy rejects with status 401', async () => {
    const { address } = await startReplying('HTTP/1.0 401 Unauthorized\r\n\r\n');
    await assert.rejects(open(blocked, { proxy: `http://joe:hunter2@${address}` })(), /rejected the user name/);
  });

  it('shows the form of a proxy URL with a password', async () => {
    const message = /http:\/\/host:port, optionally with a percent-encoded user:password@ before the host\. .*NO_PROXY/;
    await assert.rejects(open(blocked, { proxy: `socks5://${proxy.address}` })(), { message });
  });

  for (const [target, credentials] of [
    ['S3', {}],
    ['STS', { credentials: undefined }],
  ] as const) {
    it(`waits only once in a run for a silent proxy in front of ${target}`, async () => {
      useWebIdentity();
      proxy.isSilent = true;
      const list = open(blocked, { stallTimeoutMs: 120, ...credentials }, new RunPatience(neverAborted));
      const message = /at https:\S+ .*the proxy \S+ did not respond/;
      await assert.rejects(list(), { message });
      assert.ok(proxy.requests.length <= 3, 'further attempts would delay the failure of a run');
      await proxy.stop();
      await assert.rejects(list(), { message });
    });
  }

  it('does not give a missing file to the next request while the proxy is silent', async () => {
    proxy.isSilent = true;
    const call = { ...createCall(blocked, { stallTimeoutMs: 120 }), patience: new RunPatience(neverAborted) };
    const missing = createMissingError(call.path);
    const reading = call.bucket.request(call, 'GetObject', async (client) => {
      await assert.rejects(client.send(new ListObjectsV2Command({ Bucket: 'bucket' })), /did not respond/);
      throw missing;
    });
    await assert.rejects(reading, missing);
    await call.bucket.request(call, 'GetObject', () => Promise.resolve());
  });

  it('never uses the proxy for an exception or an http endpoint', async () => {
    await blocked.stop();
    const message = /unreachable \(ECONNREFUSED\)\. Check the endpoint and the network\.$/;
    const listOverHttp = () => open(blocked, { endpoint: `http://${blocked.address}` })();
    await assert.rejects(listOverHttp(), {
      message: /\(ECONNREFUSED\), and the proxy in HTTPS_PROXY is not used for an http/,
    });
    process.env['no_proxy'] = '127.0.0.1';
    await assert.rejects(listOverHttp(), { message });
    await assert.rejects(open(blocked)(), { message });
    assert.deepEqual(proxy.requests, []);
  });

  it("prefers VS Code's settings to the variables", async () => {
    Object.assign(process.env, { HTTPS_PROXY: `http://${blocked.address}`, NO_PROXY: '*' });
    await open(blocked, { proxy: `http://${proxy.address}`, noProxy: '127.0.0.2' })();
  });

  describe('and temporary credentials', () => {
    const role = 'role_arn = arn:aws:iam::1:role/backup';
    const list = (settings?: S3Settings) => open(service, { credentials: undefined, ...settings })();
    beforeEach(() => void (process.env['NO_PROXY'] = service.address));

    it('requests them from STS through the proxy', async () => {
      useWebIdentity();
      await list();
      assert.deepEqual(proxy.requests, [blocked.address]);
    });

    it('requests them from SSO through the proxy', async () => {
      const sso = 'sso_account_id = 1\nsso_role_name = backup\nsso_region = eu-north-1';
      const startUrl = `https://${blocked.address}/start`;
      writeFileSync(home('config'), `[default]\n${sso}\nsso_start_url = ${startUrl}\n`);
      mkdirSync(home('.aws', 'sso', 'cache'), { recursive: true });
      const file = home('.aws', 'sso', 'cache', `${createHash('sha1').update(startUrl).digest('hex')}.json`);
      writeFileSync(file, JSON.stringify({ accessToken: 'access', expiresAt: expiration }));
      await list();
      assert.deepEqual(proxy.requests, [blocked.address]);
    });

    it('names the proxy that rejects the password', async () => {
      useWebIdentity();
      proxy.login = 'joe:right';
      const message = /provided no credentials\. .* rejected the user name or password\. .* "http\.proxy"\./;
      await assert.rejects(list({ proxy: `http://joe:hunter2@${proxy.address}` }), { code: 'storageDenied', message });
    });

    for (const config of ['', `[default]\n${role}\ncredential_source = EcsContainer\n`]) {
      it(`never requests those of a container through the proxy${config && ', even for a role'} @full`, async () => {
        writeFileSync(home('config'), config);
        const container = track(await listenOnLoopback(createTcpServer((socket) => socket.resetAndDestroy())));
        process.env['AWS_CONTAINER_CREDENTIALS_FULL_URI'] = `https://${container.address}/credentials`;
        await assert.rejects(list(), { code: 'storageDenied' });
        assert.deepEqual(proxy.requests, []);
      });
    }

    it('requests those of an instance directly', async () => {
      const instance = track(
        await listenOnLoopback(
          createPlainServer(({ url = '' }, response) =>
            response.end(url.endsWith('/name') ? JSON.stringify(keys) : 'name'),
          ),
        ),
      );
      Object.assign(process.env, {
        AWS_EC2_METADATA_SERVICE_ENDPOINT: `http://${instance.address}`,
        AWS_EC2_METADATA_DISABLED: 'false',
      });
      await list({ usesInstanceMetadata: true });
      assert.deepEqual(proxy.requests, []);
    });
  });
});

describe('isException', () => {
  for (const [hostname, matching, other] of [
    [
      's3.example.com',
      ['*', 'example.com', '.example.com', '*.Example.com', 'a, s3.example.com:443\n'],
      ['', ',', '.', 'ample.com', 'example.com:9000', '10.0.0.0/8'],
    ],
    [
      '10.1.2.3',
      ['10.1.2.3', '10.1.2.3:443', '10.0.0.0/8'],
      ['10.1.2.30', '10.2.0.0/16', '10.0.0.0/99', '10.0.0.0/', 'a/8'],
    ],
    ['example.com.', ['example.com.'], ['', '.']],
    ['[fd00::1]', ['fd00::1', '[fd00::1]', '[fd00::1]:443', 'fd00::/8'], ['fd00::2', '10.0.0.0/8']],
  ] as const) {
    it(`recognizes the lists that include ${hostname}`, () => {
      const lists = [...matching, ...other].filter((list) => isException(list, hostname, 443));
      assert.deepEqual(lists, matching);
    });
  }
});
