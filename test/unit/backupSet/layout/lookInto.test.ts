import assert from 'node:assert/strict';
import { mkdirSync, writeFileSync } from 'node:fs';
import { lookBelow } from '../../../../src/engine/backupSet/layout/lookInto';
import { keptTempDir } from '../../../support/disk/tempDir';

describe('reading the subfolders of a listed folder', () => {
  const temp = keptTempDir();

  it('skips a folder that was removed and reports one that cannot be listed', async () => {
    mkdirSync(temp('ORDERS'));
    writeFileSync(temp('file'), '');
    const looks = await lookBelow(temp(), ['ORDERS', 'removed', 'file']);
    assert.deepEqual(
      looks.map((look) => [look.path, 'problem' in look && look.problem.code]),
      [
        [temp('ORDERS'), false],
        [temp('file'), 'fileAccess'],
      ],
    );
  });
});
