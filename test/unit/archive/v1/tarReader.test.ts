import assert from 'node:assert/strict';
import { TarReader } from '../../../../src/engine/archive/v1/tarReader';
import { Header } from 'tar/header';
import { tar, tarEnd, tarEntry, type TestFile } from '../makeArchive';

/** Returns the path and content of each file in a tar. */
function read(bytes: Uint8Array, slice = bytes.length): [string, string][] {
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
const intact = tar(files);
const expected = files.map(({ path, content }) => [path, content]);

function headerOf(type: 'Directory' | 'SymbolicLink' | 'GlobalExtendedHeader' | 'NextFileHasLongPath'): Buffer {
  const header = new Header({
    path: 'x',
    mode: 0o600,
    size: 0,
    type,
    ...(type === 'SymbolicLink' ? { linkpath: '/' } : {}),
  });
  header.encode();
  return header.block!;
}

function changed(offset: number, value: number | string): Buffer {
  const copy = Buffer.from(intact);
  if (typeof value === 'string') copy.write(value, offset, 'latin1');
  else copy[offset] = value;
  return copy;
}

const damaged = { code: 'archiveDamaged' };
const truncated = { code: 'archiveTruncated' };

describe('tarReader', () => {
  it('reads files in slices of any size', () => {
    for (const slice of [1, 7, 511, 512, 513, 1024, 5000, intact.length])
      assert.deepEqual(read(intact, slice), expected);
  });

  it('reads a file without an extended header', () => {
    const plain = tarEntry({ path: 'meta.inf', content: 'abc' }).subarray(1024);
    assert.deepEqual(read(Buffer.concat([plain, tarEnd])), [['meta.inf', 'abc']]);
  });

  it('rejects a tar that is truncated at any offset', () => {
    const two = tar(files.slice(0, 2));
    for (let size = 0; size < two.length; size++) {
      assert.throws(() => read(two.subarray(0, size)), truncated, `${size} bytes`);
    }
  });

  it('rejects trailing bytes in the same slice or a later one', () => {
    for (const slice of [512, intact.length, intact.length + 512]) {
      assert.throws(() => read(Buffer.concat([intact, Buffer.alloc(1)]), slice), damaged);
      assert.throws(() => read(Buffer.concat([intact, tarEnd]), slice), damaged);
      assert.throws(() => read(Buffer.concat([intact, intact]), slice), damaged);
    }
  });

  it('rejects files after a zero block', () => {
    const file = tarEntry(files[0]!);
    assert.throws(() => read(Buffer.concat([file, Buffer.alloc(512), file, tarEnd])), damaged);
  });

  it('rejects an end marker between the two headers of a file', () => {
    assert.throws(() => read(Buffer.concat([intact.subarray(0, 1024), tarEnd])), damaged);
  });

  it('detects every flipped header bit except in the formatting of the checksum', () => {
    const one = Buffer.concat([tarEntry({ path: 'meta.inf', content: 'abc' }).subarray(1024), tarEnd]);
    const missed = new Set<number>();
    for (let at = 0; at < 512; at++) {
      for (let bit = 0; bit < 8; bit++) {
        const copy = Buffer.from(one);
        copy[at]! ^= 1 << bit;
        try {
          assert.deepEqual(read(copy), [['meta.inf', 'abc']]);
          missed.add(at);
        } catch (error) {
          assert.equal((error as { name: string }).name, 'BackupError', `byte ${at}, bit ${bit}: ${String(error)}`);
        }
      }
    }
    // Only the leading zeros and the terminator of the checksum field (bytes 148 to 155) can change undetected.
    for (const at of missed) assert.ok(at >= 148 && at < 156, `byte ${at}`);
  });

  it('rejects entries that are not regular files', () => {
    for (const type of ['Directory', 'SymbolicLink', 'GlobalExtendedHeader', 'NextFileHasLongPath'] as const) {
      assert.throws(() => read(Buffer.concat([headerOf(type), tarEnd])), damaged, type);
    }
  });

  it('rejects extended headers with incorrect record lengths', () => {
    const start = 512;
    assert.equal(intact.toString('latin1', start, start + 9), '27 mtime=');
    for (const length of ['26', '28', '99', '00', '+7', '1e']) {
      assert.throws(() => read(changed(start, length)), damaged, length);
    }
    assert.throws(() => read(Buffer.concat([intact.subarray(0, 1024), intact])), damaged, 'two in a row');
  });

  it('rejects an extended header that exceeds the size limit', () => {
    const header = new Header({ path: 'PaxHeader/x', mode: 0o600, size: 64 * 1024 + 1, type: 'ExtendedHeader' });
    header.encode();
    assert.throws(() => read(header.block!), { code: 'limitExceeded' });
  });

  it('does not decompress input that starts like gzip', () => {
    const gzip = Buffer.alloc(2048);
    gzip.set([0x1f, 0x8b, 8, 0]);
    assert.throws(() => read(gzip), damaged);
  });
});
