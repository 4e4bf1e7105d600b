import assert from 'node:assert/strict';
import type { ThemeIcon } from 'vscode';
import type { Manifest } from '../../../src/engine/backupSet/manifest/manifest';
import { summarizeManifest } from '../../../src/engine/backupSet/manifest/summarizeManifest';
import type { BackupSets } from '../../../src/extension/services/backups/backupSets';
import type { ListedBackup } from '../../../src/extension/services/backups/listedBackup';
import { buildBackupRows } from '../../../src/extension/views/backups/backupRows';
import type { Row } from '../../../src/extension/views/row';
import { buildManifestContent, startedAt } from '../../unit/backupSet/sampleSet';

describe('the row of a set that was taken after a data loss', () => {
  /** Returns the description and the icon of a set with the stream A. */
  async function readRow(outcome?: 'failed' | 'configurationOnly', fields: Partial<Manifest> = {}): Promise<unknown[]> {
    const verdict = { findings: [{ kind: 'lost', stream: 'GONE' }] };
    const manifest = { ...buildManifestContent(['A'], { A: outcome }), verdict, ...fields } as Manifest;
    const summary = summarizeManifest(manifest);
    const set = {
      kind: 'set',
      path: '/backups/local/2026-11-23T12-00-00Z',
      time: startedAt.getTime(),
      condition: { state: 'verified', isIncomplete: summary.isIncomplete },
      summary,
    } as ListedBackup;
    const [row] = await buildBackupRows({} as BackupSets, [set], { isGroup: true } as Row);
    return [row?.item().description, (row?.item().iconPath as ThemeIcon).id];
  }

  it('still describes the contents', async () => {
    assert.deepEqual(await readRow(), ['after loss · A', 'arrow-circle-down']);
    assert.deepEqual(await readRow('configurationOnly'), ['after loss · no data', 'settings-gear']);
  });

  it('keeps the lock of an encrypted set', async () => {
    const encryption = { format: 'age' as const, recipients: ['age1'] };
    assert.deepEqual(await readRow(undefined, { encryption }), ['after loss · A', 'lock']);
  });

  it('opens with a problem of the set itself', async () => {
    assert.deepEqual(await readRow('failed'), ['incomplete · after loss', 'warning']);
  });
});
