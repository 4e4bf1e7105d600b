import assert from 'node:assert/strict';
import { existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import type { DrillResult } from '../../../src/engine/results/drillResults';
import type { BackupResult } from '../../../src/engine/results/runResults';
import { useCleanUp } from '../../support/disk/cleanUp';
import { testKey } from '../../support/encryption/testKeys';
import { makeUnrestorable } from '../../support/engine/drillRun';
import { useTool } from '../../support/engine/useTool';
import { startNatsServer, type NatsServer } from '../../support/servers/natsServer';
import { createCertificate } from '../../support/servers/network/certificates';
import { startHttpProxy, startTlsFront } from '../../support/servers/network/httpProxy';
import { useReleaseServer } from '../../support/servers/releaseServer';
import { natsServerPath, natsServerVersions } from '../../support/servers/tools';
import { withClient } from '../../support/streams/sampleStreams';

const version = natsServerVersions.at(-1) ?? '';

describe('a drill with the command-line tool', () => {
  const { folder, env, start, run, runWithJson } = useTool();
  const cleanUp = useCleanUp();
  const releases = useReleaseServer(version);
  let server: NatsServer;
  const backUp = (...args: string[]) => run(0, 'backup', '--server', server.url, '--name', 'prod', ...args);
  const drill = () => ['drill', '--name', 'prod', '--server-binary', natsServerPath(version)];

  beforeEach(async () => {
    mkdirSync(folder('tmp'));
    Object.assign(env, { PATH: '', TMPDIR: folder('tmp'), JETSTREAM_BACKUP_RELEASES_URL: releases.url() });
    server = await startNatsServer({ version });
    await withClient(server.url, async (nc, jsm) => {
      await jsm.streams.add({ name: 'ORDERS' });
      for (const text of ['one', 'two']) await nc.jetstream().publish('ORDERS', text);
    });
  });
  afterEach(() => server.stop());

  const listStores = () => readdirSync(folder('tmp')).filter((name) => name.includes('-drill-'));
  const readGauge = (name: string) =>
    Number(
      new RegExp(`^jetstream_backup_${name}{context="prod"} (.*)$`, 'm').exec(
        readFileSync(folder('m.prom'), 'utf8'),
      )?.[1],
    );

  it('decrypts the latest backup, writes a report and leaves no store', async () => {
    writeFileSync(folder('key.txt'), testKey.identity);
    await backUp('--recipient', testKey.recipient);
    assert.match((await run(1, ...drill())).out, /--identity[^]*could not test the backup/);
    const { result, summary } = await runWithJson<DrillResult>(
      0,
      ...drill(),
      '--identity',
      'key.txt',
      '--report',
      'drill.md',
    );
    assert.match(summary, /^The drill passed \(1 stream passed, 2 messages compared, backup .+ old, local load time/);
    assert.equal(result.streams[0]?.write, 'accepted');
    assert.match(readFileSync(folder('drill.md'), 'utf8'), /\| ORDERS \| passed \|/);
    assert.deepEqual(listStores(), []);
  });

  it('appears in the status and its metrics, which keep the last success after a failure', async () => {
    const status = (exitCode: number) => run(exitCode, 'status', '--name', 'prod', '--metrics-file', 'm.prom');
    await backUp();
    await status(0);
    assert.equal(readGauge('last_drill_success_timestamp_seconds'), 0);
    await run(0, ...drill());
    assert.match((await status(0)).out, /Last drill, at .*: The drill passed/);
    const success = readGauge('last_drill_success_timestamp_seconds');
    assert.equal(readGauge('last_drill_timestamp_seconds'), success);
    const { result } = await runWithJson<BackupResult>(0, 'backup', '--server', server.url, '--name', 'prod');
    await makeUnrestorable(result.directory ?? '', 'ORDERS');
    await run(4, ...drill());
    await status(4);
    assert.deepEqual(
      [readGauge('last_drill_success_timestamp_seconds'), readGauge('last_drill_exit_code')],
      [success, 4],
    );
  });

  it('downloads a server only with --allow-download', async () => {
    await backUp();
    assert.match((await run(1, 'drill', '--name', 'prod')).log, /add --allow-download/);
    assert.deepEqual(releases.requests, []);
    await run(0, 'drill', '--name', 'prod', '--allow-download');
    assert.ok(existsSync(folder('.cache', 'jetstream-backup', 'nats-server', version, 'nats-server')));
  });

  it('downloads a server through the proxy, and names a variable that is not its URL', async () => {
    await backUp();
    const authority = createCertificate('authority');
    const certificate = createCertificate('releases', { issuer: authority, names: ['127.0.0.1'] });
    const front = cleanUp(await startTlsFront(certificate, new URL(releases.url()).host), (each) => each.stop());
    const proxy = cleanUp(await startHttpProxy(), (each) => each.stop());
    proxy.routes.set(front.address, front.address);
    writeFileSync(folder('ca.pem'), authority.cert);
    const download = async (proxyUrl: string) => {
      const variables = { NODE_EXTRA_CA_CERTS: folder('ca.pem'), HTTPS_PROXY: proxyUrl };
      Object.assign(env, { ...variables, JETSTREAM_BACKUP_RELEASES_URL: `https://${front.address}` });
      return await start('drill', '--name', 'prod', '--allow-download').ended;
    };
    assert.match((await download(`socks5://${proxy.address}`)).log, /HTTPS_PROXY is not the URL of an HTTP proxy/);
    assert.equal((await download(proxy.address)).code, 0);
    assert.deepEqual(new Set(proxy.requests), new Set([front.address]));
  });

  it('rejects an invalid version and a location without backups', async () => {
    assert.match((await run(2, ...drill(), '--server-version', 'latest')).log, /release number/);
    assert.match((await run(1, ...drill())).log, /nothing to drill/);
  });

  it('removes its server and records nothing after SIGINT', async () => {
    await backUp();
    const { child, ended } = start(...drill());
    child.stderr.once('readable', () => child.kill('SIGINT'));
    assert.equal((await ended).code, 130);
    assert.deepEqual(listStores(), []);
    assert.doesNotMatch((await run(0, 'status', '--name', 'prod')).out, /drill/);
  });
});
