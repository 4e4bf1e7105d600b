import assert from 'node:assert/strict';
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { AckPolicy } from 'nats';
import type { RecoveryReport, RestoreConfigurationResult } from '../../../src/engine';
import { exitCodes } from '../../../src/engine';
import { useTool } from '../../support/engine/useTool';
import { startNatsServer, withNatsServer, type NatsServer } from '../../support/servers/natsServer';
import { natsServerVersions } from '../../support/servers/tools';
import { withClient } from '../../support/streams/sampleStreams';
import { writeContextFiles } from '../../support/vscode/contextFiles';

const version = natsServerVersions.at(-1) ?? '';

describe('the export, apply and assess commands', () => {
  const { folder, env, run, runWithJson } = useTool();
  let server: NatsServer;
  beforeEach(async () => {
    server = await startNatsServer({ version });
    writeContextFiles(folder(), { prod: { url: server.url } });
    env['NATS_CONTEXT'] = 'prod';
    await withClient(server.url, async (nc, jsm) => {
      for (const name of ['ORDERS', 'TMP_1']) await jsm.streams.add({ name });
      await jsm.consumers.add('ORDERS', { durable_name: 'NEW', ack_policy: AckPolicy.Explicit });
      for (const body of ['a', 'b', 'c']) await nc.jetstream().publish('ORDERS', body);
    });
  });
  afterEach(() => server.stop());

  const countOrders = () => withClient(server.url, async (_, jsm) => (await jsm.streams.info('ORDERS')).state.messages);
  const limitOrdersInFile = () => {
    const file = folder('git', 'stream_ORDERS.json');
    writeFileSync(file, JSON.stringify({ ...(JSON.parse(readFileSync(file, 'utf8')) as object), max_msgs: 1 }));
  };

  it('applies an update that deletes messages only with --update-streams, --yes and --confirm @quick', async () => {
    await run(0, 'export', 'git');
    limitOrdersInFile();
    assert.match((await run(5, 'apply', 'git')).out, /max_msgs[^]*--update-streams/);
    assert.match((await run(2, 'apply', 'git', '--update-streams', '--yes')).out, /Deletes 2 messages/);
    assert.equal(await countOrders(), 3);
    const approved = ['--update-streams', '--yes', '--confirm', 'ORDERS', '--no-backup-first'];
    const { result } = await runWithJson<RestoreConfigurationResult>(0, 'apply', 'git', ...approved);
    assert.equal(await countOrders(), 1);
    assert.ok(result.saved?.startsWith(folder('jetstream-backups', 'prod', 'undo')));
  });

  it('warns if the files are in a folder that is named after another context', async () => {
    writeContextFiles(folder(), { staging: { url: server.url } });
    await run(0, 'export', 'infra/staging');
    const plan = async (...args: string[]) => (await run(0, 'apply', 'infra/staging', '--dry-run', ...args)).out;
    assert.match(await plan(), /named after context staging, but the target is prod/);
    assert.doesNotMatch(await plan('--context', 'staging'), /Warning/);
  });

  it('exports the streams that the patterns select, and creates them on another server', async () => {
    await run(0, 'export', 'git', '--exclude', 'TMP_*');
    assert.deepEqual(
      readdirSync(folder('git')).filter((name) => name.endsWith('.json')),
      ['stream_ORDERS.json', 'stream_ORDERS_consumer_NEW.json'],
    );
    await run(5, 'drift', 'git');
    await run(0, 'drift', 'git', '--exclude', 'TMP_*');
    await withNatsServer({ version }, async ({ url }) => {
      const target = ['--no-context', '--server', url];
      assert.match(
        (await run(0, 'apply', 'git', ...target, '--dry-run')).out,
        /create stream ORDERS\n {2}create consumer NEW/,
      );
      await run(5, 'drift', 'git', ...target);
      await run(0, 'apply', 'git', ...target, '--yes');
      await run(0, 'drift', 'git', ...target);
    });
  });

  it('does not succeed if a file cannot be read or the default source is missing', async () => {
    assert.match((await run(1, 'apply')).log, /default source .* Run export/);
    await run(0, 'export', 'git');
    writeFileSync(folder('git', 'stream_BROKEN.json'), '{');
    assert.match((await run(3, 'apply', 'git', '--yes')).out, /stream_BROKEN\.json/);
  });

  it('reports a single copy, and a stream that lost its messages', async () => {
    assert.match((await run(0, 'assess')).out, /ORDERS +single copy[^]*Back up ORDERS/);
    await run(0, 'backup');
    await withClient(server.url, async (_, jsm) => {
      await jsm.streams.delete('ORDERS');
      await jsm.streams.add({ name: 'ORDERS' });
    });
    const { result } = await runWithJson<RecoveryReport>(exitCodes.degraded, 'assess');
    assert.equal(result.streams[0]?.verdict, 'behindBackup');
  });
});

describe('the connection of the command-line tool', () => {
  const { folder, env, run } = useTool();
  let server: NatsServer;
  before(async () => {
    server = await startNatsServer({ version, config: 'authorization { user: joe, password: s3cret }' });
    await withClient(server.url, (_, jsm) => jsm.streams.add({ name: 'ORDERS' }), { user: 'joe', pass: 's3cret' });
  });
  after(() => server.stop());

  it('takes the address and the password from variables or a file, and needs a name for the backups', async () => {
    Object.assign(env, { NATS_URL: server.url, NATS_USER: 'joe' });
    writeFileSync(folder('password'), 's3cret\n');
    assert.match((await run(2, 'backup', '--password-file', 'password')).log, /--name/);
    assert.match(
      (await run(2, 'backup', '--name', 'prod', '--password-file', 'typo')).log,
      /^--password, --password-file or NATS_PASSWORD cannot be used/,
    );
    await run(0, 'backup', '--name', 'prod', '--password-file', 'password');
    env['NATS_PASSWORD'] = 's3cret';
    await run(0, 'backup', '--name', 'prod');
    assert.deepEqual(readdirSync(folder('jetstream-backups')), ['prod']);
  });

  it("does not send a context's password to the address from --server", async () => {
    writeContextFiles(folder(), { prod: { url: server.url, user: 'joe', password: 's3cret' } });
    assert.match((await run(1, 'backup', '--context', 'prod', '--server', server.url)).log, /not sent[^]*unauthorized/);
  });

  it('warns that a context overrides NATS_URL, and refuses to write until a flag settles it', async () => {
    writeContextFiles(folder(), { prod: { url: server.url, user: 'joe', password: 's3cret' } });
    await withNatsServer({ version }, async ({ url }) => {
      Object.assign(env, { NATS_CONTEXT: 'prod', NATS_URL: url });
      assert.match((await run(0, 'backup')).log, /NATS_URL is set, but context "prod" takes precedence/);
      for (const command of ['restore', 'apply'])
        assert.match((await run(2, command, '--yes')).log, /--context prod .* --no-context/);
      assert.match((await run(0, 'restore', '--context', 'prod', '--existing', 'skip')).out, /1 skipped/);
      assert.match((await run(0, 'restore', '--no-context', '--name', 'prod', '--yes')).out, /Restored 1 stream/);
    });
  });
});
