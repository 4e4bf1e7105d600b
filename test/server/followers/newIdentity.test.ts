import assert from 'node:assert/strict';
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { RetentionPolicy } from 'nats';
import { awaitConnection, createFollowers, readFollower } from '../../support/application/followers';
import { useFollowedStream } from '../../support/application/useFollowedStream';
import { useConfigurationTool } from '../../support/cli/useConfigurationTool';
import { eventually } from '../../support/eventually';
import { startCluster, type Cluster } from '../../support/servers/cluster';
import { newestVersion } from '../../support/servers/tools';
import { useServerVersion } from '../../support/servers/useServerVersion';
import { withClient } from '../../support/streams/sampleStreams';

describe(`a stream that sources a restored origin on a cluster of nats-server ${newestVersion}`, () => {
  const site = useFollowedStream(newestVersion, 3);

  it('repeats nothing after two recreations and a deploy without a message in between', async () => {
    await site.create(RetentionPolicy.Limits);
    const command = await site.prepare('recreation');
    await site.run(0, ...command);
    await awaitConnection(site.url(), ['ORDERS_ARCHIVE']);
    site.editFile('stream_ORDERS_consumer_worker.json', { max_waiting: 50 });
    await site.run(0, ...command);
    await site.checkAftermath();
  });

  it('repeats nothing after a leader change if the origin has no consumer', async () => {
    await site.create(RetentionPolicy.Limits);
    await withClient(site.url(), (_, jsm) => jsm.consumers.delete('ORDERS', 'worker'));
    rmSync(join(site.files(), 'stream_ORDERS_consumer_worker.json'));
    await site.run(0, ...(await site.prepare('merge')));
    await site.assertContinued();
    await site.checkAftermath({ checksWorker: false });
  });

  it('repeats nothing after a leader change if it was restored together with its origin', async () => {
    await site.create(RetentionPolicy.Limits);
    for (const name of await site.listStreams()) await withClient(site.url(), (_, jsm) => jsm.streams.delete(name));
    await site.run(0, 'restore');
    await site.assertContinued();
    await site.checkAftermath();
  });
});

describe(`a stream that sources an origin whose only server is lost, on nats-server ${newestVersion}`, () => {
  useServerVersion(newestVersion);
  const tool = useConfigurationTool();
  let cluster: Cluster;
  afterEach(() => cluster.stop());

  it('repeats nothing after the origin is replaced', async () => {
    cluster = await startCluster({ version: newestVersion, config: (server) => `server_tags: [${server}]` });
    const { url, name, servers } = cluster;
    const placeOn = (server: string) => ({ placement: { cluster: name, tags: [server] } });
    await withClient(url, (_, jsm) => jsm.streams.add({ name: 'ORDERS', ...placeOn('n3') }));
    const [, archive] = await createFollowers(url, 'ORDERS', placeOn('n1'));
    const publishAndCopy = async (payload: string) => {
      await withClient(url, (nc) => eventually(() => nc.jetstream().publish('ORDERS', payload, { msgID: payload })));
      return await readFollower(url, archive, payload);
    };
    await withClient(url, (nc) => nc.jetstream().publish('ORDERS', 'without an ID'));
    await publishAndCopy('before');
    tool.select(url);
    await tool.run(0, 'backup');
    await servers[2]?.end();
    await eventually(() => withClient(url, (_, jsm) => jsm.getAccountInfo()));

    const replace = ['--existing', 'replace', '--confirm', 'ORDERS', '--config', JSON.stringify(placeOn('n1'))];
    await tool.run(0, 'restore', '--stream', 'ORDERS', ...replace, '--assume-lost', 'ORDERS', '--yes');
    assert.deepEqual(await publishAndCopy('after'), ['without an ID', 'before', 'after']);
  });
});

describe(`a stream that sources a restored origin on nats-server ${newestVersion}`, () => {
  const site = useFollowedStream(newestVersion, 1);
  const deleteWorker = () => withClient(site.url(), (_, jsm) => jsm.consumers.delete('ORDERS', 'worker'));
  const runWithLostWorker = (command: string[]) =>
    site.startHeld(command, (step) => (step === 'directly after the upload' ? deleteWorker() : undefined)).ended;

  it('repeats nothing after the rollback of a merge', async () => {
    await site.create(RetentionPolicy.Interest);
    const command = await site.prepare('merge');
    assert.match((await runWithLostWorker(command)).out, /rolled back to/);
    await site.assertContinued();
    await site.run(0, ...command);
    await site.checkAftermath();
  });

  it('continues after the sequences of a merge that was rolled back, which it may have read', async () => {
    await site.create(RetentionPolicy.Interest);
    const command = [...(await site.prepare('merge')), '--next-sequence', '1001'];
    assert.match((await runWithLostWorker(command)).out, /rolled back to/);
    assert.equal((await site.readInfo()).state.last_seq, 1000);
    await site.assertContinued();
  });

  it('keeps no start if the upload fails', async () => {
    await site.create(RetentionPolicy.Limits);
    await withClient(site.url(), (_, jsm) => jsm.streams.delete('ORDERS'));
    const readStart = () =>
      withClient(
        site.url(),
        async (_, jsm) => (await jsm.streams.info('ORDERS_ARCHIVE')).config.sources?.[0]?.opt_start_seq,
      );
    const starts: unknown[] = [];
    const takeSubjects = async (request: string) => {
      const subjects = [/"subjects":\["([^"]*)"/.exec(request)![1]!];
      starts.push(await readStart());
      await withClient(site.url(), (_, jsm) => jsm.streams.add({ name: 'OTHER', subjects }));
    };
    const { out } = await site.startHeld(['repair', '--stream', 'ORDERS'], (step, traffic) =>
      step === 'before the upload' ? takeSubjects(traffic) : undefined,
    ).ended;
    assert.deepEqual([...starts, await readStart()], [31, undefined], out);
  });

  it('is named in the plan if it has started over with an origin that was created again', async () => {
    await site.create(RetentionPolicy.Limits);
    await withClient(site.url(), (_, jsm) => jsm.streams.delete('ORDERS'));
    await site.declare();
    await awaitConnection(site.url(), ['ORDERS_ARCHIVE']);
    const { out } = await site.run(0, 'restore', '--stream', 'ORDERS', '--existing', 'replace', '--dry-run');
    assert.match(out, /ORDERS_ARCHIVE may skip or repeat messages of the backup/);
  });
});

describe(`a sourcing stream that the user may not update on nats-server ${newestVersion}`, () => {
  const permissions = '{ publish: { deny: "$JS.API.STREAM.UPDATE.ORDERS_ARCHIVE" } }';
  const users = `{ user: app, password: secret, permissions: ${permissions} }, { user: admin, password: secret }`;
  const config = `authorization { users: [${users}] }\nno_auth_user: app`;
  const site = useFollowedStream(newestVersion, 1, config);

  it('is a difference of a restore, whose plan gives the start to set', async () => {
    await site.create(RetentionPolicy.Limits);
    const { out } = await site.run(3, ...(await site.prepare('restore')));
    assert.match(out, /ORDERS_ARCHIVE will copy all of ORDERS again.*set opt_start_seq 31 on source ORDERS/s);
    assert.match(out, /Check ORDERS_ARCHIVE for duplicates/);
  });

  it('is no difference if another user has set that start', async () => {
    await site.create(RetentionPolicy.Limits);
    const command = await site.prepare('restore');
    const sources = [{ name: 'ORDERS', opt_start_seq: 31 }];
    const admin = { user: 'admin', pass: 'secret' };
    await withClient(site.url(), (_, jsm) => jsm.streams.update('ORDERS_ARCHIVE', { sources }), admin);
    await site.run(0, ...command);
  });

  it('keeps its origin from being recreated with a new identity', async () => {
    await site.create(RetentionPolicy.Limits);
    site.editFile('stream_ORDERS_consumer_worker.json', { mem_storage: true });
    const { out } = await site.run(3, ...(await site.prepare('recreation')));
    assert.match(out, /ORDERS_ARCHIVE would copy all its messages again/);
  });
});
