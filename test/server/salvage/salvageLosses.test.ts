import assert from 'node:assert/strict';
import { cpSync, rmSync } from 'node:fs';
import { basename, join } from 'node:path';
import type { SalvageResult } from '../../../src/engine';
import { eventually } from '../../support/eventually';
import { useToolSite, type ToolSite } from '../../support/history/toolSite';
import { streamFolderOf } from '../../support/servers/streamFolderOf';
import { natsServerVersions } from '../../support/servers/tools';

for (const version of natsServerVersions) {
  describe(`the salvage of a killed store of nats-server ${version} with limits`, () => {
    let site: ToolSite;
    useToolSite((started) => (site = started), version);
    // This limit makes the server use blocks of 32 kB.
    beforeEach(() => site.create('ORDERS', 100, { max_bytes: 120_000, max_age: 30 * 86_400e9 }));

    /** Returns a copy of the store whose index lacks the last messages. */
    async function copyKilledStore(newMessages: number): Promise<string> {
      await site.restart();
      await site.publish('ORDERS', newMessages);
      site.server.signal('SIGKILL');
      await eventually(() => assert.throws(() => process.kill(site.server.pid, 0)));
      const store = join(site.folder, 'store');
      await site.restart(() => cpSync(site.server.storeDirectory, store, { recursive: true }));
      return store;
    }

    it('reports a missing middle block, and keeps the backup that has its messages', async () => {
      const backup = await site.backUp();
      const store = await copyKilledStore(1);
      rmSync(join(streamFolderOf(store, 'ORDERS'), 'msgs', '2.blk'));
      const report = await site.run(3, 'salvage', store);
      assert.match(report, /Lost 30 sequences: 31–60/);
      assert.match(report, /lacks 30 messages that an earlier backup has/);
      const salvaged = site.listSets()[1]!;
      assert.match(await site.run(0, 'list'), new RegExp(`${basename(salvaged)} .*incomplete`));
      const status = await site.run(0, 'status');
      assert.ok(status.includes(`also merge ${backup}`), status);
      await site.run(0, 'restore', salvaged, '--existing', 'replace', '--confirm', 'ORDERS', '--yes');
      await site.backUp();
      await site.run(0, 'prune', '--keep-last', '1', '--yes');
      assert.equal(site.listSets()[0], backup);
      await site.runPrinted(0, report, 'merge', '--confirm', 'ORDERS');
      assert.deepEqual(await site.countMessages(), { ORDERS: 101 });
      await site.backUp();
      await site.run(0, 'prune', '--keep-last', '1', '--yes');
      assert.equal(site.listSets()[0], salvaged);
    });

    it('reports no loss of the blocks that a limit has removed from the start', async () => {
      const { out } = await site.runUnchecked('salvage', await copyKilledStore(80), '--json');
      const { result } = JSON.parse(out) as { result: SalvageResult };
      assert.deepEqual([result.streams[0]?.lostSequences, result.isClusterMember], [[], undefined]);
      assert.doesNotMatch(await site.run(0, 'list'), /incomplete/);
    });
  });
}
