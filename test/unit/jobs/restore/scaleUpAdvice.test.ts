import assert from 'node:assert/strict';
import { BackupError } from '../../../../src/engine/errors';
import { describeReplicaChange } from '../../../../src/engine/jobs/configuration/plan/consequences';
import type { PlannedConfiguration } from '../../../../src/engine/jobs/configuration/plan/plan';
import type { PlannedUpload } from '../../../../src/engine/jobs/restore/plan/restorePlan';
import { replicateStream } from '../../../../src/engine/jobs/restore/upload/replicateStream';
import type { JetStreamApi } from '../../../../src/engine/nats/api/jetstreamApi';
import { serverRules } from '../../../../src/engine/nats/api/serverRules';

describe('the advice to stop the publishers of an interest stream that gains replicas', () => {
  const hasAdvice = (text = '') => text.includes('Stop the publishers of S');

  function isInPlan({ retention = 'interest', from = 1, version = '2.15.4', isRecreation = false }): boolean {
    const item = {
      change: { kind: 'stream', stream: 'S' },
      live: { name: 'S', retention, num_replicas: from },
      wanted: { name: 'S', retention, num_replicas: 3 },
      server: { version, clustered: true },
    };
    return hasAdvice(describeReplicaChange(item as PlannedConfiguration, isRecreation));
  }

  it('is in a plan only for an update from one replica on 2.15', () => {
    assert.equal(isInPlan({}), true);
    const harmless = [{ retention: 'workqueue' }, { from: 2 }, { version: '2.14.11' }, { isRecreation: true }];
    assert.deepEqual(harmless.filter(isInPlan), []);
  });

  it('is in the result of a restore whose other replicas were refused', async () => {
    const isInResult = async (retention: string) => {
      const config = { name: 'S', retention };
      const api = {
        rules: serverRules('2.15.4'),
        streamInfo: () => Promise.resolve({ config }),
        updateStream: () => Promise.reject(new BackupError('serverError', 'No tier applies.', { serverCode: 10120 })),
      };
      const { nextSteps } = await replicateStream(api as unknown as JetStreamApi, { config } as PlannedUpload, 3);
      return hasAdvice(nextSteps.join());
    };
    assert.deepEqual([await isInResult('interest'), await isInResult('limits')], [true, false]);
  });
});
