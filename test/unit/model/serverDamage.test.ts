import assert from 'node:assert/strict';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { isBlockDamagedOnDisk } from '../../model/serverDamage';
import { useTempDir } from '../../support/disk/tempDir';
import { streamFolderOf } from '../../support/servers/streamFolderOf';

describe("the model's check of a block in a 2.9 store", () => {
  const temp = useTempDir();
  const erased = 1n << 63n;

  function isDamaged(...sequences: bigint[]): boolean {
    const storeDirectory = temp('store');
    const folder = join(streamFolderOf(storeDirectory, 'S'), 'msgs');
    const records = sequences.map((seq) => {
      const record = Buffer.alloc(30);
      record.writeUInt32LE(record.length);
      record.writeBigUInt64LE(seq, 4);
      return record;
    });
    mkdirSync(folder, { recursive: true });
    writeFileSync(join(folder, '1.blk'), Buffer.concat(records));
    return isBlockDamagedOnDisk({ storeDirectory }, 'S', 'msgs/1.blk');
  }

  it('accepts erased records between consecutive sequences', () => {
    assert.equal(isDamaged(7n, erased | 8n, 9n, 0n, 11n), false);
  });

  it('finds a gap between sequences', () => {
    assert.equal(isDamaged(7n, erased | 8n, 10n), true);
  });
});
