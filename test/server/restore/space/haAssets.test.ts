import assert from 'node:assert/strict';
import { drainBacklog } from '../../../support/application/checkAftermath';
import { backlog, describeServers, useSwapSite } from '../../../support/application/useSwapSite';
import { eventually } from '../../../support/eventually';
import { newestV1Version, newestVersion } from '../../../support/servers/tools';
import { withClient } from '../../../support/streams/sampleStreams';

/** The number of Raft groups of ORDERS and its worker. */
const usedAssets = 2;
const replaceCommand = ['restore', '--existing', 'replace'];

type Site = ReturnType<typeof useSwapSite>;

/** Backs up ORDERS, and waits until the servers have reported that they are full. */
async function fillCluster(site: Site): Promise<void> {
  await site.createBacklog();
  await site.tool.run(0, 'backup', ...site.target());
  await withClient(site.url(), (_, jsm) =>
    eventually(() => assert.rejects(jsm.streams.add({ name: 'MORE', num_replicas: 3 }), /no suitable peers/)),
  );
}

describe(`a replace at max_ha_assets on ${describeServers(newestV1Version, 3)} @versions`, () => {
  const site = useSwapSite(newestV1Version, 3, '', usedAssets);

  it('is rejected before the deletion', async () => {
    await fillCluster(site);
    const { created } = await site.readInfo();
    const { out } = await site.run(1, ...replaceCommand);
    assert.match(out, /10005[^]*max_ha_assets/);
    assert.equal((await site.readInfo()).created, created);
    await site.assertOpen();
  });
});

describe(`a replace at max_ha_assets on ${describeServers(newestVersion, 3)} @versions`, () => {
  const site = useSwapSite(newestVersion, 3, '', usedAssets);

  it('uses the assets that the deletion frees', async () => {
    await fillCluster(site);
    await site.run(0, ...replaceCommand);
    await site.assertOpen();
    assert.deepEqual(await drainBacklog(site.url(), 'ORDERS', 'worker', backlog.length), backlog);
  });
});

describe(`a replace just below max_ha_assets on ${describeServers(newestV1Version, 3)} @versions`, () => {
  const site = useSwapSite(newestV1Version, 3, '', usedAssets + 1);

  it('succeeds twice in a row, although the servers still report its probes and its fence', async () => {
    await site.createBacklog();
    await site.tool.run(0, 'backup', ...site.target());
    await site.run(0, ...replaceCommand);
    await site.run(0, ...replaceCommand);
    await site.assertOpen();
  });
});
