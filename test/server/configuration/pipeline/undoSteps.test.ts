import assert from 'node:assert/strict';
import { findPrintedCommand, listPrintedCommands, useToolWithServer } from '../../../support/cli/useConfigurationTool';
import { eventually } from '../../../support/eventually';
import { newestV1Version, newestVersion } from '../../../support/servers/tools';
import { withClient } from '../../../support/streams/sampleStreams';

const orders = { name: 'ORDERS', subjects: ['orders.*'] };

for (const version of [newestV1Version, newestVersion]) {
  describe(`the commands that an apply prints on nats-server ${version}`, () => {
    const { url, write, apply, runInShell } = useToolWithServer(version);
    const read = (name: string) => withClient(url(), (_, jsm) => jsm.streams.info(name));
    const create = (config: object) => withClient(url(), (_, jsm) => jsm.streams.add({ ...config }));

    async function edit(name: string, fields: object): Promise<string> {
      write({ 'stream.json': { ...(await read(name)).config, ...fields } });
      return await apply(0, '--backup-first', '--confirm', name, '--directory', 'backups');
    }

    async function runPrintedCommands(output: string): Promise<void> {
      for (const command of listPrintedCommands(output)) await runInShell(`${command} --yes`);
    }

    for (const [kind, config] of Object.entries({
      'a mirror': { mirror: { name: 'ORDERS' } },
      'a sourcing stream': { sources: [{ name: 'ORDERS' }], subjects: ['own.*'] },
    })) {
      it(`copy the messages that a lower limit has deleted from ${kind}`, async () => {
        await create(orders);
        await withClient(url(), async (nc) => {
          for (let id = 0; id < 20; id += 1) await nc.jetstream().publish('orders.new', `${id}`);
        });
        await create({ name: 'COPY', ...config });
        await eventually(async () => assert.equal((await read('COPY')).state.messages, 20));
        await withClient(url(), (_, jsm) => jsm.streams.purge('ORDERS'));
        await runPrintedCommands(await edit('COPY', { max_msgs: 5 }));
        assert.equal((await read('COPY')).config.max_msgs, -1);
        assert.equal((await read('COPY_restored')).state.messages, 20);
      });
    }

    for (const field of ['max_msgs_per_subject', 'max_msgs']) {
      it(`copy the revisions that a lower ${field} has deleted from a bucket`, async () => {
        await withClient(url(), async (nc) => {
          const bucket = await nc.jetstream().views.kv('STATE', { history: 20 });
          for (let id = 0; id < 18; id += 1) await bucket.put('key', `${id}`);
        });
        await runPrintedCommands(await edit('KV_STATE', { [field]: 1, discard: 'old' }));
        assert.equal((await read('KV_STATE_restored')).state.messages, 18);
        await withClient(url(), async (nc) => {
          const copy = await nc.jetstream().views.kv('STATE_restored', { bindOnly: true });
          assert.equal((await copy.get('key', { revision: 1 }))?.string(), '0');
        });
      });
    }

    it('include no undo of an edit that cannot be reversed', async () => {
      await create(orders);
      await create({ name: 'COPY', mirror: { name: 'ORDERS' } });
      for (const [name, fields] of [
        ['ORDERS', { deny_purge: true }],
        ['ORDERS', { sealed: true }],
        ['COPY', { mirror: undefined, subjects: ['own'] }],
      ] as const) {
        const output = await edit(name, fields);
        assert.match(output, new RegExp(`in stream ${name} cannot be undone`));
        assert.doesNotMatch(output, /\bundo\b/);
      }
    });

    it('undo the other fields of such an edit', async () => {
      await create({ ...orders, allow_rollup_hdrs: true });
      const output = await edit('ORDERS', { deny_purge: true, allow_rollup_hdrs: false, max_msgs: 5 });
      assert.match(await runInShell(`${findPrintedCommand(output)} --yes`), /deny_purge cannot be undone/);
      const { config } = await read('ORDERS');
      assert.deepEqual([config.deny_purge, config.max_msgs], [true, -1]);
    });
  });
}
