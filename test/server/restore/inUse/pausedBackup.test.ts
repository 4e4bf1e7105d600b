import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { AckPolicy, RetentionPolicy, type NatsConnection } from 'nats';
import { createArchiveVerifier } from '../../../../src/engine/archive/open';
import { removeFromStreams } from '../../../../src/engine/jobs/delete/removeFromStreams';
import { findOperations } from '../../../../src/engine/jobs/journal/findOperations';
import { resolutionsOf } from '../../../../src/engine/jobs/journal/resolutionsOf';
import { planPointInTime } from '../../../../src/engine/jobs/restore/planPointInTime';
import { restore } from '../../../../src/engine/jobs/restore/restore';
import { rollBackToPoint } from '../../../../src/engine/jobs/restore/rollBackToPoint';
import { useTempDir } from '../../../support/disk/tempDir';
import { finishRun } from '../../../support/engine/engineRun';
import {
  backUpStream,
  buildDeleteStreamRequest,
  planReplace,
  readBackupPayloads,
  runReplace,
} from '../../../support/engine/replaceRun';
import { useTool } from '../../../support/engine/useTool';
import { eventually } from '../../../support/eventually';
import { eachCluster } from '../../../support/servers/cluster';
import { eachServerTiered } from '../../../support/servers/eachServer';
import { startRelay, type Relay } from '../../../support/servers/network/relay';
import { newestV1Version } from '../../../support/servers/tools';
import { withDamagedStream } from '../../../support/streams/damagedStream';
import { deleteStream, withClient } from '../../../support/streams/sampleStreams';
import { matrixUnless } from '../../../support/tiers';

type Activity = (nc: NatsConnection) => Promise<unknown>;

/** Runs `test` while a client publishes to stream S and repeats the other activities. Their errors are expected. */
function whileInUse<T>(url: string, activities: Activity[], test: (acknowledged: string[]) => Promise<T>): Promise<T> {
  return withClient(url, async (nc) => {
    const acknowledged: string[] = [];
    const publish: Activity = async () => {
      const payload = crypto.randomUUID();
      await nc.jetstream().publish(`s.${payload}`, payload);
      acknowledged.push(payload);
    };
    const repeat = async (activity: Activity) => {
      for (; !nc.isClosed(); await delay(10)) await activity(nc).catch(() => undefined);
    };
    for (const activity of [publish, ...activities]) void repeat(activity);
    return await test(acknowledged);
  });
}

function useBusyStream(url: () => string, replicas: number) {
  const temp = useTempDir();
  let relay: Relay;
  let onPausedSnapshot: (() => Promise<unknown>) | undefined;
  beforeEach(async () => {
    let isPaused = false;
    const hold = (bytes: Buffer) => {
      isPaused ||= /"name":"S".*_JETSTREAM_BACKUP_PAUSED_/.test(bytes.toString());
      const action = isPaused && bytes.includes('STREAM.SNAPSHOT.S') ? onPausedSnapshot : undefined;
      if (action !== undefined) onPausedSnapshot = undefined;
      return action?.();
    };
    relay = await startRelay({ target: new URL(url()).host, hold });
  });
  afterEach(() => Promise.all([relay.cut(), deleteStream(url(), 'S').catch(() => undefined)]));
  return {
    temp,
    target: () => buildDeleteStreamRequest(relay.url, 'S', temp('safe')),
    readConfig: () => withClient(url(), async (_, jsm) => (await jsm.streams.info('S')).config),
    /** Runs `action` once, after the stream was paused and before its snapshot starts. */
    whilePaused: (action: () => Promise<unknown>) => (onPausedSnapshot = action),
    /** Creates and backs up the stream, and plans its replace. */
    async plan(config: object = {}, megabytes = 0) {
      await withClient(url(), async (nc, jsm) => {
        await jsm.streams.add({ name: 'S', subjects: ['s.*'], num_replicas: replicas, ...config });
        await jsm.consumers.add('S', { durable_name: 'worker', ack_policy: AckPolicy.Explicit });
        // A replica of an interest stream discards messages until it has the consumer, and would be a short leader.
        await eventually(async () => {
          const { cluster } = await jsm.consumers.info('S', 'worker');
          assert.equal(cluster?.replicas?.filter(({ current }) => current).length ?? 0, replicas - 1);
        });
        await nc.jetstream().publish('s.first', 'first');
        for (let count = 0; count < megabytes; count++) await nc.jetstream().publish('s.large', randomBytes(1e6));
      });
      const folders = { source: await backUpStream(url(), 'S', temp('sets')), safetyFolder: temp('safe') };
      return await planReplace(relay.url, 'S', folders);
    },
  };
}

function itToleratesActivity(
  url: () => string,
  version: string,
  stream: ReturnType<typeof useBusyStream>,
  replicas = 1,
): void {
  const acknowledge: Activity = async (nc) => {
    const consumer = await nc.jetstream().consumers.get('S', 'worker');
    (await consumer.next({ expires: 1000 }))?.ack();
    // The worker is slower than the publisher, so it still has a backlog during the pause.
    await delay(100);
  };
  const createDurable: Activity = async (nc) =>
    (await nc.jetstreamManager()).consumers.add('S', { durable_name: 'newer', ack_policy: AckPolicy.Explicit });
  const watchBriefly: Activity = async (nc) => {
    const { consumers } = await nc.jetstreamManager();
    const { name } = await consumers.add('S', { ack_policy: AckPolicy.None, mem_storage: true, num_replicas: 1 });
    await delay(50);
    await consumers.delete('S', name);
  };
  for (const [title, config, activities] of [
    ['a worker acknowledges jobs', { retention: RetentionPolicy.Workqueue }, [acknowledge]],
    ['a worker acknowledges an interest stream', { retention: RetentionPolicy.Interest }, [acknowledge]],
    ['watchers come and go', {}, [watchBriefly, watchBriefly]],
    ['it has an idle source', { sources: [{ name: 'IDLE' }] }, []],
    ['a client keeps creating a durable consumer that the backup lacks', {}, [createDurable]],
    ['messages expire', { max_age: 2e9 }, []],
    ['the server stores markers for expired messages', { max_age: 2e9, subject_delete_marker_ttl: 60e9 }, []],
  ] as const) {
    it(`is replaced after one pause while ${title}${matrixUnless(replicas === 1 || 'retention' in config)}`, async function () {
      if ('subject_delete_marker_ttl' in config && version.startsWith('2.9.')) this.skip();
      // That server cannot close an interest stream, so its replace is rejected. See openUpload.test.ts.
      if ('retention' in config && config.retention === RetentionPolicy.Interest && version.startsWith('2.9.'))
        this.skip();
      const planned = await stream.plan(config);
      // The pause lasts until messages have expired.
      if ('max_age' in config) stream.whilePaused(() => delay(config.max_age / 1e6));
      const { error, differences, replaced } = await whileInUse(url(), [...activities], () => runReplace(planned));
      assert.deepEqual([error, differences, replaced?.reusedSequences], [undefined, [], undefined]);
      assert.equal(replaced?.steps.filter(({ step }) => step === 'backUp').length, 2);
    });
  }
}

eachCluster('a stream in use', (cluster, version) => {
  const url = () => cluster().url;
  itToleratesActivity(url, version, useBusyStream(url, 3), 3);
});

eachServerTiered('a stream in use', (server, version) => {
  const url = () => server().url;
  const stream = useBusyStream(url, 1);
  const tool = useTool();
  const readOperations = () => findOperations(stream.temp('safe'));
  itToleratesActivity(url, version, stream);

  it('is deleted after a safety backup with every acknowledged message and its real subjects @quick', async () => {
    await stream.plan({}, 2);
    await whileInUse(url(), [], async (acknowledged) => {
      const [result] = (await finishRun((ctx) => removeFromStreams(stream.target(), ctx))).result.streams;
      const { outcome, error, savedIn = '', pausedSeconds = 0 } = result ?? {};
      assert.deepEqual([outcome, error, pausedSeconds > 0], ['removed', undefined, true]);
      assert.deepEqual((await readBackupPayloads(url(), savedIn)).slice(3), acknowledged);
      const read = (...path: string[]) => readFileSync(join(savedIn, ...path));
      for (const file of ['config/stream_S.json', 'data/S/backup.json'])
        assert.match(read(file).toString(), /"subjects": \[\s*"s\.\*"\s*\]/);
      const verifier = createArchiveVerifier();
      verifier.write(read('data/S', readdirSync(join(savedIn, 'data/S')).find((name) => name.endsWith('.s2')) ?? ''));
      const { format, config } = verifier.end();
      assert.deepEqual(config?.subjects, format === 'v1' ? ['s.*'] : undefined);
    });
  });

  it('gets its configuration back if the replace is canceled during the pause @versions', async () => {
    const planned = await stream.plan(version.startsWith('2.9.') ? {} : { subject_delete_marker_ttl: 60e9 });
    const before = await stream.readConfig();
    const cancel = new AbortController();
    stream.whilePaused(() => Promise.resolve(cancel.abort()));
    const { outcome, replaced } = await whileInUse(url(), [], () => runReplace(planned, cancel.signal));
    assert.deepEqual([outcome, replaced?.now], ['cancelled', 'asItWas']);
    assert.deepEqual(await stream.readConfig(), before);
    assert.deepEqual((await readOperations()).operations, []);
  });

  it('is kept if it has no fence and its application tries to create it during the pause', async () => {
    const planned = await stream.plan({ sources: [{ name: 'IDLE' }] });
    const create: Activity = (nc) => nc.request('$JS.API.STREAM.CREATE.S', '{"name":"S","subjects":["s.*"]}');
    const { error, replaced } = await whileInUse(url(), [create], () => runReplace(planned));
    assert.match(error?.message ?? '', /tried to create it.*Stop the application/);
    assert.deepEqual([replaced?.now, (await stream.readConfig()).subjects], ['asItWas', ['s.*']]);
  });

  it('gets its subjects back if the terminal of the tool closes during the pause', async () => {
    const { request } = await stream.plan();
    await whileInUse(url(), [], async () => {
      const args = ['--server', request.settings.servers.join(), '--existing', 'replace', '--confirm', 'S', '--yes'];
      const { child, ended } = tool.start('restore', request.source, ...args);
      stream.whilePaused(() => (child.kill('SIGHUP'), ended));
      assert.equal((await ended).code, 130);
    });
    assert.deepEqual((await stream.readConfig()).subjects, ['s.*']);
  });

  it('is paused again if its application sets the subjects back during the pause', async () => {
    await stream.plan();
    stream.whilePaused(() => withClient(url(), (_, jsm) => jsm.streams.update('S', { subjects: ['s.*'] })));
    await whileInUse(url(), [], async (acknowledged) => {
      const { result, messages } = await finishRun((ctx) => removeFromStreams(stream.target(), ctx));
      assert.equal(messages.filter((text) => text.includes('Pausing its intake')).length, 2);
      assert.deepEqual(await readBackupPayloads(url(), result.streams[0]?.savedIn ?? ''), ['first', ...acknowledged]);
    });
  });

  it("does not wait for another client's snapshot while it is paused @versions", async function () {
    if (version.startsWith('2.15.')) this.skip();
    const { request, plan } = await stream.plan({}, 30);
    await withClient(url(), async (nc) => {
      // A snapshot whose chunks are never acknowledged occupies the stream until the server aborts it.
      nc.subscribe('stalled', { callback: () => undefined });
      stream.whilePaused(() =>
        nc.request('$JS.API.STREAM.SNAPSHOT.S', '{"deliver_subject":"stalled"}', { timeout: 30_000 }),
      );
      const { result, messages } = await whileInUse(url(), [], () => finishRun((ctx) => restore(request, plan, ctx)));
      assert.equal(result.streams[0]?.outcome, 'restored', messages.join('\n'));
      assert.match(messages.join('\n'), /cannot stay paused, because another client is taking a snapshot/);
    });
  });

  it('has a record that can only be rolled back until the safety backup of a rollback exists', async () => {
    await stream.plan();
    let resolutions: unknown;
    stream.whilePaused(async () => (resolutions = (await readOperations()).operations.map(resolutionsOf)));
    const request = { ...stream.target(), stream: 'S', until: { seq: 0n }, confirmed: ['S'] };
    await whileInUse(url(), [], async () => {
      assert.equal((await finishRun((ctx) => planPointInTime(request, ctx))).result.isGrowing, true);
      assert.equal((await finishRun((ctx) => rollBackToPoint(request, ctx))).result.streams[0]?.outcome, 'restored');
    });
    assert.deepEqual(resolutions, [['rollBack']]);
  });
});

describe('a damaged stream in use', () => {
  const temp = useTempDir();

  it('accepts messages while the user is prompted, which happens once', () =>
    withDamagedStream({ version: newestV1Version, messages: 10_000 }, async ({ url, damage }) => {
      const folders = { source: await backUpStream(url, 'S', temp('sets')), safetyFolder: temp('safe') };
      await damage(5, 'body');
      const subjects: string[][] = [];
      const confirmDamaged = () =>
        withClient(url, async (_, jsm) => subjects.push((await jsm.streams.info('S')).config.subjects) > 0);
      const planned = await planReplace(url, 'S', folders, { confirmDamaged });
      const { error, replaced } = await whileInUse(url, [], () => runReplace(planned));
      assert.deepEqual([error, replaced?.now, subjects], [undefined, 'replaced', [['s.*']]]);
      assert.ok(replaced?.unverifiedCopy);
    }));
});
