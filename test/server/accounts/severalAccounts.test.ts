import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { isSetFolderName } from '../../../src/engine/backupSet/layout/layout';
import { useCleanUp } from '../../support/disk/cleanUp';
import { eventually } from '../../support/eventually';
import { startNatsServer } from '../../support/servers/natsServer';
import { natsServerPath, natsServerVersions, newestVersion } from '../../support/servers/tools';
import { readGauges, tenantsConfig, useTenants } from '../../support/servers/useTenants';
import { writeContextFiles } from '../../support/vscode/contextFiles';

interface Accounts {
  accounts: { context: string; exitCode: number; isSkipped?: true }[];
}

const all = ['--context', './accounts'];

describe('a command for several accounts', () => {
  const site = useTenants();
  const cleanUp = useCleanUp();
  const { run, folder } = site;
  const listSets = (name: string, location = 'jetstream-backups') =>
    existsSync(folder(location, name)) ? readdirSync(folder(location, name)).filter(isSetFolderName).sort() : [];
  const readCodes = async (exitCode: number, ...args: string[]) => {
    const { accounts } = (await site.runWithJson<Accounts>(exitCode, ...args)).result;
    return Object.fromEntries(accounts.map((each) => [each.context, each.isSkipped ? 'skipped' : each.exitCode]));
  };

  it('skips the system account and an unused one, in the backup and in the status @quick', async () => {
    site.writeContext('accounts/staging.json', 'staging');
    const expected = { billing: 0, orders: 0, staging: 'skipped', sys: 'skipped' };
    assert.deepEqual(await readCodes(0, 'backup', ...all), expected);
    assert.deepEqual(await readCodes(0, 'status'), expected);
  });

  it('backs up the others if an account fails, and keeps it in the metrics @quick', async () => {
    site.writeContext('accounts/billing.json', 'billing', { password: 'expired' });
    assert.deepEqual(await readCodes(3, 'backup', ...all, '--metrics-file', 'job.prom'), {
      billing: 1,
      orders: 0,
      sys: 'skipped',
    });
    const job = readGauges(folder('job.prom'));
    assert.deepEqual(
      [job['last_run_exit_code{context="billing"}'], job['last_run_exit_code{context="orders"}']],
      [1, 0],
    );
    assert.deepEqual(await readCodes(6, 'status'), { billing: 6, orders: 0, sys: 'skipped' });
  });

  it('closes the connections of each account before its thread serves another', async () => {
    const config = `${tenantsConfig}\nmax_connections: 6`;
    const limited = cleanUp(await startNatsServer({ version: newestVersion, config }), (each) => each.stop());
    await site.as('staging', (_, jsm) => jsm.streams.add({ name: 'LOGS' }), limited.url);
    mkdirSync(folder('many'));
    const names = Array.from({ length: 12 }, (_, index) => `tenant${index}`);
    for (const name of names) site.writeContext(`many/${name}.json`, 'staging', { url: limited.url });
    assert.deepEqual(
      await readCodes(0, 'backup', '--context', './many'),
      Object.fromEntries(names.map((name) => [name, 0])),
    );
  });

  it('rejects a selection that could mix two accounts, before it connects @quick', async () => {
    const reject = async (reason: RegExp, ...args: string[]) =>
      assert.match((await run(2, 'backup', ...all, ...args)).log, reason);
    await reject(
      /cannot be combined with --name, --server and --creds/,
      '--name',
      'x',
      '--server',
      site.server().url,
      '--creds',
      'x',
    );
    await reject(/differ only in case/, '--context', site.writeContext('Billing.json', 'staging'));
    site.env['NATS_TOKEN'] = 'token';
    await reject(/cannot be combined with NATS_TOKEN/);
    assert.ok(!existsSync(folder('jetstream-backups')));
  });

  it('fails for an account whose streams have vanished, instead of skipping it @quick', async () => {
    await run(0, 'backup', ...all);
    await site.as('billing', (_, jsm) => jsm.streams.delete('LEDGER'));
    assert.equal((await readCodes(3, 'backup', ...all))['billing'], 1);
  });

  it('exits with 1 if no account was saved', async () => {
    rmSync(folder('accounts', 'orders.json'));
    site.writeContext('accounts/billing.json', 'billing', { password: 'expired' });
    await run(1, 'backup', ...all);
    rmSync(folder('accounts', 'billing.json'));
    await run(1, 'backup', ...all);
    await run(6, 'status', ...all);
  });

  it('selects contexts by repetition, by pattern and by a pattern of files', async () => {
    const login = (user: string) => ({ url: site.server().url, user, password: 'secret' });
    writeContextFiles(folder(), { 'prod-a': login('billing'), 'prod-b': login('orders'), test: login('staging') });
    const dryRun = (exitCode: number, ...values: string[]) =>
      readCodes(exitCode, 'backup', '--dry-run', ...values.flatMap((value) => ['--context', value]));
    assert.deepEqual(await dryRun(0, 'prod-*', 'prod-a', 'test'), { 'prod-a': 0, 'prod-b': 0, test: 'skipped' });
    assert.deepEqual(await dryRun(3, 'accounts/b*.json', 'typo-*'), { billing: 0, 'typo-*': 1 });
    writeFileSync(folder('accounts', '._billing.json'), 'resource fork');
    assert.deepEqual(await dryRun(0, 'accounts/'), { billing: 0, orders: 0, sys: 'skipped' });
    mkdirSync(folder('empty'));
    assert.match((await run(1, 'backup', '--context', './empty')).log, /has no context file/);
  });

  it('skips the accounts that have never had a selected stream', async () => {
    const codes = await readCodes(0, 'backup', ...all, '--stream', 'LEDGER');
    assert.deepEqual(codes, { billing: 0, orders: 'skipped', sys: 'skipped' });
  });

  it('agrees with the backup about an account that has only other streams', async () => {
    await run(0, 'backup', ...all);
    const expected = { billing: 0, orders: 'skipped', sys: 'skipped' };
    assert.deepEqual(await readCodes(0, 'list', ...all, '--stream', 'LEDGER'), expected);
    for (const command of ['backup', 'status'])
      assert.deepEqual(await readCodes(0, command, ...all, '--stream', 'LEDGER'), expected);
  });

  it('names a context file with a wrong ending, and reports an empty folder in the metrics', async () => {
    mkdirSync(folder('others'));
    site.writeContext('others/staging.json.txt', 'staging');
    const { log } = await run(1, 'status', '--context', './others', '--metrics-file', 'status.prom');
    assert.match(log, /staging\.json\.txt is ignored/);
    assert.equal(readGauges(folder('status.prom'))['status_exit_code{}'], 1);
  });

  it('saves the others while more accounts hang than run at a time, and records those at a cancellation', async () => {
    for (const name of ['a', 'aa']) {
      execFileSync('mkfifo', [folder(`${name}.creds`)]);
      writeFileSync(
        folder('accounts', `${name}.json`),
        JSON.stringify({ url: site.server().url, creds: folder(`${name}.creds`) }),
      );
    }
    const { child, ended } = site.start('backup', ...all, '--metrics-file', 'job.prom');
    await eventually(() =>
      assert.ok(
        existsSync(folder('jetstream-backups', 'sys', '.catalog', 'jobs')) &&
          listSets('orders')[0] &&
          listSets('billing')[0],
      ),
    );
    child.kill('SIGTERM');
    assert.equal((await ended).code, 130);
    const gauges = readGauges(folder('job.prom'));
    assert.deepEqual(
      [gauges['last_run_exit_code{context="aa"}'], gauges['last_run_exit_code{context="billing"}']],
      [130, 0],
    );
  });

  it('gives up on credentials that never arrive', async () => {
    execFileSync('mkfifo', [folder('pipe.creds')]);
    writeFileSync(
      folder('accounts', 'a.json'),
      JSON.stringify({ url: site.server().url, creds: folder('pipe.creds') }),
    );
    assert.match((await run(3, 'backup', ...all)).out, /^a: The credentials did not arrive within 60 s/m);
  });

  it('reports a selected name without a backup as overdue, also in the metrics @quick', async () => {
    await run(0, 'backup', '--context', 'accounts/orders.json');
    await run(6, 'status', '--name', 'o*', '--name', 'billing', '--metrics-file', 'status.prom');
    const gauges = readGauges(folder('status.prom'));
    assert.equal(gauges['last_success_timestamp_seconds{context="billing"}'], 0);
    assert.deepEqual(
      [gauges['status_exit_code{context="billing"}'], gauges['status_exit_code{context="orders"}']],
      [6, 0],
    );
  });

  it('reports an empty location, and an account whose skip is too old, as overdue', async () => {
    await run(6, 'status', '--metrics-file', 'status.prom');
    assert.equal(readGauges(folder('status.prom'))['status_exit_code{}'], 6);
    await run(0, 'backup', ...all);
    assert.equal((await readCodes(6, 'status', '--max-age', '1ms'))['sys'], 6);
  });

  it('covers a name whose sets are unreadable, but none with only safety backups', async () => {
    await run(0, 'backup', ...all);
    rmSync(folder('jetstream-backups', 'orders', '.catalog'), { recursive: true });
    writeFileSync(folder('jetstream-backups', 'orders', listSets('orders')[0]!, 'manifest.json'), '{');
    await site.addStream('staging', 'LEDGER');
    const staging = site.writeContext('staging.json', 'staging');
    await run(
      0,
      'restore',
      '--name',
      'billing',
      '--context',
      staging,
      '--existing',
      'replace',
      '--confirm',
      'LEDGER',
      '--yes',
    );
    assert.equal(listSets('staging').length, 1);
    assert.deepEqual(await readCodes(4, 'status'), { billing: 0, orders: 4, sys: 'skipped' });
  });

  it('never prunes or accepts a loss for every name by itself @quick', async () => {
    assert.match((await run(2, 'prune', '--keep-last', '1', '--yes')).log, /No context is selected/);
    assert.match((await run(2, 'status', ...all, '--accept-reset', '*')).log, /exactly one account/);
  });

  it('lists, verifies, drills, copies and prunes each selected name', async () => {
    await run(0, 'backup', ...all);
    await run(0, 'backup', ...all);
    const expected = { billing: 0, orders: 0, sys: 'skipped' };
    assert.deepEqual(await readCodes(0, 'list'), expected);
    assert.deepEqual(await readCodes(0, 'verify', ...all), expected);
    assert.deepEqual(await readCodes(0, 'copy', 'latest', 'offsite', '--name', '*'), expected);
    assert.deepEqual(listSets('orders', 'offsite'), listSets('orders').slice(1));
    await run(0, 'drill', ...all, '--server-binary', natsServerPath(newestVersion), '--report', 'drill.md');
    assert.match(readFileSync(folder('drill.md'), 'utf8'), /2 of 2 accounts[^]*LEDGER[^]*CARTS/);
    await run(2, 'verify', listSets('orders')[0]!, ...all);
    await run(2, 'prune', ...all, '--keep-last', '1');
    await run(0, 'prune', '--name', 'b*', '--keep-last', '1', '--yes');
    assert.deepEqual([listSets('billing').length, listSets('orders').length], [1, 2]);
  });

  it('prints a repair that works for the account with the loss', async () => {
    await run(0, 'backup', ...all);
    await site.as('orders', (_, jsm) => jsm.streams.delete('CARTS').then(() => jsm.streams.add({ name: 'CARTS' })));
    await run(0, 'backup', ...all);
    const { out } = await run(7, 'status', ...all);
    await run(0, .../jetstream-backup (repair .*)/.exec(out)![1]!.split(' '), '--yes');
    await run(0, 'status', ...all);
  });
});

for (const version of natsServerVersions.slice(0, -1))
  describe(`a backup of several accounts on nats-server ${version}`, () => {
    const site = useTenants(version);
    it('skips the system account, and finds the account without a backup', async () => {
      assert.match((await site.run(0, 'backup', ...all)).out, /Backed up 2 of 2 accounts\. Skipped: sys\./);
      await site.addStream('staging', 'LEDGER');
      const { out } = await site.run(6, 'status', '--system-context', 'accounts/sys.json');
      assert.match(out, /^No backup protects account STAGING\./m);
    });
  });
