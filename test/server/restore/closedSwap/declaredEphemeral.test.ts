import assert from 'node:assert/strict';
import { setTimeout as delay } from 'node:timers/promises';
import { AckPolicy, RetentionPolicy, type ConsumerInfo, type NatsConnection } from 'nats';
import { drainBacklog, drainConsumer } from '../../../support/application/checkAftermath';
import { backlog, useSwapSite } from '../../../support/application/useSwapSite';
import { eventually } from '../../../support/eventually';
import { buildDeniedUserConfig } from '../../../support/servers/limitedAccounts';
import { newestV1Version } from '../../../support/servers/tools';
import { moveLeader } from '../../../support/streams/moveLeader';
import { deleteStream, withClient } from '../../../support/streams/sampleStreams';
import { waitTimeoutMs } from '../../../support/waitTimeout';

for (const version of ['2.10.29', '2.12.15', newestV1Version])
  describe(`a named consumer that is declared while its interest mirror has limits retention on nats-server ${version} @versions`, () => {
    const site = useSwapSite(version, 3, buildDeniedUserConfig('no_create', '$JS.API.CONSUMER.CREATE.>'));
    // This limit is below the usual lifetime of the hold.
    const limits = { inactive_threshold: 500e9 };
    const named = { name: 'named', ack_policy: AckPolicy.Explicit, ...limits };
    const restore = ['restore', '--stream', 'ORDERS'];
    const declare = (name = 'named') =>
      withClient(site.url(), (nc) =>
        eventually(async () => {
          const body = JSON.stringify({ stream_name: 'ORDERS', config: { ...named, name } });
          const reply = await nc.request(`$JS.API.CONSUMER.CREATE.ORDERS.${name}`, body, { timeout: 2000 });
          assert.equal(reply.json<{ error?: object }>().error, undefined);
        }),
      );
    const awaitConsumer = () =>
      withClient(site.url(), (nc) =>
        eventually(async () => {
          const reply = await nc.request('$JS.API.CONSUMER.INFO.ORDERS.named', '', { timeout: 2000 });
          assert.ok(reply.json<ConsumerInfo>().cluster?.leader);
        }),
      );

    beforeEach(async () => {
      await withClient(site.url(), async (nc, jsm) => {
        await jsm.streams.add({ name: 'ORIGIN' });
        const mirror = { name: 'ORDERS', mirror: { name: 'ORIGIN' }, num_replicas: 3, consumer_limits: limits };
        await jsm.streams.add({ ...mirror, retention: RetentionPolicy.Interest });
        await jsm.consumers.add('ORDERS', { durable_name: 'worker', ack_policy: AckPolicy.Explicit });
        await declare();
        for (const payload of backlog)
          await eventually(() => nc.jetstream().publish('ORIGIN', payload, { msgID: payload }));
        await eventually(async () =>
          assert.equal((await jsm.consumers.info('ORDERS', 'worker')).num_pending, backlog.length),
        );
      });
      // Only the named consumer keeps the backlog now.
      await drainConsumer(site.url(), 'ORDERS', 'worker');
      await site.tool.run(0, 'backup', ...site.target());
      await deleteStream(site.url(), 'ORDERS');
    });

    /** Asserts that the consumers have their own configuration, and get the backlog from another leader. */
    async function assertKeepBacklog(...names: string[]): Promise<void> {
      assert.equal((await site.readInfo()).config.retention, RetentionPolicy.Interest);
      await withClient(site.url(), async (nc, jsm) => {
        assert.equal((await site.readInfo()).state.consumer_count, 1 + names.length);
        await moveLeader(nc, 'STREAM', 'ORDERS');
        for (const name of names) {
          await moveLeader(nc, 'CONSUMER', `ORDERS.${name}`);
          const { config, cluster } = await jsm.consumers.info('ORDERS', name);
          assert.deepEqual([config.num_replicas, cluster?.replicas?.length], [0, 2], name);
          assert.doesNotMatch(JSON.stringify(config), /jetstream-backup/);
          assert.deepEqual(await drainBacklog(site.url(), 'ORDERS', name, backlog.length), backlog, name);
        }
      });
    }

    it('gets all replicas, and so does a new one', async () => {
      const { code, out } = await site.startHeld(restore, (step) =>
        step === 'directly after the upload'
          ? awaitConsumer().then(() => Promise.all([declare(), declare('new')]))
          : undefined,
      ).ended;
      assert.equal(code, 0, out);
      await assertKeepBacklog('named', 'new');
    });

    it('gets all replicas if that happens directly before the retention changes', async () => {
      const { code, out } = await site.startHeld(restore, (step) =>
        step === 'before the retention is set back' ? declare() : undefined,
      ).ended;
      assert.equal(code, 0, out);
      assert.doesNotMatch(out, /may skip/);
      await assertKeepBacklog('named');
    });

    // 2.10 asks the consumer's leader under a wrong name, so it always waits for its timeout. Later versions rarely do.
    if (version === '2.10.29')
      it('gets all replicas if the cluster applies that declaration after the retention has changed', () =>
        withClient(site.url(), async (nc, jsm) => {
          let reply: Promise<unknown> | undefined;
          const { code, out } = await site.startHeld(restore, (step) => {
            if (step !== 'before the retention is set back') return undefined;
            const body = JSON.stringify({ stream_name: 'ORDERS', config: named });
            reply = nc.request('$JS.API.CONSUMER.CREATE.ORDERS.named', body, { timeout: waitTimeoutMs });
            return jsm.streams.info('ORDERS');
          }).ended;
          await (reply ?? assert.fail(out));
          assert.equal(code, 0, out);
          await assertKeepBacklog('named');
        }));

    if (version === newestV1Version)
      it('gets all replicas if it loses them after the first check under interest retention', async () => {
        const declareLate = () =>
          withClient(site.url(), async (_, jsm) => {
            await jsm.streams.update('ORDERS', { retention: RetentionPolicy.Limits } as object);
            await declare();
            await jsm.streams.update('ORDERS', { retention: RetentionPolicy.Interest } as object);
          });
        const late = 'after the first listing under interest retention';
        const { reached, ended } = site.startHeld(restore, (step) => (step === late ? declareLate() : undefined));
        const { code, out } = await ended;
        assert.equal(code, 0, out);
        assert.ok(reached.has(late), out);
        await assertKeepBacklog('named');
      });

    it('gets all replicas from the resolution of a killed restore', async () => {
      await site.kill(restore, 'directly after the upload');
      await awaitConsumer();
      await declare('new');
      await site.run(0, 'restore', '--resolve', 'finish');
      await assertKeepBacklog('named', 'new');
    });

    it('gets its own configuration from the resolution of a restore that was killed after that change', async () => {
      await site.kill(restore, 'before the hold is released');
      await site.run(0, 'restore', '--resolve', 'finish');
      await assertKeepBacklog('named');
    });

    for (const drop of ['before the hold', 'before the hold is released'] as const)
      it(`gets all replicas if the link drops ${drop}`, async () => {
        const { reached, ended } = site.startHeld(restore, (step) => {
          if (step !== drop) return undefined;
          site.dropLink();
          return new Promise(() => undefined);
        });
        const { code, out } = await ended;
        assert.equal(code, 0, out);
        assert.ok(reached.has(drop), out);
        await assertKeepBacklog('named');
      });

    // 2.10 takes 6 to 20 s to reply to a consumer's scale-up, so there the restore asks to stop such an application.
    if (version !== '2.10.29')
      it('gets all replicas if it is declared five times a second, while new readers appear', async () => {
        let isRestoring = true;
        const repeat = (send: (nc: NatsConnection) => void) =>
          withClient(site.url(), async (nc) => {
            await awaitConsumer();
            while (isRestoring) await delay(200).then(() => send(nc));
          });
        const create = (subject: string, config: object) => (nc: NatsConnection) =>
          nc.publish(`$JS.API.CONSUMER.CREATE.${subject}`, JSON.stringify({ stream_name: 'ORDERS', config }), {
            reply: 'unused',
          });
        const reader = { ack_policy: AckPolicy.Explicit, inactive_threshold: 1e9 };
        await Promise.all([
          repeat(create('ORDERS.named', named)),
          repeat(create('ORDERS', reader)),
          site.run(0, ...restore).finally(() => (isRestoring = false)),
        ]);
        await eventually(async () => assert.equal((await site.readInfo()).state.consumer_count, 2));
        await assertKeepBacklog('named');
      });

    it('keeps its backlog, without that retention, if max_consumers has no room for the hold', async () => {
      const { code, out } = await site.startHeld([...restore, '--config', '{"max_consumers":2}'], (step) =>
        step === 'before the retention is set back' ? declare() : undefined,
      ).ended;
      assert.equal(code, 0, out);
      assert.equal(out.match(/can skip all messages since the backup, because its max_consumers/g)?.length, 2, out);
      await assertKeepBacklog('named');
    });

    it('keeps its backlog, without that retention, if the user may not create the hold', async () => {
      const url = site.url().replace('//', '//no_create:secret@');
      const { out } = await site.tool.run(0, ...restore, '--server', url, ...site.location(), '--yes');
      assert.match(out, /can skip all messages since the backup, because a missing permission/);
      await assertKeepBacklog('named');
    });

    it('keeps that retention until a resolution can create the hold, if a new consumer takes its room', async () => {
      const { code, out } = await site.startHeld([...restore, '--config', '{"max_consumers":3}'], (step) =>
        step === 'directly after the upload' ? awaitConsumer().then(() => declare('new')) : undefined,
      ).ended;
      assert.equal(code, 3, out);
      assert.match(out, /Raise max_consumers of ORDERS/);
      const stopped = await site.run(1, 'restore', '--resolve', 'finish');
      assert.match(stopped.out + stopped.log, /Raise max_consumers of ORDERS/);
      assert.equal((await site.readInfo()).config.retention, RetentionPolicy.Limits);
      await withClient(site.url(), (_, jsm) => jsm.consumers.delete('ORDERS', 'new'));
      await site.run(0, 'restore', '--resolve', 'finish');
      await assertKeepBacklog('named');
    });
  });
