import assert from 'node:assert/strict';
import type { ListedBackup } from '../../../../src/extension/services/backups/listedBackup';
import { formatBackupTimes } from '../../../../src/extension/views/backups/describeBackup';

describe('formatBackupTimes', () => {
  const now = new Date(2026, 10, 23, 15, 0).getTime();
  const format = async (...dates: Date[]) => {
    const listed = dates.map((date) => ({ kind: 'set', time: date.getTime() }) as ListedBackup);
    return [...(await formatBackupTimes(listed, now)).values()];
  };

  it('omits the date only for the current local day', async () => {
    assert.deepEqual(await format(new Date(2026, 10, 23, 0, 1), new Date(2026, 10, 22, 23, 59)), [
      'Today 00:01',
      '2026-11-22 23:59',
    ]);
  });

  it('adds the seconds to backups of the same minute', async () => {
    assert.deepEqual(await format(new Date(2026, 10, 23, 14, 5, 40), new Date(2026, 10, 23, 14, 5, 2)), [
      'Today 14:05:40',
      'Today 14:05:02',
    ]);
  });
});
