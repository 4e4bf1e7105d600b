import assert from 'node:assert/strict';
import { join, resolve } from 'node:path';
import type { Manifest } from '../../../src/engine/backupSet/manifest/manifest';
import { summarizeManifest } from '../../../src/engine/backupSet/manifest/summarizeManifest';
import type { BackupSets } from '../../../src/extension/services/backups/backupSets';
import type { ListedBackup } from '../../../src/extension/services/backups/listedBackup';
import { buildBackupRows } from '../../../src/extension/views/backups/backupRows';
import type { Row } from '../../../src/extension/views/row';
import { buildManifestContent, startedAt } from '../../unit/backupSet/sampleSet';

describe('the rows of a set and its copy', () => {
  const summary = summarizeManifest(buildManifestContent(['A']) as unknown as Manifest);
  const createSet = (folder: string, second: number) =>
    ({
      kind: 'set',
      path: resolve('/backups', folder, `2026-11-23T12-00-0${second}Z`),
      time: startedAt.getTime() + second * 1000,
      condition: { state: 'verified' },
      summary,
    }) as ListedBackup;

  it('differ in the folder of the copy', async () => {
    const { context } = summary;
    const inSubfolder = [createSet(context, 0), createSet(join(context, 'kept'), 0)];
    const inSibling = [createSet(context, 1), createSet('old', 1)];
    const listed = [...inSubfolder, ...inSibling, createSet('old', 2)];
    const rows = await buildBackupRows({} as BackupSets, listed, { isGroup: true } as Row);
    assert.deepEqual(
      rows.map((row) => row.item().description),
      ['A', 'in folder kept · A', 'A', 'in folder old · A', 'A'],
    );
  });
});
