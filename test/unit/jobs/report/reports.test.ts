import assert from 'node:assert/strict';
import {
  assessBackup,
  assessDrift,
  assessEntryRestore,
  assessVerification,
  type StreamBackupResult,
} from '../../../../src/engine';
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

  it('offer the undo of a canceled restore of keys, unless a key has failed or none was written', () => {
    const countSteps = (...outcomes: ('restored' | 'cancelled' | 'failed')[]) => {
      const entries = outcomes.map((outcome, index) => ({ name: `key${index}`, outcome }));
      return assessEntryRestore({ bucket: { kind: 'kv', name: 'B' }, entries, savedIn: '/saved' }).steps?.length ?? 0;
    };
    assert.equal(countSteps('restored', 'cancelled'), 1);
    assert.equal(countSteps('restored', 'failed', 'cancelled'), 0);
    assert.equal(countSteps('cancelled'), 0);
  });

  it('name the canceled streams of a backup in one line', () => {
    const streams = ['A', 'B', 'C'].map((name) => ({
      ...createEmptyStreamResult(name),
      outcome: 'cancelled' as const,
      error: { code: 'cancelled' as const, message: `The backup of stream ${name} was canceled.` },
    }));
    assert.deepEqual(assessBackup({ streams, seconds: 1 }).details, [
      'A: The backup of stream A was canceled. The same applies to B and C.',
    ]);
  });

  it('do not mark a backup as damaged if its verification was canceled', () => {
    const problems = [{ file: '.', code: 'cancelled' as const, message: '' }];
    const result = { whole: false, source: '/set', archives: [], problems, notBackedUp: [] };
    assert.equal(assessVerification(result).status, 'cancelled');
  });
});
