import assert from 'node:assert/strict';
import { assessApply } from '../../../../src/engine/jobs/configuration/assessConfiguration';
import type { RestoreConfigurationResult } from '../../../../src/engine/results/configurationResults';

describe('assessApply', () => {
  it('reports a failed recreation before the refused items', () => {
    const refused = { code: 'notSupported', message: 'AUDIT is refused.' };
    const lost = { code: 'restoredDiffers', message: 'ORDERS was deleted.' };
    const result = {
      plan: [],
      problems: [],
      applied: [],
      failed: [refused, lost].map((error) => ({ kind: 'stream', stream: 'S', action: 'update', error })),
      recreated: [{ stream: 'ORDERS', warnings: [], error: lost }],
    } as unknown as RestoreConfigurationResult;
    assert.deepEqual(
      assessApply(result).findings.map(({ text }) => text),
      [lost.message, refused.message],
    );
  });
});
