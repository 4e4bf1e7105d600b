import assert from 'node:assert/strict';
import { readdirSync, rmSync, writeFileSync } from 'node:fs';
import type { CompareWithLiveResult } from '../../../../src/engine';
import { findPrintedCommand, useToolWithServer } from '../../../support/cli/useConfigurationTool';
import { intermediateServerVersions, natsServerVersions } from '../../../support/servers/tools';
import { withNatsServer } from '../../../support/servers/natsServer';
import { withClient } from '../../../support/streams/sampleStreams';

const orders = { name: 'ORDERS', subjects: ['orders.*'] };
const returns = { name: 'RETURNS', subjects: ['returns.*'] };
const mail = { durable_name: 'mail', ack_policy: 'explicit' };

describe('the plan, drift and export of a folder', () => {
  const { url, folder, run, runWithJson, runInShell, write, read, plan, apply } = useToolWithServer();
  const limitOrders = () => withClient(url(), (_, jsm) => jsm.streams.update('ORDERS', { max_msgs: 77 }));

  it('shows the values of a creation that are not defaults', async () => {
    write({
      'orders.json': { ...orders, max_age: 604_800_000, storage: 'file', max_msgs: -1 },
      'mail.json': { ...mail, ack_wait: 30e9, pause_until: '2099-01-01T00:00:00Z' },
    });
    const output = await plan(0);
    assert.match(output, /max_age: 60[45][^]*ms\n[^]*pause_until: "2099/);
    assert.doesNotMatch(output, /storage|max_msgs|ack_wait|duplicate_window/);
  });

  it('ignores the safety backups and exports below the files, so that a pipeline can run again @quick', async () => {
    const applyAll = async (config: object) => {
      writeFileSync(folder('orders.json'), JSON.stringify(config));
      const flags = ['--update-streams', '--yes', '--confirm', 'ORDERS', '--directory', 'jetstream-backups'];
      return (await run(0, 'apply', '.', ...flags)).out;
    };
    await applyAll(orders);
    await withClient(url(), async (nc) => {
      for (const text of ['one', 'two', 'three']) await nc.jetstream().publish('orders.new', text);
    });
    assert.match(await applyAll({ ...orders, max_msgs: 2 }), /jetstream-backups/);
    await run(0, 'export');
    await applyAll({ ...orders, max_msgs: 1 });
    await run(0, 'drift', '.');
    assert.match(await applyAll({ ...orders, max_msgs: 1 }), /1 unchanged/);
  });

  it('names a value that the server overrides, without reporting drift', async () => {
    write({ 'orders.json': orders, 'mail.json': mail });
    await apply(0);
    write({ 'mail.json': { ...mail, ack_wait: 30e9, backoff: [1e9, 5e9], max_deliver: 5 } });
    for (const output of [await plan(0), await apply(0), await apply(0), (await run(0, 'drift', 'nats')).out])
      assert.match(output, /sets ack_wait to the first backoff delay/);
  });

  it('finds a named consumer that is not durable', async () => {
    write({ 'orders.json': orders, 'mail.json': { name: 'mail', ack_policy: 'all', inactive_threshold: 3600e9 } });
    await apply(0);
    await run(0, 'drift', 'nats');
    assert.match(await apply(0), /2 unchanged/);
  });

  it("prints drift in the plan's direction, and keeps the file's value in the JSON field from", async () => {
    write({ 'orders.json': orders });
    await apply(0);
    await limitOrders();
    const { details, result } = await runWithJson<CompareWithLiveResult>(5, 'drift', 'nats');
    for (const output of [details.join(), await plan(0)]) assert.match(output, /77 messages → unlimited/);
    assert.deepEqual(result.compared[0]?.changes, [{ field: 'max_msgs', from: -1, to: 77 }]);
  });

  it('lists the stream and consumer of deleted files as kept', async () => {
    write({ 'orders.json': orders, 'returns.json': returns, 'orders_consumer_mail.json': mail });
    await apply(0);
    for (const name of ['returns.json', 'orders_consumer_mail.json']) rmSync(folder('nats', name));
    for (const output of [await plan(0), await apply(0)])
      assert.match(output, /only on the server, and kept: consumer mail of ORDERS.* stream RETURNS/);
    assert.doesNotMatch((await run(0, 'apply', 'nats/orders.json', '--dry-run')).out, /only on the server/);
  });

  it('exports only the differing fields into a short file with the default name', async () => {
    const text = '{\n    "subjects": ["orders.*"],\n    "max_msgs": 5,\n    "name": "ORDERS"\n}';
    write({ 'stream_ORDERS.json': text });
    await apply(0);
    assert.match((await run(0, 'export', 'nats')).out, /Wrote 0 files/);
    await limitOrders();
    await run(0, 'export', 'nats');
    assert.equal(read('stream_ORDERS.json'), text.replace('5', '77'));
  });

  it("leaves an older server's files untouched", async () => {
    await withNatsServer({ version: natsServerVersions[0] ?? '' }, async (old) => {
      await withClient(old.url, async (_, jsm) => {
        await jsm.streams.add(orders);
        await jsm.consumers.add('ORDERS', { durable_name: 'mail' });
      });
      await run(0, 'export', 'nats', '--no-context', '--server', old.url);
    });
    await apply(0);
    assert.match((await run(0, 'export', 'nats')).out, /Wrote 0 files, 2 unchanged/);
  });

  describe('with saved stream info', () => {
    let info: string;
    beforeEach(async () => {
      info = JSON.stringify(await withClient(url(), (_, jsm) => jsm.streams.add(orders)), null, 2);
      await limitOrders();
    });

    it('updates that file in place', async () => {
      write({ 'orders.json': info });
      await run(0, 'export', 'nats');
      assert.deepEqual(readdirSync(folder('nats')), ['orders.json']);
      assert.equal(read('orders.json'), info.replace('"max_msgs": -1', '"max_msgs": 77'));
    });

    for (const [name, archive, exitCode] of [
      ['backup.json', 'stream.tar.s2', 0],
      ['stream_ORDERS.json', 'stream_ORDERS.tgz', 1],
    ] as const) {
      it(`keeps the ${name} of an archive`, async () => {
        write({ [name]: info, [archive]: 'archive' });
        await run(exitCode, 'export', 'nats');
        assert.equal(read(name), info);
      });
    }

    it('gets no second file while it is invalid', async () => {
      write({ 'orders.json': info.replace('"max_age": 0', '"max_age": "7d"') });
      await run(1, 'export', 'nats');
      assert.deepEqual(readdirSync(folder('nats')), ['orders.json']);
    });

    it('warns only if it disagrees with the plain file that wins', async () => {
      write({ 'orders.json': info, 'stream_ORDERS.json': orders });
      assert.doesNotMatch(await plan(0), /is ignored/);
      write({ 'stream_ORDERS.json': { ...orders, max_msgs: 77 } });
      for (const output of [await plan(0), await apply(0), (await run(0, 'drift', 'nats')).out])
        assert.match(output, /orders\.json is ignored.*max_msgs/);
    });
  });

  describe('with a consumer file that only has a filter', () => {
    const mirrorOf = (name: string) => ({ name: 'COPY', mirror: { name } });
    beforeEach(() =>
      write({
        'a/orders.json': orders,
        'a/returns.json': returns,
        'b/mail.json': { ...mail, filter_subject: 'returns.sent' },
      }),
    );

    it('uses the one stream that matches', async () => {
      write({ 'a/copy.json': mirrorOf('ORDERS') });
      assert.match(await apply(0), /consumer mail of RETURNS\n.*filter matches only/);
      await run(0, 'drift', 'nats');
      await withClient(url(), (_, jsm) => jsm.streams.add({ name: 'OTHER' }));
      assert.match((await run(0, 'export', 'nats')).out, /Wrote 1 file, 4 unchanged/);
    });

    it('does not choose between a stream and its mirror', async () => {
      write({ 'a/copy.json': mirrorOf('RETURNS') });
      assert.match(await plan(3), /its stream is unknown/);
    });

    it('records the stream before an export adds its mirror', async () => {
      await apply(0);
      await withClient(url(), (_, jsm) => jsm.streams.add(mirrorOf('RETURNS')));
      await run(0, 'export', 'nats');
      await run(0, 'drift', 'nats');
    });
  });

  it("warns of a bucket's options, and prints the command that saves its stream file", async () => {
    write({
      'orders.json': orders,
      'carts.json': { bucket: 'CARTS', history: 5 },
      's3.json': { bucket: 'logs', region: 'eu' },
    });
    for (const output of [await apply(0), await plan(0), (await run(0, 'drift', 'nats')).out]) {
      assert.match(output, /carts\.json.* was not read/);
      assert.doesNotMatch(output, /s3\.json/);
    }
    await withClient(url(), (nc) => nc.jetstream().views.kv('CARTS', { history: 5 }));
    await runInShell(findPrintedCommand(await plan(0)));
    assert.match(read('stream_KV_CARTS.json'), /"max_msgs_per_subject": 5/);
  });
});

describe('a mistyped field on a server that ignores it', () => {
  const { run, write, plan, apply } = useToolWithServer(intermediateServerVersions[0]);

  it('is named by the plan and by drift', async () => {
    write({ 'orders.json': orders });
    await apply(0);
    write({ 'orders.json': { ...orders, max_mesages: 5 } });
    for (const output of [await plan(0), await apply(0), (await run(5, 'drift', 'nats')).out])
      assert.match(output, /max_mesages.* has no effect.*unknown/);
  });
});
