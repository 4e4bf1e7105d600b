import assert from 'node:assert/strict';
import { existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, utimesSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { Header, Pax, type HeaderData } from 'tar/core/raw';
import { createUnpackedCopy } from '../../../src/engine/disk/packed/unpackedCopy';
import { unpackTar } from '../../../src/engine/disk/packed/unpackTar';
import { useTempDir } from '../../support/disk/tempDir';

describe('unpacking a tar file', () => {
  const temp = useTempDir();

  function buildEntry(data: HeaderData, text = ''): Buffer {
    const entry = Buffer.alloc(512 + Math.ceil(text.length / 512) * 512);
    new Header({ type: 'File', size: text.length, mode: 0o644, ...data }).encode(entry);
    entry.write(text, 512);
    return entry;
  }

  function writeTar(...entries: Buffer[]): string {
    writeFileSync(temp('in.tgz'), gzipSync(Buffer.concat([...entries, Buffer.alloc(1024)])));
    mkdirSync(temp('out'), { recursive: true });
    return temp('in.tgz');
  }

  const unpack = (...entries: Buffer[]) => unpackTar(writeTar(...entries), temp('out'));

  it('reads the long names of GNU tar and bsdtar, hard links and absolute paths', async () => {
    const gnuName = 'g'.repeat(120);
    const paxName = `${'p'.repeat(120)}ä`;
    await unpack(
      buildEntry({ path: '././@LongLink', type: 'NextFileHasLongPath' }, `${gnuName}\0`),
      buildEntry({ path: 'cut' }, 'gnu'),
      Buffer.from(new Pax({ path: paxName }).encode()),
      buildEntry({ path: 'cut' }, 'pax'),
      buildEntry({ path: '/abs/a' }, 'absolute'),
      buildEntry({ path: 'linked', type: 'Link', linkpath: '/abs/a' }),
    );
    const texts = [gnuName, paxName, 'abs/a', 'linked'].map((name) => readFileSync(temp('out', name), 'utf8'));
    assert.deepEqual(texts, ['gnu', 'pax', 'absolute', 'absolute']);
  });

  it('rejects a path or hard link that leads out of the folder', async () => {
    writeFileSync(temp('private'), 'text');
    await assert.rejects(unpack(buildEntry({ path: 'a/../../outside' }, 'x')), { code: 'notABackup' });
    await assert.rejects(unpack(buildEntry({ path: 'a', type: 'Link', linkpath: '../private' })), {
      code: 'notABackup',
    });
    assert.deepEqual([existsSync(temp('outside')), readdirSync(temp('out'))], [false, []]);
  });

  it('does not write through a symbolic link', async () => {
    await unpack(buildEntry({ path: 'up', type: 'SymbolicLink', linkpath: '..' }), buildEntry({ path: 'up/a' }, 'x'));
    assert.deepEqual([existsSync(temp('a')), existsSync(temp('out', 'up', 'a'))], [false, true]);
  });

  it('rejects a file that does not fit on the disk before writing it', async () => {
    await assert.rejects(unpack(buildEntry({ path: 'huge', size: 2 ** 52 })), {
      code: 'diskFull',
      message: /Set (TMPDIR|TEMP) to a folder on another disk, or unpack the file with tar\.$/,
    });
    assert.deepEqual(readdirSync(temp('out')), []);
  });

  it('stops if it is canceled', async () => {
    const file = writeTar(buildEntry({ path: 'a' }, 'x'));
    await assert.rejects(createUnpackedCopy(file, AbortSignal.abort()), { code: 'cancelled' });
  });

  it('removes the copy that a killed process left behind', async () => {
    const abandoned = mkdtempSync(join(tmpdir(), 'jetstream-backup-unpacked-'));
    utimesSync(abandoned, 0, 0);
    const copy = await createUnpackedCopy(writeTar(buildEntry({ path: 'a' }, 'x')));
    await copy.remove();
    assert.deepEqual([existsSync(abandoned), existsSync(copy.folder)], [false, false]);
  });
});
