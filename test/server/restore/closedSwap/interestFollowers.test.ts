import assert from 'node:assert/strict';
import { AckPolicy, RetentionPolicy, type ConsumerConfig } from 'nats';
import { drainBacklog } from '../../../support/application/checkAftermath';
import { backlog, describeServers, useSwapSite } from '../../../support/application/useSwapSite';
import { eventually } from '../../../support/eventually';
import { buildDeniedUserConfig } from '../../../support/servers/limitedAccounts';
import { newestV1Version, newestVersion } from '../../../support/servers/tools';
import { moveLeader } from '../../../support/streams/moveLeader';
import { deleteStream, withClient } from '../../../support/streams/sampleStreams';

const origin = { name: 'ORDERS' };
/** The loss is a race that needs a busy machine, so there are several followers. */
const followers = [1, 2, 3].flatMap((id) => [
  { name: `SOURCING${id}`, sources: [origin] },
  { name: `MIRROR${id}`, mirror: origin },
]);

for (const version of ['2.12.15', newestV1Version, newestVersion])
  for (const replicas of [1, 3])
    describe(`the restore of interest streams whose origin has newer messages on ${describeServers(version, replicas)} @versions`, () => {
      const site = useSwapSite(version, replicas);
      const connect = <T>(body: Parameters<typeof withClient<T>>[1]) => withClient(site.url(), body);
      const publish = (payloads: readonly string[]) =>
        connect(async (nc) => {
          for (const payload of payloads)
            await eventually(() => nc.jetstream().publish('ORDERS', payload, { msgID: payload }));
        });
      const awaitCopies = (count: number) =>
        connect(async (_, jsm) => {
          for (const { name } of followers)
            await eventually(async () => assert.ok((await jsm.streams.info(name)).state.last_seq >= count, name));
        });

      for (const operation of replicas > 1 ? ['restore', 'replace'] : ['restore'])
        it(`keeps the messages that they copy first after a ${operation}`, async () => {
          await connect(async (_, jsm) => {
            await jsm.streams.add({ ...origin, num_replicas: replicas });
            for (const follower of followers) {
              await jsm.streams.add({ ...follower, retention: RetentionPolicy.Interest, num_replicas: replicas });
              // A server adds the other consumers before `worker`, which widens the race.
              for (let index = 0; index < (replicas > 1 ? 0 : 20); index += 1)
                await jsm.consumers.add(follower.name, {
                  durable_name: `other${index}`,
                  ack_policy: AckPolicy.Explicit,
                  filter_subject: 'other',
                });
              await jsm.consumers.add(follower.name, {
                durable_name: 'worker',
                ack_policy: AckPolicy.Explicit,
                ack_wait: 2e9,
              });
            }
          });
          await publish(backlog);
          await awaitCopies(backlog.length);
          await site.tool.run(0, 'backup', ...site.target());
          if (operation === 'restore') for (const { name } of followers) await deleteStream(site.url(), name);
          const newer = ['new 1', 'new 2', 'new 3'];
          await publish(newer);
          if (operation === 'replace') await awaitCopies(backlog.length + newer.length);

          const selection = followers.flatMap(({ name }) => ['--stream', name, '--confirm', name]);
          await site.run(0, 'restore', ...(operation === 'replace' ? ['--existing', 'replace'] : []), ...selection);
          await awaitCopies(backlog.length + newer.length);
          if (replicas === 1) await site.restart();
          const check = async ({ name }: { name: string }) => {
            if (replicas > 1)
              await connect(async (nc) => {
                await moveLeader(nc, 'STREAM', name);
                await moveLeader(nc, 'CONSUMER', `${name}.worker`);
              });
            assert.equal(await connect(async (_, jsm) => (await jsm.streams.info(name)).config.retention), 'interest');
            const expected = [...backlog, ...newer];
            assert.deepEqual(await drainBacklog(site.url(), name, 'worker', expected.length), expected, name);
          };
          await Promise.all(followers.map(check));
        });
    });

for (const version of ['2.10.29', '2.12.15', newestV1Version, newestVersion])
  for (const hasDurable of [true, false])
    describe(`the restore of replicated interest followers with ${hasDurable ? 'some' : 'only'} consumers that are not durable on nats-server ${version} @versions`, () => {
      const site = useSwapSite(version, 3);
      const newer = ['new 1', 'new 2', 'new 3'];
      const lasting = { ack_policy: AckPolicy.Explicit, inactive_threshold: 3600e9 };
      const consumers: Partial<ConsumerConfig>[] = [
        ...(hasDurable ? [{ durable_name: 'worker', ack_policy: AckPolicy.Explicit }] : []),
        { name: 'named', ...lasting },
        { name: 'inMemory', mem_storage: true, ...lasting },
      ];
      const publish = (payloads: readonly string[]) =>
        withClient(site.url(), async (nc) => {
          for (const payload of payloads)
            await eventually(() => nc.jetstream().publish('ORDERS', payload, { msgID: payload }));
        });

      it('keeps each backlog and the copies on every replica', () =>
        withClient(site.url(), async (nc, jsm) => {
          const names = followers.slice(0, 2).map(({ name }) => name);
          const awaitCopies = async (count: number) => {
            for (const name of names)
              await eventually(async () => assert.equal((await jsm.streams.info(name)).state.last_seq, count));
          };
          await jsm.streams.add(origin);
          for (const follower of followers.slice(0, 2)) {
            await jsm.streams.add({ ...follower, retention: RetentionPolicy.Interest, num_replicas: 3 });
            for (const consumer of consumers) await jsm.consumers.add(follower.name, { ...consumer });
          }
          await publish(backlog);
          await awaitCopies(backlog.length);
          // These readers have no name of their own, and the second expires after five seconds.
          for (const name of names)
            for (const config of [lasting, { ack_policy: AckPolicy.Explicit }])
              await nc.request(`$JS.API.CONSUMER.CREATE.${name}`, JSON.stringify({ stream_name: name, config }));
          await site.tool.run(0, 'backup', ...site.target());
          for (const name of names) await deleteStream(site.url(), name);
          await publish(newer);

          const { out } = await site.run(0, 'restore', '--existing', 'skip');
          assert.equal(out.match(/uploaded with retention limits/g)?.length, 2, out);
          await awaitCopies(backlog.length + newer.length);
          const check = async (stream: string) => {
            for (const { name, config, cluster } of await jsm.consumers.list(stream).next())
              assert.deepEqual([name, config.num_replicas, cluster?.replicas?.length], [name, 0, 2]);
            await moveLeader(nc, 'STREAM', stream);
            for (const { name, durable_name: consumer = name ?? '' } of consumers) {
              await moveLeader(nc, 'CONSUMER', `${stream}.${consumer}`);
              assert.deepEqual(
                await drainBacklog(site.url(), stream, consumer, backlog.length + newer.length),
                [...backlog, ...newer],
                consumer,
              );
            }
          };
          await Promise.all(names.map(check));
        }));
    });

describe(`the restore of an interest mirror with more replicas on nats-server ${newestV1Version}`, () => {
  const site = useSwapSite(newestV1Version, 3);

  it('sets the retention back although a consumer had asked for one replica', () =>
    withClient(site.url(), async (_, jsm) => {
      await jsm.streams.add(origin);
      await jsm.streams.add({ name: 'MIRROR', mirror: origin, retention: RetentionPolicy.Interest });
      await jsm.consumers.add('MIRROR', { durable_name: 'worker', ack_policy: AckPolicy.Explicit, num_replicas: 1 });
      await site.tool.run(0, 'backup', ...site.target());
      await deleteStream(site.url(), 'MIRROR');
      await site.run(0, 'restore', '--stream', 'MIRROR', '--replicas', '3');
      assert.equal((await jsm.streams.info('MIRROR')).config.retention, RetentionPolicy.Interest);
      assert.equal((await jsm.consumers.info('MIRROR', 'worker')).cluster?.replicas?.length, 2);
    }));
});

describe(`the restore of interest followers with 100 filtered consumers on nats-server ${newestV1Version}`, () => {
  const site = useSwapSite(newestV1Version, 1);

  it('keeps the messages that they copy while the server loads those consumers', async () => {
    const subjects = Array.from({ length: 100 }, (_, index) => `ORDERS.${index}`);
    const crowded = followers.slice(0, 4).map((each, index) => ({ ...each, max_bytes: index < 2 ? -1 : 100e6 }));
    await withClient(site.url(), async (nc, jsm) => {
      await jsm.streams.add({ ...origin, subjects: ['ORDERS.*'] });
      for (const follower of crowded) {
        await jsm.streams.add({ ...follower, retention: RetentionPolicy.Interest });
        for (const [index, filter_subject] of subjects.entries())
          await jsm.consumers.add(follower.name, {
            durable_name: `worker${index}`,
            ack_policy: AckPolicy.Explicit,
            filter_subject,
          });
      }
      await site.tool.run(0, 'backup', ...site.target());
      for (const { name } of crowded) await jsm.streams.delete(name);
      for (const subject of subjects) await nc.jetstream().publish(subject);

      const { out } = await site.run(0, 'restore', '--existing', 'skip');
      assert.equal(out.match(/uploaded with retention limits/g)?.length, crowded.length, out);
      for (const { name } of crowded) {
        await eventually(async () => assert.equal((await jsm.streams.info(name)).state.last_seq, subjects.length));
        const { config, state } = await jsm.streams.info(name);
        assert.deepEqual([config.retention, state.messages], [RetentionPolicy.Interest, subjects.length]);
      }
    });
  });
});

describe(`the restore of an interest mirror with a memory consumer on nats-server ${newestV1Version}`, () => {
  const site = useSwapSite(newestV1Version, 1, buildDeniedUserConfig('no_update', '$JS.API.STREAM.UPDATE.*'));

  it('keeps its retention if the user could not set a temporary one back', async () => {
    await withClient(site.url(), async (_, jsm) => {
      await jsm.streams.add(origin);
      await jsm.streams.add({ name: 'MIRROR', mirror: origin, retention: RetentionPolicy.Interest });
      await jsm.consumers.add('MIRROR', { durable_name: 'worker', ack_policy: AckPolicy.Explicit, mem_storage: true });
      await site.tool.run(0, 'backup', ...site.target());
      await jsm.streams.delete('MIRROR');

      const url = site.url().replace('//', '//no_update:secret@');
      await site.tool.run(0, 'restore', '--stream', 'MIRROR', '--server', url, ...site.location(), '--yes');
      assert.equal((await jsm.streams.info('MIRROR')).config.retention, RetentionPolicy.Interest);
    });
  });
});
