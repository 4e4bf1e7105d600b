import assert from 'node:assert/strict';
import type { RecoveryReport, StreamRecovery } from '../../../src/engine';
import { formatBackupAge } from '../../../src/extension/ui/texts/formatBackupAge';
import { createRecoveryBadge } from '../../../src/extension/views/recovery/recoveryBadge';

const dayMs = 24 * 60 * 60 * 1000;

describe('backupAge', () => {
  const takenAt = new Date(Date.now() - 40 * dayMs).toISOString();

  it('shows the age of the last backup, if there is one', () => {
    assert.equal(formatBackupAge(takenAt), 'backup 40d ago');
    assert.equal(formatBackupAge(undefined), '');
  });
});

describe('the Recovery view badge', () => {
  const verdicts = { LOST: 'noWayBack', MOVING: 'healsByItself', WELL: 'healthy' } as const;
  const streams = Object.entries(verdicts).map(([name, verdict]) => ({ name, verdict }) as StreamRecovery);
  const shownReport = { context: 'shop', report: { streams } as RecoveryReport, supposed: [] };
  const overdueStreamsByContext = (names: Record<string, string[]>) =>
    new Map(Object.entries(names).map(([context, streams]) => [context, new Set(streams)]));

  it('counts streams that need attention or are overdue for a backup, each only once', () => {
    assert.equal(createRecoveryBadge(undefined, overdueStreamsByContext({ shop: [] })), undefined);
    assert.deepEqual(createRecoveryBadge(shownReport, overdueStreamsByContext({})), {
      value: 1,
      tooltip: '1 stream in shop needing attention',
    });
    assert.deepEqual(
      createRecoveryBadge(shownReport, overdueStreamsByContext({ shop: ['LOST', 'WELL'], prod: ['LOST', 'B'] })),
      {
        value: 4,
        tooltip:
          '1 stream in shop needing attention, 1 other stream in shop overdue for a backup, 2 streams in prod overdue for a backup',
      },
    );
  });

  it('does not count the results of a simulation', () => {
    const simulated = { ...shownReport, supposed: ['n1'] };
    assert.equal(createRecoveryBadge(simulated, overdueStreamsByContext({})), undefined);
    const tooltip = '2 streams in shop overdue for a backup';
    assert.deepEqual(createRecoveryBadge(simulated, overdueStreamsByContext({ shop: ['LOST', 'WELL'] })), {
      value: 2,
      tooltip,
    });
  });
});
