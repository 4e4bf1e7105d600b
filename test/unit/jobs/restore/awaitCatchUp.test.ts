import assert from 'node:assert/strict';
import { mock } from 'node:test';
import { awaitCatchUp } from '../../../../src/engine/jobs/restore/upload/awaitCatchUp';
import type { ClusterInfo } from '../../../../src/engine/model';
import { neverAborted } from '../../../../src/engine/util/async/abort';

describe('awaitCatchUp', () => {
  const stream = { name: 'ORDERS', replicas: 2, bytes: 10_000_000 };
  afterEach(() => mock.restoreAll());

  /** Reports one lag every 40 simulated seconds. Returns the advice and the number of readings. */
  async function follow(lags: number[]) {
    let readings = 0;
    mock.method(performance, 'now', () => readings * 40_000);
    const read = () => {
      const lag = BigInt(lags[readings++]!);
      const replicas = [{ name: 'n2', lag, current: lag === 0n }];
      return Promise.resolve({ cluster: { leader: 'n1', replicas } as unknown as ClusterInfo });
    };
    const { nextSteps } = await awaitCatchUp(stream, read, neverAborted);
    return { readings, advice: nextSteps.join() };
  }

  it('waits longer than the stall timeout while the lag falls', async () => {
    assert.deepEqual(await follow([9, 5, 0, 0]), { readings: 4, advice: '' });
  });

  it('does not trust a replica that is current only before its catch-up', async () => {
    assert.match((await follow([0, 9])).advice, /have not caught up/);
  });

  it('ends if the lag rises and falls indefinitely', async () => {
    assert.match((await follow([9, 5, 9, 5])).advice, /have not caught up/);
  });

  it('reports a failed reading as a difference, unless the run was canceled', async () => {
    const fail = () => Promise.reject(new Error('The connection was lost.'));
    assert.equal((await awaitCatchUp(stream, fail, neverAborted)).differences.length, 1);
    assert.deepEqual((await awaitCatchUp(stream, fail, AbortSignal.abort())).differences, []);
  });
});
