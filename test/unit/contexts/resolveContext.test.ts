import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { checkContextFile } from '../../../src/engine/contexts/checkContextFile';
import type { ContextFile } from '../../../src/engine/contexts/contextFile';
import { resolveContext } from '../../../src/engine/contexts/resolveContext';
import { useTempDir } from '../../support/disk/tempDir';

const jwt = 'eyJ0eXAiOiJKV1QifQ.eyJqdGkiOiJYIn0.c2lnbmF0dXJl';
const seed = 'SUACSSL3UAHUDXKFSNVUZRF5UHPMWZ6BFDTJ7M6USDXIEDNPPQYYYCU3VY';
const creds = `-----BEGIN NATS USER JWT-----\n${jwt}\n------END NATS USER JWT------\n\n-----BEGIN USER NKEY SEED-----\n${seed}\n------END USER NKEY SEED------\n`;
const pem = (label: string) => `-----BEGIN ${label}-----\nMIIB\n-----END ${label}-----\n`;

describe('resolveContext', () => {
  const temp = useTempDir();
  const resolve = (file: ContextFile) => resolveContext('prod', file, { env: { TOKEN: 't0ken' }, home: temp() });
  const writeTempFile = (name: string, text: string) => {
    writeFileSync(temp(name), text);
    return temp(name);
  };

  it("returns the NATS CLI's defaults for an empty context", async () => {
    assert.deepEqual(await resolve({}), {
      context: 'prod',
      servers: ['127.0.0.1:4222'],
      credentials: {},
      apiPrefix: '$JS.API',
    });
  });

  it('lists every server once, with its port', async () => {
    const { servers, tls } = await resolve({ url: 'nats://a,b:5222,nats://a:4222,nats://[::1]' });
    assert.deepEqual(servers, ['a:4222', 'b:5222', '[::1]:4222']);
    assert.equal(tls, undefined);
  });

  describe('credentials', () => {
    const cases: [title: string, file: () => ContextFile, expected: object][] = [
      ['user and password', () => ({ user: 'anna', password: 'x' }), { user: 'anna', password: 'x' }],
      ['a user alone', () => ({ user: 'anna' }), { user: 'anna', password: '' }],
      ['a token', () => ({ token: 'env://TOKEN' }), { token: 't0ken' }],
      ['creds', () => ({ creds: writeTempFile('a.creds', creds) }), { jwt, seed }],
      ['an NKEY', () => ({ nkey: writeTempFile('a.nk', `${seed}\n`) }), { seed }],
      ['JWT and seed', () => ({ user_jwt: jwt, user_seed: seed }), { jwt, seed }],
      ['a JWT alone', () => ({ user_jwt: jwt }), { jwt }],
      ['the user before creds', () => ({ user: 'a', password: 'b', creds: '/nowhere' }), { user: 'a', password: 'b' }],
      ['creds before the NKEY', () => ({ creds: writeTempFile('a.creds', creds), nkey: '/nowhere' }), { jwt, seed }],
      ['the NKEY before the JWT', () => ({ nkey: writeTempFile('a.nk', seed), user_jwt: 'bad' }), { seed }],
      [
        'a token in addition to a user',
        () => ({ token: 't', user: 'a', password: 'b' }),
        { user: 'a', password: 'b', token: 't' },
      ],
      ['user and password from the URL', () => ({ url: 'nats://u:p%21@a' }), { user: 'u', password: 'p!' }],
      ['a token from the URL', () => ({ url: 'nats://t@a' }), { token: 't' }],
      [
        'the URL before the fields',
        () => ({ url: 'nats://u:p@a', user: 'x', token: 'y' }),
        { user: 'u', password: 'p' },
      ],
      [
        'the URL in addition to a JWT',
        () => ({ url: 'nats://u:p@a', creds: writeTempFile('a.creds', creds) }),
        { user: 'u', password: 'p', jwt, seed },
      ],
      ['URLs with the same credentials', () => ({ url: 'nats://u:p@a,nats://u:p@b' }), { user: 'u', password: 'p' }],
    ];
    for (const [title, file, expected] of cases) {
      it(`resolves ${title}`, async () => assert.deepEqual((await resolve(file())).credentials, expected));
    }
  });

  describe('TLS', () => {
    it('is enabled if any address uses tls://', async () => {
      assert.deepEqual((await resolve({ url: 'nats://a,tls://b' })).tls, { handshakeFirst: false });
    });

    it('is enabled by tls_first', async () => {
      assert.deepEqual((await resolve({ tls_first: true })).tls, { handshakeFirst: true });
    });

    it('is enabled by certificate files, whose contents are loaded', async () => {
      const ca = writeTempFile('ca.pem', pem('CERTIFICATE'));
      const cert = writeTempFile('cert.pem', pem('CERTIFICATE'));
      const key = writeTempFile('key.pem', pem('PRIVATE KEY'));
      assert.deepEqual((await resolve({ ca, cert: '~/cert.pem', key: `file://${key}` })).tls, {
        handshakeFirst: false,
        ca: pem('CERTIFICATE'),
        cert: pem('CERTIFICATE'),
        key: pem('PRIVATE KEY'),
      });
      assert.ok(cert);
    });
  });

  it('requires TLS for all WebSocket addresses if one is wss://, and keeps those that differ in the path', async () => {
    const { servers, webSocketPaths, tls } = await resolve({ url: 'ws://a/1,ws://a/2,ws://a:80/2,wss://b' });
    assert.deepEqual(
      [servers, webSocketPaths],
      [
        ['a:80', 'a:80', 'b:443'],
        ['/1', '/2', '/'],
      ],
    );
    assert.deepEqual(tls, { handshakeFirst: false });
  });

  it('applies the JetStream domain, API prefix and inbox prefix', async () => {
    assert.equal((await resolve({ jetstream_domain: 'hub' })).apiPrefix, '$JS.hub.API');
    assert.equal((await resolve({ jetstream_api_prefix: 'imported.js.' })).apiPrefix, 'imported.js');
    assert.equal((await resolve({ inbox_prefix: '_INBOX_anna' })).inboxPrefix, '_INBOX_anna');
  });

  const rejectedCases: [title: string, code: string, message: RegExp, file: () => ContextFile][] = [
    ['an HTTP proxy', 'invalidContext', /"socks_proxy"/, () => ({ socks_proxy: 'http://127.0.0.1:1080' })],
    ['the Windows store', 'notSupported', /"windows_cert_store"/, () => ({ windows_cert_store: 'user' })],
    ['ws:// next to nats://', 'invalidContext', /mixes WebSocket addresses/, () => ({ url: 'nats://a,ws://b' })],
    [
      'op:// without consent',
      'notSupported',
      /"creds".*op read op:\/\/v\/i\/f.*must explicitly allow/,
      () => ({ creds: 'op://v/i/f' }),
    ],
    [
      'a password at op://',
      'notSupported',
      /"password".*must explicitly allow/,
      () => ({ user: 'a', password: 'op://v/i/f' }),
    ],
    [
      'nsc:// without consent',
      'notSupported',
      /nsc generate profile nsc:\/\/o\/a\/u/,
      () => ({ creds: 'nsc://o/a/u' }),
    ],
    [
      'nsc without consent',
      'notSupported',
      /"nsc".*nsc generate profile nsc:\/\/o\/a\/u/,
      () => ({ nsc: 'nsc://o/a/u' }),
    ],
    ['domain and prefix', 'invalidContext', /together/, () => ({ jetstream_domain: 'a', jetstream_api_prefix: 'b' })],
    ['a domain with two tokens', 'invalidContext', /"jetstream_domain"/, () => ({ jetstream_domain: 'a.b' })],
    ['a prefix with a wildcard', 'invalidContext', /"jetstream_api_prefix"/, () => ({ jetstream_api_prefix: 'a.>' })],
    [
      'an event prefix that is not a subject',
      'invalidContext',
      /"jetstream_event_prefix"/,
      () => ({ jetstream_event_prefix: 'a\r\nPUB b' }),
    ],
    ['an inbox with a trailing dot', 'invalidContext', /"inbox_prefix"/, () => ({ inbox_prefix: 'a.' })],
    ['an inbox with a wildcard', 'invalidContext', /"inbox_prefix"/, () => ({ inbox_prefix: 'a.*' })],
    ['a certificate at op://', 'invalidContext', /"ca" must be the path/, () => ({ ca: 'op://v/i/f' })],
    [
      'a CA that is not a PEM file',
      'invalidContext',
      /"ca" does not refer to a PEM/,
      () => ({ ca: writeTempFile('ca', 'geheim') }),
    ],
    [
      'a passphrase-protected key',
      'invalidContext',
      /passphrase/,
      () => ({ cert: writeTempFile('c', pem('CERTIFICATE')), key: writeTempFile('k', pem('ENCRYPTED PRIVATE KEY')) }),
    ],
    [
      'an invalid credentials file',
      'invalidContext',
      /credentials file/,
      () => ({ creds: writeTempFile('a', 'geheim') }),
    ],
    ['an invalid NKEY', 'invalidContext', /NKEY seed/, () => ({ nkey: writeTempFile('a', 'geheim') })],
    ['an invalid JWT', 'invalidContext', /not a JWT/, () => ({ user_jwt: 'geheim' })],
    ['an invalid seed', 'invalidContext', /not an NKEY seed/, () => ({ user_jwt: jwt, user_seed: 'geheim' })],
  ];
  for (const [title, code, message, file] of rejectedCases) {
    it(`rejects ${title} without exposing a secret`, async () => {
      await assert.rejects(resolve(file()), (error: Error & { code?: string }) => {
        assert.equal(error.code, code);
        assert.match(error.message, message);
        assert.match(error.message, /context "prod"/i);
        assert.doesNotMatch(error.message, /geheim/);
        return true;
      });
    });
  }

  it('never uses the credentials of one address for another', async () => {
    const { servers, credentials } = await resolve({ url: 'nats://a,nats://u:p@b,nats://u:q@c,nats://u:p@d' });
    assert.deepEqual([servers, credentials], [['b:4222', 'd:4222'], { user: 'u', password: 'p' }]);
  });

  it('warns of unused addresses and of a certificate without its key', async () => {
    const warnings: string[] = [];
    await resolveContext('prod', { url: 'u:p@a,b,c', cert: '/c' }, { warn: (text) => warnings.push(text) });
    assert.match(warnings.join(), /not used \(number 2, 3\).*needs both "cert" and "key"/);
  });

  it('does not run nsc if the context already has a URL and credentials', async () => {
    const file = { nsc: 'nsc://o/a/u', url: 'nats://a', user: 'anna', password: 'x' };
    assert.deepEqual((await resolve(file)).servers, ['a:4222']);
  });

  it('fails with the code cancelled if the signal is aborted', async () => {
    await assert.rejects(resolveContext('prod', {}, { signal: AbortSignal.abort() }), { code: 'cancelled' });
  });
});

describe('checkContextFile', () => {
  const validFiles: ContextFile[] = [
    {},
    { url: 'ws://a', user: 'anna', token: 't' },
    { creds: '/not/looked/at', cert: '/c', key: '/k', ca: '/ca' },
    { user_jwt: jwt, user_seed: seed },
  ];
  for (const file of validFiles) {
    it(`accepts a valid context with the fields ${JSON.stringify(Object.keys(file))}`, () =>
      assert.equal(checkContextFile(file, 'prod'), undefined));
  }

  const invalidFiles: [file: ContextFile, message: RegExp][] = [
    [{ user: 'anna', creds: '/a' }, /"user" cannot be used together with "creds"/],
    [{ nkey: '/a', user_jwt: jwt }, /"nkey" cannot be used together with "user_jwt"/],
    [{ user_seed: seed }, /"user_seed" requires "user_jwt"/],
    [{ password: 'geheim' }, /"password" requires "user"/],
    [{ url: 'ftp://a' }, /scheme other than nats/],
    [{ jetstream_domain: 'a', jetstream_api_prefix: 'b' }, /together/],
    [{ key: '/c' }, /"key" requires "cert"/],
    [{ cert: '/c' }, /"cert" requires "key"/],
  ];
  for (const [file, message] of invalidFiles) {
    it(`rejects an invalid context with the fields ${JSON.stringify(Object.keys(file))}`, () => {
      assert.throws(() => checkContextFile(file, 'prod'), { code: 'invalidContext', message });
    });
  }
});
