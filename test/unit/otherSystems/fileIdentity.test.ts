import assert from 'node:assert/strict';
import { renameSync, utimesSync, writeFileSync, type BigIntStats } from 'node:fs';
import { text } from 'node:stream/consumers';
import { readChunks, readFileIdentity } from '../../../src/engine/disk/archiveFile';
import { wrapFileFunction, restoreFileFunctions } from '../../support/disk/imitateVolumes';
import { useTempDir } from '../../support/disk/tempDir';

describe('an archive for which stat and fstat report different devices', () => {
  const temp = useTempDir();

  function writeArchive(name: string, content: string): void {
    writeFileSync(temp(name), content);
    utimesSync(temp(name), 1000, 1000);
  }

  beforeEach(() => {
    writeArchive('archive', 'old');
    wrapFileFunction(
      'stat',
      (stat) =>
        async (...args) =>
          Object.assign((await stat(...args)) as BigIntStats, { dev: 0n }),
    );
  });
  afterEach(restoreFileFunctions);

  it('is read if it is unchanged', async () => {
    const identity = await readFileIdentity(temp('archive'));
    assert.equal(await text(readChunks(temp('archive'), { identity })), 'old');
  });

  it('is rejected if a file of the same size and time replaced it', async () => {
    const identity = await readFileIdentity(temp('archive'));
    writeArchive('other', 'new');
    renameSync(temp('other'), temp('archive'));
    await assert.rejects(text(readChunks(temp('archive'), { identity })), { code: 'archiveMismatch' });
  });
});
