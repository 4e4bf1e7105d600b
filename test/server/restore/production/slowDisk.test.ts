import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { AckPolicy, RetentionPolicy, StoreCompression } from 'nats';
import { inParallel } from '../../../../src/engine/util/async/inParallel';
import { drainConsumer } from '../../../support/application/checkAftermath';
import { readFollower } from '../../../support/application/followers';
import { assertReceived } from '../../../support/application/ledger';
import { findPrintedCommand, useConfigurationTool } from '../../../support/cli/useConfigurationTool';
import { readPayloads } from '../../../support/engine/replaceRun';
import { eventually } from '../../../support/eventually';
import { scriptModule } from '../../../support/scriptModule';
import { startCluster, type Cluster } from '../../../support/servers/cluster';
import { createReservedAccount } from '../../../support/servers/limitedAccounts';
import { startNatsServer, type NatsServer } from '../../../support/servers/natsServer';
import { startRelay, type Relay, type RelayOptions } from '../../../support/servers/network/relay';
import { newestVersion } from '../../../support/servers/tools';
import { deleteStream, withClient } from '../../../support/streams/sampleStreams';

const version = newestVersion;
const replace = ['restore', '--existing', 'replace', '--confirm', 'ORDERS'];

describe(`a restore with sync_interval always on a slow disk, on nats-server ${version}`, () => {
  const tool = useConfigurationTool();
  let servers: NatsServer[];
  let cluster: Cluster | undefined;
  let relay: Relay;
  let hold: RelayOptions['hold'];
  let payloads: string[];
  const url = () => servers[0]!.url;
  const readInfo = () => withClient(url(), (_, jsm) => jsm.streams.info('ORDERS'));
  const addMirror = (name = 'ORDERS') =>
    withClient(url(), (_, jsm) => jsm.streams.add({ name: 'COPY', mirror: { name } }));
  const run = async (exitCode: number, ...args: string[]) => {
    const { out, log } = await tool.run(exitCode, ...args, '--yes', '--verbose');
    return out + log;
  };
  const restart = async (disk: Parameters<NatsServer['restart']>[0] = { flushDelayMs: 2 }) => {
    await servers[0]!.end();
    servers.unshift(await servers[0]!.restart(disk));
  };

  before(async function () {
    const { ensureStrace } = await scriptModule<{ ensureStrace: () => Promise<boolean> }>('tools/debianPrograms.mjs');
    if (!(await ensureStrace())) this.skip();
  });
  afterEach(async () => {
    hold = undefined;
    await relay.cut();
    await cluster?.stop();
    for (const server of servers) await server.stop();
  });

  /** Fills and backs up ORDERS while the disk is still fast. */
  async function start({ count = 6000, size = 200, stream = {}, config = '', isProcessed = false } = {}) {
    servers = [await startNatsServer({ version, config })];
    relay = await startRelay({ target: new URL(url()).host, hold: (bytes) => hold?.(bytes) });
    tool.select(relay.url);
    payloads = Array.from({ length: count }, () => randomBytes(size / 2).toString('hex'));
    await withClient(url(), async (nc, jsm) => {
      await jsm.streams.add({ name: 'ORDERS', ...stream });
      await jsm.consumers.add('ORDERS', { durable_name: 'worker', ack_policy: AckPolicy.Explicit });
      const js = nc.jetstream();
      await inParallel(payloads, 500, (payload) => js.publish('ORDERS', payload));
    });
    if (isProcessed) await drainConsumer(url(), 'ORDERS', 'worker');
    await tool.run(0, 'backup');
    await restart();
  }

  const assertRestored = async () =>
    assertReceived('worker', await drainConsumer(url(), 'ORDERS', 'worker'), { payloads });

  it('replaces 20,000 small messages in one upload, with a new creation time that survives a restart', async () => {
    await start({ count: 20_000, size: 40 });
    const before = await readInfo();
    // A replace that continues the sequences keeps the creation time.
    assert.doesNotMatch(await run(0, ...replace, '--next-sequence', 'backup'), /Retrying/);
    const { created } = await readInfo();
    assert.ok(Date.parse(created) > Date.parse(before.state.last_ts), created);
    await restart();
    const after = await readInfo();
    assert.deepEqual([after.created, after.config], [created, before.config]);
    await assertRestored();
  });

  it('rolls a replace back after a lost connection', async () => {
    await start();
    hold = (bytes) => {
      if (!bytes.includes('PUB $JS.SNAPSHOT.RESTORE.ORDERS') || bytes.length < 1000) return undefined;
      hold = undefined;
      relay.dropConnections();
      return new Promise(() => undefined);
    };
    const output = await run(1, ...replace);
    assert.match(output, /rolled back to its safety backup/);
    assert.doesNotMatch(output, /Retrying/);
    await assertRestored();
  });

  it('restores a missing stream as V1 after its V2 upload has stalled', async () => {
    await start();
    await deleteStream(url(), 'ORDERS');
    assert.match(await run(0, 'restore'), /Retrying as a V1 archive/);
    await assertRestored();
  });

  it('starts a sourcing stream as V1 once its origin has stalled', async () => {
    await start();
    await restart({});
    await withClient(url(), (_, jsm) => jsm.streams.add({ name: 'ALL', sources: [{ name: 'ORDERS' }] }));
    await readFollower(url(), 'ALL', payloads.at(-1)!);
    await tool.run(0, 'backup');
    for (const name of ['ALL', 'ORDERS']) await deleteStream(url(), name);
    await restart();
    assert.equal((await run(0, 'restore')).match(/Retrying/g)?.length, 1);
    await withClient(url(), (nc) => nc.jetstream().publish('ORDERS', 'new'));
    assert.deepEqual(await readFollower(url(), 'ALL', 'new'), [...payloads, 'new']);
  });

  it('deletes the leftover if its mirror already had all messages', async () => {
    await start();
    await restart({});
    await addMirror();
    await readFollower(url(), 'COPY', payloads.at(-1)!);
    await deleteStream(url(), 'ORDERS');
    await restart();
    assert.match(await run(0, 'restore'), /Retrying as a V1 archive/);
  });

  it('keeps a leftover that a mirror can copy, so that the mirror skips no new message', async () => {
    await start();
    await deleteStream(url(), 'ORDERS');
    await addMirror();
    const output = await run(1, 'restore', '--confirm', 'ORDERS');
    await restart({});
    const { seq } = await withClient(url(), (nc) => nc.jetstream().publish('ORDERS', 'new'));
    assert.deepEqual(await readFollower(url(), 'COPY', 'new'), await readPayloads(url(), 'ORDERS'));

    const out = await tool.runInShell(`${findPrintedCommand(output)} --yes --confirm ORDERS`);
    assert.match(out, /already passed: COPY/);
    await withClient(url(), (nc) => nc.jetstream().publish('ORDERS', 'last'));
    assert.deepEqual(await readPayloads(url(), 'ORDERS'), [...payloads, 'new', 'last']);
    assert.deepEqual(await readFollower(url(), 'COPY', 'last'), [...payloads.with(seq - 1, 'new'), 'new', 'last']);
  });

  it('delivers the new messages that a consumer skipped because it was ahead of a kept leftover', async () => {
    await start({ isProcessed: true });
    await deleteStream(url(), 'ORDERS');
    await addMirror();
    const output = await run(1, 'restore');
    const length = payloads.length + 1 - (await readInfo()).state.last_seq;
    const newer = Array.from({ length }, (_, index) => `new ${index}`);
    await withClient(url(), (nc) => inParallel(newer, 50, (payload) => nc.jetstream().publish('ORDERS', payload)));
    assert.deepEqual(await drainConsumer(url(), 'ORDERS', 'worker'), newer.slice(-1));
    await restart({});

    await tool.runInShell(`${findPrintedCommand(output)} --yes --confirm ORDERS`);

    assertReceived('worker', await drainConsumer(url(), 'ORDERS', 'worker'), { payloads: newer });
  });

  it('completes the kept leftover of a bucket without bringing a deleted key back', async () => {
    await start({ count: 1 });
    await restart({});
    await withClient(url(), async (nc) => {
      const bucket = await nc.jetstream().views.kv('users', { history: 2 });
      await bucket.put('gone', 'value');
      const keys = Array.from({ length: 6000 }, (_, index) => `key${index}`);
      await inParallel(keys, 500, (key) => bucket.put(key, randomBytes(100).toString('hex')));
      await bucket.delete('gone');
    });
    await tool.run(0, 'backup');
    await deleteStream(url(), 'KV_users');
    await addMirror('KV_users');
    await restart();
    const output = await run(1, 'restore', '--stream', 'KV_users');
    await restart({});

    await tool.runInShell(`${findPrintedCommand(output)} --yes --confirm KV_users`);

    const entry = await withClient(url(), async (nc) => (await nc.jetstream().views.kv('users')).get('gone'));
    assert.deepEqual([entry?.operation, entry?.revision], ['DEL', 6002]);
  });

  it('restores a stream without consumers into a cluster after a stall', async () => {
    await start();
    await withClient(url(), (_, jsm) => jsm.consumers.delete('ORDERS', 'worker'));
    await tool.run(0, 'backup');
    cluster = await startCluster({ version, flushDelayMs: 2 });
    tool.select(cluster.url);
    assert.match(await run(0, 'restore'), /Retrying as a V1 archive/);
    assert.deepEqual(await readPayloads(cluster.url, 'ORDERS'), payloads);
  });

  it('keeps its connection while messages of 1 KB delay its pings', async () => {
    await start({ count: 12_000, size: 1024 });
    await deleteStream(url(), 'ORDERS');
    await run(0, 'restore');
    await assertRestored();
  });

  it('reports that the messages of a compressed stream are now uncompressed', async () => {
    await start({ stream: { compression: StoreCompression.S2 } });
    assert.match(await run(0, ...replace), /ORDERS: .* stored uncompressed/);
    assert.equal((await readInfo()).config.compression, StoreCompression.S2);
    await assertRestored();
  });

  it('sends small blocks if the account has no room for a V1 archive', async () => {
    await start({ stream: { max_bytes: 2e6 }, config: createReservedAccount(2e6, 1).config });
    assert.match(await run(0, ...replace), /Retrying in small blocks/);
    await assertRestored();
  });

  it('sends small blocks if the server cannot unpack the consumers of a merge in time', async () => {
    await start({ count: 10 });
    await withClient(url(), async (_, jsm) => {
      for (let index = 0; index < 900; index++)
        await jsm.consumers.add('ORDERS', { durable_name: `device${index}`, ack_policy: AckPolicy.Explicit });
      await jsm.streams.purge('ORDERS');
    });
    await restart({ flushDelayMs: 15, hasSlowFolders: true });
    assert.match(await run(0, 'restore', '--existing', 'merge', '--confirm', 'ORDERS'), /Retrying in small blocks/);
    assert.equal((await readInfo()).state.consumer_count, 901);
    await assertRestored();
  });

  it('never converts an interest stream, and reports that its clients may see repeats', async () => {
    await start({ stream: { retention: RetentionPolicy.Interest } });
    const output = await run(0, ...replace);
    assert.match(output, /Retrying in small blocks/);
    assert.match(output, /some messages twice/);
    assert.equal((await readInfo()).state.messages, payloads.length);
  });

  it('prints the command that completes a stalled stream which a publisher has used', async () => {
    await start();
    await deleteStream(url(), 'ORDERS');
    const [output] = await Promise.all([
      run(1, 'restore'),
      withClient(url(), (nc) => eventually(() => nc.jetstream().publish('ORDERS', 'new', { msgID: 'new' }))),
    ]);
    await tool.runInShell(`${findPrintedCommand(output)} --yes --confirm ORDERS`);
    payloads.push('new');
    await assertRestored();
  });
});
