import assert from 'node:assert/strict';
import { mkdirSync, writeFileSync } from 'node:fs';
import { listSubfolders } from '../../../../src/engine/backupSet/layout/listFolder';
import { useSuiteTempDir } from '../../../support/disk/tempDir';

describe('reading the subfolders of a listed folder', () => {
  const temp = useSuiteTempDir();

  it('skips a folder that was removed and reports one that cannot be listed', async () => {
    mkdirSync(temp('ORDERS'));
    writeFileSync(temp('file'), '');
    const listings = await listSubfolders(temp(), ['ORDERS', 'removed', 'file']);
    assert.deepEqual(
      listings.map((listing) => [listing.path, 'problem' in listing && listing.problem.code]),
      [
        [temp('ORDERS'), false],
        [temp('file'), 'fileAccess'],
      ],
    );
  });
});
