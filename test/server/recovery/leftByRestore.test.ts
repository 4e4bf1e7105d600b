import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { connect, type NatsConnection } from 'nats';
import { assessRecovery } from '../../../src/engine/jobs/recovery/risks/assessRecovery';
import { cleanUpRestore } from '../../../src/engine/jobs/recovery/interrupted/cleanUpRestore';
import { finishRun, plainSettings } from '../../support/engine/engineRun';
import { eventually } from '../../support/eventually';
import { eachCluster } from '../../support/servers/cluster';
import { waitForLeaderWithMissingPeer } from '../../support/servers/waitForLeaderWithMissingPeer';
import { startPartialRestore, takeSnapshot } from '../../support/servers/rawArchive';
import { hasArchiveV2 } from '../../support/servers/tools';
import { withClient } from '../../support/streams/sampleStreams';

/**
 * Number of messages per stream. Fills more than one block of a V2 archive, so that a partial upload restores part of
 * the stream.
 */
const messageCount = 60;
const messageSize = 50_000;

eachCluster('leftovers of a failed restore', (cluster, version) => {
  const connections: NatsConnection[] = [];
  let uploadTimer: NodeJS.Timeout | undefined;

  before(async () => {
    const nc = await connect({ servers: cluster().url });
    connections.push(nc);
    const archive = await withClient(cluster().url, async (client, jsm) => {
      await jsm.streams.add({ name: 'SOURCE', subjects: ['source'], num_replicas: 3 });
      for (let id = 0; id < messageCount; id += 1)
        await eventually(() => client.jetstream().publish('source', randomBytes(messageSize)));
      return await takeSnapshot(client, 'SOURCE');
    });
    const half = archive.bytes.length / 2;
    const uploadPartialArchive = (name: string, num_replicas: number, upTo = half) =>
      startPartialRestore(nc, archive, { name, subjects: [name], num_replicas }, upTo);
    await uploadPartialArchive('ONE', 1);
    await uploadPartialArchive('THREE', 3);
    await uploadPartialArchive('USED', 3);
    const uploadSubject = await uploadPartialArchive('GOING', 1, 1000);
    let uploadOffset = 1000;
    uploadTimer = setInterval(
      () =>
        void nc
          .request(uploadSubject, archive.bytes.subarray(uploadOffset, (uploadOffset += 1)))
          .catch(() => undefined),
      500,
    );
    await withClient(cluster().url, async (_, jsm) => {
      for (const [name, num_replicas] of Object.entries({ KNOWN: 1, NEW1: 1, NEW3: 3 })) {
        await jsm.streams.add({ name, subjects: [name], num_replicas });
      }
    });
  });
  after(async () => {
    clearInterval(uploadTimer);
    for (const nc of connections) await nc.close();
  });

  it('are distinguished from new streams and restores in progress, and are deleted only if unused @versions', async () => {
    const singleReplicaLeftoverKind = hasArchiveV2(version) ? 'partial' : 'name';
    for (const name of ['THREE', 'USED'])
      await withClient(cluster().url, (nc) => waitForLeaderWithMissingPeer(nc, name));
    await withClient(cluster().url, (nc) => eventually(() => nc.jetstream().publish('USED', 'one')));
    const pastFailurePeriod = { began: '2026-01-01T00:00:00Z', ended: '2026-01-01T00:01:00Z' };
    const failures = new Map([
      ['KNOWN', { ...pastFailurePeriod, ended: new Date().toISOString() }],
      // This stream was created after its failed restore ended.
      ['NEW1', pastFailurePeriod],
    ]);
    const request = { settings: plainSettings(cluster().url), failures };
    const { streams } = (await finishRun((ctx) => assessRecovery(request, ctx))).result;
    assert.deepEqual(
      streams.flatMap(({ name, verdict, leftByRestore: leftover, command }) =>
        leftover === undefined ? [] : [[name, verdict, leftover.kind, command?.id]],
      ),
      [
        ['KNOWN', 'leftByRestore', 'empty', 'cleanUpRestore'],
        ['ONE', 'leftByRestore', singleReplicaLeftoverKind, 'cleanUpRestore'],
        ['THREE', 'leftByRestore', 'empty', 'cleanUpRestore'],
      ],
      streams.map(({ name, verdict, why }) => `${name} ${verdict}: ${why}`).join('\n'),
    );

    const used = streams.find(({ name }) => name === 'USED');
    assert.match(
      used?.why ?? '',
      /^n\d is online but not replicating the stream\. If this persists, .* restart that server/,
    );

    const allStreamNames = ['GOING', 'KNOWN', 'NEW1', 'NEW3', 'ONE', 'SOURCE', 'THREE', 'USED'];
    const cleaned = await finishRun((ctx) =>
      cleanUpRestore({ ...request, streams: allStreamNames, confirmed: allStreamNames }, ctx),
    );
    assert.deepEqual(
      cleaned.result.streams
        .filter(({ outcome }) => outcome !== 'notFound')
        .map(({ name, outcome }) => [name, outcome]),
      [
        ['KNOWN', 'removed'],
        ['ONE', 'removed'],
        ['THREE', 'removed'],
      ],
    );
    const names = await withClient(cluster().url, (_, jsm) => jsm.streams.names().next());
    assert.deepEqual(names.sort(), ['GOING', 'NEW1', 'NEW3', 'SOURCE', 'USED']);
  });
});
