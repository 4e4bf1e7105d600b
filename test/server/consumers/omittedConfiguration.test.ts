import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { SequenceInfo } from 'nats';
import { textOfWarning } from '../../../src/engine/jobs/run/planNotes';
import { assessRestore, type RestoreRequest } from '../../../src/engine';
import { planRestore } from '../../../src/engine/jobs/restore/plan/planRestore';
import { recreateConsumers } from '../../../src/engine/jobs/restore/upload/recreateConsumers';
import { withApi } from '../../../src/engine/jobs/server/withApi';
import { neverAborted } from '../../../src/engine/util/async/abort';
import { serverRules } from '../../../src/engine/nats/api/serverRules';
import { useTempDir } from '../../support/disk/tempDir';
import {
  backupRequest,
  finishRun,
  plainSettings,
  restoreRequest,
  runBackup,
  runRestore,
} from '../../support/engine/engineRun';
import { removeFromStreams } from '../../../src/engine/jobs/delete/removeFromStreams';
import {
  backUpStream,
  buildDeleteStreamRequest,
  planReplace,
  runReplace,
  runRollback,
} from '../../support/engine/replaceRun';
import { startCluster, type Cluster } from '../../support/servers/cluster';
import { eachServer } from '../../support/servers/eachServer';
import { hasArchiveV2, intermediateServerVersions, natsServerVersions } from '../../support/servers/tools';
import { useServerVersion } from '../../support/servers/useServerVersion';
import { waitTimeoutMs } from '../../support/waitTimeout';
import {
  consume,
  createConsumer,
  createNumberedStream,
  deleteConsumer,
  publishNumbered,
  readConsumer,
} from '../../support/streams/consumerClients';
import { deleteStream, withClient } from '../../support/streams/sampleStreams';

interface AppConsumer {
  name: string;
  /** The configuration that the application sends whenever it starts. */
  config: object;
  /** The sequence that it must receive next. */
  nextSeq: number;
}

/**
 * Creates a stream of 40 messages. After the first 20, it creates two consumers of each deliver policy, and one of each pair
 * later acknowledges five messages.
 */
async function createApplication(
  url: string,
  stream: string,
  replicas: number,
  fields: object,
): Promise<AppConsumer[]> {
  await createNumberedStream(url, stream, 20, { num_replicas: replicas });
  const tenth = await withClient(url, (_, jsm) => jsm.streams.getMessage(stream, { seq: 10 }));
  const starts = [
    [1, { deliver_policy: 'all' }],
    [21, { deliver_policy: 'new' }],
    // Without a filter, server 2.10.29 neither stores nor reports the start (`selectStartingSeqNo` returns early).
    [20, { deliver_policy: 'last', filter_subject: `${stream}.*` }],
    [19, { deliver_policy: 'last_per_subject', filter_subject: `${stream}.*` }],
    [7, { deliver_policy: 'by_start_sequence', opt_start_seq: 7 }],
    [10, { deliver_policy: 'by_start_time', opt_start_time: tenth.timestamp }],
  ] as const;
  const consumers = starts.flatMap(([seq, start]) => [
    { name: `unused-${start.deliver_policy}`, config: { ...start, ...fields }, nextSeq: seq },
    { name: `used-${start.deliver_policy}`, config: { ...start, ...fields }, nextSeq: seq + 5 },
  ]);
  for (const consumer of consumers) await createAwayFromLeader(url, stream, consumer);
  await publishNumbered(url, stream, 20);
  for (const { name } of consumers) if (name.startsWith('used')) await consume(url, stream, name, 5);
  return consumers;
}

/** A cluster places a consumer at random, and a V1 snapshot has only those on the stream's leader. */
async function createAwayFromLeader(url: string, stream: string, { name, config }: AppConsumer): Promise<void> {
  const { cluster } = await withClient(url, (_, jsm) => jsm.streams.info(stream));
  for (;;) {
    await createConsumer(url, stream, name, config);
    if (cluster?.replicas === undefined || (await readConsumer(url, stream, name)).cluster?.leader !== cluster.leader)
      return;
    await deleteConsumer(url, stream, name);
  }
}

/** Starts the application again, checks where each consumer continues, and returns those whose create call was rejected. */
async function restartApplication(url: string, stream: string, consumers: readonly AppConsumer[]): Promise<string[]> {
  await publishNumbered(url, stream, 1);
  const rejected: string[] = [];
  const received = [];
  for (const { name, config } of consumers) {
    await createConsumer(url, stream, name, config).catch(() => rejected.push(name));
    received.push(`${name} ${(await consume(url, stream, name, 1)).join()}`);
  }
  assert.deepEqual(
    received,
    consumers.map(({ name, nextSeq }) => `${name} ${nextSeq}`),
  );
  return rejected.sort();
}

function findConsumerNames(text = ''): string[] {
  return text.match(/\w*used-\w+/g)?.sort() ?? [];
}

for (const version of [...natsServerVersions, ...intermediateServerVersions])
  describe(`single-replica consumers of every deliver policy on a cluster of nats-server ${version}`, () => {
    useServerVersion(version);
    const folder = useTempDir();
    let cluster: Cluster;
    before(async () => (cluster = await startCluster({ version })));
    after(() => cluster.stop());
    const changed = serverRules(version)
      .policiesThatSkipOnReplicas.flatMap((policy) => [`unused-${policy}`, `used-${policy}`])
      .sort();

    it('keep their position in a restore, and every configuration that the result does not name @versions', async () => {
      const { url } = cluster;
      const consumers = await createApplication(url, 'RESTORED', 3, { num_replicas: 1 });
      const { result: backup } = await runBackup(
        backupRequest(plainSettings(url), folder(), { streams: ['RESTORED'] }),
      );
      assert.equal(backup.streams[0]?.missingConsumers.length, hasArchiveV2(version) ? 0 : consumers.length);
      await deleteStream(url, 'RESTORED');
      const [result] = (await runRestore(restoreRequest(plainSettings(url), backup.directory ?? ''))).result.streams;
      assert.deepEqual(await restartApplication(url, 'RESTORED', consumers), changed);
      assert.deepEqual([result?.compared, result?.differences, result?.changedConsumers ?? []], ['equal', [], changed]);
    });

    it('are named in the plan if they are in the archive and can skip messages on another replica @versions', async () => {
      const { url } = cluster;
      const consumers = await createApplication(url, 'ARCHIVED', 1, { num_replicas: 1 });
      const request = restoreRequest(plainSettings(url), await backUpStream(url, 'ARCHIVED', folder()));
      await deleteStream(url, 'ARCHIVED');
      const { result: plan } = await finishRun((ctx) => planRestore({ ...request, overrides: { replicas: 3 } }, ctx));
      assert.deepEqual(findConsumerNames(plan.streams[0]?.warnings.map(textOfWarning).join()), changed);
      await runRestore(request);
      assert.deepEqual(await restartApplication(url, 'ARCHIVED', consumers), []);
    });

    it('keep their position in a rollback, and every configuration that the result does not name @versions', async () => {
      const { url } = cluster;
      const consumers = await createApplication(url, 'ROLLED', 3, { num_replicas: 1 });
      const request = buildDeleteStreamRequest(url, 'ROLLED', folder());
      const [removed] = (await finishRun((ctx) => removeFromStreams(request, ctx))).result.streams;
      const savedIn = removed?.savedIn ?? assert.fail(removed?.error?.message);
      const nextSteps = await runRollback(url, 'ROLLED', savedIn);
      assert.deepEqual(await restartApplication(url, 'ROLLED', consumers), changed);
      assert.deepEqual(findConsumerNames(nextSteps.join()), changed);
    });
  });

eachServer('consumers that are saved only in the manifest', (server, version) => {
  const folder = useTempDir();

  /** Creates the set that a backup leaves if the server can take a snapshot only without consumers. */
  async function backUpIntoManifest(stream: string, changes: object = {}): Promise<string> {
    const { url } = server();
    const request = backupRequest(plainSettings(url), folder(), { streams: [stream], consumers: false });
    const { directory = '' } = (await runBackup(request)).result;
    const toPair = (pair: SequenceInfo) => ({ consumer: String(pair.consumer_seq), stream: String(pair.stream_seq) });
    const missingConsumers = (await withClient(url, (_, jsm) => jsm.consumers.list(stream).next())).map((info) => ({
      name: info.name,
      config: { ...info.config, ...changes },
      position: {
        delivered: toPair(info.delivered),
        ackFloor: toPair(info.ack_floor),
        ackPending: info.num_ack_pending,
        redelivered: 0,
      },
    }));
    const path = join(directory, 'manifest.json');
    const manifest = JSON.parse(readFileSync(path, 'utf8')) as { streams: [object] };
    writeFileSync(path, JSON.stringify({ ...manifest, streams: [{ ...manifest.streams[0], missingConsumers }] }));
    return directory;
  }

  async function deleteAndRestore(stream: string, set: string, options: Partial<RestoreRequest> = {}) {
    await deleteStream(server().url, stream);
    const { plan, result } = await runRestore(restoreRequest(plainSettings(server().url), set, options));
    const { status, summary, details } = assessRestore('prod', result);
    return {
      status,
      warnings: plan.streams[0]?.warnings.map(textOfWarning).join('\n') ?? '',
      report: [...details, summary].join('\n'),
      restored: result.streams[0],
    };
  }

  for (const [stream, options] of [
    ['PLAIN', {}],
    ['FILTERED', { filter: { subjects: ['FILTERED.*'] } }],
  ] as [string, Partial<RestoreRequest>][]) {
    it(`keep their configuration and position with every deliver policy in a ${stream.toLowerCase()} restore`, async () => {
      const consumers = await createApplication(server().url, stream, 1, {});
      const { status, report } = await deleteAndRestore(stream, await backUpIntoManifest(stream), options);
      assert.equal(status, 'ok', report);
      assert.deepEqual(await restartApplication(server().url, stream, consumers), []);
    });
  }

  it('are kept by a replace that continues after messages which arrived since its plan', async () => {
    const { url } = server();
    const consumers = await createApplication(url, 'REPLACED', 1, {});
    const folders = { source: await backUpIntoManifest('REPLACED'), safetyFolder: folder('safety') };
    const replace = await planReplace(url, 'REPLACED', folders);
    await publishNumbered(url, 'REPLACED', 5);
    const { differences, actual } = await runReplace(replace);
    assert.deepEqual([differences, actual?.lastSeq], [[], '45']);
    assert.deepEqual(await restartApplication(url, 'REPLACED', consumers), []);
  });

  it('are redirected in an inactive copy under a new name', async () => {
    const { url } = server();
    await createNumberedStream(url, 'PUSHED', 10);
    await createConsumer(url, 'PUSHED', 'C', { deliver_policy: 'new', deliver_subject: 'app.inbox' });
    await publishNumbered(url, 'PUSHED', 5);
    await deleteAndRestore('PUSHED', await backUpIntoManifest('PUSHED'), { renameTo: 'COPY', inactive: true });
    const { config } = await readConsumer(url, 'COPY', 'C');
    assert.equal(config.deliver_policy, 'new');
    assert.notEqual(config.deliver_subject, 'app.inbox');
    assert.deepEqual(await consume(url, 'COPY', 'C', 1), [11]);
  });

  it('receive their unacknowledged messages from an interest stream', async () => {
    const { url } = server();
    await createNumberedStream(url, 'INTEREST', 0, { retention: 'interest' });
    const config = { deliver_policy: 'new' };
    const consumers = [
      { name: 'fast', config, nextSeq: 9 },
      { name: 'slow', config, nextSeq: 3 },
    ];
    for (const { name } of consumers) await createConsumer(url, 'INTEREST', name, config);
    await publishNumbered(url, 'INTEREST', 10);
    for (const { name, nextSeq } of consumers) await consume(url, 'INTEREST', name, nextSeq - 1);
    await withClient(url, (nc) =>
      nc.request('$JS.API.CONSUMER.MSG.NEXT.INTEREST.slow', '1', { noMux: true, timeout: waitTimeoutMs }),
    );
    const { status, report } = await deleteAndRestore('INTEREST', await backUpIntoManifest('INTEREST'));
    assert.equal(status, 'ok', report);
    assert.deepEqual(await restartApplication(url, 'INTEREST', consumers), []);
  });

  it('do not fail their stream if the server rejects them', async () => {
    await createNumberedStream(server().url, 'REJECTED', 10);
    await createConsumer(server().url, 'REJECTED', 'C');
    const { status, restored } = await deleteAndRestore(
      'REJECTED',
      await backUpIntoManifest('REJECTED', { flow_control: true }),
    );
    assert.deepEqual([status, restored?.outcome, restored?.actual?.messages], ['incomplete', 'restored', 10]);
  });

  it('keep a start sequence that the stream has not reached', async () => {
    const { url } = server();
    const config = { deliver_policy: 'by_start_sequence', opt_start_seq: 60, mem_storage: true };
    await createNumberedStream(url, 'FUTURE', 40);
    await createConsumer(url, 'FUTURE', 'C', config);
    const { delivered } = await readConsumer(url, 'FUTURE', 'C');
    const { status, report, warnings } = await deleteAndRestore('FUTURE', await backUpStream(url, 'FUTURE', folder()));
    assert.equal(status, 'ok', report);
    assert.equal(/reaches their opt_start_seq: C\./.test(warnings), !hasArchiveV2(version), warnings);
    await publishNumbered(url, 'FUTURE', 20);
    assert.deepEqual(
      await restartApplication(url, 'FUTURE', [{ name: 'C', config, nextSeq: delivered.stream_seq + 1 }]),
      [],
    );
  });

  it('are named in the plan and the result exactly if memory storage forces another deliver policy @versions', async function () {
    if (hasArchiveV2(version)) this.skip();
    const { url } = server();
    const consumers = await createApplication(url, 'MEMORY', 1, { mem_storage: true });
    const { status, report, warnings, restored } = await deleteAndRestore(
      'MEMORY',
      await backUpStream(url, 'MEMORY', folder()),
    );
    const rejected = await restartApplication(url, 'MEMORY', consumers);
    assert.equal(rejected.length, serverRules(version).supportsConsumerReset ? 6 : 9);
    assert.deepEqual([status, restored?.changedConsumers?.toSorted()], ['ok', rejected]);
    assert.deepEqual(findConsumerNames(warnings), rejected);
    assert.match(
      report,
      / used-new \(opt_start_seq 26\)[^]*matches the backup, except for the configuration of \d consumers/,
    );
  });

  it('keep the deliver policy "new" with memory storage if they had caught up', async () => {
    const { url } = server();
    const config = { deliver_policy: 'new', mem_storage: true };
    await createNumberedStream(url, 'CURRENT', 10);
    await createConsumer(url, 'CURRENT', 'C', config);
    await deleteAndRestore('CURRENT', await backUpStream(url, 'CURRENT', folder()));
    assert.deepEqual(await restartApplication(url, 'CURRENT', [{ name: 'C', config, nextSeq: 11 }]), []);
  });

  it('miss no message that arrives just before they are created with the deliver policy "new"', async () => {
    const { url } = server();
    await createNumberedStream(url, 'RACED', 10);
    await createConsumer(url, 'RACED', 'C', { deliver_policy: 'new', mem_storage: true });
    await withApi({ settings: plainSettings(url) }, neverAborted, async (api) => {
      const saved = await api.listConsumers('RACED');
      await deleteConsumer(url, 'RACED', 'C');
      const create = api.createConsumer.bind(api);
      api.createConsumer = (...args) => publishNumbered(url, 'RACED', 1).then(() => create(...args));
      await recreateConsumers(api, (await api.streamInfo('RACED')).config, saved);
    });
    assert.deepEqual(await consume(url, 'RACED', 'C', 1), [11]);
  });
});
