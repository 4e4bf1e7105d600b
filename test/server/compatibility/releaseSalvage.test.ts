import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { buildRelease, type Release } from '../../releases/buildRelease';
import { backupRequest, finishRun, plainSettings, restoreRequest, runBackup } from '../../support/engine/engineRun';
import { writeDamagedStore } from '../../support/salvage/damagedStore';
import { useStoreSite } from '../../support/salvage/storeSite';
import { withNatsServer } from '../../support/servers/natsServer';
import { newestV1Version, repositoryRoot } from '../../support/servers/tools';
import { readStream } from '../../support/streams/sampleStreams';

const commit = 'fe4dc63';
const version = newestV1Version;

describe(`release ${commit} with a salvaged set`, () => {
  const site = useStoreSite(version);
  let engine: Release['engine'];
  let location: string;
  let good: string;
  let source: string;
  before(async function () {
    // A shallow clone lacks the commit.
    if (spawnSync('git', ['cat-file', '-e', commit], { cwd: repositoryRoot }).status !== 0) this.skip();
    ({ engine } = await buildRelease(commit, site.newFolder()));
    location = site.newFolder();
    const store = await writeDamagedStore(site, async (url) => {
      good = (await runBackup(backupRequest(plainSettings(url), location))).result.directory ?? '';
    });
    source = (await site.salvage(store, { backupFolder: location })).directory ?? '';
  });

  it('verifies and restores it', () =>
    withNatsServer({ version }, async ({ url }) => {
      assert.equal((await finishRun((ctx) => engine.verifyBackup!({ source, parallel: 1 }, ctx))).result.whole, true);
      const request = {
        ...restoreRequest(plainSettings(url), source),
        safetyFolder: site.newFolder(),
        toolVersion: '0.0.0',
      };
      const { result: plan } = await finishRun((ctx) => engine.planRestore!(request, ctx));
      await finishRun((ctx) => engine.restore!(request, plan, ctx));
      assert.equal((await readStream(url, 'S')).messages.length, 19);
    }));

  it('does not prune a good set in its favor', async () => {
    const planned = await engine.planPruning!({ folders: [location], rule: { keepLast: 1 } });
    assert.deepEqual(
      planned.map(({ directory, action }) => [directory, action]),
      [
        [source, 'keep'],
        [good, 'keep'],
      ],
    );
  });
});
