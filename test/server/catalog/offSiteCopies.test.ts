import assert from 'node:assert/strict';
import { useToolSite, type ToolSite } from '../../support/history/toolSite';

const offSite = ['--directory', 'offsite'];

describe('an off-site copy of a location', () => {
  let site: ToolSite;
  useToolSite((started) => (site = started));
  beforeEach(async () => {
    await site.create('ORDERS', 10);
    await site.create('PAYMENTS', 20);
  });

  const copyWithTool = (set: string) => site.run(0, 'copy', set, 'offsite');
  const copyFolder = (set: string) => Promise.resolve(site.copyFolder(set, 'offsite'));
  const recreateOrders = async () => {
    await site.delete('ORDERS');
    await site.create('ORDERS', 3);
  };

  for (const [method, copy] of [
    ['the copy command', copyWithTool],
    ['a copy of the set folders', copyFolder],
  ] as const) {
    it(`keeps an accepted reset closed with ${method}`, async () => {
      await copy(await site.backUp());
      await recreateOrders();
      await copy(await site.backUp());
      await site.run(7, 'status', ...offSite);
      await site.run(0, 'status', '--accept-reset', 'ORDERS');
      await site.backUp();
      await site.run(0, 'prune', '--keep-last', '1', '--yes');
      await site.publish('ORDERS', 4);
      await copy(await site.backUp());
      await site.run(0, 'status', ...offSite);
      await site.wipe();
      await site.run(0, 'restore', ...offSite, '--yes');
      assert.deepEqual(await site.countMessages(), { ORDERS: 7, PAYMENTS: 20 });
    });

    it(`reports a wipe with ${method}, although it lacks the set that revealed it`, async () => {
      await copy(await site.backUp());
      await site.wipe();
      await site.create('AUDIT', 1);
      await site.backUp();
      await copy(await site.backUp());
      const status = await site.run(7, 'status', ...offSite);
      await site.runPrinted(0, status, 'repair');
      assert.deepEqual(await site.countMessages(), { AUDIT: 1, ORDERS: 10, PAYMENTS: 20 });
    });
  }

  it('names a data loss from before which it has no backup', async () => {
    await site.backUp();
    await recreateOrders();
    await copyFolder(await site.backUp());
    const note = /ORDERS: It lost data .* no backup from before the loss/;
    assert.match(await site.run(0, 'status', ...offSite), note);
    assert.doesNotMatch(await site.run(7, 'status'), note);
    await site.wipe();
    assert.match(await site.run(0, 'restore', ...offSite, '--yes'), note);
  });

  it('receives an acceptance that no set has yet from the copy command', async () => {
    await copyWithTool(await site.backUp());
    await recreateOrders();
    const set = await site.backUp();
    await copyWithTool(set);
    await site.run(0, 'status', '--accept-reset', 'ORDERS');
    await copyWithTool(set);
    await site.run(0, 'status', ...offSite);
  });

  it('receives the finding of a backup of the empty account from the copy command', async () => {
    const set = await site.backUp();
    await site.wipe();
    await site.runUnchecked('backup');
    await copyWithTool(set);
    assert.match(await site.run(7, 'status', ...offSite), /2 streams with data loss/);
  });
});
