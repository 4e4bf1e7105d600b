import assert from 'node:assert/strict';
import { assessCleanUp, assessExtraction, assessReplicas, type ReplicaOutcome } from '../../../../src/engine';
import { summarizeJudgement } from '../../../../src/extension/ui/describeFindings';

describe('the notification for a change', () => {
  const error = { code: 'timeout', message: 'No reply came' } as const;
  const replicas = (name: string, outcome: ReplicaOutcome['outcome']) => ({
    name,
    outcome,
    replicas: 3,
    current: 2,
    why: 'It lags.',
  });

  it('is no warning if all replicas are current', () => {
    const summary = summarizeJudgement(assessReplicas([replicas('A', 'current')]), 'Done.');
    assert.deepEqual(summary, { text: 'Done.', headline: 'Done.', needsAttention: false });
  });

  it('names a stream whose replicas are not current, and counts the others', () => {
    const streams = ['A', 'B', 'C', 'D'].map((name) => replicas(name, 'waiting'));
    assert.deepEqual(summarizeJudgement(assessReplicas(streams)), {
      text: 'A: It lags. B: It lags. C: It lags. D: It lags.',
      headline: 'A: It lags (and 3 more problems).',
      needsAttention: true,
    });
  });

  it('opens with a stream that lost its messages with the removed server', () => {
    const streams = [replicas('A', 'waiting'), { ...replicas('B', 'empty'), why: 'It is empty.' }];
    const { headline } = summarizeJudgement(assessReplicas(streams), 'n3 was removed.');
    assert.equal(headline, 'B: It is empty (and 1 more problem). n3 was removed.');
  });

  it('gives the failures of an extraction before its warnings, and omits canceled streams', () => {
    const judgement = assessExtraction([
      { name: 'A', outcome: 'extracted', warnings: ['It has no index.'] },
      { name: 'B', outcome: 'failed', warnings: [], error },
      { name: 'C', outcome: 'cancelled', warnings: [], error: { code: 'cancelled', message: 'Canceled.' } },
    ]);
    assert.deepEqual(summarizeJudgement(judgement), {
      text: 'No reply came. A: It has no index.',
      headline: 'No reply came (and 1 more problem).',
      needsAttention: true,
    });
  });

  it('warns of a leftover that was not deleted', () => {
    const judgement = assessCleanUp([
      { name: 'A', outcome: 'removed' },
      { name: 'B', outcome: 'notFound' },
    ]);
    assert.deepEqual(summarizeJudgement(judgement), {
      text: 'B was not deleted because it has changed since it was checked.',
      headline: 'B was not deleted because it has changed since it was checked.',
      needsAttention: true,
    });
  });
});
