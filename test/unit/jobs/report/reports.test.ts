import assert from 'node:assert/strict';
import { assessBackup, assessDrift, assessVerification, type StreamBackupResult } from '../../../../src/engine';
import { createEmptyStreamResult } from '../../../../src/engine/jobs/backup/backupStreams';

describe('run reports', () => {
  const createBackupResult = (overrides: Partial<StreamBackupResult> = {}) => ({
    directory: '/set',
    seconds: 1,
    streams: [{ ...createEmptyStreamResult('A'), outcome: 'backedUp' as const, ...overrides }],
  });

  it('mark a backup as incomplete if a stream was not compared, cannot be restored or may be missing', () => {
    assert.equal(assessBackup(createBackupResult()).status, 'ok');
    assert.equal(assessBackup(createBackupResult({ compared: 'notCompared' })).status, 'incomplete');
    assert.equal(assessBackup(createBackupResult({ notRestorable: 'Why.' })).status, 'incomplete');
    assert.equal(assessBackup({ ...createBackupResult(), mayLackStreams: 'Why.' }).status, 'incomplete');
  });

  it('have one note for the consumers of all streams that were saved at their ack floor', () => {
    const streams = ['A', 'B'].flatMap((name) => createBackupResult({ name, rolledBackConsumers: ['C', 'D'] }).streams);
    const { findings, details } = assessBackup({ ...createBackupResult(), streams });
    assert.deepEqual(
      findings.map(({ severity }) => severity),
      ['note'],
    );
    assert.match(details.join(), /4 consumers/);
  });

  it('mark a run as failed if it had nothing to process', () => {
    assert.equal(assessBackup({ streams: [], seconds: 1 }).status, 'failed');
    assert.equal(assessDrift({ compared: [], problems: [] }).status, 'failed');
  });

  it('do not mark a backup as damaged if its verification was canceled', () => {
    const problems = [{ file: '.', code: 'cancelled' as const, message: '' }];
    const result = { whole: false, source: '/set', archives: [], problems, notBackedUp: [] };
    assert.equal(assessVerification(result).status, 'cancelled');
  });
});
