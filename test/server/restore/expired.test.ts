import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { AckPolicy, nanos, RetentionPolicy, type StreamConfig } from 'nats';
import { rollBackStream } from '../../../src/engine/jobs/delete/rollback';
import { isServerVersionAtLeast } from '../../../src/engine/util/serverVersion';
import { plainSettings, restoreRequest, runRestore } from '../../support/engine/engineRun';
import { backUpStream } from '../../support/engine/replaceRun';
import { useTool } from '../../support/engine/useTool';
import { eventually } from '../../support/eventually';
import { eachCluster } from '../../support/servers/cluster';
import { eachServerTiered } from '../../support/servers/eachServer';
import { deleteStream, withClient } from '../../support/streams/sampleStreams';

const maxAgeMs = 5000;

function useExpiredBackups(url: () => string, replicas = 1) {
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
      assert.match(plan.streams[0]?.warnings.join() ?? '', /(\d) of \1 messages .* expired\. To keep .* max_age 0/);
      assert.equal((await readInfo(retention)).config.max_age, nanos(maxAgeMs));
      await withClient(url(), async (nc, jsm) => {
        // The consumer can run on another replica, which expires its own copies up to 2 s later (`resetAgeChk`, 2.15).
        await eventually(async () => assert.equal((await jsm.consumers.info(retention, 'WORKER')).num_pending, 0));
        assert.equal((await nc.jetstream().publish(`${retention}.d`)).seq, 4);
        assert.equal((await (await nc.jetstream().consumers.get(retention, 'WORKER')).next())?.seq, 4);
      });
    });
  }

  return { tool, backUpAndExpire, readInfo };
}

eachServerTiered('a stream whose messages have all expired', (server, version) => {
  const url = () => server().url;
  const { tool, backUpAndExpire, readInfo } = useExpiredBackups(url);

  it('is a success of the tool, whose advice keeps the messages', async () => {
    const set = await backUpAndExpire('LEADER', { max_msgs_per_subject: 1 });
    const restore = ['restore', set, '--server', url(), '--yes'];
    const { details, summary } = await tool.runWithJson(0, ...restore);
    assert.match(summary, /\(0 messages\).* matches the backup, without the 3 messages that had expired\.$/);
    assert.match(details.join('\n'), /LEADER: 3 messages had expired.*\n.*--config.*"max_age": 0.*--existing replace/);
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

  it('is rolled back from its safety backup', async () => {
    const set = await backUpAndExpire('UNDONE');
    await rollBackStream(restoreRequest(plainSettings(url()), set), set, 'UNDONE', () => undefined);
    assert.equal((await readInfo('UNDONE')).state.consumer_count, 1);
  });
});

eachCluster('a replicated stream whose messages have all expired', (cluster) => {
  useExpiredBackups(() => cluster().url, 3);
});
