import assert from 'node:assert/strict';
import { assessAccounts, type AccountsTask } from '../../../../src/engine/jobs/unattended/accounts/assessAccounts';
import type { RunStatus } from '../../../../src/engine/jobs/run/exitCodes';

describe('assessAccounts', () => {
  const cases: [AccountsTask['kind'], (RunStatus | 'skipped')[], RunStatus][] = [
    ['backup', ['ok', 'skipped'], 'ok'],
    ['backup', ['skipped'], 'failed'],
    ['backup', ['ok', 'failed'], 'incomplete'],
    ['backup', ['incomplete', 'failed'], 'incomplete'],
    ['backup', ['failed', 'skipped'], 'failed'],
    ['backup', ['ok', 'invalid'], 'incomplete'],
    ['backup', ['failed', 'invalid'], 'failed'],
    ['backup', ['invalid', 'invalid'], 'invalid'],
    ['backup', ['ok', 'cancelled'], 'cancelled'],
    ['status', [], 'overdue'],
    ['status', ['failed', 'overdue', 'reset'], 'reset'],
    ['status', ['reset', 'damaged'], 'damaged'],
    [undefined, ['ok', 'invalid'], 'invalid'],
  ];
  for (const [kind, statuses, expected] of cases)
    it(`gives ${kind ?? 'another command'} the status ${expected} for [${statuses.join(', ')}]`, () => {
      const accounts = statuses.map((status, index) =>
        status === 'skipped'
          ? ({ context: `a${index}`, status: 'ok', isSkipped: true } as const)
          : { context: `a${index}`, status },
      );
      assert.equal(assessAccounts(accounts, { ...(kind && { kind }), success: 'Done:' }).status, expected);
    });
});
