import assert from 'node:assert/strict';
import type * as LanesModule from '../../../scripts/testRun/lanes.mjs';
import { eventually } from '../../support/eventually';
import { scriptModule } from '../../support/scriptModule';

describe('test scheduler', () => {
  /**
   * Queues one job for each estimated duration. The returned list records the jobs in the order in which they start.
   */
  async function queueJobs(seconds: number[], idle: () => number) {
    const { Lanes } = await scriptModule<typeof LanesModule>('testRun/lanes.mjs');
    const lanes = new Lanes({ least: 2, idle, lookEvery: 1 });
    const started: number[] = [];
    const finishersByDuration = new Map<number, () => void>();
    const all = seconds.map((each) =>
      lanes.run(each, () => {
        started.push(each);
        return new Promise<void>((resolve) => finishersByDuration.set(each, resolve));
      }),
    );
    return { begun: started, end: (each: number) => finishersByDuration.get(each)?.(), all: Promise.all(all) };
  }

  it('runs only the minimum number of concurrent jobs, longest first, while the CPUs are busy', async () => {
    let pollCount = 0;
    const { begun: started, end, all } = await queueJobs([1, 5, 3, 4], () => ((pollCount += 1), 0));
    await eventually(() => assert.ok(pollCount > 10));
    assert.deepEqual(started, [5, 4]);
    end(4);
    await eventually(() => assert.deepEqual(started, [5, 4, 3]));
    end(5);
    await eventually(() => assert.deepEqual(started, [5, 4, 3, 1]));
    end(3);
    end(1);
    await all;
  });

  it('starts additional jobs while the CPUs are idle', async () => {
    const { begun: started, end, all } = await queueJobs([1, 5, 3, 4], () => 0.5);
    await eventually(() => assert.deepEqual(started, [5, 4, 3, 1]));
    for (const each of started) end(each);
    await all;
  });
});
