import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import type * as Cache from '../../../scripts/tools/cache.mjs';
import { scriptModule } from '../../support/scriptModule';
import { useTempDir } from '../../support/disk/tempDir';
import { repositoryRoot } from '../../support/servers/tools';

describe('fillCacheFolder', () => {
  const temp = useTempDir();

  it('fills the folder and removes the leftovers of a process that was killed while filling it', async () => {
    const module = pathToFileURL(join(repositoryRoot, 'scripts', 'tools', 'cache.mjs')).href;
    const selfKillingScript = `
      import { writeFileSync } from 'node:fs';
      const { fillCacheFolder } = await import(${JSON.stringify(module)});
      await fillCacheFolder(${JSON.stringify(temp('1.2.3'))}, async (folder) => {
        writeFileSync(folder + '/half', '');
        process.kill(process.pid, 'SIGKILL');
        await new Promise(() => setInterval(() => {}, 1000));
      });`;
    const { signal } = spawnSync(process.execPath, ['--input-type=module', '--eval', selfKillingScript]);
    // Windows has no signals.
    if (process.platform !== 'win32') assert.equal(signal, 'SIGKILL');
    assert.equal(readdirSync(temp()).length, 1);

    const { fillCacheFolder } = await scriptModule<typeof Cache>('tools/cache.mjs');
    await fillCacheFolder(temp('1.2.3'), (folder) => {
      writeFileSync(join(folder, 'program'), '');
      return Promise.resolve();
    });
    assert.deepEqual(readdirSync(temp(), { recursive: true }).sort(), ['1.2.3', join('1.2.3', 'program')]);
  });
});
