import assert from 'node:assert/strict';
import { useCleanUp } from '../../../support/disk/cleanUp';
import { ToolSite } from '../../../support/history/toolSite';
import { writeContextFiles } from '../../../support/vscode/contextFiles';

const replaceOrders = ['restore', '--stream', 'ORDERS', '--existing', 'replace'];
const anyNameChange = /The backup came from/;

describe('the names of servers in the plan of a restore', () => {
  const cleanUp = useCleanUp();
  const startSite = async (name?: string) =>
    cleanUp(await ToolSite.start(undefined, name && `server_name: ${name}`), (site) => site.stop());

  it("are stated if the context's own backup came from another one, which rejects nothing", async () => {
    const own = await startSite();
    const other = await startSite('east');
    await own.create('ORDERS', 5);
    await own.backUp();
    await other.create('ORDERS', 30);
    writeContextFiles(own.folder, { prod: { url: other.server.url } });
    assert.match(
      await own.run(0, ...replaceOrders, '--yes', '--confirm', 'ORDERS'),
      /^Plan for .*\nThe backup came from an unnamed server, but the target is the server or cluster east\./m,
    );
    assert.deepEqual(await other.countMessages(), { ORDERS: 5 });
  });

  it("are not stated for another context's backup", async () => {
    const own = await startSite('west');
    const other = await startSite('east');
    await own.create('ORDERS', 5);
    const set = await own.backUp();
    writeContextFiles(own.folder, { spare: { url: other.server.url } });
    assert.doesNotMatch(await own.run(0, 'restore', set, '--context', 'spare', '--dry-run'), anyNameChange);
  });

  for (const name of [undefined, 'west']) {
    it(`are not stated after a restart or a wipe of ${name ? 'a named' : 'an unnamed'} server`, async () => {
      const site = await startSite(name);
      await site.create('ORDERS', 5);
      await site.backUp();
      await site.restart();
      assert.doesNotMatch(await site.run(0, ...replaceOrders, '--dry-run'), anyNameChange);
      await site.wipe();
      assert.doesNotMatch(await site.run(0, ...replaceOrders, '--dry-run'), anyNameChange);
    });
  }
});
