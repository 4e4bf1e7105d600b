import assert from 'node:assert/strict';
import { useToolSite, type ToolSite } from '../../../support/history/toolSite';
import { natsServerVersions } from '../../../support/servers/tools';
import { withClient } from '../../../support/streams/sampleStreams';

const keys = Array.from({ length: 20 }, (_, at) => `key${at}`);

for (const version of natsServerVersions)
  describe(`a restore of a bucket to a point in time on nats-server ${version}`, () => {
    let site: ToolSite;
    useToolSite((started) => (site = started), version);

    const plan = (until: string, ...args: string[]) => site.run(0, 'restore', '--until', until, '--dry-run', ...args);

    it('counts the keys that were overwritten later, and names the last backup before the point', async () => {
      await site.changeKeys('KV_A', 'put', keys);
      await site.backUp();
      const earlier = await site.backUp();
      const time = new Date().toISOString();
      await site.changeKeys('KV_A', 'put', keys.slice(2));
      await site.backUp();
      await site.wipe();
      assert.match(await plan('20', '--subject', '$KV.A.key5'), /leaves out 1 key /);
      assert.doesNotMatch(await plan('1'), /last backup/);
      for (const output of [await plan('20'), await site.run(0, 'restore', '--until', time, '--yes')]) {
        assert.match(output, /leaves out 18 keys/);
        assert.ok(output.includes(`before that point is ${earlier}`), output);
      }
      assert.deepEqual(await site.countMessages(), { KV_A: 2 });
    });

    it('does not count keys whose history has an earlier value', async () => {
      await site.changeKeys('KV_A', 'put', [...keys, ...keys], 5);
      await site.backUp();
      await site.wipe();
      assert.doesNotMatch(await plan('20'), /leaves out/);
      assert.match(await plan('17'), /leaves out 3 keys/);
    });

    it('counts objects without their chunks', async () => {
      await withClient(site.server.url, async (connection) => {
        const store = await connection.jetstream().views.os('A');
        for (const name of ['a', 'b', 'b']) await store.putBlob({ name }, Buffer.from(name));
      });
      await site.backUp();
      await site.wipe();
      assert.match(await plan('4'), /leaves out 1 object /);
    });
  });
