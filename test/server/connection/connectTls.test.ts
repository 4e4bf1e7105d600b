import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { ConnectionSettings, TlsSettings } from '../../../src/engine/model';
import { connectServer } from '../../../src/engine/nats/connection/connect';
import { createCertificate, type Certificate } from '../../support/servers/network/certificates';
import { imitateBoringSsl } from '../../support/servers/network/imitateBoringSsl';
import { useCleanUp } from '../../support/disk/cleanUp';
import { natsCli } from '../../support/servers/natsCli';
import { startNatsServer } from '../../support/servers/natsServer';
import { startTlsBalancer } from '../../support/servers/network/tlsBalancer';
import { startRecorder } from '../../support/streams/tcpRecorder';
import { natsServerVersions, newestVersion } from '../../support/servers/tools';

const secrets = { user: 'anna-the-user', password: 'geheim-password', token: 'geheim-token' };
const authority = createCertificate('authority');
const folder = mkdtempSync(join(tmpdir(), 'tls-'));
after(() => rmSync(folder, { recursive: true, force: true }));

let certificateFileCount = 0;

/** Writes a certificate to disk and returns the `tls` block of a server configuration that uses it. */
function writeTlsConfig({ cert, key }: Certificate, extraOptions = ''): string {
  const base = join(folder, String(certificateFileCount++));
  writeFileSync(`${base}.pem`, cert);
  writeFileSync(`${base}-key.pem`, key, { mode: 0o600 });
  return `tls { cert_file: "${base}.pem", key_file: "${base}-key.pem" ${extraOptions} }`;
}

function settingsOf(server: string, tls?: Partial<TlsSettings>): ConnectionSettings {
  const tlsSettings = tls === undefined ? {} : { tls: { handshakeFirst: false, ...tls } };
  return { context: 'test', servers: [server], credentials: secrets, apiPrefix: '$JS.API', ...tlsSettings };
}

/** Returns factories for resources that are cleaned up after each test of the enclosing `describe`. */
function useResources() {
  const registerCleanUp = useCleanUp();
  return {
    connect: async (settings: ConnectionSettings) => {
      const connection = await connectServer(settings, { purpose: 'shared', timeoutMs: 3000 });
      return registerCleanUp(connection, () => connection.close());
    },
    start: async (version: string, config?: string) => {
      const server = await startNatsServer({ version, ...(config === undefined ? {} : { config }) });
      return registerCleanUp(server, () => server.stop());
    },
    balance: async (certificate: Certificate, port: number) =>
      registerCleanUp(await startTlsBalancer(certificate, port), (balancer) => balancer.close()),
    record: async (greeting: string, port?: number) =>
      registerCleanUp(await startRecorder(greeting, port), (recorder) => recorder.close()),
  };
}

describe('a connection that requires TLS', () => {
  const { connect, start, record } = useResources();
  const greetings: [title: string, greeting: string][] = [
    ['offers no TLS', 'INFO {"server_id":"X","version":"2.15.2","proto":1,"max_payload":1048576}\r\n'],
    ['reports that TLS is not required', 'INFO {"version":"2.15.2","tls_required":false,"auth_required":true}\r\n'],
    ['sends tls_available as a number', 'INFO {"version":"2.15.2","tls_available":1,"auth_required":true}\r\n'],
    ['sends tls_available as a string', 'INFO {"version":"2.15.2","tls_available":"true"}\r\n'],
    ['requests credentials immediately', 'INFO {"version":"2.15.2","auth_required":true,"nonce":"abc"}\r\nPING\r\n'],
  ];
  for (const [title, greeting] of greetings) {
    it(`sends no data to a server that ${title}`, async () => {
      const recorder = await record(greeting);
      const ended = recorder.waitForNextClose();
      await assert.rejects(connect(settingsOf(`127.0.0.1:${recorder.port}`, {})), {
        code: 'tlsFailed',
        message: /the context requires TLS, but the server does not offer it; no credentials were sent/,
      });
      await ended;
      assert.equal(recorder.received(), '');
    });
  }

  it('sends only a TLS ClientHello if "tls_first" is set and the server does not use TLS', async () => {
    const recorder = await record('INFO {"version":"2.15.2"}\r\n');
    const ended = recorder.waitForNextClose();
    const connecting = connect(settingsOf(`127.0.0.1:${recorder.port}`, { handshakeFirst: true }));
    await assert.rejects(connecting, { code: 'tlsFailed', message: /Check the port and "tls_first" in the context/ });
    await ended;
    assert.equal(recorder.received().charCodeAt(0), 0x16);
    for (const secret of Object.values(secrets)) assert.ok(!recorder.received().includes(secret));
  });

  for (const version of natsServerVersions) {
    it(`fails if nats-server ${version} has no TLS configured @quick`, async () => {
      const { port } = await start(version);
      await assert.rejects(connect(settingsOf(`127.0.0.1:${port}`, {})), { code: 'tlsFailed' });
    });
  }

  it('sends nothing on reconnect if a server without TLS has replaced the original one', async () => {
    const certificate = createCertificate('server', { issuer: authority, names: ['127.0.0.1'] });
    const server = await start(newestVersion, writeTlsConfig(certificate));
    const connection = await connect(settingsOf(`127.0.0.1:${server.port}`, { ca: authority.cert }));
    await server.stop();
    const recorder = await record('INFO {"version":"2.15.2","auth_required":true}\r\n', server.port);
    await recorder.waitForNextClose();
    assert.equal(recorder.received(), '');
    assert.equal(connection.lostReason, undefined);
    await connection.close();
  });
});

describe('a connection with the TLS library of desktop VS Code', () => {
  const { connect, start } = useResources();
  const registerCleanUp = useCleanUp();

  for (const keyType of ['Ed25519', 'P-521'] as const) {
    const connectToNewServer = async () => {
      const certificate = createCertificate('server', { issuer: authority, names: ['127.0.0.1'], keyType });
      const { port } = await start(newestVersion, writeTlsConfig(certificate));
      await connect(settingsOf(`127.0.0.1:${port}`, { ca: authority.cert }));
    };

    it(`accepts a server whose key type is ${keyType}`, async () => {
      registerCleanUp(imitateBoringSsl(), (undo) => Promise.resolve(undo()));
      await connectToNewServer();
    });

    it(`names the signature algorithm as a possible cause if ${keyType} is not offered`, async () => {
      registerCleanUp(imitateBoringSsl(process.versions.openssl), (undo) => Promise.resolve(undo()));
      await assert.rejects(connectToNewServer(), { code: 'tlsFailed', message: /may require a signature algorithm/ });
    });
  }
});

describe("a server's certificate", () => {
  const { connect, start } = useResources();
  const trustedCases: [title: string, names: string[], host: string][] = [
    ['its IP address', ['127.0.0.1'], '127.0.0.1'],
    ['its name', ['localhost'], 'localhost'],
  ];
  for (const [title, names, host] of trustedCases) {
    it(`is accepted if it is valid for ${title}`, async () => {
      const certificate = createCertificate('server', { issuer: authority, names });
      const { port } = await start(newestVersion, writeTlsConfig(certificate));
      const connection = await connect(settingsOf(`${host}:${port}`, { ca: authority.cert }));
      await connection.close();
    });
  }

  const rejectedCases: [title: string, certificate: Certificate, host: string, message: RegExp][] = [
    [
      'is for a host name but the client connects by IP address',
      createCertificate('server', { issuer: authority, names: ['localhost', 'nats.test'] }),
      '127.0.0.1',
      /certificate is for localhost and nats\.test, not for this address\. Connect by a name in the certificate/,
    ],
    [
      'is for an IP address but the client connects by host name',
      createCertificate('server', { issuer: authority, names: ['127.0.0.1'] }),
      'localhost',
      /certificate is for 127\.0\.0\.1, not for this address/,
    ],
    [
      'has expired',
      createCertificate('server', { issuer: authority, names: ['127.0.0.1'], expired: true }),
      '127.0.0.1',
      /certificate has expired/,
    ],
    [
      'is self-signed',
      createCertificate('server', { names: ['127.0.0.1'] }),
      '127.0.0.1',
      /certificate is not trusted\. Set "ca"/,
    ],
  ];
  for (const [title, certificate, host, message] of rejectedCases) {
    for (const first of [false, true]) {
      it(`is rejected if it ${title}${first ? ', TLS first' : ''}`, async () => {
        const config = writeTlsConfig(certificate, first ? ', handshake_first: true' : '');
        const { port } = await start(newestVersion, config);
        const settings = settingsOf(`${host}:${port}`, { ca: authority.cert, handshakeFirst: first });
        await assert.rejects(connect(settings), { code: 'tlsFailed', message });
      });
    }
  }

  it('is rejected as untrusted if the server requires TLS and the context has no TLS settings', async () => {
    const certificate = createCertificate('server', { issuer: authority, names: ['127.0.0.1'] });
    const { port } = await start(newestVersion, writeTlsConfig(certificate));
    const settings = settingsOf(`127.0.0.1:${port}`);
    await assert.rejects(connect(settings), { code: 'tlsFailed', message: /not trusted\. Set "ca"/ });
  });
});

describe('a context without TLS settings', () => {
  const { connect, start } = useResources();
  it('connects if the server offers TLS without requiring it, as the NATS CLI does', async () => {
    const certificate = createCertificate('server', { issuer: authority, names: ['127.0.0.1'] });
    const config = `${writeTlsConfig(certificate)}\nallow_non_tls: true`;
    const { port } = await start(newestVersion, config);
    const cliResult = await natsCli(['--server', `nats://127.0.0.1:${port}`, 'stream', 'list', '--names']);
    assert.equal(cliResult.code, 0, cliResult.stderr);
    const connection = await connect({ ...settingsOf(`127.0.0.1:${port}`), credentials: {} });
    await connection.close();
  });
});

describe('the certificate and key of a context', () => {
  const { connect, start } = useResources();
  it('cause a specific error if they do not match', async () => {
    const certificate = createCertificate('server', { issuer: authority, names: ['127.0.0.1'] });
    const { cert } = createCertificate('one', { issuer: authority });
    const { key } = createCertificate('another', { issuer: authority });
    const { port } = await start(newestVersion, writeTlsConfig(certificate));
    const settings = settingsOf(`127.0.0.1:${port}`, { ca: authority.cert, cert, key });
    await assert.rejects(connect(settings), {
      code: 'tlsFailed',
      message: /key values mismatch.*the context's TLS settings/,
    });
  });
});

describe('TLS termination and handshake order', () => {
  const { balance, connect, start } = useResources();
  const certificate = createCertificate('server', { issuer: authority, names: ['127.0.0.1'] });
  const first = { ca: authority.cert, handshakeFirst: true };

  for (const version of natsServerVersions) {
    it(`reports a load balancer that terminates TLS in front of nats-server ${version}`, async () => {
      const { port } = await balance(certificate, (await start(version)).port);
      const connecting = connect(settingsOf(`127.0.0.1:${port}`, first));
      const message = /a load balancer or proxy terminates TLS.*no credentials were sent.*TLS passthrough/;
      await assert.rejects(connecting, { code: 'tlsFailed', message });
    });
  }

  it('connects through a load balancer if the server offers TLS without requiring it', async () => {
    const server = await start(newestVersion, `${writeTlsConfig(certificate)}\nallow_non_tls: true`);
    const { port } = await balance(certificate, server.port);
    const connection = await connect(settingsOf(`127.0.0.1:${port}`, first));
    await connection.close();
  });

  for (const tls of [undefined, { ca: authority.cert }]) {
    const context = tls === undefined ? 'a context without TLS' : 'a context with TLS and without "tls_first"';
    it(`suggests "tls_first" if ${context} connects to a server that expects the handshake first`, async () => {
      const { port } = await start(newestVersion, writeTlsConfig(certificate, ', handshake_first: true'));
      const connecting = connect(settingsOf(`127.0.0.1:${port}`, tls));
      await assert.rejects(connecting, { message: /expects the TLS handshake first, set "tls_first"/ });
    });
  }
});
