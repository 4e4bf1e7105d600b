import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { cpSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { buildRelease, type Release } from '../../releases/buildRelease';
import { readFixtures, storedFolderName } from '../../releases/fixtureRecord';
import { useSuiteTempDir } from '../../support/disk/tempDir';
import { backupRequest, finishRun, plainSettings } from '../../support/engine/engineRun';
import { mainLocation, useToolSite, type ToolSite } from '../../support/history/toolSite';
import { findTestedPatchVersion, newestVersion, repositoryRoot } from '../../support/servers/tools';
import { tierOfRelease } from './releaseTier';

/** The last release whose sets have no verdict. */
const commit = 'fe4dc63';

for (const { folder, record } of readFixtures()) {
  if (record.reset === undefined) continue;
  const { context, stream, recordedAt } = record.reset;
  const version = findTestedPatchVersion(record.serverVersion);
  // Only some releases are @quick. The runner selects this file by that tag in its source.
  const tier = version === newestVersion ? tierOfRelease(record.commit) : '@full';

  describe(`a location with a reset accepted with ${record.commit} on nats-server ${record.serverVersion} ${tier}`, () => {
    let site: ToolSite;
    useToolSite((started) => (site = started), version);

    it('stays good after the first new backup, which repeats the acceptance', async function () {
      // The tool ignores a set whose date is in the future.
      if (Date.now() < recordedAt) this.skip();
      const copy = join(site.folder, mainLocation, context);
      cpSync(join(folder, storedFolderName, context), copy, { recursive: true });
      const name = ['--name', context];
      await site.run(0, 'restore', ...name, '--yes');
      assert.deepEqual(await site.countMessages(), { [stream]: 2 });
      assert.doesNotMatch(await site.run(0, 'backup', ...name), /lost data|lost messages/);
      await site.run(0, 'status', ...name);
      rmSync(join(copy, '.catalog'), { recursive: true });
      await site.run(0, 'status', ...name);
    });
  });
}

describe(`a location that release ${commit} wrote`, () => {
  const buildFolder = useSuiteTempDir();
  let release: Release;
  let site: ToolSite;
  before(async function () {
    // A shallow clone lacks the commit.
    if (spawnSync('git', ['cat-file', '-e', commit], { cwd: repositoryRoot }).status !== 0) this.skip();
    release = await buildRelease(commit, buildFolder());
  });
  useToolSite((started) => (site = started));
  beforeEach(async () => {
    for (const name of ['ORDERS', 'PAYMENTS']) await site.create(name, 5);
  });

  const location = () => join(site.folder, mainLocation);
  const backUpWithRelease = async () => {
    const settings = { ...plainSettings(site.server.url), context: 'prod' };
    const request = backupRequest(settings, location(), {});
    await finishRun((ctx) => release.engine.backup(request, ctx));
  };
  const checkWithRelease = async (acceptResets: string[] = []) =>
    (await release.engine.checkStatus?.({ location: location(), context: 'prod', acceptResets }))?.status;
  const recreateOrders = async () => {
    await site.delete('ORDERS');
    await site.create('ORDERS', 2);
  };

  it('stays good after the upgrade if it has a deleted stream and an accepted reset', async () => {
    await site.create('IMPORT', 1);
    await backUpWithRelease();
    await site.delete('IMPORT');
    await recreateOrders();
    await backUpWithRelease();
    assert.equal(await checkWithRelease(['ORDERS']), 'ok');
    await site.run(0, 'status');
    assert.doesNotMatch(await site.run(0, 'backup'), /lost data|no longer exist/);
    await site.run(0, 'prune', '--keep-last', '1', '--yes');
    assert.match(await site.run(0, 'status'), /^IMPORT: The stream no longer exists/m);
  });
});
