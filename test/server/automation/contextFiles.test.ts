import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { useTool } from '../../support/engine/useTool';
import { startNatsServer, type NatsServer } from '../../support/servers/natsServer';
import { natsCliPath, natsServerVersions } from '../../support/servers/tools';
import { withClient } from '../../support/streams/sampleStreams';
import { writeContextFiles } from '../../support/vscode/contextFiles';

describe('the path of a context file', () => {
  const { folder, env, run } = useTool();
  let server: NatsServer;
  const recreateOrders = (text: string) =>
    withClient(server.url, async (nc, jsm) => {
      await jsm.streams.delete('ORDERS').catch(() => undefined);
      await jsm.streams.add({ name: 'ORDERS' });
      await nc.jetstream().publish('ORDERS', text);
    });
  const writeContext = (path: string) =>
    writeFileSync(folder(path), JSON.stringify({ name: 'other', url: server.url }));
  const listNames = () => readdirSync(folder('jetstream-backups')).sort();
  beforeEach(async () => {
    server = await startNatsServer({ version: natsServerVersions.at(-1) ?? '' });
    await recreateOrders('first');
    mkdirSync(folder('etc'));
    writeContext('etc/prod.json');
  });
  afterEach(() => server.stop());

  it('is accepted by --context and NATS_CONTEXT, and names the backups after the file', async () => {
    await run(0, 'backup', '--context', 'etc/prod.json');
    await run(0, 'status', '--context', folder('etc', 'prod.json'));
    writeContext('eu.west.json');
    env['NATS_CONTEXT'] = 'eu.west.json';
    await run(0, 'backup');
    assert.deepEqual(listNames(), ['eu.west', 'prod']);
  });

  it('takes precedence over a context of the same name only if the file exists, as in the NATS CLI', async () => {
    const otherServer = await startNatsServer({ version: server.version });
    try {
      await withClient(otherServer.url, (_, jsm) => jsm.streams.add({ name: 'STORED' }));
      writeContextFiles(folder(), { 'a.json': { url: otherServer.url } });
      const listWithNatsCli = () =>
        String(execFileSync(natsCliPath(), ['stream', 'ls', '--names', '--context', 'a.json'], { cwd: folder(), env }));
      assert.equal(listWithNatsCli().trim(), 'STORED');
      await run(0, 'backup', '--context', 'a.json', '--stream', 'STORED');
      writeContext('a.json');
      assert.equal(listWithNatsCli().trim(), 'ORDERS');
      await run(0, 'backup', '--context', 'a.json', '--stream', 'ORDERS');
      assert.deepEqual(listNames(), ['a', 'a.json']);
    } finally {
      await otherServer.stop();
    }
  });

  for (const [place, value] of [
    ['etc', 'etc/'],
    ['nats/context', '*'],
  ] as const)
    it(`fails alone if its name has a backslash, with --context ${value}`, async function () {
      if (process.platform === 'win32') this.skip();
      writeContextFiles(folder(), { prod: { url: server.url } });
      writeContext(`${place}/eu\\west.json`);
      const { out, log } = await run(3, 'backup', '--context', value, '--metrics-file', 'jobs.prom');
      assert.match(out + log, /eu\\west\.json contains a slash or backslash\. Rename the file\./);
      assert.match(readFileSync(folder('jobs.prom'), 'utf8'), /last_run_exit_code\{.*west.*\} 2/);
      await run(0, 'status', '--name', 'prod');
    });

  it('never falls back to the stored context that has the name of the file', async () => {
    writeContextFiles(folder(), { prod: { url: server.url } });
    const { log } = await run(1, 'export', '--context', 'missing/prod.json');
    assert.match(log, /The context file .*missing.prod\.json does not exist/);
  });

  it('must end with .json', async () => {
    writeContext('etc/prod');
    assert.match((await run(2, 'backup', '--context', 'etc/prod')).log, /--context must be .* ends with \.json/);
  });

  it('is accepted by --system-context', async () => {
    writeFileSync(folder('etc', 'sys.json'), '[]');
    const { log } = await run(1, 'assess', '--context', 'etc/prod.json', '--system-context', 'etc/sys.json');
    assert.match(log, /context "sys" does not contain a JSON object/);
  });

  it('is repeated in a suggested command, because the name could select another server', async () => {
    await run(0, 'backup', '--context', 'etc/prod.json');
    await recreateOrders('second');
    await run(0, 'backup', '--context', 'etc/prod.json');
    const { out } = await run(7, 'status', '--context', 'etc/prod.json');
    assert.ok(out.includes(`--context ${folder('etc', 'prod.json')}`), out);
  });
});
