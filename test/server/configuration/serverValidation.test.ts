import assert from 'node:assert/strict';
import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { AckPolicy, type JetStreamManager } from 'nats';
import type { ConfigurationPlan, ConfigurationRequest } from '../../../src/engine/jobs/configuration/plan/plan';
import { planConfiguration } from '../../../src/engine/jobs/recreate/configurationOperations';
import type { ConnectionSettings } from '../../../src/engine/model';
import { isServerVersionAtLeast } from '../../../src/engine/util/serverVersion';
import { useTempDir } from '../../support/disk/tempDir';
import { finishRun, plainSettings } from '../../support/engine/engineRun';
import { eachServer } from '../../support/servers/eachServer';
import { withClient } from '../../support/streams/sampleStreams';

const minute = 60_000_000_000;

const config = `
  accounts {
    A { jetstream: enabled, users: [
      { user: all, password: all }
      { user: reader, password: reader, permissions: { publish: { deny: ["$JS.API.STREAM.UPDATE.>", "$JS.API.CONSUMER.>"] } } }
    ] }
  }`;

eachServer(
  'planConfiguration with server-side validation',
  (server, version) => {
    const temp = useTempDir();
    const settings = (user = 'all'): ConnectionSettings => ({
      ...plainSettings(server().url),
      credentials: { user, password: user },
    });
    const plan = async (
      files: Readonly<Record<string, object>>,
      overrides: Partial<ConfigurationRequest> = {},
    ): Promise<ConfigurationPlan> => {
      rmSync(temp('config'), { recursive: true, force: true });
      mkdirSync(temp('config'));
      for (const [name, file] of Object.entries(files)) writeFileSync(temp('config', name), JSON.stringify(file));
      const request = { settings: settings(), source: temp('config'), updateStreams: true, ...overrides };
      return (await finishRun((ctx) => planConfiguration(request, ctx))).result;
    };
    const withManager = <T>(body: (withManager: JetStreamManager) => Promise<T>) =>
      withClient(server().url, (_, manager) => body(manager), { user: 'all', pass: 'all' });
    const summarize = ({ items }: ConfigurationPlan) =>
      items.map(({ change }) => [change.consumer ?? change.stream, change.action, change.judgedBy]);
    const fieldVerdictsOf = ({ items }: ConfigurationPlan) =>
      items.flatMap(({ change }) => change.changes.map(({ field, verdict }) => `${field} ${verdict}`));
    const orders = { name: 'ORDERS', subjects: ['orders.>'], max_age: 60 * minute };
    const consumer = { durable_name: 'NEW', ack_policy: 'explicit' };

    before(() =>
      withManager(async (manager) => {
        await manager.streams.add(orders);
        await manager.consumers.add('ORDERS', { durable_name: 'NEW', ack_policy: AckPolicy.Explicit });
      }),
    );

    it('accepts or rejects each stream as the server does, without creating any', async () => {
      const createRepublishConfig = (name: string, dest: string) => {
        const src = `${name}.*`;
        return { name, subjects: [src], republish: { src, dest } };
      };
      const planned = await plan({
        'stream_TAKEN.json': createRepublishConfig('TAKEN', 'again.{{partition(3,1)}}'),
        'stream_REFUSED.json': createRepublishConfig('REFUSED', 'again.{{nonsense(1)}}'),
      });
      assert.deepEqual(summarize(planned), [
        ['REFUSED', 'refused', 'server'],
        ['TAKEN', 'create', 'server'],
      ]);
      const [{ field, reason = '' } = {}] = planned.items[0]?.change.changes ?? [];
      assert.equal(field, 'republish');
      assert.match(reason, /^nats-server 2\.\d+\.\d+: .+\(10052\)\.$/);
      assert.deepEqual(await withManager((manager) => manager.streams.names().next()), ['ORDERS']);
    });

    it("attributes a rejection to the offending field and names the server's code", async () => {
      const planned = await plan({
        'stream_ORDERS.json': { ...orders, description: 'new', duplicate_window: 120 * minute, max_msgs: 10 },
      });
      assert.deepEqual(fieldVerdictsOf(planned), [
        'description applies',
        'max_msgs applies',
        'duplicate_window refused',
      ]);
      const [, , { reason = '' } = {}] = planned.items[0]?.change.changes ?? [];
      assert.match(reason, /^duplicate_window \(2 h\) must not exceed max_age \(10052\)\./);
      assert.equal(planned.items[0]?.change.error, undefined);
    });

    it('validates consumers on the server only on versions where that cannot create them @versions', async () => {
      const files = {
        'stream_ORDERS.json': orders,
        'stream_ORDERS_consumer_NEW.json': { ...consumer, backoff: [5, 6] },
      };
      const planned = await plan({
        ...files,
        'stream_ORDERS_consumer_B.json': { ...consumer, durable_name: 'B', max_deliver: 1, backoff: [5, 6] },
      });
      const expectedJudgedBy = isServerVersionAtLeast(version, 10) ? 'server' : 'rule';
      assert.deepEqual(summarize(planned), [
        ['ORDERS', 'unchanged', 'rule'],
        ['B', 'refused', expectedJudgedBy],
        ['NEW', isServerVersionAtLeast(version, 10) ? 'update' : 'refused', expectedJudgedBy],
      ]);
      const names = await withManager(async (manager) =>
        (await manager.consumers.list('ORDERS').next()).map(({ name }) => name),
      );
      assert.deepEqual(names, ['NEW']);
    });

    it('reports the values that the server overrides in a new stream or consumer', async () => {
      const mirror = { name: 'COPY', mirror: { name: 'ORDERS' }, mirror_direct: true };
      const delayed = { ...consumer, durable_name: 'DELAYED', ack_wait: minute, backoff: [1e9], max_deliver: 5 };
      const planned = await plan({
        'stream_COPY.json': mirror,
        'stream_ORDERS.json': orders,
        'stream_ORDERS_consumer_DELAYED.json': delayed,
        'stream_ORDERS_consumer_IMPLIED.json': { ...delayed, durable_name: 'IMPLIED', ack_wait: undefined },
      });
      assert.deepEqual(fieldVerdictsOf(planned).sort(), ['ack_wait ignored', 'mirror_direct ignored']);
      const { action, changes } = planned.items.find(({ change }) => change.consumer === 'DELAYED')!.change;
      assert.deepEqual(
        [action, changes[0]?.reason],
        ['create', 'The server sets ack_wait to the first backoff delay.'],
      );
      const stored = await withManager(async (manager) => {
        const { config } = await manager.consumers.add('ORDERS', { ...delayed, ack_policy: AckPolicy.Explicit });
        await manager.consumers.delete('ORDERS', 'DELAYED');
        return config;
      });
      assert.equal(stored.ack_wait, 1e9);
    });

    it('sends no validation request if nothing changes or askServer is false', async () => {
      const readApiErrorCount = () => withManager(async (manager) => (await manager.getAccountInfo()).api.errors);
      const before = await readApiErrorCount();
      const unchangedPlan = await plan({ 'stream_ORDERS.json': orders });
      assert.deepEqual([unchangedPlan.asked, await readApiErrorCount()], [{ questions: 0, unasked: [] }, before]);
      const files = { 'stream_ORDERS.json': { ...orders, max_msgs: 10 } };
      const withoutServerValidation = await plan(files, { askServer: false });
      assert.deepEqual(
        [summarize(withoutServerValidation), await readApiErrorCount()],
        [[['ORDERS', 'update', 'unknown']], before],
      );
      assert.equal((await plan(files)).asked.questions, 1);
      assert.equal(await readApiErrorCount(), before + 1);
    });

    it('still creates a plan if validation is not permitted, and reports the reason', async () => {
      const files = { 'stream_ORDERS.json': { ...orders, max_msgs: 10 }, 'stream_NEW.json': { name: 'NEW' } };
      const planned = await plan(files, { settings: settings('reader') });
      assert.deepEqual(summarize(planned), [
        ['NEW', 'create', 'unknown'],
        ['ORDERS', 'update', 'unknown'],
      ]);
      assert.equal(planned.asked.questions, 1);
      assert.match(planned.asked.unasked.join(), /no permission to publish to "\$JS\.API\.STREAM\.UPDATE\./);
    });

    it('keeps a change that the server rejects if an earlier change in the plan may make it valid', async () => {
      const limited = { ...orders, name: 'SMALL', subjects: ['small.>'], max_msg_size: 100 };
      const mirror = { name: 'MIRROR', mirror: { name: 'SMALL' }, max_msg_size: 50 };
      await withManager((manager) => manager.streams.add(limited));
      const rejected = await plan({ 'stream_MIRROR.json': mirror });
      assert.deepEqual(summarize(rejected), [['MIRROR', 'refused', 'server']]);
      const planned = await plan({
        'stream_SMALL.json': { ...limited, max_msg_size: 50 },
        'stream_MIRROR.json': mirror,
      });
      assert.deepEqual(summarize(planned), [
        ['SMALL', 'update', 'server'],
        ['MIRROR', 'create', 'server'],
      ]);
      assert.match(
        planned.items[1]?.change.warnings.join() ?? '',
        /Earlier changes in this plan may resolve this error\.$/,
      );
      await withManager((manager) => manager.streams.delete('SMALL'));
    });
  },
  { config },
);
