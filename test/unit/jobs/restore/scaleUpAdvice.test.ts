import assert from 'node:assert/strict';
import { BackupError } from '../../../../src/engine/errors';
import type { PlannedUpload } from '../../../../src/engine/jobs/restore/plan/restorePlan';
import { replicateStream } from '../../../../src/engine/jobs/restore/upload/replicateStream';
import type { JetStreamApi } from '../../../../src/engine/nats/api/jetstreamApi';
import { serverRules } from '../../../../src/engine/nats/api/serverRules';

describe('the advice to stop the publishers of an interest stream that gains replicas', () => {
  const hasAdvice = (text = '') => text.includes('Stop the publishers of S');

  it('is in the result of a restore whose other replicas were refused', async () => {
    const isInResult = async (retention: string) => {
      const config = { name: 'S', retention };
      const api = {
        rules: serverRules('2.15.4'),
        streamInfo: () => Promise.resolve({ config }),
        updateStream: () => Promise.reject(new BackupError('serverError', 'No tier applies.', { serverCode: 10120 })),
      };
      const { nextSteps } = await replicateStream(api as unknown as JetStreamApi, { config } as PlannedUpload, 3, {});
      return hasAdvice(nextSteps.join());
    };
    assert.deepEqual([await isInResult('interest'), await isInResult('limits')], [true, false]);
  });
});
