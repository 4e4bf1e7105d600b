import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { delimiter, dirname, join } from 'node:path';
import { text } from 'node:stream/consumers';
import { credsAuthenticator, type JetStreamManager, type NatsConnection } from 'nats';
import { useCleanUp } from '../../support/disk/cleanUp';
import { useTempDir } from '../../support/disk/tempDir';
import { testKey } from '../../support/encryption/testKeys';
import { toolFile } from '../../support/engine/useTool';
import { readPage } from '../../support/manual';
import { startCluster } from '../../support/servers/cluster';
import { publishSubjectsOf } from '../../support/servers/documentedRoles';
import { createOperatorWithAccounts } from '../../support/servers/operator';
import { connectTestClient } from '../../support/servers/testClient';
import { natsServerPath, newestVersion, repositoryRoot } from '../../support/servers/tools';
import { readGauges } from '../../support/servers/useTenants';
import { useS3Server } from '../../support/storage/s3Server';
import { writeContextFiles } from '../../support/vscode/contextFiles';

describe("the manual's nightly job", () => {
  const folder = useTempDir();
  const cleanUp = useCleanUp();
  const s3 = useS3Server();
  const page = readPage('docs/automation.md');
  const section = /^## Run a nightly job[^]*?^##/m.exec(page)?.[0] ?? '';
  const [contextFile = '', , job = '', drill = '', repair = ''] = [...section.matchAll(/```\w+\n([^]*?)```/g)].map(
    ([, code = '']) => code,
  );
  const names = ['billing', 'orders', 'shipping'];
  const operator = createOperatorWithAccounts([...names, 'analytics']);
  let location = '';

  const toLocalPaths = (code: string) =>
    code
      .replaceAll('/etc/jetstream-backup', folder())
      .replaceAll('/var/lib/node_exporter', folder())
      .replaceAll('s3://acme-backups/nats', location);

  async function runScript(exitCode: number, script: string): Promise<string> {
    const PATH = [folder('bin'), dirname(process.execPath), '/usr/bin', '/bin'].join(delimiter);
    const child = spawn('/bin/sh', ['-c', toLocalPaths(script)], {
      cwd: folder(),
      env: { ...s3.env, PATH, HOME: folder(), XDG_CONFIG_HOME: folder() },
    });
    const [out, log] = await Promise.all([text(child.stdout), text(child.stderr), once(child, 'close')]);
    assert.equal(child.exitCode, exitCode, out + log);
    return out + log;
  }

  async function startOperatorCluster(): Promise<string> {
    const options = { version: newestVersion, config: operator.config, creds: operator.createUser('orders').creds };
    return cleanUp(await startCluster(options), (cluster) => cluster.stop()).url;
  }

  async function as<T>(
    servers: string,
    account: string,
    body: (nc: NatsConnection, jsm: JetStreamManager) => Promise<T>,
  ) {
    const authenticator = credsAuthenticator(Buffer.from(operator.createUser(account).creds));
    const nc = await connectTestClient({ servers, authenticator });
    return await body(nc, await nc.jetstreamManager()).finally(() => nc.close());
  }

  const addStream = (url: string, account: string) =>
    as(url, account, async (nc, jsm) => {
      await jsm.streams.add({ name: 'EVENTS', num_replicas: 3 });
      await nc.jetstream().publish('EVENTS', account);
    });

  /** Evaluates the page's first two expressions, and returns the labels of the series for which one holds. */
  function listAlerts(): string[] {
    assert.match(
      page,
      /^time\(\) - jetstream_backup_last_success_timestamp_seconds > 26 \* 3600\njetstream_backup_status_exit_code != 0$/m,
    );
    return Object.entries(readGauges(folder('jetstream.prom'))).flatMap(([series, value]) => {
      const isOld = series.startsWith('last_success_timestamp_seconds') && Date.now() / 1000 - value > 26 * 3600;
      return isOld || (series.startsWith('status_exit_code') && value !== 0)
        ? (/{([^,}]*)/.exec(series)?.[1] ?? '')
        : [];
    });
  }

  /** Evaluates the page's expression for drills, and returns the accounts for which it holds. */
  function listOverdueDrills(): string[] {
    assert.match(page, /^time\(\) - jetstream_backup_last_drill_success_timestamp_seconds > 9 \* 86400$/m);
    return Object.entries(readGauges(folder('jetstream.prom')))
      .filter(([series, value]) => series.startsWith('last_drill_success') && Date.now() / 1000 - value > 9 * 86400)
      .map(([series]) => /context="(\w+)"/.exec(series)?.[1] ?? '');
  }

  beforeEach(async function () {
    // Other systems lack the program `timeout`.
    if (process.platform !== 'linux') this.skip();
    location = await s3.newLocation();
    for (const name of ['bin', 'accounts', 'cluster']) mkdirSync(folder(name));
    symlinkSync(toolFile, folder('bin', 'jetstream-backup'));
    // The drill downloads nothing if it finds the version of the backup.
    symlinkSync(natsServerPath(newestVersion), folder('bin', 'nats-server'));
    symlinkSync(join(repositoryRoot, 'docs', 'examples', 'backup-job.sh'), folder('bin', 'backup-job.sh'));
  });

  it('protects three accounts, alerts on an expired login and a fourth account, and rebuilds each on a new cluster', async () => {
    const url = await startOperatorCluster();
    const writeContext = (path: string, creds: string) => {
      writeFileSync(folder(`${path}.creds`), creds);
      const context = contextFile.replace('accounts/orders', path).replace('nats://nats.example.com:4222', url);
      writeFileSync(folder(`${path}.json`), toLocalPaths(context));
    };
    const allow = publishSubjectsOf('Back up incrementally');
    for (const name of names) {
      await addStream(url, name);
      writeContext(`accounts/${name}`, operator.createUser(name, { allow }).creds);
    }
    writeContext('cluster/system', operator.createUser('SYS').creds);
    writeFileSync(folder('cluster', 'recipients.txt'), testKey.recipient);
    await runScript(0, job);
    assert.deepEqual(listAlerts(), []);
    const archives = (await s3.keys(location)).filter((key) => key.includes('/data/') && !key.endsWith('.json'));
    assert.deepEqual(
      archives.map((key) => `${key.split('/')[0]} ${key.slice(-4)}`),
      names.map((name) => `${name} .age`),
    );
    assert.deepEqual(listOverdueDrills(), names);
    writeFileSync(folder('key.txt'), testKey.identity);
    await runScript(0, drill);

    writeContext(
      'accounts/billing',
      operator.createUser('billing', { allow, expires: Math.floor(Date.now() / 1000) - 60 }).creds,
    );
    await addStream(url, 'analytics');
    assert.match(await runScript(3, job), /Backed up 2 of 3 accounts\. Failed: billing\.[^]*status exited with 6/);
    assert.deepEqual(listAlerts(), ['context="billing"', 'account="analytics"']);
    assert.deepEqual(listOverdueDrills(), []);

    const newUrl = await startOperatorCluster();
    for (const name of names) {
      writeFileSync(folder(`new-${name}.creds`), operator.createUser(name).creds);
      writeContextFiles(folder(), { [`new-${name}`]: { url: newUrl, creds: folder(`new-${name}.creds`) } });
    }
    const approved = repair.replace(/\n$/, ' --yes');
    assert.match(
      await runScript(2, approved.replace('name=orders', 'name=billing')),
      /of account billing .* another account: orders/,
    );
    for (const name of names) {
      await runScript(0, approved.replaceAll('orders', name));
      assert.equal((await as(newUrl, name, (_, jsm) => jsm.streams.getMessage('EVENTS', { seq: 1 }))).string(), name);
    }
  });
});
