import assert from 'node:assert/strict';
import { TarReader } from '../../../../src/engine/archive/v1/tarReader';
import { Header } from 'tar/core/raw';
import { buildTar, tarEnd, buildTarEntry, type TestFile } from '../makeArchive';

/** Returns the path and content of each file in a tar. */
function readTarFiles(bytes: Uint8Array, slice = bytes.length): [string, string][] {
  const files: [string, string][] = [];
  const reader = new TarReader((path, size) => {
    const parts: Buffer[] = [];
    return {
      write: (part) => void parts.push(Buffer.from(part)),
      end: () => {
        const content = Buffer.concat(parts);
        assert.equal(content.length, size);
        files.push([path, content.toString()]);
      },
    };
  });
  for (let at = 0; at < bytes.length; at += slice) reader.write(bytes.subarray(at, at + slice));
  reader.end();
  return files;
}

const files: TestFile[] = [
  { path: 'meta.inf', content: '{}' },
  { path: 'empty', content: '' },
  { path: 'obs/bücher-日本/o.dat', content: 'x'.repeat(512) },
  { path: `obs/${'n'.repeat(255)}/meta.inf`, content: 'y'.repeat(1300) },
];
const intactTar = buildTar(files);
const expected = files.map(({ path, content }) => [path, content]);

function buildHeader(type: 'Directory' | 'SymbolicLink' | 'GlobalExtendedHeader' | 'NextFileHasLongPath'): Buffer {
  const header = new Header({
    path: 'x',
    mode: 0o600,
    size: 0,
    type,
    ...(type === 'SymbolicLink' ? { linkpath: '/' } : {}),
  });
  header.encode();
  return Buffer.from(header.block!);
}

function patchTar(offset: number, value: number | string): Buffer {
  const copy = Buffer.from(intactTar);
  if (typeof value === 'string') copy.write(value, offset, 'latin1');
  else copy[offset] = value;
  return copy;
}

const damagedError = { code: 'archiveDamaged' };
const truncatedError = { code: 'archiveTruncated' };

describe('tarReader', () => {
  it('reads files in slices of any size', () => {
    for (const slice of [1, 7, 511, 512, 513, 1024, 5000, intactTar.length])
      assert.deepEqual(readTarFiles(intactTar, slice), expected);
  });

  it('reads a file without an extended header', () => {
    const plain = buildTarEntry({ path: 'meta.inf', content: 'abc' }).subarray(1024);
    assert.deepEqual(readTarFiles(Buffer.concat([plain, tarEnd])), [['meta.inf', 'abc']]);
  });

  it('rejects a tar that is truncated at any offset', () => {
    const twoFileTar = buildTar(files.slice(0, 2));
    for (let size = 0; size < twoFileTar.length; size++) {
      assert.throws(() => readTarFiles(twoFileTar.subarray(0, size)), truncatedError, `${size} bytes`);
    }
  });

  it('rejects trailing bytes in the same slice or a later one', () => {
    for (const slice of [512, intactTar.length, intactTar.length + 512]) {
      assert.throws(() => readTarFiles(Buffer.concat([intactTar, Buffer.alloc(1)]), slice), damagedError);
      assert.throws(() => readTarFiles(Buffer.concat([intactTar, tarEnd]), slice), damagedError);
      assert.throws(() => readTarFiles(Buffer.concat([intactTar, intactTar]), slice), damagedError);
    }
  });

  it('rejects files after a zero block', () => {
    const file = buildTarEntry(files[0]!);
    assert.throws(() => readTarFiles(Buffer.concat([file, Buffer.alloc(512), file, tarEnd])), damagedError);
  });

  it('rejects an end marker between the two headers of a file', () => {
    assert.throws(() => readTarFiles(Buffer.concat([intactTar.subarray(0, 1024), tarEnd])), damagedError);
  });

  it('detects every flipped header bit except in the formatting of the checksum', () => {
    const singleFileTar = Buffer.concat([buildTarEntry({ path: 'meta.inf', content: 'abc' }).subarray(1024), tarEnd]);
    const undetectedOffsets = new Set<number>();
    for (let at = 0; at < 512; at++) {
      for (let bit = 0; bit < 8; bit++) {
        const copy = Buffer.from(singleFileTar);
        copy[at]! ^= 1 << bit;
        try {
          assert.deepEqual(readTarFiles(copy), [['meta.inf', 'abc']]);
          undetectedOffsets.add(at);
        } catch (error) {
          assert.equal((error as { name: string }).name, 'BackupError', `byte ${at}, bit ${bit}: ${String(error)}`);
        }
      }
    }
    // Only the leading zeros and the terminator of the checksum field (bytes 148 to 155) can change undetected.
    for (const at of undetectedOffsets) assert.ok(at >= 148 && at < 156, `byte ${at}`);
  });

  it('rejects entries that are not regular files', () => {
    for (const type of ['Directory', 'SymbolicLink', 'GlobalExtendedHeader', 'NextFileHasLongPath'] as const) {
      assert.throws(() => readTarFiles(Buffer.concat([buildHeader(type), tarEnd])), damagedError, type);
    }
  });

  it('rejects extended headers with incorrect record lengths', () => {
    const start = 512;
    assert.equal(intactTar.toString('latin1', start, start + 9), '27 mtime=');
    for (const length of ['26', '28', '99', '00', '+7', '1e']) {
      assert.throws(() => readTarFiles(patchTar(start, length)), damagedError, length);
    }
    assert.throws(
      () => readTarFiles(Buffer.concat([intactTar.subarray(0, 1024), intactTar])),
      damagedError,
      'two in a row',
    );
  });

  it('rejects an extended header that exceeds the size limit', () => {
    const header = new Header({ path: 'PaxHeader/x', mode: 0o600, size: 64 * 1024 + 1, type: 'ExtendedHeader' });
    header.encode();
    assert.throws(() => readTarFiles(header.block!), { code: 'limitExceeded' });
  });

  it('does not decompress input that starts like gzip', () => {
    const gzip = Buffer.alloc(2048);
    gzip.set([0x1f, 0x8b, 8, 0]);
    assert.throws(() => readTarFiles(gzip), damagedError);
  });
});
