import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { useConfigurationTool } from '../../../support/cli/useConfigurationTool';
import { startNatsServer, type NatsServer } from '../../../support/servers/natsServer';
import { newestVersion } from '../../../support/servers/tools';
import { useServerVersion } from '../../../support/servers/useServerVersion';
import { withClient } from '../../../support/streams/sampleStreams';

const orders = { name: 'ORDERS', subjects: ['orders.*'] };
const consumer = { stream_name: 'SALES', durable_name: 'new', ack_policy: 'explicit' };

describe('the permissions of apply --delete', () => {
  const { folder, select, write, run, apply, plan } = useConfigurationTool();
  const config = `
    no_auth_user: admin
    authorization { users: [
      { user: admin, password: secret }
      { user: noCreate, password: secret, permissions: { publish: { deny: "$JS.API.STREAM.CREATE.*" } } }
      { user: noConsumer, password: secret, permissions: { publish: { deny: "$JS.API.CONSUMER.DURABLE.CREATE.SALES.*" } } }
      { user: noDelete, password: secret, permissions: { publish: { deny: "$JS.API.STREAM.DELETE.*" } } }
      { user: reader, password: secret, permissions: { publish: { deny: ["$JS.API.STREAM.CREATE.*", "$JS.API.STREAM.UPDATE.*", "$JS.API.STREAM.DELETE.*"] } } }
    ] }`;
  let server: NatsServer;
  useServerVersion(newestVersion);
  beforeEach(async () => {
    server = await startNatsServer({ version: newestVersion, config });
    select(server.url);
    await withClient(server.url, (_, jsm) => jsm.streams.add(orders));
    writeFileSync(folder('password'), 'secret');
  });
  afterEach(() => server.stop());

  const retireAs = (user: string) => [
    ...['--delete', 'ORDERS', '--confirm', 'ORDERS', '--directory', 'backups'],
    ...['--user', user, '--password-file', folder('password')],
  ];
  const listStreams = () => withClient(server.url, (_, jsm) => jsm.streams.names().next());
  const writeSales = (subjects: string[]) => write({ 'sales.json': { name: 'SALES', subjects }, 'new.json': consumer });

  for (const [user, subjects, denied] of [
    ['noCreate', orders.subjects, /no permission.*STREAM\.CREATE/],
    ['noConsumer', orders.subjects, /no permission.*DURABLE\.CREATE\.SALES/],
    ['noDelete', ['sales'], /no permission.*STREAM\.DELETE/],
  ] as const) {
    it(`are checked before the first change, and by --check, for the user ${user} @quick`, async () => {
      writeSales([...subjects]);
      assert.match(await plan(2, '--check', ...retireAs(user)), denied);
      assert.match((await run(1, 'apply', 'nats', '--yes', ...retireAs(user))).log, denied);
      assert.deepEqual(await listStreams(), ['ORDERS']);
    });
  }

  it('are not required of a read-only user who checks the plan @quick', async () => {
    writeSales(orders.subjects);
    await plan(0, '--check', ...retireAs('reader'));
    await plan(0, '--check', ...retireAs('admin'));
    assert.deepEqual(await listStreams(), ['ORDERS']);
    await apply(0, ...retireAs('admin'));
  });
});
