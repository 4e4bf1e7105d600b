import assert from 'node:assert/strict';
import { lstatSync, mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { Readable } from 'node:stream';
import { listFolder, resolveFolderLinks } from '../../../src/engine/backupSet/layout/listFolder';
import { assertOutsideSets } from '../../../src/engine/backupSet/check/assertOutsideSets';
import { assertInsideFolder } from '../../../src/engine/disk/resolveLinks';
import { replaceFile } from '../../../src/engine/disk/replaceFile';
import { findStore } from '../../../src/engine/serverStore/findStore';
import { saveToFile, writePendingFile } from '../../../src/engine/disk/saveToFile';
import { imitateFailingRealpath, restoreFileFunctions } from '../../support/disk/imitateVolumes';
import { useTempDir } from '../../support/disk/tempDir';
import { skipUnderWine } from '../../support/skipUnderWine';
import { buildManifestContent, startSampleSet } from '../backupSet/sampleSet';

for (const code of ['EISDIR', 'ENOENT']) {
  describe(`a volume on which realpath fails with ${code}`, () => {
    const temp = useTempDir();

    beforeEach(() => {
      mkdirSync(temp('set'));
      writeFileSync(temp('set', 'file'), 'old');
      imitateFailingRealpath(code);
    });
    afterEach(restoreFileFunctions);

    it('accepts a file inside a set', async () => {
      await assertInsideFolder(temp('set'), temp('set', 'file'));
    });

    it('reports a missing file as missing', async () => {
      await assert.rejects(assertInsideFolder(temp('set'), temp('set', 'missing')), { message: /does not exist/ });
    });

    it('replaces files', async () => {
      await replaceFile(temp('new'), 'created');
      await saveToFile(temp('set', 'file'), (file) => writePendingFile(file, Readable.from([Buffer.from('saved')])));
      assert.equal(readFileSync(temp('new'), 'utf8'), 'created');
      assert.equal(readFileSync(temp('set', 'file'), 'utf8'), 'saved');
    });

    it('accepts a target outside all sets', async () => {
      await assertOutsideSets(temp('set'));
    });

    it('finds a data directory', async () => {
      mkdirSync(temp('jetstream'));
      assert.equal((await findStore(temp())).path, temp('jetstream'));
    });

    describe('with symbolic links', () => {
      before(function () {
        skipUnderWine(this, 'symbolic links and junctions');
      });

      it('rejects a link that leaves a set', async () => {
        writeFileSync(temp('secret'), '');
        symlinkSync(temp('secret'), temp('set', 'link'));
        await assert.rejects(assertInsideFolder(temp('set'), temp('set', 'link')), { code: 'archiveMismatch' });
      });

      it('rejects a link that leaves a set through the parent of another link', async function () {
        // Windows itself removes `folder/..` from the target, so this link stays inside the set.
        if (process.platform === 'win32') this.skip();
        mkdirSync(temp('outside', 'folder'), { recursive: true });
        writeFileSync(temp('outside', 'file'), 'secret');
        symlinkSync(temp('outside', 'folder'), temp('set', 'folder'));
        symlinkSync('folder/../file', temp('set', 'link'));
        await assert.rejects(assertInsideFolder(temp('set'), temp('set', 'link')), { code: 'archiveMismatch' });
      });

      it('rejects a target that is a link to a set', async () => {
        const writer = await startSampleSet(temp('backups'), []);
        symlinkSync(await writer.finish(buildManifestContent([])), temp('link'));
        mkdirSync(temp('link', 'notes'));
        symlinkSync(temp('link', 'notes'), temp('notes'));
        await assert.rejects(assertOutsideSets(temp('notes')), { code: 'invalidOption' });
      });

      it('keeps a link and replaces its target', async () => {
        symlinkSync(temp('set', 'file'), temp('link'));
        await replaceFile(temp('link'), 'new');
        assert.ok(lstatSync(temp('link')).isSymbolicLink());
        assert.equal(readFileSync(temp('set', 'file'), 'utf8'), 'new');
      });

      it('follows a link to a folder', async () => {
        symlinkSync(temp('set'), temp('link'));
        const links = await resolveFolderLinks(await listFolder(temp()));
        assert.deepEqual(links, [{ path: temp('link'), target: temp('set') }]);
      });
    });
  });
}
