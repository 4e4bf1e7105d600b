import assert from 'node:assert/strict';
import {
  AckPolicy,
  headers,
  RetentionPolicy,
  StorageType,
  type ConsumerConfig,
  type JetStreamClient,
  type StreamConfig,
} from 'nats';
import { planRestore } from '../../../src/engine/jobs/restore/plan/planRestore';
import { restore } from '../../../src/engine/jobs/restore/restore';
import type { RestoreOverrides } from '../../../src/engine/config/fields/overrides';
import {
  backupRequest,
  finishRun,
  plainSettings,
  restoreRequest,
  runBackup,
  runRestore,
} from '../../support/engine/engineRun';
import { isServerVersionAtLeast } from '../../../src/engine/util/serverVersion';
import { useTempDir } from '../../support/disk/tempDir';
import { eachServer } from '../../support/servers/eachServer';
import { deleteStream, withClient } from '../../support/streams/sampleStreams';
import { hasArchiveV2 } from '../../support/servers/tools';

const noop: (js: JetStreamClient) => Promise<void> = () => Promise.resolve();
const messageCount = 100;
const subjectCount = 5;

eachServer('a restore that the server reported as successful', (server, version) => {
  const folder = useTempDir();
  const settings = () => plainSettings(server().url);

  /** Creates a stream, backs it up and deletes it. Returns the backup directory. */
  async function backUpAndDelete(
    name: string,
    config: Partial<StreamConfig>,
    consumer?: Partial<ConsumerConfig>,
    publishExtraMessages = noop,
  ) {
    await withClient(server().url, async (nc, jsm) => {
      await jsm.streams.add({ name, subjects: [`${name}.*`], storage: StorageType.File, ...config });
      if (consumer !== undefined) await jsm.consumers.add(name, consumer);
      const js = nc.jetstream();
      await Promise.all(
        Array.from({ length: messageCount }, (_, id) => js.publish(`${name}.${id % subjectCount}`, `job ${id}`)),
      );
      await publishExtraMessages(js);
    });
    const { result } = await runBackup(backupRequest(settings(), folder(name), { streams: [name] }));
    await deleteStream(server().url, name);
    return result.directory ?? '';
  }

  it('succeeds if a subscriber has already consumed the messages of the work queue', async () => {
    const consumer = { durable_name: 'WORKER', ack_policy: AckPolicy.Explicit, deliver_subject: 'to.worker' };
    const set = await backUpAndDelete('JOBS', { retention: RetentionPolicy.Workqueue }, consumer);
    await withClient(server().url, async (nc) => {
      nc.subscribe('to.worker', { callback: (_, message) => void message.respond('+ACK') });
      await nc.flush();
      const { result, messages } = await runRestore(restoreRequest(settings(), set));
      const [stream] = result.streams;
      assert.equal(stream?.outcome, 'restored', stream?.error?.message);
      assert.deepEqual([stream.compared, stream.differences], ['equal', []]);
      assert.doesNotMatch(messages.join('\n'), /delete/i);
    });
  });

  it('succeeds if the overridden configuration retains fewer messages', async () => {
    const set = await backUpAndDelete('LAST', {});
    const overrides: RestoreOverrides = { config: { max_msgs_per_subject: 1 } };
    const [stream] = (await runRestore(restoreRequest(settings(), set, { overrides }))).result.streams;
    assert.equal(stream?.outcome, 'restored', stream?.error?.message);
    assert.deepEqual([stream.compared, stream.actual?.messages], ['equal', subjectCount]);
    assert.equal(stream.explained[0]?.because, 'max_msgs_per_subject is 1');
  });

  if (isServerVersionAtLeast(version, 11)) {
    it('counts the messages that may expire because of a per-message TTL', async () => {
      const set = await backUpAndDelete(
        'TTL',
        { allow_msg_ttl: true } as Partial<StreamConfig>,
        undefined,
        async (js) => {
          const ttl = headers();
          ttl.set('Nats-TTL', '1h');
          for (let id = 0; id < 7; id += 1) await js.publish('TTL.x', `${id}`, { headers: ttl });
          await js.publish('TTL.x', 'Nats-TTL: 1h', { headers: headers() });
        },
      );
      const { result: plan } = await finishRun((ctx) => planRestore(restoreRequest(settings(), set), ctx));
      assert.equal(plan.streams[0]?.upload?.summary.expiring, 7);
    });
  }

  // Restoring a V1 archive into memory storage yields an empty stream and a success reply. The plan normally rejects
  // such a restore.
  if (!hasArchiveV2(version)) {
    it('fails with restoredDiffers if the limits do not explain the missing messages', async () => {
      const set = await backUpAndDelete('LOST', {});
      const { result: plan } = await finishRun((ctx) => planRestore(restoreRequest(settings(), set), ctx));
      const [planned] = plan.streams;
      assert.ok(planned?.upload);
      const config = { ...planned.upload.config, storage: 'memory' as const, max_msgs: messageCount / 2 };
      const streams = [{ ...planned, trimmed: true, upload: { ...planned.upload, config } }];
      const { result } = await finishRun((ctx) => restore(restoreRequest(settings(), set), { ...plan, streams }, ctx));
      assert.equal(result.streams[0]?.error?.code, 'restoredDiffers');
      assert.equal(result.streams[0].actual?.messages, 0);
    });
  }
});
