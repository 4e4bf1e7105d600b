import assert from 'node:assert/strict';
import { mock } from 'node:test';
import timers, { setImmediate } from 'node:timers/promises';
import type { PlannedUpload } from '../../../../src/engine/jobs/restore/plan/restorePlan';
import { TemporaryLimits } from '../../../../src/engine/jobs/restore/upload/temporaryLimits';
import type { JetStreamApi } from '../../../../src/engine/nats/api/jetstreamApi';
import { serverRules } from '../../../../src/engine/nats/api/serverRules';
import { neverAborted } from '../../../../src/engine/util/async/abort';

describe('the temporary retention of a stream whose cluster assigns one consumer each second', () => {
  const consumers = Array.from({ length: 30 }, (_, index) => ({
    name: `C${index}`,
    config: { durable_name: `C${index}` },
  }));
  afterEach(() => mock.restoreAll());

  /** Returns the retention of each update, and the advice. */
  async function reset(assignedCount: number) {
    let now = 0;
    mock.method(performance, 'now', () => now);
    mock.method(timers, 'setTimeout', (milliseconds: number) => setImmediate(void (now += milliseconds)));
    const updates: string[] = [];
    const api = {
      clustered: true,
      rules: serverRules('2.15.4'),
      listConsumers: () => Promise.resolve(consumers.slice(0, Math.min(assignedCount, now / 1000))),
      updateStream: ({ retention }: { retention: string }) => Promise.resolve(updates.push(retention)),
    };
    const config = { name: 'JOBS', retention: 'interest' };
    const upload = { config, summary: { consumers }, source: { missingConsumers: [] } } as unknown as PlannedUpload;
    const limits = new TemporaryLimits(upload, [
      { field: 'retention', relaxed: 'limits', planned: 'interest', reason: '' },
    ]);
    const { nextSteps = [] } = await limits.reset(api as unknown as JetStreamApi, neverAborted);
    return { updates, advice: nextSteps.join() };
  }

  it('ends once all of them exist', async () => {
    assert.deepEqual(await reset(30), { updates: ['interest'], advice: '' });
  });

  it('remains if one never appears', async () => {
    const { updates, advice } = await reset(29);
    assert.deepEqual(updates, []);
    assert.match(advice, /Restore these consumers first, .*: C29\./);
  });
});
