import assert from 'node:assert/strict';
import { AckPolicy, StorageType, type JetStreamManager, type NatsConnection } from 'nats';
import { textOfWarning } from '../../../src/engine/jobs/run/planNotes';
import { readManifest } from '../../../src/engine/backupSet/manifest/manifestFile';
import { restore } from '../../../src/engine/jobs/restore/restore';
import { planRestore } from '../../../src/engine/jobs/restore/plan/planRestore';
import { eachCluster } from '../../support/servers/cluster';
import {
  backupRequest,
  finishRun,
  plainSettings,
  restoreRequest,
  runBackup,
  runRestore,
} from '../../support/engine/engineRun';
import { eventually } from '../../support/eventually';
import { waitTimeoutMs } from '../../support/waitTimeout';
import { readStream, withClient } from '../../support/streams/sampleStreams';
import { useTempDir } from '../../support/disk/tempDir';
import { hasArchiveV2 } from '../../support/servers/tools';

const messageCount = 200;

eachCluster('backup and restore', (cluster, version) => {
  const folder = useTempDir();
  const withClusterClient = <T>(body: (nc: NatsConnection, jsm: JetStreamManager) => Promise<T>) =>
    withClient(cluster().url, body);
  const settings = () => plainSettings(cluster().url);
  const backUp = async (stream: string) => {
    const request = backupRequest(settings(), folder('backups'), { streams: [stream] });
    const { result, messages: log } = await runBackup(request);
    assert.equal(result.streams[0]?.outcome, 'backedUp', result.streams[0]?.error?.message);
    return { backedUp: result.streams[0], set: result.directory ?? '', log: log.join('\n') };
  };

  // Each test uses its own stream name: if a stream is deleted soon after a restore, its consumers can reappear when
  // that name is restored again (observed on 2.14.9 and 2.15.2, also with the NATS CLI).
  afterEach(() =>
    withClusterClient(async (_, jsm) => {
      for (const name of await jsm.streams.names().next()) await jsm.streams.delete(name);
    }),
  );

  it('reports consumers that a snapshot omits, stores them in the manifest and recreates them', async () => {
    const remoteConsumers = await withClusterClient(async (nc, jsm) => {
      await createStream(nc, jsm, 'SHARED', 3);
      return await createSingleReplicaConsumers(nc, jsm);
    });
    const before = await readStream(cluster().url, 'SHARED');
    const { backedUp, set } = await backUp('SHARED');
    assert.deepEqual(backedUp.missingConsumers, hasArchiveV2(version) ? [] : remoteConsumers);
    const manifest = await readManifest(set);
    const manifestConsumers = manifest.streams[0]?.missingConsumers ?? [];
    assert.deepEqual(
      manifestConsumers.map(({ name }) => name),
      backedUp.missingConsumers,
    );
    for (const { name, config, position } of manifestConsumers) {
      assert.equal(config.durable_name, name);
      assert.equal(config.num_replicas, 1);
      assert.equal(position.ackFloor.stream, 10n);
    }

    await withClusterClient((_, jsm) => jsm.streams.delete('SHARED'));
    const { result, plan } = await runRestore(restoreRequest(settings(), set));
    assert.equal(plan.streams[0]?.expected.consumers, before.consumers.length);
    assert.equal(result.streams[0]?.outcome, 'restored', result.streams[0]?.error?.message);
    assert.deepEqual(result.streams[0].differences, []);
    assert.deepEqual(result.streams[0].actual, result.streams[0].expected);
    const after = await readStream(cluster().url, 'SHARED');
    assert.deepEqual(after.messages, before.messages);
    assert.deepEqual(
      after.consumers.map(({ name }) => name),
      before.consumers.map(({ name }) => name),
    );
    await withClusterClient(async (nc) => {
      for (const { name } of after.consumers) {
        const consumer = await nc.jetstream().consumers.get('SHARED', name);
        assert.equal((await consumer.info(true)).config.num_replicas, 1);
        assert.equal((await consumer.next())?.seq, 11, `${name} resumes after its ack floor`);
      }
    });
  });

  it('restores with three replicas and waits for consumers that the cluster creates one by one', async () => {
    const names = Array.from({ length: 24 }, (_, index) => `DURABLE-${String(index + 1).padStart(2, '0')}`);
    await withClusterClient(async (nc, jsm) => {
      await createStream(nc, jsm, 'WIDE', 1);
      for (const name of names) {
        await jsm.consumers.add('WIDE', { durable_name: name, ack_policy: AckPolicy.Explicit });
      }
      const consumer = await nc.jetstream().consumers.get('WIDE', 'DURABLE-07');
      for await (const message of await consumer.fetch({ max_messages: 30, expires: waitTimeoutMs })) {
        // Skip odd sequences above 20 to create an ack floor with gaps above it.
        if (message.seq <= 20 || message.seq % 2 === 0) await message.ackAck();
      }
    });
    const before = await readStream(cluster().url, 'WIDE');
    assert.deepEqual(
      before.consumers.map(({ name }) => name),
      names,
    );
    const { backedUp, set, log } = await backUp('WIDE');
    assert.deepEqual(backedUp.missingConsumers, [], 'all consumers are on the same server as the stream');
    assert.deepEqual(backedUp.rolledBackConsumers, hasArchiveV2(version) ? ['DURABLE-07'] : undefined, log);

    await withClusterClient((_, jsm) => jsm.streams.delete('WIDE'));
    const { result } = await runRestore(restoreRequest(settings(), set, { overrides: { replicas: 3 } }));
    assert.equal(result.streams[0]?.outcome, 'restored', result.streams[0]?.error?.message);
    assert.deepEqual(result.streams[0].differences, []);
    assert.deepEqual(result.streams[0].actual, result.streams[0].expected);
    // In a cluster, a nats-server 2.15.2 snapshot saves each consumer as if it had delivered nothing beyond its ack
    // floor.
    const countRemaining = (floor: number) => before.messages.filter(({ seq }) => seq > floor).length;
    const consumers = before.consumers.map((each) => ({
      ...each,
      delivered: each.ackFloor,
      ackPending: 0,
      pending: countRemaining(each.ackFloor.stream),
    }));
    const expected = hasArchiveV2(version) ? { ...before, consumers } : before;
    // The pending count is 0 until the consumer has a leader.
    await eventually(async () => assert.deepEqual(await readStream(cluster().url, 'WIDE'), expected));
    const replicas = await eventually(async () => {
      const { cluster: group, config } = await withClusterClient((_, jsm) => jsm.streams.info('WIDE'));
      assert.equal(config.num_replicas, 3);
      assert.ok(group?.leader);
      assert.ok(
        group.replicas?.every((replica) => replica.current),
        'each replica has caught up',
      );
      return group.replicas;
    });
    assert.equal(replicas?.length, 2);
  });

  it('can replace a three-replica stream and restore a copy of it under a new name @quick', async () => {
    await withClusterClient(async (nc, jsm) => {
      await createStream(nc, jsm, 'SPREAD', 3);
      await jsm.consumers.add('SPREAD', { durable_name: 'DONE', ack_policy: AckPolicy.Explicit });
      const consumer = await nc.jetstream().consumers.get('SPREAD', 'DONE');
      for await (const message of await consumer.fetch({ max_messages: 10, expires: waitTimeoutMs }))
        await message.ackAck();
    });
    const { set } = await backUp('SPREAD');
    const saved = await readStream(cluster().url, 'SPREAD');
    await withClusterClient((nc) => nc.jetstream().publish('SPREAD.1', 'after the backup'));

    const replaceOptions = { safetyFolder: folder('safe'), toolVersion: '0.0.0' };
    const request = restoreRequest(settings(), set, { existing: 'replace', confirmedDeletions: ['SPREAD'] });
    const { result: plan } = await finishRun((ctx) => planRestore(request, ctx));
    const { result } = await finishRun((ctx) => restore({ ...request, ...replaceOptions }, plan, ctx));
    const [replaced] = result.streams;
    assert.deepEqual([replaced?.replaced?.now, replaced?.compared], ['replaced', 'equal'], replaced?.error?.message);
    const continued = { ...saved, lastSeq: saved.lastSeq + 1 };
    await eventually(async () => assert.deepEqual(await readStream(cluster().url, 'SPREAD'), continued));

    const overrides = { config: { subjects: ['beside.*'] } };
    const { result: again } = await runRestore(restoreRequest(settings(), set, { renameTo: 'BESIDE', overrides }));
    assert.equal(again.streams[0]?.compared, 'equal', again.streams[0]?.error?.message);
    await eventually(async () => assert.deepEqual(await readStream(cluster().url, 'BESIDE'), saved));
  });

  it('warns in the plan that only the cluster can determine whether a placement is satisfiable', async () => {
    await withClusterClient((nc, jsm) => createStream(nc, jsm, 'PLACED', 1));
    const { set } = await backUp('PLACED');
    await withClusterClient((_, jsm) => jsm.streams.delete('PLACED'));
    const unplaceable = restoreRequest(settings(), set, { overrides: { tags: ['nowhere'] } });
    const { plan, result } = await runRestore(unplaceable);
    assert.match(result.streams[0]?.error?.message ?? 'the cluster accepted the stream', /10005/);
    assert.match(
      plan.streams[0]?.warnings.map(textOfWarning).join() ?? '',
      /there is a server with tags nowhere.*fails before any data is sent/,
    );
    const withoutPlacement = await runRestore(restoreRequest(settings(), set));
    assert.deepEqual(withoutPlacement.plan.streams[0]?.warnings.map(textOfWarning), []);
    assert.equal(
      withoutPlacement.result.streams[0]?.outcome,
      'restored',
      withoutPlacement.result.streams[0]?.error?.message,
    );
  });
});

/** Creates a stream whose messages have IDs, and deletes three of the messages. */
async function createStream(nc: NatsConnection, jsm: JetStreamManager, name: string, replicas: number): Promise<void> {
  await jsm.streams.add({ name, subjects: [`${name}.*`], storage: StorageType.File, num_replicas: replicas });
  const js = nc.jetstream();
  for (let id = 1; id <= messageCount; id += 1)
    await js.publish(`${name}.${id % 9}`, `body ${id}`, { msgID: `id-${id}` });
  for (const seq of [50, 51, 99]) await jsm.streams.deleteMessage(name, seq);
}

/**
 * Creates single-replica consumers, each with ten acknowledged messages. Creates at least five, and continues until one
 * is on the stream leader's server and one is on another server.
 *
 * @returns The sorted names of the consumers on other servers.
 */
async function createSingleReplicaConsumers(nc: NatsConnection, jsm: JetStreamManager): Promise<string[]> {
  const leader = (await jsm.streams.info('SHARED')).cluster?.leader;
  assert.ok(leader);
  const locationsByConsumer = new Map<string, string>();
  for (let id = 1; id <= 5 || new Set(locationsByConsumer.values()).size < 2; id += 1) {
    const name = `LONELY-${String(id).padStart(2, '0')}`;
    await jsm.consumers.add('SHARED', { durable_name: name, ack_policy: AckPolicy.Explicit, num_replicas: 1 });
    const consumer = await nc.jetstream().consumers.get('SHARED', name);
    for await (const message of await consumer.fetch({ max_messages: 10, expires: waitTimeoutMs }))
      await message.ackAck();
    const consumerLocation = (await consumer.info()).cluster?.leader;
    locationsByConsumer.set(name, consumerLocation === leader ? 'here' : 'elsewhere');
  }
  return [...locationsByConsumer]
    .filter(([, consumerLocation]) => consumerLocation === 'elsewhere')
    .map(([name]) => name);
}
