import assert from 'node:assert/strict';
import { RestoreScheduler } from '../../../../src/engine/jobs/restore/upload/restoreScheduler';
import type { PlannedStream } from '../../../../src/engine/jobs/restore/plan/restorePlan';
import type { StreamConfig } from '../../../../src/engine/model';

const megabyte = 1024 * 1024;

describe('restore scheduling', () => {
  const createPlannedStream = (name: string, archiveBytes = 1000, config: Partial<StreamConfig> = {}) =>
    ({ name, upload: { summary: { archiveBytes }, config: { name, ...config } } }) as unknown as PlannedStream;
  const flushEventLoop = () => new Promise((resolve) => setImmediate(resolve));

  /** Starts a run in which each stream finishes only when `end` is called. `names` lists the streams in progress. */
  function start(scheduler: RestoreScheduler, streams: PlannedStream[]) {
    const inProgress = new Map<string, (hasArrived: boolean) => void>();
    const run = scheduler.runAll(streams, ({ name }) => new Promise((resolve) => inProgress.set(name, resolve)));
    const end = async (name: string, hasArrived = true) => {
      inProgress.get(name)?.(hasArrived);
      inProgress.delete(name);
      await flushEventLoop();
    };
    return { run, end, names: () => [...inProgress.keys()].sort().join() };
  }

  it('runs small streams concurrently and limits large streams to the configured number', async () => {
    const big = ['B1', 'B2', 'B3'].map((name) => createPlannedStream(name, 5 * megabyte));
    const small = Array.from({ length: 70 }, (_, index) => createPlannedStream(`s${index}`));
    const { names, end } = start(new RestoreScheduler(2, false), [...big, ...small]);
    await flushEventLoop();
    const started = names().split(',');
    assert.deepEqual([started.filter((name) => name.startsWith('B')), started.length], [['B1', 'B2'], 2 + 64]);
    await end('B1');
    assert.ok(names().includes('B3'));
  });

  it('limits in-flight bytes to what a slow connection can deliver in time', async () => {
    const { names, end } = start(
      new RestoreScheduler(2, false),
      Array.from({ length: 9 }, (_, index) => createPlannedStream(`s${index}`, megabyte / 8)),
    );
    await flushEventLoop();
    assert.equal(names(), 's0,s1');
    await end('s0', false);
    assert.equal(names(), 's1,s2', 'an immediate rejection was mistaken for a fast connection');
  });

  it('starts a stream after its origins, except in a cycle', async () => {
    const readers = [
      createPlannedStream('MIRROR', 1000, { mirror: { name: 'ORIGIN' } }),
      createPlannedStream('OF_MIRROR', 1000, { sources: [{ name: 'MIRROR' }] }),
      createPlannedStream('A', 1000, { sources: [{ name: 'B' }] }),
      createPlannedStream('B', 1000, { sources: [{ name: 'A' }] }),
    ];
    const { run, names, end } = start(new RestoreScheduler(1, false), [...readers, createPlannedStream('ORIGIN')]);
    await flushEventLoop();
    assert.equal(names(), 'B,ORIGIN');
    await end('ORIGIN');
    assert.equal(names(), 'B,MIRROR');
    await end('B');
    await end('MIRROR');
    assert.equal(names(), 'A,OF_MIRROR');
    await end('A');
    await end('OF_MIRROR');
    await run;
  });
});
