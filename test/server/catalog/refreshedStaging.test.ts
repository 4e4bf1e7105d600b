import assert from 'node:assert/strict';
import { mainLocation, useToolSite, type ToolSite } from '../../support/history/toolSite';

describe("a staging server that is refreshed from another location's backups", () => {
  let site: ToolSite;
  useToolSite((started) => (site = started));

  /** Backs up staging with messages of its own, and replaces its stream with a newer backup of production. */
  async function refresh(...args: string[]): Promise<void> {
    const staging = site.server;
    site.moveTo(await site.startScratchServer());
    await site.create('ORDERS', 10);
    const older = await site.backUp('--directory', 'production');
    await site.publish('ORDERS', 10);
    const newer = await site.backUp('--directory', 'production');
    site.moveTo(staging);
    await site.run(0, 'restore', older, '--yes');
    await site.publish('ORDERS', 5);
    await site.backUp();
    await site.run(0, 'restore', newer, '--existing', 'replace', '--yes', '--confirm', 'ORDERS', ...args);
  }

  it('is reported as rewound', async () => {
    await refresh();
    assert.match(await site.run(0, 'backup'), /ORDERS lost data: it was rewound/);
    await site.run(7, 'status');
  });

  it('raises no alarm if its own location is the safety directory', async () => {
    await refresh('--safety-directory', mainLocation);
    assert.doesNotMatch(await site.run(0, 'backup'), /lost data/);
    await site.run(0, 'status');
  });

  it('has a good status if the backup expects the reset', async () => {
    await refresh();
    await site.backUp('--expect-resets', 'ORDERS');
    await site.run(0, 'status');
  });
});
