import assert from 'node:assert/strict';
import { useCleanUp } from '../../support/disk/cleanUp';
import { eventually } from '../../support/eventually';
import { useToolSite, type ToolSite } from '../../support/history/toolSite';
import { startHubAndLeaf } from '../../support/servers/hubAndLeaf';
import { pickStablePort } from '../../support/servers/stablePort';
import { withClient } from '../../support/streams/sampleStreams';
import { writeContextFiles } from '../../support/vscode/contextFiles';

describe('a rewind behind a leaf node', () => {
  let site: ToolSite;
  useToolSite((started) => (site = started));
  const cleanUp = useCleanUp();

  it('is found by an increment, although the stream is too large for a request', async () => {
    const { version } = site.server;
    const { hub, leaf } = cleanUp(await startHubAndLeaf(version, version, { leafPort: pickStablePort() }), (each) =>
      each.stop(),
    );
    writeContextFiles(site.folder, { prod: { url: leaf.url } });
    site.server = hub;
    const domain = ['--js-domain', 'hub'];
    const awaitLink = () => eventually(() => withClient(leaf.url, (nc) => nc.jetstreamManager({ domain: 'hub' })));
    await site.create('ORDERS', 1000);
    const rollBack = await site.snapshotDisk();
    await site.publish('ORDERS', 6);
    await awaitLink();
    await site.backUp('--incremental', ...domain);
    await rollBack();
    await site.publish('ORDERS', 8);
    await awaitLink();
    assert.match(await site.run(0, 'backup', '--incremental', ...domain), /ORDERS lost data: it was rewound/);
    await site.run(0, 'repair', '--yes', '--confirm', '*', ...domain);
    assert.deepEqual(await site.countMessages(), { ORDERS: 1014 });
    await site.backUp('--incremental', ...domain);
    await site.run(0, 'status');
  });
});
