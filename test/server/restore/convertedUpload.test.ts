import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { AckPolicy, headers, type JetStreamManager, type NatsConnection } from 'nats';
import { planRestore, restore } from '../../../src/engine';
import { inParallel } from '../../../src/engine/util/async/inParallel';
import { useCleanUp } from '../../support/disk/cleanUp';
import { useTempDir } from '../../support/disk/tempDir';
import { setKeyring, setKeys, testKey } from '../../support/encryption/testKeys';
import {
  backupRequest,
  finishRun,
  plainSettings,
  restoreRequest,
  runBackup,
  runRestore,
} from '../../support/engine/engineRun';
import { planReplace, runReplace } from '../../support/engine/replaceRun';
import { withFault } from '../../support/faults/withFault';
import { startCluster } from '../../support/servers/cluster';
import { startNatsServer, type NatsServer } from '../../support/servers/natsServer';
import { startRelay, type Relay, type RelayOptions } from '../../support/servers/network/relay';
import { streamFolderOf } from '../../support/servers/streamFolderOf';
import { newestVersion as version } from '../../support/servers/tools';
import { consume, createConsumer, readConsumer } from '../../support/streams/consumerClients';
import { deleteStream, readStream, withClient } from '../../support/streams/sampleStreams';

describe(`the restore of a large V2 archive on nats-server ${version}`, () => {
  const cleanUp = useCleanUp();
  const temp = useTempDir();
  let server: NatsServer;
  let url: string;
  let relay: Relay;
  /** The format of each upload, as it went over the network. */
  let formats: string[];
  const listStreams = () => withClient(url, (_, jsm) => jsm.streams.names().next());

  afterEach(() => setKeyring(undefined));

  async function start(config = '', options = {}): Promise<void> {
    server = cleanUp(await startNatsServer({ version, config, ...options }), (each) => each.stop());
    ({ url } = server);
  }

  async function publish(count: number, size = 64 * 1024, subject = 'orders.new'): Promise<void> {
    const header = headers();
    header.set('Trace', 'yes');
    const indexes = Array.from({ length: count }, (_, index) => index);
    await withClient(url, (nc) =>
      inParallel(indexes, 64, (index) =>
        nc.jetstream().publish(subject, randomBytes(size), index % 2 === 0 ? { headers: header } : {}),
      ),
    );
  }

  /** Creates ORDERS with messages of 64 KiB, gaps at its start and in between, and a consumer with a pending message that was deleted. */
  async function createOrders(count = 80, pendingCount = 3): Promise<void> {
    await withClient(url, async (nc, jsm) => {
      await jsm.streams.add({ name: 'ORDERS', subjects: ['orders.>'] });
      await jsm.consumers.add('ORDERS', { durable_name: 'billing', ack_policy: AckPolicy.Explicit, ack_wait: 3600e9 });
      await publish(count);
      await consume(url, 'ORDERS', 'billing', 5);
      const consumer = await nc.jetstream().consumers.get('ORDERS', 'billing');
      for (let pending = 0; pending < pendingCount; pending++) await consumer.next();
      for (const seq of [1, 7, 40, count - 1]) await jsm.streams.deleteMessage('ORDERS', seq);
    });
  }

  const backUp = async (extra = {}) =>
    (await runBackup(backupRequest(plainSettings(url), temp(), extra))).result.directory!;

  /** Returns a request that goes through a relay. */
  async function requestRestore(source: string, options: Partial<RelayOptions> = {}) {
    formats = [];
    const late = (bytes: Buffer) => {
      if (bytes.includes('NATSARC1')) formats.push('v2');
      else if (bytes.includes('S2sTwO') && bytes.includes('meta.inf')) formats.push('v1');
      return 0;
    };
    relay = cleanUp(await startRelay({ target: new URL(url).host, late, ...options }), (each) => each.cut());
    return restoreRequest(plainSettings(relay.url), source);
  }

  /** Deletes ORDERS, restores it, and compares it with the original. */
  async function assertRestoredAs(format: string, source: string, options: Partial<RelayOptions> = {}) {
    const original = await readStream(url, 'ORDERS');
    await deleteStream(url, 'ORDERS');
    const run = await runRestore(await requestRestore(source, options));
    const [{ outcome, differences, error } = {}] = run.result.streams;
    assert.deepEqual([outcome, differences, error, formats], ['restored', [], undefined, [format]]);
    assert.deepEqual(await readStream(url, 'ORDERS'), original);
    return run;
  }

  it('is sent as V1, with the same messages and positions, and with progress in the bytes of the backup', async () => {
    await start();
    await createOrders(400);
    const { events, plan } = await assertRestoredAs('v1', await backUp());
    const sent = events.flatMap((event) => (event.kind === 'progress' ? [event.progress] : []));
    const bytes = sent.map((each) => each.bytes);
    assert.deepEqual(
      bytes,
      bytes.toSorted((a, b) => a - b),
    );
    assert.deepEqual([sent.at(-1)?.total, bytes.at(-1)], Array(2).fill(plan.streams[0]?.upload?.identity.size));
  });

  it('is sent as V1 if it is combined from increments', async () => {
    await start();
    // An increment records only the ack floor of a consumer.
    await createOrders(80, 0);
    await backUp({ incremental: true });
    await publish(3);
    await assertRestoredAs('v1', await backUp({ incremental: true }));
  });

  it('is sent as V1 under another name, and survives a restart', async () => {
    await start();
    await createOrders();
    const source = await backUp();
    const original = await readStream(url, 'ORDERS');
    await deleteStream(url, 'ORDERS');
    await runRestore({ ...(await requestRestore(source)), streams: ['ORDERS'], renameTo: 'COPY' });
    await server.end();
    cleanUp(await server.restart(), (each) => each.stop());
    assert.deepEqual([await readStream(url, 'COPY'), formats], [original, ['v1']]);
  });

  it('is sent as V1 to a cluster', async () => {
    const cluster = cleanUp(await startCluster({ version }), (each) => each.stop());
    ({ url } = cluster.servers[0]!);
    await withClient(url, (_, jsm) => jsm.streams.add({ name: 'ORDERS', subjects: ['orders.>'], num_replicas: 3 }));
    await publish(80);
    await assertRestoredAs('v1', await backUp());
  });

  it('stays V2 if the backup is encrypted, because the server would unpack it readable @quick', async () => {
    await start();
    await createOrders(80, 0);
    setKeys([testKey], [testKey]);
    const base = await backUp({ incremental: true });
    await publish(1);
    await assertRestoredAs('v2', await backUp({ incremental: true }));
    await deleteStream(url, 'ORDERS');
    await runRestore(await requestRestore(base));
    assert.deepEqual(formats, ['v2']);
  });

  it('stays V2 if its last message was deleted, so that an encrypted store still finds messages by time @quick', async () => {
    await start('', { encryption: { key: 'secret', cipher: 'chachapoly' } });
    await createOrders();
    await withClient(url, (_, jsm) => jsm.streams.deleteMessage('ORDERS', 80));
    const source = await backUp();
    await deleteStream(url, 'ORDERS');
    await runRestore(await requestRestore(source));
    const since = { deliver_policy: 'by_start_time', opt_start_time: '2020-01-01T00:00:00Z' };
    await createConsumer(url, 'ORDERS', 'since', since);
    assert.deepEqual([(await readConsumer(url, 'ORDERS', 'since')).num_pending, formats], [75, ['v2']]);
  });

  it('keeps the storage of a named memory consumer, so that its client can declare it again, also after a replace', async () => {
    await start();
    await createOrders();
    const config = { name: 'cache', ack_policy: AckPolicy.Explicit, mem_storage: true, inactive_threshold: 3600e9 };
    const declare = () => withClient(url, (_, jsm) => jsm.consumers.add('ORDERS', config));
    await declare();
    const source = await backUp();
    await assertRestoredAs('v2', source);
    await declare();
    await runReplace(await planReplace(url, 'ORDERS', { source, safetyFolder: temp('safe') }));
    await declare();
  });

  it('stays V2 if a consumer starts after the last message', async () => {
    await start();
    await createOrders();
    await createConsumer(url, 'ORDERS', 'later', { deliver_policy: 'by_start_sequence', opt_start_seq: 5000 });
    await assertRestoredAs('v2', await backUp());
  });

  it('stays V2 if the server would write markers for expired messages', async () => {
    await start();
    await withClient(url, async (nc, jsm) => {
      const config = { name: 'ORDERS', subjects: ['orders.>'], allow_msg_ttl: true, subject_delete_marker_ttl: 60e9 };
      await jsm.streams.add(config);
      const ttl = headers();
      ttl.set('Nats-TTL', '1h');
      await nc.jetstream().publish('orders.brief', 'x', { headers: ttl });
    });
    await publish(80);
    await assertRestoredAs('v2', await backUp());
  });

  it('stays V2 on another server if an application waits for the stream, which keeps its new consumer @quick', async () => {
    await start();
    await createOrders();
    const source = await backUp();
    await start();
    await withClient(url, async (nc, jsm) => {
      const deletions = nc.subscribe('$JS.EVENT.ADVISORY.STREAM.DELETED.>');
      const config = { durable_name: 'app', ack_policy: AckPolicy.Explicit };
      const declare = async () => {
        while (!nc.isClosed() && !(await jsm.consumers.add('ORDERS', config).catch(() => false)));
      };
      await Promise.all([declare(), runRestore(await requestRestore(source))]);
      const names = (await jsm.consumers.list('ORDERS').next()).map(({ name }) => name);
      assert.deepEqual([names.toSorted(), deletions.getReceived(), formats], [['app', 'billing'], 0, ['v2']]);
    });
  });

  it('is sent as V1 to another server without clients', async () => {
    await start();
    await createOrders();
    const [source, original] = await Promise.all([backUp(), readStream(url, 'ORDERS')]);
    await start();
    await runRestore(await requestRestore(source));
    assert.deepEqual([await readStream(url, 'ORDERS'), formats], [original, ['v1']]);
  });

  it('is sent as V1 without a temporary stream if the server has not restarted since the backup', async () => {
    await start();
    await createOrders();
    const source = await backUp();
    await withClient(url, async (nc) => {
      const deletions = nc.subscribe('$JS.EVENT.ADVISORY.STREAM.DELETED.>');
      await assertRestoredAs('v1', source);
      await nc.flush();
      assert.equal(deletions.getReceived(), 1);
    });
  });

  it('stays V2 on another server if the user may not test for skipped files', async () => {
    const user = `{ user: u, password: p, permissions: { publish: { deny: ["$JS.API.STREAM.UPDATE.>"] } } }`;
    await start();
    await createOrders();
    const source = await backUp();
    await start(`authorization { users: [${user}] }\nno_auth_user: u`);
    const { plan, result } = await runRestore(await requestRestore(source));
    assert.deepEqual([result.streams[0]?.outcome, formats], ['restored', ['v2']]);
    assert.doesNotMatch(JSON.stringify(plan.streams[0]?.warnings), /skipped/);
  });

  it('keeps the files of a skipped stream, although the server looks like another one @quick', async () => {
    await start();
    await createOrders();
    const source = await backUp();
    await publish(1, 10);
    const original = await readStream(url, 'ORDERS');
    await server.end();
    writeFileSync(join(streamFolderOf(server.storeDirectory, 'ORDERS'), 'meta.sum'), 'wrong');
    cleanUp(await server.restart(), (each) => each.stop());
    const { result, plan } = await runRestore(await requestRestore(source));
    assert.deepEqual([plan.streams[0]?.fileTest, result.streams[0]?.outcome, formats], ['optional', 'failed', []]);
    assert.deepEqual((await readStream(url, 'ORDERS')).messages, original.messages);
  });

  it('keeps the files of a skipped stream if the backup is from another account of the running server @quick', async () => {
    const account = (name: string) => `${name}: { jetstream: enabled, users: [{ user: ${name}, password: x }] }`;
    await start(`accounts { ${account('A')}, ${account('B')} }\nno_auth_user: A`);
    await createOrders();
    const other = { user: 'B', pass: 'x' };
    const fill = async (nc: NatsConnection, jsm: JetStreamManager) => {
      await jsm.streams.add({ name: 'ORDERS' });
      await nc.jetstream().publish('ORDERS', 'only copy');
    };
    await withClient(url, fill, other);
    await server.end();
    writeFileSync(join(server.storeDirectory, 'jetstream', 'B', 'streams', 'ORDERS', 'meta.sum'), 'wrong');
    cleanUp(await server.restart(), (each) => each.stop());
    const settings = { ...plainSettings(url), credentials: { user: 'B', password: 'x' } };
    const { result } = await runRestore(restoreRequest(settings, await backUp()));
    const kept = await withClient(url, (_, jsm) => jsm.streams.getMessage('ORDERS', { seq: 1 }), other);
    assert.deepEqual([result.streams[0]?.outcome, kept.string()], ['failed', 'only copy']);
  });

  it('leaves nothing, and is not repeated, if the archive differs from the verified one @quick', async () => {
    await start();
    await createOrders(400);
    const source = await backUp();
    await deleteStream(url, 'ORDERS');
    const request = await requestRestore(source);
    const plan = (await finishRun((ctx) => planRestore(request, ctx))).result;
    // A real change of the file would already fail the check of its identity.
    plan.streams[0]!.upload!.sha256 = '0'.repeat(64);
    const [{ error, leftBehind } = {}] = (await finishRun((ctx) => restore(request, plan, ctx))).result.streams;
    assert.deepEqual([error?.code, leftBehind, formats], ['archiveMismatch', 'nothing', ['v1']]);
    assert.deepEqual(await listStreams(), []);
  });

  it('keeps the messages of an application that creates the stream during the upload', async () => {
    await start();
    await createOrders(400);
    const source = await backUp();
    await deleteStream(url, 'ORDERS');
    let declared: Promise<void> | undefined;
    const declare = async () => {
      await withClient(url, (_, jsm) => jsm.streams.add({ name: 'ORDERS', subjects: ['orders.>'] }));
      await publish(5, 10);
    };
    const request = await requestRestore(source, {
      hold: () => (relay.sent > 4_000_000 ? (declared ??= declare()) : undefined),
    });
    const { result } = await runRestore(request);
    assert.deepEqual(
      [result.streams[0]?.error?.code, (await readStream(url, 'ORDERS')).messages.length],
      ['streamExists', 5],
    );
  });

  it('leaves nothing if it is canceled', async () => {
    await start();
    await createOrders(400);
    const source = await backUp();
    await deleteStream(url, 'ORDERS');
    const request = await requestRestore(source);
    const abort = new AbortController();
    void relay.waitForBytes(4_000_000).then(() => abort.abort());
    const [{ outcome, leftBehind } = {}] = (await runRestore(request, abort.signal)).result.streams;
    assert.deepEqual([outcome, leftBehind, await listStreams()], ['cancelled', 'nothing', []]);
  });

  it('keeps a long run of deleted messages', async () => {
    await start();
    await createOrders();
    await withClient(url, async (nc, jsm) => {
      for (let batch = 0; batch < 100; batch++) {
        for (let index = 0; index < 5000; index++) nc.publish('orders.noise', 'x');
        await nc.jetstream().publish('orders.noise', 'x');
      }
      await jsm.streams.purge('ORDERS', { filter: 'orders.noise' });
    });
    await publish(1);
    const readEnds = () =>
      withClient(url, async (_, jsm) => {
        const { messages, first_seq: first, last_seq: last } = (await jsm.streams.info('ORDERS')).state;
        return [messages, first, last, (await jsm.streams.getMessage('ORDERS', { seq: last })).data];
      });
    const [source, original] = await Promise.all([backUp(), readEnds()]);
    await deleteStream(url, 'ORDERS');
    await runRestore(await requestRestore(source));
    assert.deepEqual([await readEnds(), formats], [original, ['v1']]);
  });

  it('succeeds over a link of 4 Mbit/s', async () => {
    await start();
    await createOrders();
    await assertRestoredAs('v1', await backUp(), { bytesPerSecond: 500_000 });
  });

  it('succeeds if a read of the backup takes longer than the server waits', async () => {
    await start();
    await createOrders(400);
    const source = await backUp();
    const original = await readStream(url, 'ORDERS');
    await deleteStream(url, 'ORDERS');
    const request = await requestRestore(source);
    const plan = (await finishRun((ctx) => planRestore(request, ctx))).result;
    const fault = { calls: ['read'], place: source, nth: 22, everyPiece: true, effect: { lateMs: 7000 } };
    const { value, hit } = await withFault(fault, () => finishRun((ctx) => restore(request, plan, ctx)));
    assert.ok(hit);
    assert.match(value.messages.join('\n'), /"ORDERS" in ([7-9]|\d\d)\.\d s/);
    assert.deepEqual([await readStream(url, 'ORDERS'), formats], [original, ['v1']]);
  });
});
