import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { mkdirSync, writeFileSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import tls from 'node:tls';
import { createCertificate, createIssuedCertificate } from '../../support/servers/network/certificates';
import { natsCli } from '../../support/servers/natsCli';
import { useRoutes, webSocketConfig, webSocketPortOf } from '../../support/servers/network/routes';
import { repositoryRoot } from '../../support/servers/tools';
import { withClient } from '../../support/streams/sampleStreams';
import { writeContextFiles } from '../../support/vscode/contextFiles';

describe("the system's certificate authorities", () => {
  const routes = useRoutes();

  /** Replaces a property until the end of the test. */
  function replace(target: object, key: string, value: unknown): void {
    const original = Object.getOwnPropertyDescriptor(target, key);
    Object.defineProperty(target, key, { value, configurable: true, writable: true, enumerable: true });
    routes.cleanUp(target, () => {
      if (original === undefined) Reflect.deleteProperty(target, key);
      else Object.defineProperty(target, key, original);
      return Promise.resolve();
    });
  }

  /** Starts a server that requires TLS, with a new authority. */
  async function startServer() {
    const created = routes.createTls();
    return { ...created, url: (await routes.startServer(created.config)).url };
  }

  const sources: [title: string, getEnv: (pems: { ca: string; leaf: string }) => Record<string, string>][] = [
    ['SSL_CERT_FILE', ({ ca }) => ({ SSL_CERT_FILE: routes.writePem(ca) })],
    ["SSL_CERT_FILE with only the server's certificate", ({ leaf }) => ({ SSL_CERT_FILE: routes.writePem(leaf) })],
    [
      'SSL_CERT_FILE after a malformed certificate',
      ({ ca }) => {
        const malformed = '# comment\n-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n';
        return { SSL_CERT_FILE: routes.writePem((malformed + ca).replaceAll('\n', '\r\n')) };
      },
    ],
    [
      'the second folder of SSL_CERT_DIR',
      ({ ca }) => {
        mkdirSync(routes.temp('folder', 'subfolder'), { recursive: true });
        writeFileSync(routes.temp('folder', 'any name'), ca);
        return { SSL_CERT_DIR: [routes.temp('missing'), routes.temp('folder')].join(delimiter) };
      },
    ],
  ];
  for (const [title, getEnv] of sources) {
    it(`include ${title}, as in the NATS CLI`, async function () {
      if (process.platform !== 'linux') this.skip();
      const { url, authority, certificate } = await startServer();
      await assert.rejects(routes.connect({ url }), { code: 'tlsFailed', message: /not trusted.*SSL_CERT_FILE/ });
      const env = getEnv({ ca: authority.cert, leaf: certificate.cert });
      for (const [name, value] of Object.entries(env)) replace(process.env, name, value);
      assert.equal((await natsCli(['--server', url, 'stream', 'list'])).code, 0);
      await routes.connect({ url });
    });
  }

  it('are not used if the context sets "ca"', async () => {
    const { url, ca } = await startServer();
    replace(process.env, 'SSL_CERT_FILE', ca);
    await routes.connect({ url });
    const otherCa = routes.writePem(createCertificate('other').cert);
    await assert.rejects(routes.connect({ url, ca: otherCa }), { code: 'tlsFailed', message: /not trusted/ });
  });

  it('are replaced by a "ca" that has the issuing authority without its root, but not by its sibling @quick', async () => {
    const { issuer, sibling, certificate } = createIssuedCertificate();
    const files = `cert_file: "${routes.writePem(certificate.cert)}", key_file: "${routes.writePem(certificate.key)}"`;
    const { url } = await routes.startServer(`tls { ${files}, timeout: 30 }\n`);
    await routes.connect({ url, ca: routes.writePem(issuer.cert) });
    await assert.rejects(routes.connect({ url, ca: routes.writePem(sibling.cert) }), {
      code: 'tlsFailed',
      message: /not trusted/,
    });
  });

  for (const source of ['SSL_CERT_FILE', 'ca'])
    it(`do not let an expired authority in ${source} hide its renewal @quick`, async () => {
      const root = createCertificate('root');
      const expired = createCertificate('issuer', { issuer: root, isAuthority: true, expired: true });
      const renewed = createCertificate('issuer', { issuer: root, isAuthority: true });
      const { cert, key } = createCertificate('server', { issuer: renewed, names: ['127.0.0.1'] });
      const files = `cert_file: "${routes.writePem(cert + renewed.cert)}", key_file: "${routes.writePem(key)}"`;
      const { url } = await routes.startServer(`tls { ${files}, timeout: 30 }\n`);
      const file = routes.writePem(expired.cert + root.cert);
      if (source !== 'ca') replace(process.env, source, file);
      await routes.connect({ url, ...(source === 'ca' && { ca: file }) });
    });

  it('do not make a certificate valid for another name', async () => {
    const { url, ca } = await startServer();
    replace(process.env, 'SSL_CERT_FILE', ca);
    await assert.rejects(routes.connect({ url: url.replace('127.0.0.1', 'localhost') }), {
      message: /is for 127\.0\.0\.1, not/,
    });
  });

  it('are reported in the error if a variable names an unusable path', async () => {
    const { url } = await startServer();
    replace(process.env, 'SSL_CERT_FILE', routes.temp('missing.pem'));
    mkdirSync(routes.temp('empty'));
    replace(process.env, 'SSL_CERT_DIR', routes.temp('empty'));
    const message = /SSL_CERT_FILE was ignored: .*missing\.pem.*SSL_CERT_DIR names .*empty, which contains no PEM/;
    await assert.rejects(routes.connect({ url }), { code: 'tlsFailed', message });
  });

  it('include the store that Node reports on macOS', async () => {
    const { url, authority } = await startServer();
    replace(process, 'platform', 'darwin');
    replace(tls, 'getCACertificates', (type: string) => (type === 'system' ? [authority.cert] : []));
    await routes.connect({ url });
  });

  for (const variable of ['SSL_CERT_FILE', 'NODE_EXTRA_CA_CERTS']) {
    it(`include ${variable} in the workers of the command-line tool`, async () => {
      const { ca, config } = routes.createTls();
      const server = await routes.startServer(webSocketConfig(config));
      await withClient(server.url, async (nc, jsm) => {
        await jsm.streams.add({ name: 'DATA', subjects: ['data'] });
        await nc.jetstream().publish('data', 'x');
      });
      const proxy = await routes.startProxy();
      const url = `wss://127.0.0.1:${webSocketPortOf(server)}`;
      writeContextFiles(routes.temp(), { test: { url, socks_proxy: `socks5://127.0.0.1:${proxy.port}` } });
      // An unrelated authority in SSL_CERT_FILE must not displace NODE_EXTRA_CA_CERTS.
      const unrelated = routes.writePem(createCertificate('other').cert);
      const env = { XDG_CONFIG_HOME: routes.temp(), SSL_CERT_FILE: unrelated, [variable]: ca };
      const args = [join(repositoryRoot, 'dist', 'cli.js'), 'backup', '--context', 'test'];
      const output = await new Promise<string>((resolve) => {
        execFile(process.execPath, args, { cwd: routes.temp(), env }, (_, out, log) => resolve(out + log));
      });
      assert.match(output, /Backed up and verified 1 stream \(1 message/);
    });
  }
});
