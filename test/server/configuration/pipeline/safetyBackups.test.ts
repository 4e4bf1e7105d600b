import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { generateX25519Identity, identityToRecipient } from 'age-encryption';
import {
  findPrintedCommand,
  listPrintedCommands,
  useConfigurationTool,
} from '../../../support/cli/useConfigurationTool';
import { startNatsServer, type NatsServer } from '../../../support/servers/natsServer';
import { newestV1Version } from '../../../support/servers/tools';
import { useServerVersion } from '../../../support/servers/useServerVersion';
import { withClient } from '../../../support/streams/sampleStreams';

const orders = { name: 'ORDERS', subjects: ['orders.*'] };

const users = `
  no_auth_user: admin
  authorization { users: [
    { user: admin, password: secret }
    { user: deployer, password: secret, permissions: { publish: { deny: "$JS.API.STREAM.SNAPSHOT.*" } } }
    { user: reader, password: secret, permissions: { publish: { deny: ["$JS.API.STREAM.SNAPSHOT.*", "$JS.API.STREAM.UPDATE.*"] } } }
  ] }`;

describe('the safety backup before an update that deletes messages', () => {
  const { folder, select, run, write, plan, apply, runInShell } = useConfigurationTool();
  let server: NatsServer;
  useServerVersion(newestV1Version);
  beforeEach(async () => {
    server = await startNatsServer({ version: newestV1Version, config: users });
    select(server.url);
  });
  afterEach(() => server.stop());

  const count = () => withClient(server.url, async (_, jsm) => (await jsm.streams.info('ORDERS')).state.messages);
  const publish = () =>
    withClient(server.url, async (nc) => {
      for (let id = 0; id < 20; id += 1) await nc.jetstream().publish('orders.new', `${id}`);
    });
  const logIn = (user: string) => {
    writeFileSync(folder('password'), 'secret');
    return ['--user', user, '--password-file', folder('password')];
  };

  async function lowerLimit(fields: object = {}): Promise<void> {
    await withClient(server.url, (_, jsm) => jsm.streams.add({ ...orders, ...fields }));
    await publish();
    write({
      'orders.json': { ...orders, ...fields, max_msgs: 5 },
      'added.json': { name: 'ADDED', subjects: ['added'] },
    });
  }

  it('is taken by default @quick', async () => {
    await lowerLimit();
    const output = await apply(0, '--confirm', 'ORDERS', '--directory', 'backups');
    assert.match(output, /Deleted 15 messages from ORDERS\. They were saved in/);
    for (const command of listPrintedCommands(output)) await runInShell(`${command} --yes --confirm ORDERS`);
    assert.equal(await count(), 20);
  });

  const location = ['--directory', 'backups'];
  const obstacles: Record<
    string,
    { exitCode: number; cause: RegExp; fields?: object; args: () => Promise<string[]> | string[] }
  > = {
    folder: { exitCode: 2, cause: /no local backup location is known/, args: () => [] },
    permission: { exitCode: 1, cause: /STREAM\.SNAPSHOT\.ORDERS/, args: () => [...location, ...logIn('deployer')] },
    'private key': {
      exitCode: 1,
      cause: /requires its private key/,
      args: async () => [...location, '--recipient', await identityToRecipient(await generateX25519Identity())],
    },
    'snapshot of a memory stream': {
      exitCode: 1,
      cause: /Memory streams have no safety backup/,
      fields: { storage: 'memory' },
      args: () => location,
    },
  };
  for (const [missing, { exitCode, cause, fields, args }] of Object.entries(obstacles)) {
    it(`fails the check and the apply without a ${missing}, and the printed command needs none${missing === 'folder' ? ' @quick' : ''}`, async () => {
      await lowerLimit(fields);
      const options = ['--confirm', 'ORDERS', ...(await args())];
      assert.match(await plan(2, '--check', ...options), cause);
      const { log } = await run(exitCode, 'apply', 'nats', '--update-streams', '--yes', ...options);
      assert.match(log, cause);
      const streams = await withClient(server.url, (_, jsm) => jsm.streams.names().next());
      assert.deepEqual([await count(), streams], [20, ['ORDERS']]);
      assert.match(
        await runInShell(findPrintedCommand(log)),
        /Deleted 15 messages from ORDERS without a safety backup/,
      );
      assert.equal(await count(), 5);
    });
  }

  it('passes the check of a user who only reads, because another user applies the plan', async () => {
    await lowerLimit();
    await plan(0, '--check', '--confirm', 'ORDERS', ...location, ...logIn('reader'));
  });

  it('fails the check of such a user for a max_age below the duplicate_window', async () => {
    await withClient(server.url, (_, jsm) => jsm.streams.add(orders));
    write({ 'orders.json': { ...orders, max_age: 60e9, duplicate_window: 120e9 } });
    assert.match(await plan(3, '--check', ...logIn('reader')), /duplicate_window \(2 min\) must not exceed max_age/);
  });

  it('is encrypted in an undo too, because the printed command has the recipient', async () => {
    await withClient(server.url, (_, jsm) => jsm.streams.add({ ...orders, max_msgs: 5 }));
    write({ 'orders.json': orders });
    const recipient = await identityToRecipient(await generateX25519Identity());
    assert.match(findPrintedCommand(await apply(0, ...location, '--recipient', recipient)), new RegExp(recipient));
  });

  it('cannot be both requested and declined', async () => {
    assert.match((await run(2, 'apply', 'nats', '--backup-first', '--no-backup-first')).log, /Use either/);
    assert.match(
      (await run(2, 'restore', '--existing', 'replace', '--no-backup-first')).log,
      /only with --existing update/,
    );
  });

  describe('in restore --existing update', () => {
    const restore = ['restore', 'latest', '--existing', 'update', '--yes', '--confirm', 'ORDERS', ...location];

    async function raiseLimitAfterBackup(): Promise<void> {
      await withClient(server.url, async (_, jsm) => {
        await jsm.streams.add({ ...orders, max_msgs: 5 });
        await jsm.streams.add({ name: 'MISSING' });
        await run(0, 'backup', ...location);
        await jsm.streams.update('ORDERS', { max_msgs: -1 });
        await jsm.streams.delete('MISSING');
      });
      await publish();
    }

    it('is taken by default, and the printed commands bring the messages back @quick', async () => {
      await raiseLimitAfterBackup();
      const { out } = await run(0, ...restore);
      assert.match(out, /Deleted 15 messages from ORDERS\. They were saved in/);
      for (const command of listPrintedCommands(out)) await runInShell(`${command} --yes --confirm ORDERS`);
      assert.equal(await count(), 20);
    });

    it('prevents the restore of the other streams too if it is impossible @quick', async () => {
      await raiseLimitAfterBackup();
      const { log } = await run(1, ...restore, ...logIn('deployer'));
      assert.deepEqual(await withClient(server.url, (_, jsm) => jsm.streams.names().next()), ['ORDERS']);
      await runInShell(findPrintedCommand(log));
      assert.equal(await count(), 5);
    });
  });
});
