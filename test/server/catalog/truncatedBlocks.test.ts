import assert from 'node:assert/strict';
import { basename } from 'node:path';
import { useToolSite, type ToolSite } from '../../support/history/toolSite';
import { natsServerVersions } from '../../support/servers/tools';

/** The newest server with V1 archives, whose index can end later than the stream. */
const version = natsServerVersions.at(-2) ?? '';

describe(`the command-line tool after nats-server ${version} has lost a part of a stream`, () => {
  let site: ToolSite;
  useToolSite((started) => (site = started), version);

  const prune = () => site.run(0, 'prune', '--keep-last', '1', '--yes');

  for (const { title, total, damaged, left, added } of [
    { title: 'the first of two blocks', total: 10_000, damaged: 140, left: 2042, added: 1 },
    { title: 'a block, and new messages hide the loss', total: 10_000, damaged: 140, left: 2042, added: 8000 },
    { title: 'the last block', total: 1000, damaged: 500, left: 499, added: 0 },
  ]) {
    it(`keeps and restores the complete backup if the server has truncated ${title}`, async () => {
      await site.create('ORDERS', total);
      const complete = await site.backUp();
      await site.damageRecord('ORDERS', damaged);
      assert.deepEqual(await site.countMessages(), { ORDERS: left });
      await site.publish('ORDERS', added);
      // A backup fails while the index lists the whole first block. The server rewrites it only after a new message.
      if (added > 0) await site.restart();
      const warnings = await site.run(0, 'backup');
      await site.backUp();
      await prune();
      assert.equal(site.listSets()[0], complete);
      assert.match(warnings, /ORDERS lost data/);
      const status = await site.run(7, 'status');
      assert.match(status, new RegExp(`^  ${basename(complete)} \\(\\d.*B\\): .*ORDERS before a data loss`, 'm'));
      await site.runPrinted(0, status, 'repair', '--confirm', 'ORDERS');
      assert.deepEqual(await site.countMessages(), { ORDERS: total + added });
      await site.run(0, 'status');
    });
  }

  it('warns about the loss of a fifth of the messages, and keeps the backup before it', async () => {
    await site.create('ORDERS', 100);
    const complete = await site.backUp();
    await site.purge('ORDERS', 21);
    assert.match(await site.run(0, 'backup'), /ORDERS lost messages: it has at most 80 of the 100 messages/);
    assert.doesNotMatch(await site.run(0, 'backup'), /lost messages/);
    const latest = site.listSets().at(-1);
    await prune();
    assert.deepEqual(site.listSets(), [complete, latest]);
    assert.match(await site.run(0, 'status'), /ORDERS: It lost messages before[^]*Repair or accept the loss/);
    await site.wipe();
    assert.ok((await site.run(0, 'restore', '--yes')).includes(`The lost messages are in ${complete}`));
  });
});
