import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import {
  connect,
  AckPolicy,
  DiscardPolicy,
  headers,
  RetentionPolicy,
  StorageType,
  type KV,
  type KvOptions,
  type NatsConnection,
} from 'nats';
import { wereExpiredOrConsumed } from '../../../src/engine/jobs/backup/snapshot/completeSnapshot';
import { assessBackup } from '../../../src/engine/jobs/backup/assessBackup';
import { readRestorePoints } from '../../support/engine/catalogRun';
import type { ConnectionSettings } from '../../../src/engine/model';
import type { BackupResult } from '../../../src/engine/results/runResults';
import { useTempDir } from '../../support/disk/tempDir';
import { backUpWithPauses } from '../../support/engine/backUpWithPauses';
import { backupRequest, plainSettings, restoreRequest, runRestore } from '../../support/engine/engineRun';
import { startHubAndLeaf } from '../../support/servers/hubAndLeaf';
import { runNatsCliOrThrow } from '../../support/servers/natsCli';
import { startNatsServer, withNatsServer, type NatsServer } from '../../support/servers/natsServer';
import { newestVersion } from '../../support/servers/tools';
import { readStream, withClient } from '../../support/streams/sampleStreams';

const version = newestVersion;
/** Number of filler messages. Exceeds what a server with two threads reads ahead while a snapshot is paused. */
const fillerCount = 24;
/** Settings for a user who can take snapshots but cannot read individual messages. */
const snapshotOnlyUserSettings = { credentials: { user: 'blind', password: 'blind' } };
const createFillerBody = () => randomBytes(400_000);

/**
 * Creates key-value bucket B with large filler values followed by the keys `hot.0` to `hot.4`, so that a snapshot
 * reaches those keys last.
 */
async function createBucket(nc: NatsConnection, options: Partial<KvOptions> = {}, domain?: string): Promise<KV> {
  const kv = await nc.jetstream(domain === undefined ? {} : { domain }).views.kv('B', { history: 1, ...options });
  for (let id = 0; id < fillerCount; id += 1) await kv.put(`filler.${id}`, createFillerBody());
  await overwriteHotKeys(kv, 'old');
  return kv;
}

async function overwriteHotKeys(kv: KV, value: string): Promise<void> {
  for (let id = 0; id < 5; id += 1) await kv.put(`hot.${id}`, value);
}

function assertIncomplete(result: BackupResult, cause: RegExp): void {
  const [stream] = result.streams;
  assert.deepEqual([stream?.outcome, stream?.messages], ['backedUp', fillerCount], 'the snapshot is kept');
  assert.match(stream?.error?.message ?? '', /^Up to 5 subjects of stream KV_B may be missing/);
  assert.match(stream?.error?.message ?? '', cause);
  assert.equal(assessBackup(result).status, 'incomplete');
  assert.deepEqual(readdirSync(join(result.directory ?? '', 'data', 'KV_B')), ['backup.json', 'stream.arc.s2']);
}

describe('a V2 snapshot during which messages are overwritten', () => {
  const folder = useTempDir();
  let server: NatsServer;
  let nc: NatsConnection;
  const request = (overrides: Partial<ConnectionSettings> = {}) =>
    backupRequest({ ...plainSettings(server.url), readOnly: true, ...overrides }, folder('backups'));

  beforeEach(async () => {
    const users = `[{ user: all, password: all }, { user: blind, password: blind, permissions: { publish: { deny: "$JS.API.STREAM.MSG.GET.>" } } }]`;
    const config = `authorization { users: ${users} }\nno_auth_user: all`;
    server = await startNatsServer({ version, config, threads: 2 });
    nc = await connect({ servers: server.url });
  });
  afterEach(async () => {
    await nc.close();
    await server.stop();
  });

  /** Asserts that the NATS CLI accepts the backup, and that restoring it gives exactly the live stream. */
  async function assertRestoresLiveStream(result: BackupResult, name = 'KV_B', restoreTool: 'cli' | 'engine' = 'cli') {
    assert.equal(assessBackup(result).status, 'ok', assessBackup(result).details.join('\n'));
    assert.match(result.streams[0]?.differsBecause ?? '', /extended to sequence|were removed/);
    const live = await readStream(server.url, name);
    const data = join(result.directory ?? '', 'data', name);
    await runNatsCliOrThrow(['backup', 'validate', data]);
    await withNatsServer({ version }, async ({ url }) => {
      if (restoreTool === 'cli') await runNatsCliOrThrow(['--server', url, 'backup', 'restore', 'stream', data]);
      else {
        const [stream] = (await runRestore(restoreRequest(plainSettings(url), result.directory ?? ''))).result.streams;
        assert.deepEqual([stream?.outcome, stream?.compared], ['restored', 'equal']);
      }
      assert.deepEqual(await readStream(url, name), live);
      const { state } = await withClient(url, (_, jsm) => jsm.streams.info(name));
      assert.deepEqual([result.streams[0]?.messages, result.streams[0]?.bytes], [state.messages, state.bytes]);
    });
  }

  it('keeps keys that are overwritten during the snapshot and again after it @quick', async () => {
    const kv = await createBucket(nc);
    await (await nc.jetstreamManager()).consumers.add('KV_B', { durable_name: 'READER' });
    const { result } = await backUpWithPauses(request(), {
      duringSnapshot: () => overwriteHotKeys(kv, 'newer').then(() => kv.put('filler.1', 'was already in the snapshot')),
      beforeTail: () => overwriteHotKeys(kv, 'newest').then(() => kv.put('large', randomBytes(1_000_000))),
    });
    await assertRestoresLiveStream(result, 'KV_B', 'engine');
  });

  it('applies the history limit and does not restore the old values of a purged key', async () => {
    const kv = await createBucket(nc, { history: 2 });
    const duringSnapshot = async () => {
      for (const value of ['2', '3', '4']) await overwriteHotKeys(kv, value);
      await kv.purge('filler.0');
      await kv.delete('filler.1');
      for (const value of ['2', '3']) await kv.put('filler.2', value);
    };
    await assertRestoresLiveStream((await backUpWithPauses(request(), { duringSnapshot })).result);
  });

  it('includes the overwritten keys of a bucket with memory storage', async () => {
    const kv = await createBucket(nc, { storage: StorageType.Memory });
    const { result } = await backUpWithPauses(request(), { duringSnapshot: () => overwriteHotKeys(kv, 'new') });
    assert.equal(result.streams[0]?.messages, fillerCount + 5);
    await withNatsServer({ version }, async ({ url }) => {
      const [stream] = (await runRestore(restoreRequest(plainSettings(url), result.directory ?? ''))).result.streams;
      assert.deepEqual([stream?.outcome, stream?.compared], ['restored', 'equal']);
      assert.deepEqual(await readStream(url, 'KV_B'), await readStream(server.url, 'KV_B'));
    });
  });

  it('omits all messages that precede a rollup of the entire stream', async () => {
    await (await nc.jetstreamManager()).streams.add({ name: 'S', subjects: ['s.>'], allow_rollup_hdrs: true });
    for (let id = 0; id < fillerCount; id += 1) await nc.jetstream().publish(`s.${id}`, createFillerBody());
    const rollup = headers();
    rollup.set('Nats-Rollup', 'all');
    const duringSnapshot = () => nc.jetstream().publish('s.größe', 'sum', { headers: rollup });
    await assertRestoresLiveStream((await backUpWithPauses(request(), { duringSnapshot })).result, 'S');
  });

  it('keeps metadata and chunks consistent when objects are replaced, deleted and renamed', async () => {
    const store = await nc.jetstream().views.os('O');
    for (const name of ['early', 'renamed', 'deleted']) await store.putBlob({ name }, createFillerBody());
    await store.putBlob({ name: 'half read' }, randomBytes(fillerCount * 400_000));
    await store.putBlob({ name: 'late' }, createFillerBody());
    const duringSnapshot = async () => {
      for (const name of ['early', 'half read', 'late']) await store.putBlob({ name }, createFillerBody());
      await store.delete('deleted');
      await store.update('renamed', { name: 'new name' });
      // Purge the old metadata, as other NATS client libraries do after renaming an object.
      const filter = `$O.O.M.${Buffer.from('renamed').toString('base64')}`;
      await (await nc.jetstreamManager()).streams.purge('OBJ_O', { filter });
    };
    await assertRestoresLiveStream((await backUpWithPauses(request(), { duringSnapshot })).result, 'OBJ_O');
  });

  it('treats missing messages as expired only if they are at the start of the stream and older than max_age', async () => {
    const kv = await nc.jetstream().views.kv('B', { ttl: 3_600_000 });
    for (let id = 0; id < fillerCount; id += 1) await kv.put(`key.${id}`, 'value');
    const { config, state } = await (await nc.jetstreamManager()).streams.info('KV_B');
    const createSnapshot = (firstSeq: bigint, messages: number) =>
      ({ config, state, summary: { firstSeq, lastSeq: BigInt(fillerCount), messages } }) as never;
    const createLiveStateAfterMs = (ms: number) =>
      ({ lastTime: new Date(Date.parse(state.first_ts) + ms).toISOString() }) as never;
    assert.equal(wereExpiredOrConsumed(createSnapshot(3n, fillerCount - 2), createLiveStateAfterMs(3_600_001)), true);
    assert.equal(
      wereExpiredOrConsumed(createSnapshot(3n, fillerCount - 2), createLiveStateAfterMs(2000)),
      false,
      'nothing has expired yet',
    );
    assert.equal(
      wereExpiredOrConsumed(createSnapshot(3n, fillerCount - 3), createLiveStateAfterMs(3_600_001)),
      false,
      'a later message is also missing',
    );
  });

  it('is reported as complete and stays within max_msgs if jobs are consumed from a full work queue', async () => {
    const jsm = await nc.jetstreamManager();
    const limits = { max_msgs: fillerCount, max_msgs_per_subject: 1, discard: DiscardPolicy.New };
    await jsm.streams.add({ name: 'S', subjects: ['s.*'], retention: RetentionPolicy.Workqueue, ...limits });
    await jsm.consumers.add('S', { durable_name: 'WORKER', ack_policy: AckPolicy.Explicit });
    for (let id = 1; id <= fillerCount; id += 1) await nc.jetstream().publish(`s.${id}`, createFillerBody());
    const replaceJob = async (seq: number) => {
      await jsm.streams.deleteMessage('S', seq, false);
      await nc.jetstream().publish(`s.new${seq}`, 'new');
    };
    // Job 2 is deleted after the snapshot has read it, and the last job before. Adding both replacement jobs to the
    // backup would exceed `max_msgs`, so a restore would drop job 1.
    const actions = { duringSnapshot: () => replaceJob(fillerCount), beforeTail: () => replaceJob(2) };
    const { result } = await backUpWithPauses(request(), actions);
    assert.equal(assessBackup(result).status, 'ok');
    assert.equal(result.streams[0]?.messages, fillerCount - 1, 'the plain snapshot is kept');
  });

  it('is incomplete and does not count as a usable backup if the user cannot read messages', async () => {
    const kv = await createBucket(nc);
    const duringSnapshot = () => overwriteHotKeys(kv, 'new');
    const { result } = await backUpWithPauses(request(snapshotOnlyUserSettings), { duringSnapshot });
    assertIncomplete(result, /STREAM\.MSG\.GET\.KV_B/);
    assert.ok(result.directory);
    assert.deepEqual([...(await readRestorePoints(result.directory)).keys()], []);
  });

  it('adds no messages from a recreated stream with the same name', async () => {
    const kv = await createBucket(nc);
    const beforeTail = async () => {
      await kv.destroy();
      await overwriteHotKeys(await createBucket(nc), 'of another bucket');
    };
    const { result } = await backUpWithPauses(request(), {
      duringSnapshot: () => overwriteHotKeys(kv, 'new'),
      beforeTail,
    });
    assertIncomplete(result, /recreated during the backup/);
  });

  it('leaves no files if it is canceled while the tail of the stream is read', async () => {
    const kv = await createBucket(nc);
    const abort = new AbortController();
    const actions = {
      duringSnapshot: () => overwriteHotKeys(kv, 'new'),
      beforeTail: () => Promise.resolve(abort.abort()),
    };
    const { result } = await backUpWithPauses(request(), actions, abort.signal);
    assert.deepEqual([result.streams[0]?.outcome, result.directory], ['cancelled', undefined]);
  });
});

describe('a busy bucket behind a leaf node', () => {
  const folder = useTempDir();

  async function backUpThroughLeaf(options: Partial<KvOptions>): Promise<BackupResult> {
    const link = await startHubAndLeaf(version, version);
    try {
      return await withClient(link.settings.servers[0] ?? '', async (nc) => {
        const kv = await createBucket(nc, options, 'hub');
        const request = backupRequest(link.settings, folder('backups'));
        return (await backUpWithPauses(request, { duringSnapshot: () => overwriteHotKeys(kv, 'new') })).result;
      });
    } finally {
      await link.stop();
    }
  }

  it('is backed up incompletely if a reply could exceed max_payload', async () => {
    assertIncomplete(await backUpThroughLeaf({}), /leaf node connection.*max_msg_size to 761856 or less/);
  });

  it('is backed up completely if its maximum value size keeps replies below max_payload', async () => {
    const result = await backUpThroughLeaf({ maxValueSize: 761_856 });
    assert.deepEqual([assessBackup(result).status, result.streams[0]?.messages], ['ok', fillerCount + 5]);
  });
});

describe('a V1 snapshot during which objects are replaced', () => {
  const folder = useTempDir();

  it('is incomplete on nats-server 2.9.10, which omits the replaced objects', async () => {
    await withNatsServer({ version: '2.9.10', threads: 2 }, async ({ url }) => {
      await withClient(url, async (nc) => {
        const store = await nc.jetstream().views.os('O');
        const put = (name: string, megabytes: number) => store.putBlob({ name }, randomBytes(megabytes * 1024 * 1024));
        await put('filler', 20);
        // The server reads entire 8 MB blocks. The replaced object shares a block with other objects, and the last
        // block is almost full.
        await put('replaced', 2);
        await put('last', 8);
        const request = backupRequest(plainSettings(url), folder());
        const duringSnapshot = () => put('replaced', 2);
        const { result } = await backUpWithPauses(request, { duringSnapshot });
        assert.equal(assessBackup(result).status, 'incomplete');
        assert.match(result.streams[0]?.error?.message ?? '', /may be missing.*requires nats-server 2\.15/);
      });
    });
  });
});
