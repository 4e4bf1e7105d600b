import assert from 'node:assert/strict';
import { addMergeResult } from '../../../../src/engine/jobs/restore/addMergeResult';
import { assessRestore } from '../../../../src/engine/jobs/restore/assessRestore';
import type { StreamRestoreResult } from '../../../../src/engine/results/runResults';

const merged: StreamRestoreResult = {
  name: 'ORDERS',
  restoredAs: 'ORDERS',
  outcome: 'restored',
  expected: { messages: 2, bytes: 20, firstSeq: '1', lastSeq: '2', consumers: 0 },
  compared: 'equal',
  differences: [],
  explained: [],
  leftBehind: 'nothing',
};

function assess(earlier: Partial<StreamRestoreResult>, later: Partial<StreamRestoreResult> = {}) {
  const streams = [addMergeResult({ ...merged, ...earlier }, { ...merged, ...later })];
  const { status, findings } = assessRestore('prod', { streams, seconds: 1 });
  return { status, text: findings.map(({ text }) => text).join('\n') };
}

describe('the result of the merges that resolve an interrupted merge', () => {
  it('reports a difference of the first merge after the second has succeeded', () => {
    const { status, text } = assess({
      compared: 'differs',
      differences: [{ kind: 'messages', what: 'messages', expected: '2', actual: '1' }],
    });
    assert.notEqual(status, 'ok');
    assert.match(text, /1 instead of 2/);
  });

  it('reports that the first merge was not compared', () => {
    const { status, text } = assess({ compared: 'notCompared', notComparedBecause: 'No reply.' });
    assert.notEqual(status, 'ok');
    assert.match(text, /was not compared with its backup\. No reply\./);
  });

  it('keeps the next steps of the first merge', () => {
    assert.deepEqual(addMergeResult({ ...merged, nextSteps: ['Set max_age back.'] }, merged).nextSteps, [
      'Set max_age back.',
    ]);
  });

  it('is a success if either merge had nothing to do', () => {
    const skipped = { outcome: 'skipped', compared: 'notCompared' } as const;
    assert.deepEqual([assess(skipped).status, assess({}, skipped).status], ['ok', 'ok']);
  });
});
