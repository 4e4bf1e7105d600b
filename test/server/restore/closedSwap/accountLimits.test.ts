import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { AckPolicy, credsAuthenticator, RetentionPolicy, type NatsConnection } from 'nats';
import { describeServers, mergeCommand, swapSteps } from '../../../support/application/useSwapSite';
import { useTool } from '../../../support/engine/useTool';
import { eventually } from '../../../support/eventually';
import { startCluster } from '../../../support/servers/cluster';
import {
  createReservedAccount,
  createTieredAccount,
  type LimitedAccount,
} from '../../../support/servers/limitedAccounts';
import { startNatsServer } from '../../../support/servers/natsServer';
import { startRelay, type Relay } from '../../../support/servers/network/relay';
import { connectTestClient } from '../../../support/servers/testClient';
import { hasArchiveV2, newestV1Version, newestVersion } from '../../../support/servers/tools';
import { useServerVersion } from '../../../support/servers/useServerVersion';
import { matrixUnless } from '../../../support/tiers';

const messageCount = 20;
const messageBytes = 10_000;
const maxBytes = 1_000_000;
const repairCommand = ['repair', '--stream', 'ORDERS'];
const replaceCommand = ['restore', '--existing', 'replace'];
const noFenceAdvice = /Stop the applications that use ORDERS first, because there is no free storage/;

/** Returns a function that starts servers with an account, and backs up its stream ORDERS. */
function useLimitedAccount(version: string, replicas: number) {
  useServerVersion(version);
  const tool = useTool();
  let servers: { url: string; stop(): Promise<void> };
  let relay: Relay;
  let nc: NatsConnection;
  afterEach(async () => {
    await nc.close();
    await relay.cut();
    await servers.stop();
  });

  return async (account: LimitedAccount & { maxFileStore?: number }, max_bytes = maxBytes) => {
    const { creds } = account;
    let beforeUpload: (() => Promise<unknown>) | undefined;
    const uploadedReplicas: number[] = [];
    servers = await (replicas > 1 ? startCluster : startNatsServer)({ version, ...account });
    relay = await startRelay({
      target: new URL(servers.url).host,
      hold: (bytes) => {
        if (!swapSteps['before the upload'].test(String(bytes))) return undefined;
        uploadedReplicas.push(Number(/"num_replicas":(\d)/.exec(String(bytes))?.[1]));
        return beforeUpload?.();
      },
    });
    nc = await connectTestClient({
      servers: servers.url,
      ...(creds && { authenticator: credsAuthenticator(Buffer.from(creds)) }),
    });
    if (creds) writeFileSync((tool.env['NATS_CREDS'] = tool.folder('app.creds')), creds);
    const { streams, consumers } = await nc.jetstreamManager();
    const target = ['--server', relay.url, '--name', 'test', '--directory', tool.folder('sets')];
    const orders = { name: 'ORDERS', num_replicas: replicas, retention: RetentionPolicy.Interest, max_bytes };
    const backUp = () => tool.run(0, 'backup', ...target);
    await streams.add({ ...orders });
    await consumers.add('ORDERS', { durable_name: 'worker', ack_policy: AckPolicy.Explicit });
    for (let id = 1; id <= messageCount; id += 1)
      await eventually(() => nc.jetstream().publish('ORDERS', randomBytes(messageBytes), { msgID: String(id) }));
    await backUp();

    /** Runs a command, asserts that ORDERS is as it was backed up, and returns the output. */
    const restore = async (command: string[], onUpload?: typeof beforeUpload) => {
      beforeUpload = onUpload;
      const { out, log } = await tool.run(0, ...command, ...target, '--yes', '--confirm', 'ORDERS');
      const { config, state } = await streams.info('ORDERS');
      assert.deepEqual(config, { ...config, ...orders, subjects: ['ORDERS'], discard: 'old' });
      assert.equal(state.messages, messageCount);
      // The consumer's leader can be a replica that is still receiving the messages.
      await eventually(async () => assert.equal((await consumers.info('ORDERS', 'worker')).num_pending, messageCount));
      assert.doesNotMatch(String(await streams.names().next()), /FENCE/);
      await eventually(() => nc.jetstream().publish('ORDERS'));
      return out + log;
    };
    return { streams, uploadedReplicas, backUp, restore };
  };
}

for (const version of ['2.10.29', newestV1Version, newestVersion]) {
  for (const [kind, replicas, createAccount] of [
    ['an account', 1, (bytes: number) => createReservedAccount(bytes, 1)],
    ['an account', 3, (bytes: number) => createReservedAccount(bytes, 3)],
    ['a tier', 3, (disk_storage: number) => createTieredAccount({ R3: { disk_storage, max_bytes_required: true } })],
  ] as const) {
    describe(`${kind} whose streams must reserve its storage on ${describeServers(version, replicas)}`, () => {
      const start = useLimitedAccount(version, replicas);
      const startWithFreeBytes = async (freeBytes: number) => {
        const site = await start(createAccount(2 * maxBytes + freeBytes));
        await site.streams.add({ name: 'OTHER', num_replicas: replicas, max_bytes: maxBytes });
        return site;
      };

      it('repairs a missing stream that needs the last byte', async () => {
        const { streams, restore } = await startWithFreeBytes(0);
        await streams.delete('ORDERS');
        assert.match(await restore(repairCommand), noFenceAdvice);
      });

      it('repairs two missing streams that need the last byte together @matrix', async () => {
        const { streams, backUp, restore } = await startWithFreeBytes(0);
        await backUp();
        for (const name of ['ORDERS', 'OTHER']) await streams.delete(name);
        assert.match(await restore([...repairCommand, '--stream', 'OTHER']), noFenceAdvice);
        assert.equal((await streams.info('OTHER')).config.max_bytes, maxBytes);
      });

      it(`merges into a stream that has the last byte${matrixUnless(replicas === 1)}`, async () => {
        const { streams, restore } = await startWithFreeBytes(0);
        await streams.purge('ORDERS');
        assert.match(await restore(mergeCommand), noFenceAdvice);
      });

      it(`replaces a smaller stream with one that needs the last byte${matrixUnless(kind === 'a tier' || replicas === 1)}`, async () => {
        const { streams, restore } = await startWithFreeBytes(0);
        await streams.update('ORDERS', { max_bytes: maxBytes / 2 });
        assert.match(await restore(replaceCommand), noFenceAdvice);
      });

      it('has a fence if one more byte is free', async () => {
        const { streams, restore } = await startWithFreeBytes(1);
        await streams.delete('ORDERS');
        let names: string[] = [];
        const output = await restore(repairCommand, async () => (names = await streams.names().next()));
        assert.doesNotMatch(output, noFenceAdvice);
        assert.match(String(names), /FENCE/);
      });
    });
  }

  describe(`an account that requires max_bytes and has no storage limit on nats-server ${version}`, () => {
    const start = useLimitedAccount(version, 1);

    it("repairs a missing stream that needs the server's last byte", async () => {
      const { streams, restore } = await start({ ...createReservedAccount(-1, 1), maxFileStore: maxBytes });
      await streams.delete('ORDERS');
      assert.match(await restore(repairCommand), noFenceAdvice);
    });
  });

  for (const replicas of [1, 3]) {
    describe(`a fully reserved account that does not require max_bytes on ${describeServers(version, replicas)}`, () => {
      const start = useLimitedAccount(version, replicas);

      it('repairs a missing stream behind a fence that reserves nothing', async () => {
        const { streams, restore } = await start(createReservedAccount(maxBytes, replicas, false));
        await streams.delete('ORDERS');
        assert.doesNotMatch(await restore(repairCommand), /no free storage|is not reserved/);
      });
    });
  }
}

for (const version of [newestV1Version, newestVersion]) {
  describe(`a repair in an account with a small tier for one replica on ${describeServers(version, 3)}`, () => {
    const start = useLimitedAccount(version, 3);
    const halfOfMessages = (messageCount * messageBytes) / 2;

    for (const [need, R1, streamMaxBytes] of [
      ['the messages', { disk_storage: halfOfMessages }, -1],
      ['max_bytes @matrix', { disk_storage: maxBytes - 1 }, maxBytes],
      ['a stream without max_bytes @matrix', { max_bytes_required: true }, -1],
    ] as const) {
      it(`plans to upload all replicas if the tier has no room for ${need}`, async () => {
        const { streams, restore, uploadedReplicas } = await start(createTieredAccount({ R1 }), streamMaxBytes);
        await streams.delete('ORDERS');
        assert.match(await restore(repairCommand), /Stop the applications that use ORDERS first, because .* tier R1/);
        assert.deepEqual(uploadedReplicas, [3]);
      });
    }

    for (const [fence, maxStreams] of [
      ['behind', 2],
      ['without', 1],
    ] as const) {
      it(`falls back to all replicas ${fence} a fence if another stream fills the tier after the plan${fence === 'behind' ? ' @versions' : ''}`, async () => {
        const account = createTieredAccount({ R1: { disk_storage: maxBytes }, R3: { streams: maxStreams } });
        const { streams, restore, uploadedReplicas } = await start(account, -1);
        await streams.delete('ORDERS');
        await restore(repairCommand, () => streams.add({ name: 'OTHER', max_bytes: maxBytes - halfOfMessages }));
        // A V2 archive needs less space than its V1 copy, so it gets an attempt of its own.
        assert.deepEqual(uploadedReplicas, hasArchiveV2(version) ? [1, 1, 3] : [1, 3]);
      });
    }

    it('falls back to all replicas if the tier rejects a consumer @versions', async () => {
      const account = createTieredAccount({ R1: { max_ack_pending: 10 } });
      const { streams, restore, uploadedReplicas } = await start(account, -1);
      await streams.delete('ORDERS');
      await restore(repairCommand);
      assert.deepEqual(uploadedReplicas, [1, 3]);
    });

    it('counts the streams of each tier against its own limit', async () => {
      const account = createTieredAccount({ R1: { streams: 2 }, R3: { streams: 2 } });
      const { streams, restore, uploadedReplicas } = await start(account);
      await streams.delete('ORDERS');
      await streams.add({ name: 'OTHER' });
      assert.doesNotMatch(await restore(repairCommand), /Stop the applications that use/);
      assert.deepEqual(uploadedReplicas, [1]);
    });
  });
}
