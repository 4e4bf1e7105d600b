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

  /** Builds an extended header with one record, whose bytes are given in Latin-1. */
  function buildPaxEntry(record: string): Buffer {
    const entry = buildEntry({ path: 'PaxHeader/a', type: 'ExtendedHeader' }, ' '.repeat(record.length));
    entry.write(record, 512, 'latin1');
    return entry;
  }

  it('reads a file with a binary extended attribute, as macOS packs it', async () => {
    await unpack(buildPaxEntry('40 SCHILY.xattr.com.apple.provenance=\xff\xfe\n'), buildEntry({ path: 'a' }, 'x'));
    assert.equal(readFileSync(temp('out', 'a'), 'utf8'), 'x');
  });

  it('reports an invalid extended header as damage', async () => {
    await assert.rejects(unpack(buildPaxEntry('99 path=a\n'), buildEntry({ path: 'a' }, 'x')), {
      code: 'archiveDamaged',
      message: /in\.tgz is damaged: an extended tar header is invalid/,
    });
  });

  for (const type of ['NextFileHasLongPath', 'NextFileHasLongLinkpath'] as const) {
    it(`rejects a name above 4 kB in an entry ${type}`, async () => {
      const name = buildEntry({ path: '././@LongLink', type }, 'a/'.repeat(2049));
      await assert.rejects(unpack(name, buildEntry({ path: 'a', type: 'SymbolicLink', linkpath: 'b' })), {
        code: 'limitExceeded',
        message: /in\.tgz has a name or link target of more than 4,096 bytes/,
      });
    });
  }

  it('rejects more symbolic links than it keeps in memory @full', async () => {
    const link = buildEntry({ path: 'a', type: 'SymbolicLink', linkpath: 'b' });
    await assert.rejects(unpack(Buffer.alloc(link.length * 50_001, link)), {
      code: 'limitExceeded',
      message: /more than 50,000 symbolic links/,
    });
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
