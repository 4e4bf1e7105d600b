import assert from 'node:assert/strict';
import { dirname } from 'node:path';
import { acceptResets } from '../../../src/engine/catalog/acceptResets';
import { readCatalog } from '../../../src/engine/catalog/catalogReader';
import { useToolSite, type ToolSite } from '../../support/history/toolSite';
import { startRelay } from '../../support/servers/network/relay';
import { writeContextFiles } from '../../support/vscode/contextFiles';

describe('the effect of a restore on the status of its location', () => {
  let site: ToolSite;
  let firstSet: string;
  useToolSite((started) => (site = started));
  beforeEach(async () => {
    await site.create('ORDERS', 30);
    await site.create('PAYMENTS', 20);
    firstSet = await site.backUp();
  });

  const wipeAndBackUp = async () => {
    await site.wipe();
    await site.create('AUDIT', 1);
    await site.backUp();
  };

  it('keeps a lost stream in the real restore after a rehearsal on another server', async () => {
    await wipeAndBackUp();
    const scratch = await site.startScratchServer();
    await site.run(0, 'restore', '--stream', 'ORDERS', '--server', scratch.url, '--yes');
    assert.deepEqual(await site.countMessages(scratch), { ORDERS: 30 });
    await site.run(0, 'restore', '--existing', 'skip', '--yes');
    assert.deepEqual(await site.countMessages(), { AUDIT: 1, ORDERS: 30, PAYMENTS: 20 });
  });

  it('keeps a reset open after a rehearsal, also at the next backup', async () => {
    await wipeAndBackUp();
    await site.run(0, 'restore', '--server', (await site.startScratchServer()).url, '--yes');
    await site.run(7, 'status');
    await site.backUp();
    assert.match(await site.run(7, 'status'), /2 streams with data loss/);
  });

  it('opens no reset if an older set is restored to another server', async () => {
    await site.publish('ORDERS', 5);
    await site.backUp();
    await site.run(0, 'restore', firstSet, '--server', (await site.startScratchServer()).url, '--yes');
    await site.run(0, 'status');
    await site.backUp();
    await site.run(0, 'status');
  });

  it("keeps a reset open if the context's name now stands for another server", async () => {
    await wipeAndBackUp();
    writeContextFiles(site.folder, { prod: { url: (await site.startScratchServer()).url } });
    await site.run(0, 'restore', '--yes');
    await site.run(7, 'status');
  });

  it('reports an accepted loss again if its restore to a new server is lost too', async () => {
    await wipeAndBackUp();
    const catalog = await readCatalog(dirname(dirname(firstSet)), 'prod');
    await acceptResets(catalog, new Map(['ORDERS', 'PAYMENTS'].map((stream) => [stream, 'missing'])));
    await site.run(0, 'status');
    await site.run(0, 'restore', firstSet, '--server', (await site.startScratchServer()).url, '--yes');
    await wipeAndBackUp();
    assert.match(
      await site.run(7, 'status'),
      /last good backup of ORDERS and PAYMENTS before a data loss that is still open/,
    );
  });

  it('closes a reset immediately after a restore through another context with the same address', async () => {
    await wipeAndBackUp();
    writeContextFiles(site.folder, { admin: { url: site.server.url } });
    await site.run(0, 'restore', '--context', 'admin', '--name', 'prod', '--existing', 'skip', '--yes');
    await site.run(0, 'status');
  });

  describe('through another address of production', () => {
    const restoreThroughRelay = async (...args: string[]) => {
      const relay = await startRelay({ target: new URL(site.server.url).host });
      await site.run(0, 'restore', ...args, '--server', relay.url, '--yes').finally(() => relay.cut());
    };

    it('closes a reset at the next backup', async () => {
      await wipeAndBackUp();
      await restoreThroughRelay('--existing', 'skip');
      await site.run(7, 'status');
      await site.publish('ORDERS', 5);
      await site.backUp();
      await site.run(0, 'status');
    });

    it('accepts a confirmed replacement at the next backup', async () => {
      await site.publish('ORDERS', 5);
      await site.backUp();
      await restoreThroughRelay(firstSet, '--stream', 'ORDERS', '--existing', 'replace', '--confirm', 'ORDERS');
      await site.backUp();
      await site.run(0, 'status');
    });
  });
});
