import assert from 'node:assert/strict';
import { rmSync, writeFileSync } from 'node:fs';
import { useCleanUp } from '../../support/disk/cleanUp';
import { useTool } from '../../support/engine/useTool';
import { eventually } from '../../support/eventually';
import { startCluster } from '../../support/servers/cluster';
import { startNatsServer } from '../../support/servers/natsServer';
import { newestVersion } from '../../support/servers/tools';
import { readGauges, tenantsConfig, useTenants } from '../../support/servers/useTenants';
import { withClient } from '../../support/streams/sampleStreams';

const system = ['--system-context', 'accounts/sys.json'];

describe('status with a system context', () => {
  const site = useTenants();
  const cleanUp = useCleanUp();
  const { run, folder } = site;
  beforeEach(() => run(0, 'backup', '--context', './accounts'));

  it('names an account that has streams but no backup, unless it is left out @quick', async () => {
    await site.addStream('staging', 'LEDGER');
    const { out } = await run(6, 'status', ...system, '--metrics-file', 'status.prom');
    assert.match(out, /^Account STAGING has 1 stream, but no backup here\..* --exclude-account STAGING$/m);
    assert.equal(readGauges(folder('status.prom'))['status_exit_code{account="STAGING"}'], 6);
    await run(0, 'status', ...system, '--exclude-account', 'STAG*');
  });

  it('still reports the backups if the cluster does not respond', async () => {
    await site.server().end();
    const { out } = await run(3, 'status', ...system, '--metrics-file', 'status.prom');
    assert.match(out, /billing: The backups are good[^]*Could not check whether every account has a backup/);
    assert.equal(readGauges(folder('status.prom'))['status_exit_code{check="accounts"}'], 3);
  });

  it('rejects the context of an ordinary account as evidence', async () => {
    const { out } = await run(3, 'status', '--system-context', 'accounts/orders.json');
    assert.match(out, /belongs to the system account/);
  });

  it('matches a backup without an account by the names and creation times of its streams', async () => {
    rmSync(folder('jetstream-backups', 'billing'), { recursive: true });
    await run(0, 'backup', '--context', site.writeContext('narrow.json', 'narrow'));
    await site.addStream('staging', 'LEDGER');
    assert.match((await run(6, 'status', ...system)).out, /^No backup protects account STAGING\./m);
  });

  it('counts the backups under a name that is not checked only while they are recent', async () => {
    const { result } = await site.runWithJson<{ context: string }>(0, 'status', '--name', 'orders', ...system);
    assert.equal(result.context, 'orders');
    const { out } = await run(6, 'status', '--name', 'orders', ...system, '--max-age', '1ms');
    assert.match(out, /Account BILLING has 1 stream, but its last backup, under the name billing, is from/);
  });

  it('does not count a backup without messages', async () => {
    await site.addStream('staging', 'LEDGER');
    await run(0, 'backup', '--context', site.writeContext('staging.json', 'staging'), '--no-data');
    assert.match((await run(6, 'status', '--name', 'orders', ...system)).out, /^No backup protects account STAGING/m);
  });

  it('does not take the backup of another server for that of an account with the same name', async () => {
    const other = cleanUp(await startNatsServer({ version: newestVersion, config: tenantsConfig }), (each) =>
      each.stop(),
    );
    await site.as('billing', (_, jsm) => jsm.streams.add({ name: 'LEDGER' }), other.url);
    const context = site.writeContext('other.json', 'sys', { url: other.url });
    assert.match((await run(6, 'status', '--system-context', context)).out, /^No backup protects account BILLING\./m);
  });

  it('ignores the accounts of another JetStream domain', async () => {
    const start = async (domain: string, config: string) =>
      cleanUp(
        await startNatsServer({ version: newestVersion, domain, config: `${tenantsConfig}\n${config}` }),
        (each) => each.stop(),
      );
    const hub = await start('hub', 'leafnodes { listen: "127.0.0.1:-1" }');
    const address = /leafnode connections on (\S+)/.exec(hub.log())?.[1];
    const edge = await start(
      'edge',
      `leafnodes { remotes: [{ url: "nats-leaf://sys:secret@${address}", account: SYS }] }`,
    );
    await eventually(() => assert.match(edge.log(), /JetStream not extended/));
    await site.as('billing', (_, jsm) => jsm.streams.add({ name: 'CENTRAL' }), hub.url);
    await site.as('orders', (_, jsm) => jsm.streams.add({ name: 'LOCAL' }), edge.url);
    const flags = [
      '--directory',
      'domains',
      '--system-context',
      site.writeContext('hub-sys.json', 'sys', { url: hub.url }),
    ];
    await run(
      0,
      'backup',
      '--directory',
      'domains',
      '--context',
      site.writeContext('hub.json', 'billing', { url: hub.url }),
    );
    await run(0, 'status', ...flags);
    await run(
      0,
      'backup',
      '--directory',
      'domains',
      '--context',
      site.writeContext('edge.json', 'orders', { url: edge.url }),
    );
    assert.match((await run(3, 'status', ...flags)).out, /A leaf node connection leads to/);
  });

  it('has assess name another account whose stream was recreated, but none whose stream was deleted', async () => {
    await site.addStream('billing', 'DRAFTS');
    await run(0, 'backup', '--context', 'accounts/billing.json');
    await site.as('billing', async (_, jsm) => {
      await jsm.streams.delete('DRAFTS');
      await jsm.streams.add({ name: 'KEPT' });
    });
    await site.as('orders', (_, jsm) => jsm.streams.delete('CARTS').then(() => jsm.streams.add({ name: 'CARTS' })));
    const { out } = await run(0, 'assess', '--context', site.writeContext('staging.json', 'staging'), ...system);
    assert.deepEqual(out.match(/^Account .* may need a restore of \w+/gm), [
      'Account ORDERS may need a restore of CARTS',
    ]);
  });
});

describe('assess with a system context, after the loss of a server', () => {
  const { run, folder } = useTool();
  const cleanUp = useCleanUp();

  it('names the other account that had a stream only on that server', async () => {
    const config = (server: string) => `server_tags: [${server}]\n${tenantsConfig}\nno_auth_user: staging`;
    const cluster = cleanUp(await startCluster({ version: newestVersion, config }), (each) => each.stop());
    for (const user of ['billing', 'orders', 'staging', 'sys'])
      writeFileSync(folder(`${user}.json`), JSON.stringify({ url: cluster.url, user, password: 'secret' }));
    for (const [user, tag] of Object.entries({ billing: 'n1', orders: 'n3', staging: 'n2' }))
      await withClient(
        cluster.url,
        async (nc, jsm) => {
          await jsm.streams.add({ name: 'EVENTS', placement: { cluster: cluster.name, tags: [tag] } });
          await nc.jetstream().publish('EVENTS');
        },
        { user, pass: 'secret' },
      );
    assert.match((await run(0, 'backup', '--context', './')).out, /Backed up 3 of 3 accounts\. Skipped: sys\./);
    const assess = ['assess', '--context', 'billing.json', '--system-context', 'sys.json'];
    assert.doesNotMatch((await run(0, ...assess)).out, /may need a restore/);
    const status = ['status', '--system-context', 'sys.json'];
    await run(0, ...status);
    await cluster.servers[2]!.end();
    assert.match((await run(3, ...status)).out, /1 server that did not respond/);
    const { out } = await eventually(() =>
      run(0, ...assess).then((each) => (assert.match(each.out, /do not respond: n3/), each)),
    );
    assert.deepEqual(out.match(/^.*may need a restore.*$/gm), [
      'Account ORDERS may need a restore of EVENTS. Its backups have the name orders. Assess it with its own context.',
    ]);
  });
});
