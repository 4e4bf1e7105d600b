import assert from 'node:assert/strict';
import { AckPolicy, headers, RetentionPolicy, StorageType, StoreCompression, type StreamConfig } from 'nats';
import { describeServers } from '../../support/application/useSwapSite';
import { numbered } from '../../support/engine/useMergeSite';
import { eventually } from '../../support/eventually';
import { natsServerPath, newestVersion } from '../../support/servers/tools';
import { deleteStream } from '../../support/streams/sampleStreams';
import { matrixUnless } from '../../support/tiers';
import { useTwinSite } from '../../support/twins/useTwinSite';

const version = newestVersion;
const payloads = numbered('expired', 50);
const mirror = { mirror: { name: 'ORIGIN' } };
const sourcing = { sources: [{ name: 'ORIGIN' }] };

for (const replicas of [1, 3])
  describe(`a follower without allow_msg_ttl on ${describeServers(version, replicas)}`, () => {
    const site = useTwinSite(version, replicas);
    const awaitPayloads = (stream: string, expected: string[]) =>
      eventually(async () => assert.deepEqual(await site.readPayloads(stream), expected));
    const drill = (exitCode: number) =>
      site.tool.run(exitCode, 'drill', ...site.location(), '--server-binary', natsServerPath(version));

    /** Creates ORDERS with messages that have a TTL. By default, waits until they have expired in its origin. */
    async function create(config: Partial<StreamConfig>, longTtl?: string): Promise<void> {
      await site.connect(async (nc, jsm) => {
        const origin = { name: 'ORIGIN', allow_msg_ttl: true };
        await jsm.streams.add(origin);
        await jsm.streams.add({ name: 'ORDERS', num_replicas: replicas, ...config });
        await jsm.consumers.add('ORDERS', { durable_name: 'worker', ack_policy: AckPolicy.Explicit });
        await eventually(() => nc.jetstream().publish('ORIGIN', 'first', { msgID: 'first' }));
        await awaitPayloads('ORDERS', ['first']);
        const ttl = headers();
        ttl.set('Nats-TTL', longTtl ?? '2s');
        for (const payload of payloads) await nc.jetstream().publish('ORIGIN', payload, { headers: ttl });
      });
      await (longTtl ? awaitPayloads('ORDERS', ['first', ...payloads]) : awaitPayloads('ORIGIN', ['first']));
    }

    for (const [title, config, operation] of [
      ['a mirror', mirror, 'restore'],
      ['a sourcing stream', sourcing, 'restore'],
      ['a compressed sourcing stream', { ...sourcing, compression: StoreCompression.S2 }, 'replace'],
      ['a sourcing interest stream', { ...sourcing, retention: RetentionPolicy.Interest }, 'repair'],
    ] as const) {
      const tag = replicas === 1 && config === mirror ? ' @quick' : matrixUnless(replicas === 1 || config === sourcing);
      it(`keeps the expired messages in the ${operation} of ${title}${tag}`, async () => {
        await create(config);
        await site.undergo(operation);
        await site.reload();
        await site.connect((nc) => nc.jetstream().publish('ORIGIN', 'later'));
        await awaitPayloads('ORDERS', ['first', ...payloads, 'later']);
      });
    }

    if (replicas > 1) return;

    // A stream cannot be merged or recreated while it has sources.
    const removeSources = () =>
      site.connect((_, jsm) => jsm.streams.update('ORDERS', { sources: [], subjects: ['ORDERS.*'] }));

    for (const [ttl, config, operation] of [
      ['720h', { storage: StorageType.Memory }, 'recreation'],
      ['never', { storage: StorageType.Memory }, 'merge'],
      ['720h', { compression: StoreCompression.S2 }, 'restore'],
    ] as const)
      it(`needs no V1 copy for a ${operation} with the TTL ${ttl}`, async () => {
        await create({ ...sourcing, ...config }, ttl);
        if (operation !== 'restore') await removeSources();
        assert.doesNotMatch(await site.undergo(operation), /Nats-TTL|stored uncompressed/);
        await awaitPayloads('ORDERS', ['first', ...payloads]);
      });

    it('is not recreated in memory if a TTL is about to pass', async () => {
      await create({ ...sourcing, storage: StorageType.Memory }, '10m');
      await removeSources();
      await assert.rejects(site.undergo('recreation'), /loses up to 50 messages/);
      await awaitPayloads('ORDERS', ['first', ...payloads]);
    });

    it('has all its messages compared in a drill', async () => {
      await create(mirror);
      await site.tool.run(0, 'backup', '--stream', 'ORDERS', ...site.target());
      const { out } = await drill(0);
      assert.match(out, /51 messages/);
      assert.doesNotMatch(out, /\bTTLs?\b/);
    });

    it('reports the loss from memory storage, which file storage avoids', async () => {
      await create({ ...mirror, storage: StorageType.Memory });
      await site.tool.run(0, 'backup', '--stream', 'ORDERS', ...site.target());
      await deleteStream(site.url(), 'ORDERS');
      const loss = /up to 50 messages .*Nats-TTL.*storage "file"/i;

      assert.match((await site.tool.run(0, 'restore', '--dry-run', ...site.target())).out, loss);
      const { out } = await site.run(3, 'restore');
      assert.match(out, /messages is 1 instead of 51/);
      assert.match(out, loss);
      assert.match((await drill(1)).out, /expected 51, found 1[^]*storage "file"/);

      await site.run(0, 'restore', '--existing', 'replace', '--config', '{"storage":"file"}');
      await awaitPayloads('ORDERS', ['first', ...payloads]);
    });
  });
