import assert from 'node:assert/strict';
import type { VerifiedBackup } from '../../../src/engine';
import { listResetChoices } from '../../../src/extension/commands/restore/listResetChoices';
import { sampleBackup } from '../jobs/recovery/pictures';

const backupOn = (day: number) => ({ ...sampleBackup, directory: `/${day}`, takenAt: `2026-12-0${day}T12:00:00Z` });
const reset = { reason: 'it was emptied', count: 1 };
const listChoices = (backup: VerifiedBackup, source = backup.directory) =>
  listResetChoices([{ stream: 'A', source, backup }]).map(
    ({ label, value }) => `${label} ${value.get('A')?.directory}`,
  );

describe('the choice of a backup after a reset', () => {
  it('offers the backups from after and before each reset, newest first', () => {
    const others = [backupOn(3), backupOn(1)];
    assert.deepEqual(listChoices({ ...backupOn(2), reset: { ...reset, count: 3, latest: backupOn(4), others } }), [
      'After the latest loss /4',
      'Before the latest loss /3',
      'Before an earlier loss /2',
      'Before an earlier loss /1',
    ]);
  });

  it('places the latest backup before a reset that only the live state shows', () => {
    assert.deepEqual(listChoices({ ...backupOn(1), reset: { ...reset, latest: backupOn(2) } }, '/2'), [
      'Before the latest loss /2',
      'Before an earlier loss /1',
    ]);
  });

  it('offers no choice if only one backup is good', () => {
    assert.deepEqual(listChoices({ ...backupOn(1), reset }), []);
    assert.deepEqual(listChoices({ ...backupOn(1), isDamaged: true, reset: { ...reset, latest: backupOn(2) } }), []);
  });
});
