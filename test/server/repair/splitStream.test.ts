import assert from 'node:assert/strict';
import { listPrintedCommands, useToolWithServer } from '../../support/cli/useConfigurationTool';
import { readPayloads } from '../../support/engine/replaceRun';
import { newestV1Version, newestVersion } from '../../support/servers/tools';
import { withClient } from '../../support/streams/sampleStreams';

for (const version of [newestV1Version, newestVersion]) {
  describe(`the repair of a stream that a new release has split, on nats-server ${version}`, () => {
    const { url, run, runInShell } = useToolWithServer(version);
    const publish = (subject: string, body: string) => withClient(url(), (nc) => nc.jetstream().publish(subject, body));
    const create = (name: string, subjects: string[]) =>
      withClient(url(), (_, jsm) => jsm.streams.add({ name, subjects }));
    const literal = ['orders.new', 'orders.returned'];

    for (const [state, subjects] of [
      ['unused', literal],
      ['unused', ['orders.>']],
      ['used', literal],
      ['missing', literal],
    ] as const) {
      it(`returns every message of ${subjects.join(' and ')} if the stream is ${state}`, async () => {
        await create('ORDERS', [...subjects]);
        for (const subject of literal) await publish(subject, subject);
        await run(0, 'backup');
        await withClient(url(), (_, jsm) => jsm.streams.delete('ORDERS'));
        await create('RETURNS', ['orders.returned']);
        if (state !== 'missing') await create('ORDERS', ['orders.new']);
        if (state === 'used') await publish('orders.new', 'later');

        const { out } = await run(state === 'missing' ? 3 : 0, 'repair', '--yes', '--confirm', 'ORDERS');
        if (state === 'unused') assert.match(out, /no longer listens on .*, because stream RETURNS/);
        for (const command of listPrintedCommands(out).filter((line) => !line.includes('--accept-reset')))
          await runInShell(`${command} --yes`);

        if (state !== 'used') await publish('orders.new', 'later');
        assert.deepEqual(await readPayloads(url(), 'ORDERS'), [...literal, 'later']);
        assert.equal((await publish('orders.returned', '')).stream, 'RETURNS');
        assert.deepEqual(listPrintedCommands((await run(0, 'repair', '--yes')).out), []);
      });
    }
  });
}
