import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { ConfigurationTarget, workspace } from 'vscode';
import type { BackupResult } from '../../../src/extension/api';
import { useCleanUp } from '../../support/disk/cleanUp';
import { useTempDir } from '../../support/disk/tempDir';
import { createCertificate } from '../../support/servers/network/certificates';
import {
  listenOnLoopback,
  startHttpProxy,
  startTlsFront,
  type Listener,
} from '../../support/servers/network/httpProxy';
import { useS3Server } from '../../support/storage/s3Server';
import { runCommand, setUserSetting } from '../../support/vscode/remoteLocation';
import { useSampleContext } from '../../support/vscode/sampleContext';

const context = 'proxy-host';

describe("a remote backup location with VS Code's proxy settings", () => {
  const s3 = useS3Server();
  const temp = useTempDir();
  const cleanUp = useCleanUp();
  useSampleContext(context);
  const track = <T extends Listener>(listener: T) => cleanUp(listener, (each) => each.stop());
  const setHttpSetting = (name: string, value: unknown) =>
    workspace.getConfiguration('http').update(name, value, ConfigurationTarget.Global);

  afterEach(async () => {
    for (const name of ['proxy', 'noProxy']) await setHttpSetting(name, undefined);
    await setUserSetting('backupLocations', undefined);
  });

  it('uses the proxy, except for a host in http.noProxy or for 127.0.0.1', async function () {
    // VS Code uses no proxy for 127.0.0.1, and macOS has no other loopback address.
    if (process.platform === 'darwin') this.skip();
    const host = '127.0.0.2';
    const authority = createCertificate('authority');
    const certificate = createCertificate('s3', { issuer: authority, names: [host, '127.0.0.1'] });
    const front = track(await startTlsFront(certificate, new URL(s3.endpoint).host, `${host}:0`));
    const blocked = track(
      await listenOnLoopback(
        createServer((socket) => socket.resetAndDestroy()),
        `${host}:0`,
      ),
    );
    const proxy = track(await startHttpProxy());
    proxy.routes.set(blocked.address, front.address);
    writeFileSync(temp('ca.pem'), authority.cert);
    const keys = `aws_access_key_id = ${s3.credentials.accessKeyId}\naws_secret_access_key = ${s3.credentials.secretAccessKey}`;
    writeFileSync(process.env['AWS_CONFIG_FILE'] ?? '', `[profile proxied]\n${keys}\nca_bundle = ${temp('ca.pem')}\n`);
    const backUpTo = async ({ address }: Listener) => {
      const url = await s3.newLocation();
      await setUserSetting('backupLocations', [{ url, endpoint: `https://${address}`, profile: 'proxied' }]);
      const { directory = '' } = await runCommand<BackupResult>('backupStream', {
        context,
        streams: 'ORDERS',
        directory: url,
      });
      assert.ok((await s3.keys(directory)).includes('manifest.json'));
    };
    await setHttpSetting('proxy', `http://${proxy.address}`);

    await backUpTo(blocked);
    await assert.rejects(backUpTo(front), { code: 'storageUnavailable', message: /status 403.*"http\.noProxy"/ });
    await setHttpSetting('noProxy', [host]);
    await backUpTo(front);
    await backUpTo(track(await startTlsFront(certificate, new URL(s3.endpoint).host)));
  });
});
