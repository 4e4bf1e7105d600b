import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { AckPolicy, headers, nanos, RetentionPolicy, type StreamConfig } from 'nats';
import { textOfWarning } from '../../../src/engine/jobs/run/planNotes';
import { isServerVersionAtLeast } from '../../../src/engine/util/serverVersion';
import { backupRequest, plainSettings, restoreRequest, runBackup, runRestore } from '../../support/engine/engineRun';
import { backUpStream, runRollback } from '../../support/engine/replaceRun';
import { useTool } from '../../support/engine/useTool';
import { eventually } from '../../support/eventually';
import { eachCluster } from '../../support/servers/cluster';
import { eachServerTiered } from '../../support/servers/eachServer';
import { hasArchiveV2 } from '../../support/servers/tools';
import { deleteStream, withClient } from '../../support/streams/sampleStreams';
import { writeStreamFolder } from '../../support/streams/streamFolder';

const maxAgeMs = 5000;

function useExpiredBackups(url: () => string, version: string, replicas = 1) {
  const tool = useTool();
  const readInfo = (name: string) => withClient(url(), (_, jsm) => jsm.streams.info(name));
  // A server can fail to create a stream right after the account's last stream was deleted.
  before(() => withClient(url(), (_, jsm) => jsm.streams.add({ name: 'KEPT' })));

  /** Creates a stream with three messages. Its consumer has acknowledged the first and received the second. */
  const create = (name: string, config: Partial<StreamConfig> = {}) =>
    withClient(url(), async (nc, jsm) => {
      const limits = { max_age: nanos(maxAgeMs), num_replicas: replicas };
      await jsm.streams.add({ name, subjects: [`${name}.*`], ...limits, ...config });
      await jsm.consumers.add(name, { durable_name: 'WORKER', ack_policy: AckPolicy.Explicit });
      const consumer = await nc.jetstream().consumers.get(name, 'WORKER');
      for (const key of ['a', 'b', 'c']) await nc.jetstream().publish(`${name}.${key}`, key);
      await (await consumer.next())?.ackAck();
      await consumer.next();
    });

  /** Backs up a new stream, waits until its messages have expired, and deletes it. */
  async function backUpAndExpire(name: string, config: Partial<StreamConfig> = {}): Promise<string> {
    await create(name, config);
    const set = await backUpStream(url(), name, tool.folder('sets'));
    await eventually(async () => assert.ok((await readInfo(name)).state.first_seq > 3));
    await deleteStream(url(), name);
    return set;
  }

  for (const retention of [RetentionPolicy.Limits, RetentionPolicy.Workqueue]) {
    it(`is created with its configuration, sequence and consumer (${retention})`, async () => {
      const set = await backUpAndExpire(retention, { retention });
      const { plan, result } = await runRestore(restoreRequest(plainSettings(url()), set));
      const [stream] = result.streams;
      assert.deepEqual([stream?.outcome, stream?.compared], ['restored', 'equal'], JSON.stringify(stream));
      const messages = retention === RetentionPolicy.Limits ? 3 : 2;
      assert.deepEqual([stream?.expired, stream?.actual?.messages], [{ messages, exact: true }, 0]);
      assert.match(
        plan.streams[0]?.warnings.map(textOfWarning).join() ?? '',
        /(\d) of \1 messages .* expired\. To keep .* max_age 0/,
      );
      assert.equal((await readInfo(retention)).config.max_age, nanos(maxAgeMs));
      await withClient(url(), async (nc, jsm) => {
        // The consumer can run on another replica, which expires its own copies up to 2 s later (`resetAgeChk`, 2.15).
        await eventually(async () => assert.equal((await jsm.consumers.info(retention, 'WORKER')).num_pending, 0));
        assert.equal((await nc.jetstream().publish(`${retention}.d`)).seq, 4);
        assert.equal((await (await nc.jetstream().consumers.get(retention, 'WORKER')).next())?.seq, 4);
      });
    });
  }

  it('keeps a message that never expires', async function () {
    if (!isServerVersionAtLeast(version, 11)) this.skip();
    const allowsTtl: object = { allow_msg_ttl: true };
    await create('LASTING', allowsTtl);
    await withClient(url(), async (nc) => {
      const never = headers();
      never.set('Nats-TTL', 'never');
      await nc.jetstream().publish('LASTING.d', '', { headers: never });
      await nc.jetstream().publish('LASTING.e');
    });
    const set = await backUpStream(url(), 'LASTING', tool.folder('sets'));
    await eventually(async () => assert.equal((await readInfo('LASTING')).state.messages, 1));
    const { config } = await readInfo('LASTING');
    await deleteStream(url(), 'LASTING');
    const [stream] = (await runRestore(restoreRequest(plainSettings(url()), set))).result.streams;
    assert.deepEqual(
      [stream?.compared, stream?.expired?.messages, stream?.actual?.messages, stream?.nextSteps],
      ['equal', 4, 1, undefined],
    );
    const restored = await readInfo('LASTING');
    // A restore omits the server's own metadata.
    assert.deepEqual(
      [restored.state.first_seq, { ...restored.config, metadata: config.metadata }],
      [4, { metadata: undefined, ...config }],
    );
  });

  return { tool, create, backUpAndExpire, readInfo };
}

eachServerTiered('a stream whose messages have all expired', (server, version) => {
  const url = () => server().url;
  const { tool, create, backUpAndExpire, readInfo } = useExpiredBackups(url, version);

  it('is a success of the tool, whose advice keeps the messages', async () => {
    const set = await backUpAndExpire('LEADER', { max_msgs_per_subject: 1 });
    const restore = ['restore', set, '--server', url(), '--yes'];
    const { details, summary } = await tool.runWithJson(0, ...restore);
    assert.match(summary, /\(0 messages\).* has 0 of the 3 messages in the backup: max_age is 5 s\.$/);
    assert.match(
      details.join('\n'),
      /LEADER: 3 messages had expired.*\nNow restart.*\n.*--config.*"max_age": 0.*--existing replace/,
    );
    writeFileSync(tool.folder('keep.json'), '{"max_age": 0}');
    await tool.run(0, ...restore, '--config', 'keep.json', '--existing', 'replace', '--confirm', 'LEADER');
    assert.equal((await readInfo('LEADER')).state.messages, 3);
  });

  it('is restored if the server marks expired keys', async function () {
    if (!isServerVersionAtLeast(version, 11)) this.skip();
    const markers = { allow_msg_ttl: true, allow_rollup_hdrs: true, subject_delete_marker_ttl: nanos(60_000) };
    const set = await backUpAndExpire('MARKED', { max_msgs_per_subject: 1, ...markers });
    const [stream] = (await runRestore(restoreRequest(plainSettings(url()), set))).result.streams;
    assert.deepEqual([stream?.outcome, stream?.compared], ['restored', 'equal'], JSON.stringify(stream));
    assert.equal(stream?.expired?.messages, 3);
  });

  it('is restored from a chain of increments', async () => {
    await create('CHAIN', { max_age: nanos(2 * maxAgeMs) });
    const backUp = async () =>
      (
        await runBackup(
          backupRequest(plainSettings(url()), tool.folder('sets'), { streams: ['CHAIN'], incremental: true }),
        )
      ).result;
    await backUp();
    await withClient(url(), (nc) => nc.jetstream().publish('CHAIN.d'));
    const { directory = '', streams } = await backUp();
    assert.deepEqual(streams[0]?.increment, { messages: 1 }, streams[0]?.fullBecause);
    await eventually(async () => assert.equal((await readInfo('CHAIN')).state.messages, 0));
    await deleteStream(url(), 'CHAIN');
    const [stream] = (await runRestore(restoreRequest(plainSettings(url()), directory))).result.streams;
    assert.deepEqual(
      [stream?.compared, stream?.expired, stream?.actual?.lastSeq, stream?.actual?.consumers],
      ['equal', { messages: 4, exact: true }, '4', 1],
      JSON.stringify(stream),
    );
  });

  for (const storage of ['file', 'memory']) {
    it(`is empty when the restore ends, even if max_age is long (${storage})`, async function () {
      if (storage === 'memory' && !hasArchiveV2(version)) this.skip();
      const subjects = Array.from({ length: 2000 }, () => storage);
      const source = await writeStreamFolder(tool.folder(storage), {
        format: hasArchiveV2(version) ? 'v2' : 'v1',
        config: { name: storage, subjects: [storage], storage, retention: 'limits', max_age: nanos(3_600_000) },
        subjects,
        times: subjects.map(() => Date.now() - 7_200_000),
      });
      const [stream] = (await runRestore(restoreRequest(plainSettings(url()), source))).result.streams;
      assert.deepEqual(
        [stream?.compared, stream?.expired?.messages, stream?.actual?.messages],
        ['equal', 2000, 0],
        JSON.stringify(stream),
      );
    });
  }

  it('is rolled back from its safety backup', async () => {
    const set = await backUpAndExpire('UNDONE');
    await runRollback(url(), 'UNDONE', set);
    assert.equal((await readInfo('UNDONE')).state.consumer_count, 1);
  });
});

eachCluster('a replicated stream whose messages have all expired', (cluster, version) => {
  useExpiredBackups(() => cluster().url, version, 3);
});
