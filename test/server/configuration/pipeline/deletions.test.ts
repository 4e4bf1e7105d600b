import assert from 'node:assert/strict';
import { existsSync, rmSync } from 'node:fs';
import { AckPolicy, type NatsConnection } from 'nats';
import type { RestoreConfigurationResult } from '../../../../src/engine';
import { applyConfiguration, planConfiguration } from '../../../../src/engine/jobs/recreate/configurationOperations';
import { isServerVersionAtLeast } from '../../../../src/engine/util/serverVersion';
import { groupDigits } from '../../../../src/engine/util/text/format';
import { answerOnTerminal } from '../../../support/cli/answerOnTerminal';
import { findPrintedCommand, useConfigurationTool } from '../../../support/cli/useConfigurationTool';
import { consumer, orders, other, useRetirement } from '../../../support/cli/useRetirement';
import { finishRun, plainSettings } from '../../../support/engine/engineRun';
import { eventually } from '../../../support/eventually';
import { eachCluster } from '../../../support/servers/cluster';
import { newestV1Version, newestVersion } from '../../../support/servers/tools';
import { withClient } from '../../../support/streams/sampleStreams';

/** Runs `work` while a client publishes to ORDERS, and returns the number of acknowledged messages. */
async function whilePublishing(nc: NatsConnection, work: () => Promise<unknown>): Promise<number> {
  const done = new AbortController();
  const publish = async () => {
    let count = 0;
    for (; !done.signal.aborted; count += 1) await nc.jetstream().publish('orders.new');
    return count;
  };
  const [count] = await Promise.all([publish(), work().finally(() => done.abort())]);
  return count;
}

for (const version of [newestV1Version, newestVersion]) {
  describe(`apply --delete on nats-server ${version}${version === newestVersion ? '' : ' @full'}`, () => {
    const tool = useRetirement(version);
    const { setUp, write, remove, retire, run, count, listStreams, listConsumers, runPrintedCommands } = tool;

    it('ends the drift of a consumer without a file, and succeeds again', async () => {
      await setUp();
      remove('old.json');
      assert.match((await run(5, 'drift', 'nats')).out, /apply .* --delete ORDERS\/old/);
      assert.match(await retire(0, 'ORDERS/old'), /Deleted consumer old of ORDERS\. Its safety backup is/);
      await run(0, 'drift', 'nats');
      assert.match(await tool.apply(0, '--delete', 'ORDERS/old'), /already deleted: consumer old of ORDERS/);
    });

    it('is not suggested by the drift of a backup set, which it would reject', async () => {
      await setUp();
      const { out } = await run(0, 'backup', '--directory', 'sets', '--exclude', 'OTHER', '--json');
      const { directory } = (JSON.parse(out) as { result: { directory: string } }).result;
      assert.doesNotMatch((await run(5, 'drift', directory, '--stream', 'OTHER')).out, /--delete/);
    });

    it('deletes a stream, and prints the command that brings it back @quick', async () => {
      await setUp();
      remove('old.json', 'orders.json');
      const output = await retire(0, 'ORDERS');
      assert.match(output, /Deleted stream ORDERS, with 20 messages/);
      assert.deepEqual(await listStreams(), ['OTHER']);
      await runPrintedCommands(output);
      assert.deepEqual([await count(), await listConsumers()], [20, ['old']]);
    });

    it('prints the commands that bring back a consumer of an interest stream and its messages', async () => {
      await setUp({ retention: 'interest' });
      remove('old.json');
      const output = await retire(0, 'ORDERS/old');
      assert.match(output, /Deletes 20 messages[^]*Deleted consumer old of ORDERS, with 20 messages/);
      assert.equal(await count(), 0);
      await runPrintedCommands(output);
      assert.equal((await tool.manage((jsm) => jsm.consumers.info('ORDERS', 'old'))).num_pending, 20);
    });

    it('creates the successor in an interest stream first, so that it keeps the messages', async () => {
      await setUp({ retention: 'interest' });
      remove('old.json');
      write({ 'new.json': consumer('new') });
      assert.match(await retire(0, 'ORDERS/old'), /Deleted consumer old of ORDERS\. /);
      assert.deepEqual([await count(), await listConsumers()], [20, ['new']]);
    });

    it('deletes the consumer of an interest stream whose publisher keeps running', async () => {
      await setUp({ retention: 'interest' });
      remove('old.json');
      await withClient(tool.url(), (nc) => whilePublishing(nc, () => retire(0, 'ORDERS/old')));
      assert.deepEqual(await listConsumers(), []);
    });

    for (const [need, fields] of Object.entries({
      'its subjects in a work queue': { retention: 'workqueue' },
      'its place below max_consumers': { max_consumers: 1 },
    })) {
      it(`deletes a consumer first if its successor needs ${need}`, async () => {
        await setUp(fields);
        remove('old.json');
        write({ 'new.json': consumer('new') });
        assert.match(await retire(0, 'ORDERS/old'), /It is deleted first/);
        assert.deepEqual([await count(), await listConsumers()], [20, ['new']]);
      });
    }

    it('deletes a stream first if its successor needs its subjects, and prints the restore into it', async () => {
      await setUp();
      remove('old.json', 'orders.json');
      write({ 'sales.json': { ...orders, name: 'SALES' } });
      const output = await retire(0, 'ORDERS');
      assert.deepEqual(await listStreams(), ['OTHER', 'SALES']);
      await tool.runInShell(`${findPrintedCommand(output)} --yes`);
      assert.equal(await count('SALES'), 20);
    });
  });
}

describe('the guards of apply --delete', () => {
  const tool = useRetirement(newestVersion);
  const { setUp, write, remove, retire, run, count, listStreams, listConsumers } = tool;

  it('keeps what is not named, and needs a confirmation for what is @quick', async () => {
    await setUp();
    remove('old.json', 'other.json');
    const { log } = await run(2, 'apply', 'nats', '--delete', 'ORDERS/old', '--yes', '--directory', 'backups');
    assert.match(log, /deletes consumers of 1 stream\. To proceed, add --confirm ORDERS/);
    const dryRun = await tool.plan(2, '--delete', 'ORDERS/old', '--check', '--directory', 'backups');
    assert.deepEqual(await listConsumers(), ['old']);
    await tool.runInShell(findPrintedCommand(dryRun));
    assert.deepEqual([await listStreams(), await listConsumers()], [['ORDERS', 'OTHER'], []]);
  });

  it('prints a command without updates after a dry run without them', async () => {
    await setUp();
    remove('old.json');
    const { out } = await run(0, 'apply', 'nats', '--delete', 'ORDERS/old', '--dry-run', '--directory', 'backups');
    assert.doesNotMatch(findPrintedCommand(out), /--update-streams/);
  });

  it('refuses an item that may have a file, is excluded or is not durable, and changes nothing @quick', async () => {
    await setUp();
    await tool.manage((jsm) =>
      jsm.consumers.add('ORDERS', { name: 'pod', ack_policy: AckPolicy.None, inactive_threshold: 600e9 }),
    );
    write({ 'added.json': { name: 'ADDED', subjects: ['added'] } });
    const assertRefused = async (reason: RegExp, source: string, name: string, ...args: string[]) => {
      const approval = ['--yes', '--confirm', 'ORDERS', '--directory', 'backups'];
      assert.match((await run(2, 'apply', source, '--delete', name, ...approval, ...args)).log, reason);
    };
    await assertRefused(/old\.json still needs it/, 'nats', 'ORDERS/old');
    remove('orders.json');
    await assertRefused(/old\.json still needs it/, 'nats', 'ORDERS');
    remove('old.json');
    await assertRefused(/not a whole configuration folder/, 'nats/other.json', 'ORDERS');
    await assertRefused(/pattern of --exclude-consumer/, 'nats', 'ORDERS/old', '--exclude-consumer', 'o*');
    await assertRefused(/selection of streams omits ORDERS/, 'nats', 'ORDERS', '--exclude', 'ORD*');
    await assertRefused(/the server manages it/, 'nats', 'ORDERS/pod');
    await assertRefused(/the server manages it/, 'nats', '$MQTT_sess');
    await assertRefused(/must be STREAM or STREAM\/CONSUMER/, 'nats', 'ORDERS/');
    await assertRefused(/is invalid/, 'nats', 'ORDERS/*');
    write({ 'broken.json': '{ "name": "ORDERS", "subjects": [' });
    await assertRefused(/broken\.json cannot be read/, 'nats', 'ORDERS');
    assert.deepEqual(
      [await listStreams(), await listConsumers()],
      [
        ['ORDERS', 'OTHER'],
        ['old', 'pod'],
      ],
    );
  });

  it('deletes a stream that --stream names although it has no file', async () => {
    await setUp();
    remove('old.json', 'orders.json');
    await retire(0, 'ORDERS', '--stream', 'ORDERS');
    assert.deepEqual(await listStreams(), ['OTHER']);
  });

  it('deletes nothing if the plan rejects another change @quick', async () => {
    await setUp({ retention: 'workqueue' });
    remove('old.json');
    write({ 'new.json': consumer('new'), 'other.json': { ...other, max_age: 1 } });
    assert.match(await retire(3, 'ORDERS/old'), /Did not delete consumer old of ORDERS, because another change/);
    assert.deepEqual(await listConsumers(), ['old']);
  });

  it('deletes nothing if another change fails when it is sent', async () => {
    await setUp();
    remove('old.json');
    write({ 'huge.json': { name: 'HUGE', max_bytes: 2 ** 52 } });
    assert.match(await retire(3, 'ORDERS/old'), /Did not delete consumer old of ORDERS, because another change/);
    assert.deepEqual(await listConsumers(), ['old']);
  });

  it('deletes nothing while another item is left different', async () => {
    await setUp({ retention: 'interest' });
    write({ 'new.json': consumer('new', { filter_subject: 'orders.paid' }) });
    await tool.apply(0);
    remove('old.json');
    write({ 'new.json': consumer('new', { filter_subject: 'orders.*' }) });
    const args = ['apply', 'nats', '--delete', 'ORDERS/old', '--confirm', 'ORDERS', '--directory', 'backups'];
    assert.match((await run(3, ...args, '--dry-run')).out, /cannot delete consumer old[^]*--update-streams/);
    assert.match((await run(3, ...args, '--yes')).out, /Did not delete consumer old.*--update-streams/);
    assert.deepEqual([await count(), await listConsumers()], [20, ['new', 'old']]);
  });

  it('keeps the origin of a new follower, and names the follower once it has caught up', async () => {
    await setUp();
    remove('old.json', 'orders.json');
    const sources = [{ name: 'ORDERS' }];
    const args = ['--update-streams', '--delete', 'ORDERS', '--yes', '--confirm', 'ORDERS', '--directory', 'backups'];
    write({ 'sales.json': { ...orders, name: 'SALES', sources } });
    assert.match((await run(2, 'apply', 'nats', ...args)).log, /because SALES has yet to copy its messages/);
    write({ 'sales.json': { name: 'SALES', sources }, 'other.json': { ...other, sources } });
    assert.match((await run(2, 'apply', 'nats', ...args)).log, /because (OTHER and SALES|SALES and OTHER) have yet/);
    await tool.apply(0);
    await eventually(async () => assert.equal(await count('SALES'), 20));
    write({ 'sales.json': { ...orders, name: 'SALES', sources }, 'other.json': other });
    assert.match(await retire(0, 'ORDERS'), /It is the origin of SALES\. /);
    assert.equal(await count('SALES'), 20);
  });

  it('advises a separate deletion if a consumer prevents the recreation of its stream', async () => {
    await setUp();
    write({ 'new.json': consumer('new') });
    await tool.apply(0);
    remove('old.json');
    write({ 'orders.json': { ...orders, retention: 'workqueue' } });
    assert.match(await retire(3, 'ORDERS/old', '--recreate'), /Did not delete.*with the previous file of ORDERS/);
    write({ 'orders.json': orders });
    await retire(0, 'ORDERS/old');
    write({ 'orders.json': { ...orders, retention: 'workqueue' } });
    await retire(0, 'ORDERS/old', '--recreate');
    assert.deepEqual([await count(), await listConsumers()], [20, ['new']]);
  });

  it('prints a plain restore of a stream whose successor has failed', async () => {
    await setUp();
    remove('old.json', 'orders.json');
    write({ 'sales.json': { ...orders, name: 'SALES', max_bytes: 2 ** 52 } });
    await tool.runPrintedCommands(await retire(3, 'ORDERS'));
    assert.deepEqual([await listStreams(), await count()], [['ORDERS', 'OTHER'], 20]);
  });

  it('does not make room for a successor in an interest stream, which would drop its messages', async () => {
    await setUp({ retention: 'interest', max_consumers: 1 });
    remove('old.json');
    write({ 'new.json': consumer('new') });
    await retire(3, 'ORDERS/old');
    assert.deepEqual([await count(), await listConsumers()], [20, ['old']]);
  });

  it('changes nothing without a folder for the safety backup, and prints a command that needs none @quick', async () => {
    await setUp();
    remove('old.json', 'orders.json');
    rmSync(tool.folder('jetstream-backups'), { recursive: true, force: true });
    const { log } = await run(2, 'apply', 'nats', '--delete', 'ORDERS', '--yes', '--confirm', 'ORDERS');
    assert.match(log, /persistent folder with --directory/);
    assert.deepEqual(await listStreams(), ['ORDERS', 'OTHER']);
    assert.match(
      await tool.runInShell(findPrintedCommand(log)),
      /Deleted stream ORDERS, with 20 messages\. That cannot be undone/,
    );
    assert.deepEqual([await listStreams(), existsSync(tool.folder('backups'))], [['OTHER'], false]);
  });

  for (const flag of ['--directory', '--safety-directory']) {
    it(`offers the position in the safety backup in ${flag} if a deleted consumer would return without it`, async () => {
      const late = { 'late.json': consumer('late', { deliver_policy: 'new' }) };
      write(late);
      await setUp();
      if (flag === '--directory') await run(0, 'backup', flag, 'backups');
      remove('late.json');
      const output = await tool.apply(0, '--delete', 'ORDERS/late', '--confirm', 'ORDERS', flag, 'backups');
      const [, safetyBackup] = /Its safety backup is (\S+)/.exec(output) ?? [];
      write(late);
      const refusal = await tool.apply(2, flag, 'backups');
      assert.ok(refusal.includes(`its position in the backup ${safetyBackup},`), refusal);
      assert.deepEqual(await listConsumers(), ['old']);
    });
  }

  it('deletes the last stream of a folder, which is otherwise rejected as empty', async () => {
    await setUp();
    remove('old.json', 'orders.json', 'other.json');
    assert.match((await run(1, 'apply', 'nats', '--yes')).log, /the folder is empty/);
    await retire(0, 'ORDERS', '--dry-run');
    await retire(0, 'ORDERS');
    assert.deepEqual(await listStreams(), ['OTHER']);
    assert.match(await retire(0, 'ORDERS'), /already deleted: stream ORDERS/);
  });

  it('counts the messages again before it asks for the name on a terminal @quick', async function () {
    if (process.platform !== 'linux') this.skip();
    await setUp();
    remove('other.json');
    write({ 'orders.json': { ...orders, max_msgs: 15 } });
    const publishAndAgree = async () => {
      await withClient(tool.url(), async (nc) => {
        for (const subject of ['orders.new', 'other', 'other']) await nc.jetstream().publish(subject);
      });
      return 'y';
    };
    const args = ['apply', 'nats', '--update-streams', '--delete', 'OTHER', '--directory', 'backups'];
    const { screen } = await answerOnTerminal(tool, args, {
      '[y/N]': publishAndAgree,
      'Stream OTHER will be deleted': 'OTHER',
      'ORDERS will': 'ORDERS',
    });
    assert.match(
      screen,
      /Deletes 5 messages[^]*be deleted, with 2 messages\. Type[^]*ORDERS will lose 6 messages\. Type/,
    );
  });

  it('asks for the name of the stream on a terminal', async function () {
    if (process.platform !== 'linux') this.skip();
    await setUp();
    remove('old.json');
    const args = ['apply', 'nats', '--delete', 'ORDERS/old', '--directory', 'backups'];
    const { screen } = await answerOnTerminal(tool, args, { '[y/N]': 'y', 'Type its name': 'ORDERS' });
    assert.match(screen, /Stream ORDERS will lose its consumer old[^]*1 deleted/);
  });

  it('reports the plan and the outcome as JSON', async () => {
    await setUp();
    remove('old.json', 'orders.json');
    const names = ['ORDERS', 'ORDERS/old', 'GONE'].flatMap((name) => ['--delete', name]);
    const args = ['apply', 'nats', ...names, '--yes', '--confirm', 'ORDERS', '--directory', 'backups'];
    const {
      deletions = [],
      deleted = [],
      onlyOnServer,
    } = (await tool.runWithJson<RestoreConfigurationResult>(0, ...args)).result;
    assert.deepEqual(
      deletions.map(({ stream, action }) => `${action} ${stream}`),
      ['delete ORDERS', 'absent GONE'],
    );
    assert.deepEqual([deleted.map((each) => each.deleted?.messages), onlyOnServer], [[20], undefined]);
  });
});

describe('a planned deletion', () => {
  const tool = useRetirement(newestVersion);

  it('keeps a consumer that another client has changed since the plan', async () => {
    await tool.setUp();
    tool.remove('old.json');
    const settings = plainSettings(tool.url());
    const request = { settings, source: tool.folder('nats'), updateStreams: true, delete: ['ORDERS/old'] };
    const { result: plan } = await finishRun((ctx) => planConfiguration(request, ctx));
    await tool.manage((jsm) => jsm.consumers.update('ORDERS', 'old', { description: 'in use again' }));
    const safety = { safetyFolder: tool.folder('safety'), parallel: 1, toolVersion: '0.0.0' };
    const applyRequest = { settings, safety, confirmed: ['ORDERS'], undoFolder: tool.folder('undo') };
    const { result } = await finishRun((ctx) => applyConfiguration(applyRequest, plan, ctx));
    assert.deepEqual([result.deleted?.[0]?.error?.code, await tool.listConsumers()], ['changedMeanwhile', ['old']]);
  });
});

eachCluster('apply in a cluster', (cluster) => {
  const { select, folder, write, apply } = useConfigurationTool();
  const confirmation = ['--confirm', 'ORDERS', '--directory', 'backups'];

  for (const [change, replicas, fields] of [
    ['scale-down', 3, { num_replicas: 1 }],
    ['new retention', 1, { retention: 'interest' }],
  ] as const) {
    it(`deletes a consumer whose replicas the ${change} of its stream has changed`, async function () {
      if ('retention' in fields && !isServerVersionAtLeast(cluster().version, 10)) this.skip();
      select(cluster().url);
      const name = `CHANGED${replicas}`;
      const stream = { name, subjects: [name], num_replicas: 3 };
      write({ 'stream.json': stream, 'old.json': consumer('old', { stream_name: name, num_replicas: replicas }) });
      await apply(0);
      rmSync(folder('nats', 'old.json'));
      write({ 'stream.json': { ...stream, ...fields } });
      const output = await apply(0, '--delete', `${name}/old`, '--confirm', name, '--directory', 'backups');
      assert.match(output, /Deleted consumer old/);
    });
  }

  it('loses no message of a running publisher when it renames the consumer of an interest stream, and counts a lower limit', async () => {
    select(cluster().url);
    const stream = { ...orders, retention: 'interest', num_replicas: 3 };
    write({ 'orders.json': stream, 'old.json': consumer('old') });
    await apply(0);
    rmSync(folder('nats', 'old.json'));
    write({ 'new.json': consumer('new') });
    await withClient(cluster().url, async (nc, jsm) => {
      const published = await whilePublishing(nc, () => apply(0, '--delete', 'ORDERS/old', ...confirmation));
      await eventually(async () => assert.equal((await jsm.consumers.info('ORDERS', 'new')).num_pending, published));
      write({ 'orders.json': { ...stream, max_msgs: 1 } });
      const count = groupDigits(published - 1);
      assert.match(await apply(0, ...confirmation), new RegExp(`Deleted ${count} messages from ORDERS`));
    });
  });
});
