import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { mkdirSync, writeFileSync } from 'node:fs';
import { AckPolicy, type JetStreamManager, type NatsConnection } from 'nats';
import { describeServers, swapSteps } from '../../support/application/useSwapSite';
import { useCleanUp } from '../../support/disk/cleanUp';
import { numbered } from '../../support/engine/useMergeSite';
import { useTool } from '../../support/engine/useTool';
import { eventually } from '../../support/eventually';
import { startCluster } from '../../support/servers/cluster';
import { buildLimitedAccountConfig } from '../../support/servers/limitedAccounts';
import { startNatsServer } from '../../support/servers/natsServer';
import { startRelay } from '../../support/servers/network/relay';
import { connectTestClient } from '../../support/servers/testClient';
import { newestVersion } from '../../support/servers/tools';
import { matrixUnless } from '../../support/tiers';

const version = newestVersion;
const largeBytes = 900_000;
const confirm = (names: string[]) => ['--yes', ...names.flatMap((name) => ['--confirm', name])];
const replace = (...names: string[]) => ['restore', '--existing', 'replace', ...confirm(names)];
/** The test's own client has one more connection. */
const withFreeConnections = (count: number) => buildLimitedAccountConfig({ connections: count + 1 });

for (const replicas of [1, 3]) {
  describe(`a limited account on ${describeServers(version, replicas)}`, () => {
    const tool = useTool();
    const cleanUp = useCleanUp();
    let urls: Record<'server' | 'relay', string>;
    let nc: NatsConnection;
    let jsm: JetStreamManager;
    let onTraffic: ((bytes: Buffer) => Promise<unknown> | undefined) | undefined;

    const connect = async () =>
      cleanUp(await connectTestClient({ servers: urls.server, reconnect: false }), (client) => client.close());
    const run = (exitCode: number, ...args: string[]) =>
      tool.run(exitCode, ...args, '--server', urls.relay, '--name', 'test', '--directory', tool.folder('sets'));

    async function start(config: string) {
      const startServers = replicas > 1 ? startCluster : startNatsServer;
      const { url } = cleanUp(await startServers({ version, config }), (each) => each.stop());
      onTraffic = undefined;
      const relay = await startRelay({ target: new URL(url).host, hold: (bytes) => onTraffic?.(bytes) });
      urls = { server: url, relay: cleanUp(relay, () => relay.cut()).url };
      nc = await eventually(connect);
      jsm = await nc.jetstreamManager();
    }

    async function create(names: string[], messages: number, bytes = 10) {
      for (const name of names) {
        await jsm.streams.add({ name, subjects: [`${name}.*`], num_replicas: names.length > 10 ? 1 : replicas });
        await jsm.consumers.add(name, { durable_name: 'worker', ack_policy: AckPolicy.Explicit });
        for (const msgID of numbered(crypto.randomUUID(), messages))
          await eventually(() => nc.jetstream().publish(`${name}.x`, randomBytes(bytes), { msgID }));
      }
    }

    async function backUpAndDelete(names: string[]) {
      await run(0, 'backup');
      for (const name of names) await jsm.streams.delete(name);
    }

    async function assertStreams(names: string[], messages: number) {
      const streams = await jsm.streams.list().next();
      assert.deepEqual(
        streams.map(({ config, state }) => [config.subjects, state.messages, state.consumer_count]),
        names.toSorted().map((name) => [[`${name}.*`], messages, 1]),
      );
    }

    for (const [limit, config] of [
      ['the account', withFreeConnections(2)],
      ['the server', 'max_connections: 3'],
    ] as const)
      it(`backs up and restores large and small streams if ${limit} has two free connections${matrixUnless(replicas === 1)}`, async () => {
        await start(config);
        const names = numbered('S', 6);
        await create(names.slice(0, 4), 3, largeBytes);
        await create(names.slice(4), 3);
        await backUpAndDelete(names);
        await run(0, 'restore', '--yes');
        await assertStreams(names, 3);
      });

    for (const free of [2, 5])
      it(`merges six streams and a bucket with ${free} free connections${matrixUnless(replicas === 1 || free === 2)}`, async () => {
        await start(withFreeConnections(free));
        const names = numbered('S', 6);
        await create(names.slice(0, 1), 3, largeBytes);
        await create(names.slice(1), 3);
        await (await nc.jetstream().views.kv('B')).put('old', 'saved');
        await backUpAndDelete([...names, 'KV_B']);
        await create(names, 1);
        const bucket = await nc.jetstream().views.kv('B');
        await bucket.put('new', 'live');
        await run(0, 'repair', ...confirm(['*']));
        assert.equal((await bucket.get('old'))?.string(), 'saved');
        await bucket.destroy();
        await assertStreams(names, 4);
      });

    it(`recreates a stream with two free connections${matrixUnless(replicas === 1)}`, async () => {
      await start(withFreeConnections(2));
      await create(['ORDERS'], 3);
      const { config } = await jsm.streams.info('ORDERS');
      mkdirSync(tool.folder('files'));
      writeFileSync(tool.folder('files/ORDERS.json'), JSON.stringify({ ...config, storage: 'memory' }));
      await run(0, 'apply', 'files/ORDERS.json', '--update-streams', '--recreate', ...confirm(['ORDERS']));
      assert.equal((await jsm.streams.info('ORDERS')).config.storage, 'memory');
      await assertStreams(['ORDERS'], 3);
    });

    it(`names the limit and changes nothing if only one connection is free${matrixUnless(replicas === 1)}`, async () => {
      await start(withFreeConnections(2));
      await create(['ORDERS'], 3);
      await backUpAndDelete(['ORDERS']);
      // An empty stream has no safety backup, so the upload is its first transfer.
      await create(['ORDERS'], 0);
      await eventually(connect);
      let wasPaused = false;
      onTraffic = (bytes) => void (wasPaused ||= swapSteps['before the pause'].test(bytes.toString()));
      const { out, log } = await run(1, 'restore', '--existing', 'replace-empty', '--yes');
      assert.match(out + log, /needs 2 free connections.*max_connections/);
      assert.equal(wasPaused, false);
      await assertStreams(['ORDERS'], 0);
    });

    it(`rolls back although another client takes every connection that becomes free${replicas > 1 ? '' : ' @quick'}`, async () => {
      await start(withFreeConnections(4));
      await create(['ORDERS'], 3);
      await run(0, 'backup');
      await nc.jetstream().publish('ORDERS.x');
      const takeAll = (): Promise<unknown> => connect().then(takeAll, () => undefined);
      let isDeleted = false;
      let isDamaged = false;
      onTraffic = (bytes) => {
        const text = bytes.toString('latin1');
        if (isDeleted && !isDamaged && swapSteps['before the upload'].test(text)) {
          // The server rejects a request that is not JSON.
          bytes.write('!', text.indexOf('{"config"'));
          isDamaged = true;
        }
        isDeleted ||= swapSteps['before the deletion'].test(text);
        return isDeleted ? takeAll() : undefined;
      };
      const { out, log } = await run(1, ...replace('ORDERS'));
      assert.match(out + log, /was rolled back/);
      await assertStreams(['ORDERS'], 4);
    });

    for (const subscriptions of [3, 50])
      it(`backs up and restores 61 streams with ${subscriptions} subscriptions for each connection${matrixUnless(replicas === 1)}`, async () => {
        await start(buildLimitedAccountConfig({ subscriptions }));
        const names = numbered('S', 61);
        await create(names, 1);
        await backUpAndDelete(names);
        await run(0, 'restore', '--yes');
        await assertStreams(names, 1);
      });

    it(`names the limit of subscriptions if one transfer does not fit${matrixUnless(replicas === 1)}`, async () => {
      await start(buildLimitedAccountConfig({ subscriptions: 1 }));
      await create(['ORDERS'], 1);
      const { out, log } = await run(1, 'backup');
      assert.match(out + log, /needs 3 .*max_subscriptions/);
    });

    it('replaces a stream with only the two subscriptions of a transfer', async () => {
      await start(buildLimitedAccountConfig({ subscriptions: 2 }));
      await create(['ORDERS'], 1);
      await run(0, 'backup');
      await run(0, ...replace('ORDERS'));
      await assertStreams(['ORDERS'], 1);
    });
  });
}
