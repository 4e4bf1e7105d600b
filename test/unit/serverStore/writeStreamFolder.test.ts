import assert from 'node:assert/strict';
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { isBackupError } from '../../../src/engine/errors';
import { writeStreamFolder } from '../../../src/engine/serverStore/writeStreamFolder';
import { useTempDir } from '../../support/disk/tempDir';
import { buildTar, tarEnd, buildTarEntry, buildTarHeader } from '../archive/makeArchive';

async function* yieldOnce(bytes: Uint8Array): AsyncGenerator<Uint8Array, void> {
  yield await Promise.resolve(bytes);
}

describe('writeStreamFolder', () => {
  const temp = useTempDir();

  it('extracts the files of a tar', async () => {
    const files = ['meta.inf', 'msgs/1.blk', 'msgs/index.db', 'obs/a..b/o.dat'].map((path) => ({
      path,
      content: path,
    }));
    await writeStreamFolder(temp('$G', 'streams', 'S'), yieldOnce(buildTar(files)));
    for (const { path } of files) assert.equal(readFileSync(temp('$G', 'streams', 'S', path), 'utf8'), path);
  });

  it('rejects unexpected paths and writes nothing outside the stream folder', async () => {
    const escapingPaths = [
      '../evil',
      '/evil',
      'msgs/../../evil',
      'obs/../meta.inf',
      'obs/../../meta.inf',
      'obs/./o.dat',
      'obs',
    ];
    const unexpectedPaths = ['msgs/1.blk/x', 'msgs/x', 'meta.key', 'obs/a\\..\\b/c', 'obs/a/b/o.dat', 'META.INF', ''];
    for (const [index, path] of [...escapingPaths, ...unexpectedPaths].entries()) {
      const folder = temp(`S${index}`);
      const bytes = Buffer.concat([
        buildTarEntry({ path: 'meta.inf', content: 'x' }),
        buildTarEntry({ path, content: 'evil' }),
        tarEnd,
      ]);
      await assert.rejects(writeStreamFolder(folder, yieldOnce(bytes)), isBackupError, path);
      assert.deepEqual(readdirSync(folder, { recursive: true }).sort(), ['meta.inf', 'msgs', 'obs'], path);
    }
    assert.deepEqual(
      readdirSync(temp()).filter((name) => !/^S\d+$/.test(name)),
      [],
    );
    assert.equal(existsSync('/evil'), false);
  });

  it('rejects symbolic links and duplicate files', async () => {
    const link = buildTarHeader('meta.inf', 'File', Buffer.alloc(0));
    link.write('2', 156);
    link.write(temp('target'), 157);
    link.fill(' ', 148, 156);
    const sum = link.subarray(0, 512).reduce((all, byte) => all + byte, 0);
    link.write(`${sum.toString(8).padStart(6, '0')}\0 `, 148);
    const entry = buildTarEntry({ path: 'meta.inf', content: 'x' });
    await assert.rejects(writeStreamFolder(temp('A'), yieldOnce(Buffer.concat([link, entry, tarEnd]))), /SymbolicLink/);
    await assert.rejects(writeStreamFolder(temp('B'), yieldOnce(Buffer.concat([entry, entry, tarEnd]))), isBackupError);
    assert.deepEqual(readdirSync(temp()).sort(), ['A', 'B']);
  });
});
