import assert from 'node:assert/strict';
import { reportBackup, reportDrift, reportVerification, type StreamBackupResult } from '../../../../src/engine';
import { emptyResult } from '../../../../src/engine/jobs/backup/backupStreams';

describe('the report of a run', () => {
  const backupOf = (more: Partial<StreamBackupResult> = {}) => ({
    directory: '/set',
    seconds: 1,
    streams: [{ ...emptyResult('A'), outcome: 'backedUp' as const, ...more }],
  });

  it('passes no backup of which something is in doubt', () => {
    assert.equal(reportBackup(backupOf()).status, 'ok');
    assert.equal(reportBackup(backupOf({ compared: 'notCompared' })).status, 'incomplete');
    assert.equal(reportBackup(backupOf({ notRestorable: 'Why.' })).status, 'incomplete');
    assert.equal(reportBackup({ ...backupOf(), mayLackStreams: 'Why.' }).status, 'incomplete');
  });

  it('passes no run that had nothing to work on', () => {
    assert.equal(reportBackup({ streams: [], seconds: 1 }).status, 'failed');
    assert.equal(reportDrift({ compared: [], problems: [] }).status, 'failed');
  });

  it('does not call a backup damaged whose verification was cancelled', () => {
    const problems = [{ file: '.', code: 'cancelled' as const, message: '' }];
    const result = { whole: false, source: '/set', archives: [], problems, notBackedUp: [] };
    assert.equal(reportVerification(result).status, 'cancelled');
  });
});
