import assert from 'node:assert/strict';
import { AckPolicy } from 'nats';
import { planStreamChange } from '../../../src/engine/jobs/configuration/plan/planStreamChange';
import type { PlannedChange } from '../../../src/engine/results/configurationResults';
import { connectForRun } from '../../../src/engine/jobs/server/connectForRun';
import type { JsonObject } from '../../../src/engine/model';
import { JetStreamApi } from '../../../src/engine/nats/api/jetstreamApi';
import { startCluster } from '../../support/servers/cluster';
import { finishRun, plainSettings } from '../../support/engine/engineRun';
import { eventually } from '../../support/eventually';
import { startNatsServer } from '../../support/servers/natsServer';
import { connectTestClient } from '../../support/servers/testClient';
import { natsServerVersions } from '../../support/servers/tools';

const neverAborted = new AbortController().signal;

/** nats-server 2.9 does not support `consumer_limits`. */
for (const version of natsServerVersions.filter((each) => !each.startsWith('2.9.'))) {
  for (const kind of ['server', 'cluster'] as const) {
    describe(`planning lower consumer_limits on a ${kind} of nats-server ${version}`, () => {
      let stop: () => Promise<void> = () => Promise.resolve();
      let settings = plainSettings('nats://127.0.0.1:1');
      let api: JetStreamApi;

      before(async () => {
        const started = kind === 'server' ? await startNatsServer({ version }) : await startCluster({ version });
        stop = () => started.stop();
        settings = plainSettings(started.url);
        api = await JetStreamApi.open(await connectForRun(settings, neverAborted));
      });
      after(async () => {
        await api.connection.close();
        await stop();
      });
      afterEach(() => api.deleteStream('S'));

      async function planChange(change: JsonObject): Promise<PlannedChange> {
        const { result } = await finishRun((ctx) => planStreamChange({ settings, streams: ['S'], change }, ctx));
        const [item] = result.items;
        assert.ok(item !== undefined);
        return item.change;
      }

      /**
       * Plans a change of `consumer_limits`, then sends the update regardless of the plan and checks that the server's
       * response matches the plan.
       */
      async function planAndSend(limits: JsonObject): Promise<{ refused: string[]; failed: boolean }> {
        const { changes } = await planChange({ consumer_limits: limits });
        const rejected = changes.flatMap(({ verdict, reason }) => (verdict === 'refused' ? [reason ?? ''] : []));
        const { config } = await api.streamInfo('S');
        const failed = await api.updateStream({ ...config, consumer_limits: limits }).then(
          () => false,
          () => true,
        );
        assert.equal(rejected.length > 0, failed, JSON.stringify({ limits, changes }));
        return { refused: rejected, failed };
      }

      it('names the durable and ephemeral consumers that exceed the new limit', async () => {
        await api.createStream({ name: 'S', subjects: ['S.>'], consumer_limits: { max_ack_pending: 5000 } });
        const durable = { durable_name: 'D', ack_policy: 'explicit', max_ack_pending: 500 };
        await eventually(() => api.createConsumer('S', { ...durable, inactive_threshold: 60e9 }));
        assert.equal((await planAndSend({ max_ack_pending: 500 })).failed, false);
        const belowDurableResult = await planAndSend({ max_ack_pending: 499 });
        assert.deepEqual(belowDurableResult.refused, [
          'max_ack_pending exceeds 499 on consumer D. Lower that value first, or raise the limit.',
        ]);
        assert.equal((await planAndSend({ max_ack_pending: 500, inactive_threshold: 59e9 })).failed, true);
        assert.equal((await planAndSend({ max_ack_pending: 500, inactive_threshold: 60e9 })).failed, false);
        assert.equal((await planAndSend({})).failed, false, 'no limit at all');
        const nc = await connectTestClient({ servers: settings.servers });
        try {
          const jsm = await nc.jetstreamManager();
          const { name } = await jsm.consumers.add('S', { ack_policy: AckPolicy.Explicit, max_ack_pending: 700 });
          const belowBothResult = await planAndSend({ max_ack_pending: 499 });
          assert.equal(belowBothResult.refused.length, 1);
          assert.match(belowBothResult.refused[0] ?? '', new RegExp(`on consumers .*${name}`));
          assert.match(belowBothResult.refused[0] ?? '', /\bD\b/);
          assert.match(
            (await planAndSend({ max_ack_pending: 600 })).refused[0] ?? '',
            new RegExp(`on consumer ${name}\\.`),
          );
          assert.equal((await planAndSend({ max_ack_pending: 700 })).failed, false);
        } finally {
          await nc.close();
        }
      });

      it("accepts a new max_ack_pending limit if a consumer's max_ack_pending is unlimited", async () => {
        await api.createStream({ name: 'S', subjects: ['S.>'] });
        await eventually(() =>
          api.createConsumer('S', { durable_name: 'D', ack_policy: 'explicit', max_ack_pending: -1 }),
        );
        assert.equal((await planAndSend({ max_ack_pending: 10 })).failed, false);
      });
    });
  }
}
