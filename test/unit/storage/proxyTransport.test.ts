import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { mkdirSync, writeFileSync } from 'node:fs';
import type { RequestListener } from 'node:http';
import { createServer as createPlainServer } from 'node:http';
import { createServer } from 'node:https';
import { createServer as createTcpServer, type Socket } from 'node:net';
import { ListObjectsV2Command } from '@aws-sdk/client-s3';
import { createMissingError } from '../../../src/engine/storage/s3/downloadObject';
import { isException } from '../../../src/engine/storage/s3/proxyTransport';
import { RunPatience } from '../../../src/engine/storage/s3/runPatience';
import { S3Bucket } from '../../../src/engine/storage/s3/s3Bucket';
import type { S3Settings } from '../../../src/engine/storage/s3Settings';
import { neverAborted } from '../../../src/engine/util/async/abort';
import { useCleanUp } from '../../support/disk/cleanUp';
import { useTempDir } from '../../support/disk/tempDir';
import { createCertificate, type Certificate } from '../../support/servers/network/certificates';
import {
  listenOnLoopback,
  startHttpProxy,
  type HttpProxy,
  type Listener,
} from '../../support/servers/network/httpProxy';

describe('object storage with a proxy', () => {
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
  let onBlocked: (socket: Socket) => void;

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

  /** Returns a function that lists a bucket, always with the same client. */
  function open({ address }: Listener, settings: S3Settings = {}, patience?: RunPatience) {
    const credentials = { accessKeyId: 'id', secretAccessKey: 's3cr3t-k3y' };
    const all = { endpoint: `https://${address}`, credentials, ...settings };
    const bucket = new S3Bucket('bucket', all, () => assert.fail());
    return (signal = neverAborted) =>
      bucket.request({ bucket, key: '', path: 's3://bucket', signal, patience }, 'ListBucket', (client, options) =>
        client.send(new ListObjectsV2Command({ Bucket: 'bucket' }), options),
      );
  }

  beforeEach(async () => {
    proxy = track(await startHttpProxy());
    service = await startService(certificate);
    blockedConnections = 0;
    onBlocked = (socket) => socket.resetAndDestroy();
    blocked = track(await listenOnLoopback(createTcpServer((socket) => (blockedConnections++, onBlocked(socket)))));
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

  it('does not contact the proxy if a direct connection works', async () => {
    await open(service)();
    await open(service, { proxy: `socks5://${proxy.address}` })();
    assert.deepEqual(proxy.requests, []);
  });

  const obstacles: Record<string, () => unknown> = {
    'is refused': () => blocked.stop(),
    'is reset': () => undefined,
    'stays silent': () => (onBlocked = () => undefined),
    'gets a web page': () => (onBlocked = (socket) => socket.end('HTTP/1.1 403 Forbidden\r\n\r\n')),
  };
  for (const [title, prepare] of Object.entries(obstacles)) {
    it(`uses the proxy if the direct connection ${title}`, async () => {
      await prepare();
      await open(blocked, { stallTimeoutMs: title === 'stays silent' ? 2000 : undefined })();
      assert.ok(proxy.requests.includes(blocked.address));
    });
  }

  it('keeps the route and its connection until the route fails', async () => {
    const list = open(blocked);
    for (let count = 0; count < 3; count++) await list();
    assert.deepEqual([blockedConnections, proxy.requests.length], [1, 1]);
    await blocked.stop();
    await startService(certificate, serve, blocked.address);
    proxy.routes.clear();
    await service.stop();
    await list();
    const requestCount = proxy.requests.length;
    await list();
    assert.equal(proxy.requests.length, requestCount);
  });

  it('returns to the direct route after an outage if the bucket accepts only that route', async () => {
    const denial = await startService(certificate, (_, response) =>
      response.writeHead(403, { 'x-amz-request-id': '1' }).end('<Error><Code>AccessDenied</Code></Error>'),
    );
    proxy.routes.set(blocked.address, denial.address);
    const direct = createServer(certificate, (request, response) =>
      serve(request, response.setHeader('connection', 'close')),
    );
    onBlocked = (socket) =>
      [2, 3].includes(blockedConnections) ? socket.resetAndDestroy() : direct.emit('connection', socket);
    const list = open(blocked);
    await list();
    await list();
    assert.ok(proxy.requests.includes(blocked.address));
    await blocked.stop();
    await assert.rejects(list(), { message: /it denied the access through the proxy .* the bucket's policy/ });
  });

  const refusals: Record<string, () => unknown> = {
    'a status': () => proxy.routes.clear(),
    'a web page inside the tunnel': async () => {
      const inspector = await startService(certificate, (_, response) =>
        response.writeHead(403, { 'content-type': 'text/html' }).end('<html>Blocked</html>'),
      );
      proxy.routes.set(blocked.address, inspector.address);
    },
  };
  for (const [title, prepare] of Object.entries(refusals)) {
    it(`continues directly if the proxy refuses with ${title}`, async () => {
      await prepare();
      await blocked.stop();
      const list = open(blocked);
      const message = /directly \(ECONNREFUSED\), and the proxy http:\S+ did not connect to it \(status 403\)/;
      await assert.rejects(list(), { code: 'storageUnavailable', message });
      await startService(certificate, serve, blocked.address);
      await list();
    });
  }

  for (const [title, prepare] of Object.entries<() => unknown>({
    refuses: () => proxy.routes.clear(),
    'is silent @full': () => (proxy.isSilent = true),
    'is a SOCKS proxy @full': () => (process.env['HTTPS_PROXY'] = `socks5://${proxy.address}`),
  })) {
    it(`waits for a slow direct TLS handshake if the proxy ${title}`, async () => {
      prepare();
      const slow = createServer(certificate, serve);
      onBlocked = (socket) => setTimeout(() => slow.emit('connection', socket), 1200);
      await open(blocked, { stallTimeoutMs: 1800 })();
    });
  }

  for (const status of [403, 503]) {
    it(`returns to the direct route after an outage if the proxy replies with plain text and status ${status}`, async () => {
      const inspector = await startService(certificate, (_, response) =>
        response.writeHead(status, { 'content-type': 'text/plain' }).end('No route'),
      );
      proxy.routes.set(blocked.address, inspector.address);
      const recovered = createServer(certificate, serve);
      onBlocked = (socket) =>
        blockedConnections > 2 ? recovered.emit('connection', socket) : socket.resetAndDestroy();
      await open(blocked)();
    });
  }

  for (const [title, headers] of Object.entries({ XML: { 'content-type': 'application/xml' }, 'no content': {} })) {
    it(`reports the service's own denial with ${title} through the proxy`, async () => {
      const strict = await startService(certificate, (_, response) => response.writeHead(403, headers).end());
      proxy.routes.set(blocked.address, strict.address);
      await assert.rejects(open(blocked)(), { code: 'storageDenied' });
    });
  }

  it('does not repeat a request through the proxy if the service may have received it', async () => {
    let requestCount = 0;
    const flaky = await startService(certificate, (request, response) =>
      ++requestCount === 1 ? request.socket.destroy() : serve(request, response),
    );
    await open(flaky)();
    assert.deepEqual(proxy.requests, []);
  });

  it('does not try the proxy after a certificate error', async () => {
    const impostor = await startService(untrusted);
    proxy.routes.set(impostor.address, service.address);
    await assert.rejects(open(impostor)(), { message: /its TLS certificate is not trusted/ });
    assert.deepEqual(proxy.requests, []);
  });

  for (const [title, wrong] of Object.entries({
    'of another authority': untrusted,
    // Node checks for this name if a connection through a tunnel loses its host.
    'for another host': createCertificate('localhost', { issuer: authority, names: ['localhost'] }),
  })) {
    it(`rejects a certificate ${title} behind the proxy`, async () => {
      await blocked.stop();
      proxy.routes.set(blocked.address, (await startService(wrong)).address);
      await assert.rejects(open(blocked)(), { message: /certificate received through the proxy \S+ is not trusted/ });
    });
  }

  it('reads the authorities again if the certificate behind the proxy is not trusted', async () => {
    writeFileSync(home('ca.pem'), untrusted.cert);
    onBlocked = (socket) => (writeFileSync(home('ca.pem'), authority.cert), socket.resetAndDestroy());
    await open(blocked)();
  });

  it('keeps retrying as it does without a proxy if the certificate behind the proxy stays untrusted', async () => {
    proxy.routes.set(blocked.address, (await startService(untrusted)).address);
    onBlocked = (socket) => {
      if (blockedConnections === 3) proxy.routes.set(blocked.address, service.address);
      socket.resetAndDestroy();
    };
    await open(blocked)();
  });

  it("checks the certificate of an https proxy against the proxy's own name", async () => {
    const secure = track(await startHttpProxy(certificate));
    const endpoint = `https://${blocked.address.replace('127.0.0.1', 'localhost')}`;
    const named = await startService(createCertificate('s3', { issuer: authority, names: ['localhost'] }));
    secure.routes.set(new URL(endpoint).host, named.address);
    await open(blocked, { endpoint, proxy: `https://${secure.address}` })();
    const impostor = track(await startHttpProxy(untrusted));
    await blocked.stop();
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
      /proxy http:..127.0.0.1:\d+ rejected .* Correct them in HTTPS_PROXY\.$/,
    ],
    ['a missing password', 'http://PROXY', /requires a user name and password/],
    ['a password that is not encoded', 'http://PROXY#hunter2@PROXY', /HTTPS_PROXY is not the URL of an HTTP proxy/],
    ['a SOCKS proxy', 'socks5://joe:hunter2@PROXY', /HTTPS_PROXY is not the URL of an HTTP proxy/],
  ] as const) {
    it(`explains ${title} without quoting the setting`, async () => {
      await blocked.stop();
      proxy.login = 'joe:right';
      process.env['HTTPS_PROXY'] = url.replaceAll('PROXY', proxy.address);
      await assert.rejects(open(blocked)(), { message: new RegExp(`^(?!.*(joe|hunter2)).*${message.source}`) });
    });
  }

  it('explains a wrong password that the proxy rejects with status 401', async () => {
    await blocked.stop();
    const reject = (socket: Socket) => socket.once('data', () => socket.end('HTTP/1.0 401 Unauthorized\r\n\r\n'));
    const { address } = track(await listenOnLoopback(createTcpServer(reject)));
    await assert.rejects(open(blocked, { proxy: `http://joe:hunter2@${address}` })(), /rejected the user name/);
  });

  it('shows the form of a proxy URL with a password', async () => {
    await blocked.stop();
    const message = /http:\/\/host:port, optionally with a percent-encoded user:password@ before the host\.$/;
    await assert.rejects(open(blocked, { proxy: `socks5://${proxy.address}` })(), { message });
  });

  for (const [target, credentials] of [
    ['S3', {}],
    ['STS', { credentials: undefined }],
  ] as const) {
    it(`waits only once in a run for a silent proxy in front of ${target}`, async () => {
      useWebIdentity();
      proxy.isSilent = true;
      onBlocked = () => undefined;
      const list = open(blocked, { stallTimeoutMs: 120, ...credentials }, new RunPatience(neverAborted));
      const message = /at https:\S+ .*the proxy \S+ did not respond/;
      await assert.rejects(list(), { message });
      assert.ok(proxy.requests.length <= 2, 'a third attempt would end after more than a minute');
      onBlocked = (socket) => socket.resetAndDestroy();
      await proxy.stop();
      await assert.rejects(list(), { message });
    });
  }

  it('does not give a missing file to the next request while the proxy is silent', async () => {
    proxy.isSilent = true;
    const settings = {
      endpoint: `https://${blocked.address}`,
      credentials: { accessKeyId: 'id', secretAccessKey: 's3cr3t-k3y' },
      stallTimeoutMs: 120,
    };
    const bucket = new S3Bucket('bucket', settings, () => assert.fail());
    const call = {
      bucket,
      key: '',
      path: 's3://bucket',
      signal: neverAborted,
      patience: new RunPatience(neverAborted),
    };
    const missing = createMissingError(call.path);
    const reading = bucket.request(call, 'GetObject', async (client) => {
      await assert.rejects(client.send(new ListObjectsV2Command({ Bucket: 'bucket' })), /did not respond/);
      throw missing;
    });
    await assert.rejects(reading, missing);
    await bucket.request(call, 'GetObject', () => Promise.resolve());
  });

  it('does not try the proxy after a cancellation', async () => {
    const abort = new AbortController();
    onBlocked = () => abort.abort();
    await assert.rejects(open(blocked)(abort.signal), { code: 'cancelled' });
    assert.deepEqual(proxy.requests, []);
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
      const message = /provided no credentials\. .* rejected the user name or password\. .* "http\.proxy"\.$/;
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
