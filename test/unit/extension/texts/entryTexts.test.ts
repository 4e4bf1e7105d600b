import assert from 'node:assert/strict';
import type { BucketEntry, PlannedEntry } from '../../../../src/engine';
import {
  buildEntryRestoreQuestion,
  summarizeEntryRestore,
} from '../../../../src/extension/commands/buckets/entryRestoreTexts';
import { fileNameOf } from '../../../../src/extension/commands/buckets/fileNameOf';

const bucket = { kind: 'object', name: 'files' } as const;

describe('the file name proposed for an object', () => {
  const fileNames = {
    'reports/2026/q3.pdf': 'q3.pdf',
    '..\\..\\.bashrc': 'bashrc',
    '../..': 'value',
    'C:a\n\u202etxt.exe ': 'C_a__txt.exe',
    'NUL.txt': '_NUL.txt',
    [`${'a'.repeat(300)}.png`]: `${'a'.repeat(56)}.png`,
  };
  for (const [name, fileName] of Object.entries(fileNames)) {
    it(`is ${fileName} for ${JSON.stringify(name.slice(0, 20))}`, () => assert.equal(fileNameOf(name), fileName));
  }
});

describe('the texts of a restore of entries', () => {
  const plan = (name: string, action: PlannedEntry['action']): PlannedEntry => {
    const entry: BucketEntry = { name, revision: 1n, time: '2026-11-23T12:00:00Z', state: 'present', size: 1 };
    return { name, action, backup: entry, server: entry };
  };
  const buildQuestion = (entries: PlannedEntry[]) =>
    buildEntryRestoreQuestion('prod', [{ bucket, backupName: 'the backup', entries, warnings: [] }], 'backups');

  it('show an overwrite that follows many new objects', () => {
    const created = Array.from({ length: 50 }, (_, index) => plan(`new${index}`, 'create'));
    const { question, detail, button } = buildQuestion([...created, plan('last', 'overwrite')]);
    assert.deepEqual([question, button], ['Restore 51 objects into prod?', 'Overwrite']);
    assert.match(
      detail,
      /Overwrite 1 object:\n• "last".*Recreate 50 objects:.*… and 45 more.*saved first, in backups/s,
    );
  });

  it('keep a name with line breaks on one line', () => {
    assert.match(buildQuestion([plan('a\n• "b"', 'create')]).detail, /^• "a\\u000a• "b""$/m);
  });

  it('start with an unconfirmed write and do not count it as a success', () => {
    const entries = [
      { name: 'a', outcome: 'restored' },
      { name: 'b', outcome: 'unknown', error: { code: 'timeout', message: 'Timed out.' } },
    ] as const;
    assert.deepEqual(summarizeEntryRestore('prod', [{ bucket, entries: [...entries], savedIn: '/saved' }], String), {
      text: 'Could not confirm that "b" reached the server. Timed out. Restored "a" into prod. The previous values are saved in /saved.',
      headline: 'Could not confirm that "b" reached the server. Restored "a" into prod.',
      needsAttention: true,
    });
  });
});
