import assert from 'node:assert/strict';
import { RestoreScheduler } from '../../../../src/engine/jobs/restore/upload/restoreScheduler';
import type { PlannedStream } from '../../../../src/engine/jobs/restore/plan/restorePlan';
import type { TransferSlot } from '../../../../src/engine/jobs/run/transferSlot';
import type { StreamConfig } from '../../../../src/engine/model';

const megabyte = 1024 * 1024;

describe('restore scheduling', () => {
  const createPlannedStream = (name: string, archiveBytes = 1000, config: Partial<StreamConfig> = {}) =>
    ({
      name,
      upload: { summary: { archiveBytes, bytes: archiveBytes }, config: { name, ...config } },
    }) as unknown as PlannedStream;
  const flushEventLoop = () => new Promise((resolve) => setImmediate(resolve));

  /** Starts a run in which each stream finishes only when `end` is called. `names` lists the streams in progress. */
  function start(scheduler: RestoreScheduler, streams: PlannedStream[]) {
    const inProgress = new Map<string, { slot: TransferSlot; resolve: () => void }>();
    const run = scheduler.runAll(
      streams,
      ({ name }, slot) => new Promise((resolve) => inProgress.set(name, { slot, resolve })),
    );
    const slotOf = (name: string) => inProgress.get(name)!.slot;
    const endUpload = async (name: string, hasArrived = true) => {
      slotOf(name).release({ hasArrived });
      await flushEventLoop();
    };
    const end = async (name: string, hasArrived = true) => {
      inProgress.get(name)?.resolve();
      await endUpload(name, hasArrived);
      inProgress.delete(name);
    };
    return { run, end, endUpload, slotOf, names: () => [...inProgress.keys()].sort().join() };
  }

  async function startLarge(parallel: number, megabytes: number) {
    const streams = [...'ABCD'].map((name) => createPlannedStream(name, megabytes * megabyte));
    const started = start(new RestoreScheduler(parallel, false), streams);
    await flushEventLoop();
    return started;
  }

  for (const [title, parallel, megabytes, expected] of [
    ['starts the next upload while a stream waits for its comparison', 2, 5, 'A,B,C'],
    ['starts no upload while large replicas may be catching up', 2, 1000, 'A,B'],
    ['restores each large stream alone if only one transfer is allowed', 1, 5, 'A'],
  ] as const)
    it(title, async () => {
      const { names, endUpload } = await startLarge(parallel, megabytes);
      await endUpload('A');
      assert.equal(names(), expected);
    });

  it('repeats an upload before it starts another stream', async () => {
    const { names, endUpload, slotOf } = await startLarge(2, 5);
    await endUpload('A');
    const repeated = slotOf('A').acquire();
    await endUpload('B');
    assert.equal(names(), 'A,B,C');
    await repeated;
  });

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
