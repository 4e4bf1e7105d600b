import assert from 'node:assert/strict';
import { existsSync, mkdirSync, readdirSync } from 'node:fs';
import { win32 } from 'node:path';
import { removeWithEmptyParents } from '../../../src/engine/backupSet/write/moveIntoPlace';
import { createPrivateFolder } from '../../../src/engine/disk/privateFile';
import { copySet } from '../../../src/engine/jobs/sets/copySet/copySet';
import { wrapFileFunction, restoreFileFunctions } from '../../support/disk/imitateVolumes';
import { useTempDir } from '../../support/disk/tempDir';
import { finishRun } from '../../support/engine/engineRun';
import { createSystemError } from '../../support/faults/injectFault';
import { buildManifestContent, startSampleSet, writeStreamData } from '../backupSet/sampleSet';

describe('folders that are created on Windows', () => {
  const temp = useTempDir();
  afterEach(restoreFileFunctions);

  /** Makes `mkdir` return a path that starts with `\\?\`, as Node.js 22 does on Windows. */
  function imitateNamespacedResult(): void {
    if (process.platform === 'win32') return;
    wrapFileFunction('mkdir', (original) => async (...args) => {
      const created = (await original(...args)) as string | undefined;
      return created && `\\\\?\\${win32.normalize(created)}`;
    });
  }

  it("returns the topmost created folder in the caller's spelling", async () => {
    imitateNamespacedResult();
    assert.equal(await createPrivateFolder(temp('a', 'b', 'c')), temp('a'));
    assert.equal(await createPrivateFolder(temp('a', 'b', 'd')), temp('a', 'b', 'd'));
    assert.equal(await createPrivateFolder(temp('a', 'b')), undefined);
  });

  it('removes only the folders that a failed copy created', async () => {
    const writer = await startSampleSet(temp('backups'), ['A']);
    await writeStreamData(writer, 'A');
    const source = await writer.finish(buildManifestContent(['A']));
    mkdirSync(temp('own', 'empty'), { recursive: true });
    imitateNamespacedResult();
    wrapFileFunction('rename', () => () => Promise.reject(createSystemError('ENOSPC', 'rename')));
    const request = { source, target: temp('own', 'empty', 'new') };
    await assert.rejects(
      finishRun((ctx) => copySet(request, ctx)),
      { code: 'diskFull' },
    );
    assert.deepEqual(readdirSync(temp('own', 'empty')), []);
  });

  it('removes no parent if the topmost folder is not one of them', async () => {
    mkdirSync(temp('own', 'partial'), { recursive: true });
    mkdirSync(temp('other'));
    await removeWithEmptyParents(temp('own', 'partial'), temp('other'));
    assert.deepEqual([existsSync(temp('own', 'partial')), existsSync(temp('own'))], [false, true]);
  });

  it('accepts an existing folder for which mkdir fails, such as the root of a drive', async () => {
    wrapFileFunction('mkdir', () => () => Promise.reject(createSystemError('EPERM', 'mkdir')));
    assert.equal(await createPrivateFolder(temp()), undefined);
    await assert.rejects(createPrivateFolder(temp('new')), { code: 'fileAccess' });
  });
});
