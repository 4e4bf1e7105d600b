import assert from 'node:assert/strict';
import { useToolSite, type ToolSite } from '../../support/history/toolSite';
import { withClient } from '../../support/streams/sampleStreams';

describe('the backups of a stream whose loss is repaired', () => {
  let site: ToolSite;
  useToolSite((started) => (site = started));
  beforeEach(() => site.create('A', 100));

  const merge = (set: string, stream = 'A') =>
    site.run(0, 'restore', set, '--stream', stream, '--existing', 'merge', '--confirm', stream, '--yes');
  const prune = () => site.run(0, 'prune', '--keep-last', '1', '--yes');

  it('are good again after one run has read another server', async () => {
    await site.backUp();
    const { url } = await site.startScratchServer();
    await withClient(url, async (connection, jsm) => {
      for (const name of ['A', 'STAGING']) {
        await jsm.streams.add({ name });
        await connection.jetstream().publish(name);
      }
    });
    await site.backUp('--server', url);
    await site.run(7, 'status');
    await site.backUp();
    await site.run(0, 'status');
  });

  it('no longer report a partial loss after a merge', async () => {
    const full = await site.backUp();
    await site.purge('A', 61);
    await site.backUp();
    await merge(full);
    await site.backUp();
    await prune();
    assert.doesNotMatch(await site.run(0, 'status'), /lost/);
    assert.ok(!site.listSets().includes(full));
  });

  it('still report the loss after a merge of an older backup', async () => {
    const older = await site.backUp();
    await site.publish('A', 20);
    await site.backUp();
    await site.purge('A');
    await site.publish('A', 5);
    await site.backUp();
    await merge(older);
    await site.backUp();
    await site.run(7, 'status');
  });

  for (const successor of ['a default', 'a marker'])
    it(`keep a value that a merge has left out in favor of ${successor}`, async () => {
      await site.changeKeys('KV_B', 'put', ['a']);
      const full = await site.backUp();
      if (successor === 'a marker') await site.changeKeys('KV_B', 'delete', ['a']);
      else {
        await site.delete('KV_B');
        await withClient(site.server.url, async (connection) =>
          (await connection.jetstream().views.kv('B')).put('a', 'default'),
        );
      }
      await site.backUp();
      await merge(full, 'KV_B');
      const newest = await site.backUp();
      await prune();
      assert.deepEqual(site.listSets(), [full, newest]);
      assert.ok((await site.run(0, 'status')).includes(`The lost messages are in ${full}`));
    });

  it('keep the newer keys of a merged bucket that is lost again before its next backup', async () => {
    await site.changeKeys('KV_B', 'put', ['a', 'b', 'c']);
    const full = await site.backUp();
    await site.delete('KV_B');
    await site.changeKeys('KV_B', 'put', ['newer']);
    const interim = await site.backUp();
    await merge(full, 'KV_B');
    await site.run(0, 'status');
    await site.purge('KV_B');
    const newest = await site.backUp();
    await prune();
    assert.deepEqual(site.listSets(), [full, interim, newest]);
  });
});
